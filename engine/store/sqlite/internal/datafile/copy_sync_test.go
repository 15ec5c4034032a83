package datafile

import "testing"

func TestCopyIsSyncedWhileItGrows(t *testing.T) {
	t.Parallel()
	syncs := 0
	sync := func() error {
		syncs++
		return nil
	}
	step := withPeriodicSync(sync, func(int64) error { return nil })
	const size = 40 << 20
	for range size / (copyStep * PageSize) {
		if err := step(size); err != nil {
			t.Fatal(err)
		}
	}
	if syncs != 10 {
		t.Errorf("got %d syncs for 40 MiB, want 10", syncs)
	}
}
