package figures

import (
	"fmt"
	"net/http"
	"slices"
	"time"

	"queues/engine/base/polltest"
)

type taskList struct{ Tasks []task }

type task struct {
	Kind      string
	Source    string
	Status    string
	Moved     int
	ToMove    int
	Left      int
	StartedAt time.Time
}

// addTask enters a task that has taken all messages of its source.
func (l *ledger) addTask(kind string, source *queue) {
	l.tasks = slices.Insert(l.tasks, 0, task{
		Kind:      kind,
		Source:    source.name,
		Status:    "completed",
		Moved:     len(source.messages),
		ToMove:    len(source.messages),
		StartedAt: l.now,
	})
}

// deleteByTask fills a queue with more messages than one commit deletes, and deletes them through the admin API.
func (c *cluster) deleteByTask(q *queue) {
	const messages = 101
	c.send(q, 0, numbered(messages)...)

	var plan struct {
		Matched int
		Count   int
	}
	path := "/api/queues/" + q.name + "/delete"
	c.callAdmin(c.next(), http.MethodPost, path, `{"all":true,"dryRun":true}`, &plan)
	if plan.Matched != messages || plan.Count != messages {
		c.t.Errorf("the preview of the deletion is %+v, want %d for both counts", plan, messages)
	}

	var started struct{ Task struct{ ID string } }
	c.callAdmin(c.next(), http.MethodPost, path, fmt.Sprintf(`{"all":true,"confirm":%q,"expect":%d,"accept":["messages"]}`, q.name, messages), &started)
	polltest.Until(c.t, "the deletion to complete", func() bool {
		var got task
		c.get(c.nodes[0], "/api/tasks/"+started.Task.ID, &got)
		return got.Status == "completed"
	})

	c.ledger.addTask("delete", q)
	c.ledger.mark(q, "removed")
	clear(q.messages)
	c.observe()
}
