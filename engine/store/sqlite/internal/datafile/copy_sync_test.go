package datafile

import "testing"

func TestCopyIsSyncedWhileItGrows(t *testing.T) {
	t.Parallel()
	syncs := 0
	sync := func() error {
		syncs++
		return nil
	}
	p := copyProgress{sync: sync, mayContinue: func() error { return nil }}
	for range 40 {
		if _, err := p.add(1 << 20); err != nil {
			t.Fatal(err)
		}
	}
	if syncs != 10 {
		t.Errorf("got %d syncs for 40 MiB, want 10", syncs)
	}
}
