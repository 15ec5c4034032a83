package sqlite

import (
	"slices"
	"strings"
	"testing"
	"time"

	"queues/engine"
)

// saveRootPage returns a function that puts back the present first page of a table or an index of the stopped store,
// as a disk does that loses a write.
func (f *fixture) saveRootPage(name string) (putBack func()) {
	f.t.Helper()
	at := (f.rootPage(name) - 1) * pageSize
	outdated := readFile(f.t, f.dataFile())[at:][:pageSize]
	return func() { overwrite(f.t.(*testing.T), f.dataFile(), int64(at), outdated) }
}

func TestSalvageIgnoresDeletedMessagesInAnOutdatedPage(t *testing.T) {
	t.Parallel()
	f := openDamageable(t)
	q := f.create("q")
	f.sendAll(q, engine.Message{Body: "kept"}, engine.Message{Body: "deleted"})
	f.stop()
	outdateTable := f.saveRootPage("messages")

	f.open()
	f.ack(q, f.receiveFor(q, 2, 0)[1])
	f.send(f.create("other"), 1)
	f.stop()
	outdateTable()

	if report := f.salvage(); report.Lost != 1 {
		t.Errorf("Salvage lost %d messages, want the message that the outdated page lacks", report.Lost)
	}
	f.wantReceiveUpTo(q, 10, time.Minute, "kept")
}

func TestSalvageKeepsAMessageWhoseIndexEntryHasChanged(t *testing.T) {
	t.Parallel()
	f := openDamageable(t)
	q := f.createFIFO("q.fifo")
	f.sendGrouped(q, "a-1 a-2 a-3 a-4")
	f.changeIndex("messages_all", pointThirdEntryAtSecondRow)
	f.stop()

	f.salvage()
	f.wantReceiveUpTo(q, 10, time.Minute, "a-1 a-2 a-3 a-4")
}

func TestSalvageRecognizesAnOutdatedPageWithTheRightCount(t *testing.T) {
	t.Parallel()
	for outdated, want := range map[string]string{"messages_all": "a-1 a-4 a-5", "messages": "a-1"} {
		t.Run(outdated, func(t *testing.T) {
			t.Parallel()
			f := openDamageable(t)
			q := f.createFIFO("q.fifo")
			f.sendGrouped(q, "a-1 a-2 a-3")
			f.stop()
			outdate := f.saveRootPage(outdated)

			f.open()
			f.ack(q, f.receiveFor(q, 3, 0)[1:]...)
			f.sendGrouped(q, "a-4 a-5")
			f.stop()
			outdate()

			f.salvage()
			f.wantReceiveUpTo(q, 10, time.Minute, want)
		})
	}
}

func TestSalvageWithoutTheIndexTrustsNoImpossibleID(t *testing.T) {
	t.Parallel()
	for name, damage := range map[string]string{
		"OfADeletedMessage": "UPDATE messages SET id = 1 WHERE id = 6",
		"OutOfOrder":        "UPDATE messages SET id = 3 WHERE id = 6",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := openDamageable(t)
			q := f.createFIFO("q.fifo")
			f.sendGrouped(q, "a-1 a-2 a-3 a-4 a-5 a-6 a-7")
			got := f.receiveFor(q, 3, 0)
			f.ack(q, got[0], got[2])
			f.stop()

			execOn(t, f.o.Dir, damage)
			f.zeroPages(f.rootPage("messages_all"))
			if report := f.salvage(); report.Lost != 1 {
				t.Errorf("Salvage lost %d messages, want 1", report.Lost)
			}
			f.wantReceiveUpTo(q, 10, time.Minute, "a-2 a-4 a-5 a-7")
		})
	}
}

func TestSalvageWithoutTheIndexIgnoresDeletedMessages(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		create func(*fixture) *engine.Queue
		send   func(f *fixture, q *engine.Queue, words ...string)
	}{
		"Standard": {
			create: func(f *fixture) *engine.Queue { return f.create("q") },
			send: func(f *fixture, q *engine.Queue, words ...string) {
				for _, word := range words {
					f.sendAll(q, engine.Message{Body: word})
				}
			},
		},
		"FIFO": {
			create: func(f *fixture) *engine.Queue { return f.createFIFO("q.fifo") },
			send:   func(f *fixture, q *engine.Queue, words ...string) { f.sendGrouped(q, strings.Join(words, " ")) },
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := openDamageable(t)
			q := tc.create(f)
			tc.send(f, q, "a-slow", "b-deleted", "c-deleted", "c-waiting")
			f.stop()
			outdateTable := f.saveRootPage("messages")

			f.open()
			f.ack(q, slices.DeleteFunc(f.receiveFor(q, 3, time.Minute), func(d engine.Delivery) bool { return d.Body == "a-slow" })...)
			tc.send(f, q, "d-missing", "e-missing")
			f.stop()

			outdateTable()
			f.zeroPages(f.rootPage("messages_all"))
			if report := f.salvage(); report.Kept != 2 || report.Lost != 2 {
				t.Errorf("Salvage kept %d messages and lost %d, want 2 and 2", report.Kept, report.Lost)
			}

			f.clock.advance(time.Minute)
			wantSurvivors(t, f.drain(q), []string{"a-slow", "c-waiting"}, 2)
		})
	}
}

func TestSalvageKeepsTheOrderIfNeighboringIDsHaveChanged(t *testing.T) {
	t.Parallel()
	f := openDamageable(t)
	q := f.createFIFO("q.fifo")
	f.sendGrouped(q, "a-1 a-2 a-3 a-4 a-5 a-6 a-7")
	f.ack(q, f.receiveFor(q, 7, 0)[5:]...)
	f.stop()

	execOn(t, f.o.Dir, "UPDATE messages SET id = id + 4 WHERE id IN (2, 3)")
	f.zeroPages(f.rootPage("messages_all"))
	report := f.salvage()
	wantSurvivors(t, f.drain(q), strings.Fields("a-1 a-2 a-3 a-4 a-5"), 5-report.Lost)
}

// A changed flag makes a message look large, so its deletion subtracts a wrong size from its queue's bytes.
func TestSalvageRecountsTheBytesAfterACorruptMessageWasDeleted(t *testing.T) {
	t.Parallel()
	f := openDamageable(t)
	q := f.create("q")
	f.send(q, 2)
	f.stop()
	execOn(t, f.o.Dir, "UPDATE messages SET meta = CAST(x'15' || substr(meta, 2) || zeroblob(24) AS BLOB) WHERE id = 1")

	f.open()
	removal := engine.EditParams{Queue: q.ID, Edits: []engine.Edit{{Sequence: 1, Op: engine.EditRemove}}}
	if _, err := f.Edit(t.Context(), removal); err != nil {
		t.Fatalf("Edit: %v", err)
	}
	f.stop()

	if report := f.salvage(); report.Kept != 1 || report.Lost != 0 {
		t.Errorf("Salvage kept %d messages and lost %d, want 1 and 0", report.Kept, report.Lost)
	}
}
