package engine_test

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"queues/engine"
)

func TestPausedQueueReturnsNothingAfterTheWait(t *testing.T) {
	t.Parallel()
	inBubble(t, engine.Options{}, func(t *testing.T, b *bubble) {
		setPaused := func(on bool) {
			if err := b.openFor(engine.ActionConfigure).Update(t.Context(), true, func(q *engine.Queue) error {
				q.Paused = on
				return nil
			}); err != nil {
				t.Fatal(err)
			}
		}
		var storeCalls atomic.Int64
		b.store.onReceive(func(ctx context.Context, p engine.ReceiveParams) (engine.ReceiveResult, error) {
			storeCalls.Add(1)
			return b.store.Store.Receive(ctx, p)
		})

		early := b.poll(t.Context(), 1, 20*time.Second)
		setPaused(true)
		b.send(0, "a", "b")
		if a := <-early; a.err != nil || len(a.bodies) > 0 || a.took != 20*time.Second {
			t.Errorf("Receive while paused = %v, %v after %v; want nothing after 20s", a.bodies, a.err, a.took)
		}
		if got := storeCalls.Load(); got > 3 {
			t.Errorf("Receive while paused made %d store calls, want at most 3", got)
		}

		waiting := []<-chan pollResult{b.poll(t.Context(), 1, 20*time.Second), b.poll(t.Context(), 1, 20*time.Second)}
		setPaused(false)
		for _, c := range waiting {
			if a := <-c; len(a.bodies) != 1 || a.took != 0 {
				t.Errorf("Receive after resuming = %+v, want a message at once", a)
			}
		}
	})
}

func TestEditChecksGrantsAndContent(t *testing.T) {
	t.Parallel()
	inBubble(t, engine.Options{}, func(t *testing.T, b *bubble) {
		b.send(0, "a")
		from := b.openFor(engine.ActionEdit)
		peek := b.openFor(engine.ActionPeek)
		b.queue = b.createAs("to.fifo", engine.FIFO, engine.Settings{MaxMessageBytes: 3})
		to := b.openFor(engine.ActionSend)
		next := b.tail("", 0).Next
		move := func(body, group string) []engine.Edit {
			return []engine.Edit{{
				Sequence: 1,
				Op:       engine.EditMove,
				Target:   to.ID,
				Content:  &engine.NewMessage{Message: engine.Message{Body: body, Group: group}},
			}}
		}

		for name, tc := range map[string]struct {
			from  engine.Grant
			to    engine.Grant
			edits []engine.Edit
			want  engine.Code
		}{
			"NotOpenedToEdit": {peek, to, move("b", "g"), engine.Internal},
			"NotOpenedToSend": {from, b.openFor(engine.ActionEdit), move("b", "g"), engine.Internal},
			"NoOperation":     {from, to, make([]engine.Edit, 1), engine.Internal},
			"TooLong":         {from, to, move("long", "g"), engine.MessageTooLong},
			"NoGroup":         {from, to, move("b", ""), engine.NoGroup},
		} {
			if _, err := tc.from.Edit(t.Context(), engine.EditParams{Edits: tc.edits}, tc.to); err == nil || engine.ErrorCode(err) != tc.want {
				t.Errorf("%s: Edit() = %v, want code %d", name, err, tc.want)
			}
		}

		if _, err := from.Peek(t.Context(), engine.PeekParams{}); err == nil {
			t.Error("Peek with a grant to edit succeeded, want an error")
		}

		if _, err := from.Edit(t.Context(), engine.EditParams{Edits: move("new", "g")}, to); err != nil {
			t.Fatal(err)
		}
		if tailed, d := b.tail(next, 0).Messages, b.receiveOne(); len(tailed) != 1 || tailed[0].ID != d.ID || d.Body != "new" {
			t.Errorf("Receive = %+v and Tail = %+v, want the edited message in both", d, tailed)
		}
	})
}

// Short text is stored inline whatever its content type, so an edit can bring it.
func TestEditOfAMessageMarkedAsBytes(t *testing.T) {
	t.Parallel()
	inBubble(t, engine.Options{}, func(t *testing.T, b *bubble) {
		b.send(0, "a")
		to := b.openFor(engine.ActionSend)
		edit := func(body string) error {
			mark := engine.Attribute{Name: engine.ContentTypeAttribute, Type: "String", Value: []byte(engine.ContentBytes)}
			content := &engine.NewMessage{Message: engine.Message{Body: body, Attributes: []engine.Attribute{mark}}}
			move := engine.Edit{Sequence: 1, Op: engine.EditMove, Target: to.ID, Content: content}
			_, err := b.openFor(engine.ActionEdit).Edit(t.Context(), engine.EditParams{Edits: []engine.Edit{move}}, to)
			return err
		}

		if err := edit("\x00"); !engine.HasCode(err, engine.MessageTooLong) {
			t.Errorf("Edit with a binary body = %v, want MessageTooLong", err)
		}
		if err := edit("text"); err != nil {
			t.Fatalf("Edit with a text body = %v, want no error", err)
		}
		if got := b.receiveOne().Body; got != "text" {
			t.Errorf("Receive after Edit = %q, want %q", got, "text")
		}
	})
}

func FuzzRedactedFields(f *testing.F) {
	known := map[string]string{`{"a":"v","b":{"c":["v"]},"d":"cu`: "[a b d]", `["v"]`: "[]", `"v"`: "[]", `{"a" "v"}`: "[a]", `{}"v"`: "[]"}
	for body := range known {
		f.Add(body)
	}

	f.Fuzz(func(t *testing.T, body string) {
		inBubble(t, engine.Options{}, func(t *testing.T, b *bubble) {
			b.send(0, body)
			res, err := b.openFor(engine.ActionInspect).Peek(t.Context(), engine.PeekParams{BodyBytes: engine.WholeBody})
			if err != nil {
				t.Fatal(err)
			}

			m := res.Messages[0]
			want, ok := known[body]
			if m.Body != "" || m.BodyBytes != len(body) || ok && fmt.Sprint(m.Fields) != want {
				t.Errorf("Peek = %+v, want no body, BodyBytes %d and the fields %s", m, len(body), want)
			}
		})
	})
}
