package sqlite

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"queues/engine"
	"queues/engine/store/sqlite/internal/sqlitedb"
	"queues/engine/store/sqlite/sqlitetest"
)

// scans are the steps that may read a whole table or sort, by statement.
var scans = map[string][]string{
	"queues.read":   {"SCAN queues"},                        // at the start
	"counters.put":  {"SCAN counters"},                      // it has one row
	"message.read":  {"SCAN wanted VIRTUAL TABLE INDEX 1:"}, // the IDs
	"changes.count": {"SCAN CONSTANT ROW"},                  // no table
	// These read the front of an index.
	"sweeps.due":           {"SCAN sweeps USING COVERING INDEX sweeps_due"},
	"collect.first_upload": {"SCAN uploads USING COVERING INDEX uploads_end"},
	// The index has only the active tasks.
	"move_tasks.due": {"USE TEMP B-TREE FOR ORDER BY"},
	"export.queues":  {"SCAN queues", "SCAN states"},
}

// seeks are the keys that the reads of lists must seek by. With a shorter one, each read would
// walk all rows of a queue, or all that have the same time.
var seeks = map[string]string{
	"message.read":          "messages_all (epoch=? AND id=?)",
	"messages.all":          "messages_all (epoch=? AND id>?)",
	"messages.newest":       "messages_all (epoch=? AND id>? AND id<?)",
	"messages.aged":         "messages_aged (epoch=? AND (sent,id)>(?,?))",
	"messages.group":        "messages_group (group_number=? AND id>?)",
	"messages.fair":         "deliveries_group (group_number=? AND epoch=? AND id>?)",
	"messages.due":          "deliveries_due (epoch=? AND (due,id)>(?,?))",
	"messages.listed":       "deliveries_list (epoch=? AND list=? AND id>?)",
	"ids.due":               "deliveries_due (epoch=? AND due>?)",
	"ids.retried":           "PRIMARY KEY (epoch=? AND id>?)",
	"groups.line":           "groups_ready (epoch=? AND position>?)",
	"dedup_entry.read":      "PRIMARY KEY (generation=? AND epoch=? AND key=?)",
	"messages.delete":       "messages_all (epoch=? AND id>? AND id<?)",
	"deliveries.delete":     "PRIMARY KEY (epoch=? AND id>? AND id<?)",
	"collect.groups":        "groups_key (epoch=?)",
	"collect.dedup_entries": "PRIMARY KEY (generation=? AND epoch=? AND key=?)",
	"minutes.trim":          "PRIMARY KEY (queue=? AND minute<?)",
	"history.read":          "(queue=? AND step=? AND start>?)",
}

// TestPlans checks that no statement gets slower as the data grows.
func TestPlans(t *testing.T) {
	t.Parallel()
	c, err := sqlitedb.Open(filepath.Join(sqlitetest.Dir(t), DataName))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = c.Close() }()

	all := append([]*statement{
		{name: "export.queues", text: exportQueuesSQL},
		{name: "export.messages", text: exportMessagesSQL},
		{name: "export.chunks", text: exportChunksSQL},
		{name: "export.groups", text: exportGroupsSQL},
	}, statements...)
	unseen := maps.Clone(seeks)

	for _, s := range all {
		delete(unseen, s.name)
		var steps []string
		err := c.Query("EXPLAIN QUERY PLAN "+sqlitedb.HideParameters.Replace(s.text+s.row+s.tail), func(r sqlitedb.Row) error {
			steps = append(steps, r.Text(3))
			return nil
		})
		if err != nil {
			t.Fatalf("EXPLAIN of %s: %v", s.name, err)
		}

		for _, step := range steps {
			scansTable := strings.HasPrefix(step, "SCAN") && !strings.Contains(step, "(subquery")
			sorts := strings.Contains(step, "TEMP B-TREE") || strings.Contains(step, "AUTOMATIC")
			if (scansTable || sorts) && !slices.Contains(scans[s.name], step) {
				t.Errorf("the plan of %s has the step %q, want no scan or sort", s.name, step)
			}
		}
		if plan := strings.Join(steps, "; "); !strings.Contains(plan, seeks[s.name]) {
			t.Errorf("%s does not seek by %s: %s", s.name, seeks[s.name], plan)
		}
	}

	if len(unseen) > 0 {
		t.Errorf("there are no such statements: %v", unseen)
	}
}

// Ordinary and encrypted messages pay for none of the features that they do not use. With the
// cache they read only deduplication entries, and only the first call of a minute stores the one before.
func TestStatementsOfACycle(t *testing.T) {
	t.Parallel()
	fs := &faults{}
	f := open(t, withFaults(fs))
	plain := f.create("q")
	fifo := f.createFIFO("q.fifo")

	cycle := func(q *engine.Queue, m engine.Message) string {
		return strings.Join(fs.statements(func() {
			f.sendAll(q, m)
			f.ack(q, f.receive(q, 1)...)
		}), " ")
	}

	for i, tc := range []struct {
		q     *engine.Queue
		group string
		want  string
	}{
		{plain, "", `states.put messages.insert
			states.put deliveries.insert
			changes.count messages.delete changes.count deliveries.delete states.put`},
		{fifo, "g", `dedup_entry.read states.put groups.put members.insert dedup_entries.put
			states.put groups.put deliveries.insert
			group.delete changes.count messages.delete changes.count deliveries.delete states.put`},
	} {
		cycle(tc.q, engine.Message{Group: tc.group, Dedup: tc.group})
		for _, key := range []engine.KeyID{0, 7} {
			m := engine.Message{Body: "m", Key: key, Group: tc.group, Dedup: strings.Repeat(tc.group, 2+int(key))}
			if got := cycle(tc.q, m); !slices.Equal(strings.Fields(got), strings.Fields(tc.want)) {
				t.Errorf("queue %d with key %d: got %s, want %s", i, key, got, tc.want)
			}
		}
	}

	f.clock.advance(time.Minute)
	if got := cycle(plain, engine.Message{}); strings.Count(got, "minutes.put") != 1 {
		t.Errorf("in a new minute: got %s, want one minute stored", got)
	}
}

func TestIdleQueuesAreFree(t *testing.T) {
	t.Parallel()
	fs := &faults{}
	f := open(t, withFaults(fs))
	for i := range 50 {
		q := f.create(fmt.Sprint("q", i))
		f.send(q, 1)
		f.receive(q, 1)
	}
	f.reopen()

	var next time.Time
	for _, name := range fs.statements(func() { next = f.sweep().Next }) {
		if !strings.HasPrefix(name, "collect.") {
			t.Errorf("a sweep with nothing due runs %s, want only collect statements", name)
		}
	}
	if want := f.clock.Now().Add(30 * time.Second); !next.Equal(want) {
		t.Errorf("the next sweep is due at %v, want %v", next, want)
	}
}

// Keys of groups are hashes. Rows that are stored by key would need a page for each message.
func TestGroupsThatBeganTogetherSharePages(t *testing.T) {
	t.Parallel()
	const groups = 8000
	const received = 100
	f := open(t)
	q := f.createFIFO("q.fifo")
	all := make([]engine.Message, groups)
	for i := range all {
		all[i] = engine.Message{Group: fmt.Sprint(i), Dedup: fmt.Sprint(i)}
	}
	f.sendAll(q, all...)
	f.reopen() // the WAL is empty now

	walPages := func() int64 {
		f.writer.mu.Lock()
		defer f.writer.mu.Unlock()
		pages, _, err := f.file.WALPages()
		if err != nil {
			t.Fatal(err)
		}
		return pages
	}
	written := func(call func()) int64 {
		before := walPages()
		call()
		return walPages() - before
	}

	var got []engine.Delivery
	if pages := written(func() { got = f.receive(q, received) }); pages > 20 {
		t.Errorf("a receive from %d groups wrote %d pages, want at most 20", len(got), pages)
	}

	// Only the index of the keys is scattered.
	if pages := written(func() { f.ack(q, got...) }); pages > 80 {
		t.Errorf("the end of %d groups wrote %d pages, want at most 80", len(got), pages)
	}
}
