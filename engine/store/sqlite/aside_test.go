package sqlite

import (
	"fmt"
	"testing"
	"time"

	"queues/engine"
)

// TestPassingIsKept puts a readable message behind a backlog of unreadable ones. Each
// transaction does bounded work, and once the backlog is passed it costs next to nothing:
// also after a restart, and while it expires.
func TestPassingIsKept(t *testing.T) {
	t.Parallel()
	backlog := 3 * maxTurns * asideRows
	if testing.Short() {
		backlog = stepRows + 100
	}
	for name, l := range layouts {
		if testing.Short() && name != "Plain" && name != "ManyGroups" && name != "FIFOMany" {
			continue
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			fs := &faults{}
			f := open(t, withFaults(fs))
			q := l.make(f, "q", func(s *engine.Settings) { s.Retention = time.Hour })
			all := make([]engine.Message, backlog)
			for i := range all {
				all[i] = engine.Message{Key: 7, Group: l.group(i)}
			}
			f.sendAll(q, all[0])
			f.clock.advance(time.Minute)
			f.sendAll(q, all[1:]...)
			readable := engine.Message{Body: "readable"}
			if l.fifo {
				readable.Group = "own"
			}
			// cost returns the statements of the receives that find the message.
			cost := func() []string {
				f.sendAll(q, readable)
				var r engine.ReceiveResult
				defer func() { f.ack(q, r.Messages...) }()
				return fs.statements(func() {
					for r.More = true; len(r.Messages) == 0; r = f.without(q, 10, 7) {
						if !r.More {
							t.Fatalf("a receive gave %+v before the readable message", r)
						}
					}
				})
			}
			passed := 0
			for _, name := range cost() {
				switch name {
				case "state.put":
					passed = 0
				case "aside.set", "aside.set_group":
					passed++
				}
				if passed > asideRows {
					t.Fatalf("one transaction set %d aside", passed)
				}
			}
			for i, before := range []func(){func() {}, f.reopen, func() { f.clock.advance(59 * time.Minute) }} {
				before()
				if len(cost()) > 60 {
					t.Errorf("receive %d has met the backlog again", i)
				}
				if r := f.without(q, 10, 7); r.PassedBy != 7 {
					t.Errorf("receive %d: got %+v, want the key", i, r)
				}
			}
			for left := backlog - 1; left > 0; {
				got := f.receive(q, 500)
				left -= len(got)
				if len(got) == 0 {
					t.Fatalf("%d messages have not come back", left)
				}
				f.ack(q, got...)
			}
		})
	}
}

// A group that is set aside keeps its turn, which no other may get meanwhile.
func TestGroupsKeepTheirTurns(t *testing.T) {
	t.Parallel()
	f := open(t)
	q := f.createFIFO("q")
	for i := range 3 {
		f.sendAll(q, engine.Message{Body: fmt.Sprint(i), Key: 7, Group: fmt.Sprint(i)})
		f.without(q, 1, 7)
		f.reopen()
	}
	f.expect(q, 3, time.Minute, "0 1 2")
}
