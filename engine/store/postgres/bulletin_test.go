package postgres

import (
	"encoding/base64"
	"testing"

	"github.com/google/go-cmp/cmp"

	"queues/engine"
)

func FuzzBulletin(f *testing.F) {
	f.Add([]byte("arrival"))
	f.Add(make([]byte, 9+27))
	f.Add(make([]byte, 9+28))
	f.Fuzz(func(t *testing.T, body []byte) {
		secret := [32]byte{1}
		signed := func(by [32]byte) string {
			return base64.RawStdEncoding.EncodeToString(append(signBulletin(by, body), body...))
		}
		for _, forged := range []string{string(body), signed([32]byte{2})} {
			if _, ok := decodeBulletin(secret, forged); ok {
				t.Fatalf("%q was believed", forged)
			}
		}
		if b, ok := decodeBulletin(secret, signed(secret)); ok {
			again, _ := decodeBulletin(secret, b.encode(secret))
			if d := cmp.Diff(b, again, cmp.AllowUnexported(b)); d != "" {
				t.Fatal(d)
			}
		}
		if r := decodeRevision(engine.Revision(body)); decodeRevision(r.encode()) != r {
			t.Fatalf("the revision %q changes", body)
		}
	})
}

func TestNewsIsMergedAndFitsItsPayloads(t *testing.T) {
	t.Parallel()
	ns := &newNode(&Store{}).news
	ns.setHeard(true, 0)
	want := map[engine.QueueID]engine.Report{}
	got := map[engine.QueueID]engine.Report{}
	for i := range 1000 {
		id := engine.QueueID{byte(i), byte(i >> 8)}
		ns.add(aboutCommits, []engine.Report{{Queue: id, Due: timeOrZero(5), Deleted: i == 7}, {Queue: id, Ready: i, Due: timeOrZero(9)}, {Queue: id, Ready: 1}})
		want[id] = engine.Report{Queue: id, Ready: i + 1, Due: timeOrZero(5), Deleted: i == 7, Remote: true}
	}
	for len(ns.ready) > 0 {
		<-ns.ready
		payload := ns.take().encode([32]byte{})
		if len(payload) >= 8000 {
			t.Errorf("a payload has %d bytes", len(payload))
		}
		b, _ := decodeBulletin([32]byte{}, payload)
		for _, r := range b.reports {
			got[r.Queue] = r
		}
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Error(d)
	}
}

func TestLoneNodeKeepsNewsForOneThatIsJoining(t *testing.T) {
	t.Parallel()
	ns := &newNode(&Store{}).news
	ns.add(aboutCommits, []engine.Report{{Queue: engine.QueueID{1}, Ready: 1}})
	mark := ns.mark()
	late := []engine.Report{{Queue: engine.QueueID{2}, Ready: 1}}
	ns.add(aboutCommits, late)
	ns.setHeard(false, mark)
	ns.setHeard(true, ns.mark())
	if b := ns.take(); b.about != aboutCommits || !cmp.Equal(b.reports, late) {
		t.Errorf("got %+v, want what came after the last look at the node table", b)
	}
}
