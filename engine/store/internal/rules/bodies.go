package rules

import "queues/engine"

// Upload is a row of the table upload: a large body that no message has.
type Upload struct {
	// Queue is the number of the queue that may take it; zero once it has ended.
	Queue, Pieces int64
	// Until is when it times out.
	Until int64
}

// BodyChange says how a transaction changes the owner of a large body.
type BodyChange struct {
	// Taken: the body had a row in the table upload. Loose: it has no message any more.
	Taken, Loose bool
}

// checkUploads locks the uploads of new messages, and returns BodyGone unless all can be taken.
func (w *Window) checkUploads(messages []engine.NewMessage) error {
	var as asks
	var bodies []*engine.LargeBody
	for i := range messages {
		if l := messages[i].Large; l != nil {
			bodies = append(bodies, l)
			as.add(w, Ask{Kind: OneUpload, Key: Key(l.ID)})
		}
	}
	if len(as) == 0 {
		return nil
	}
	as.read()
	seen := make(map[engine.BodyID]bool)
	for i, l := range bodies {
		u := as[i].Upload
		if u.Queue != w.Number || u.Until <= w.Now || u.Pieces != int64(l.Chunks()) || seen[l.ID] || w.tx.bodies[l.ID].Taken {
			return refuse(engine.BodyGone, "the upload of the body has ended or is not complete")
		}
		seen[l.ID] = true
	}
	return nil
}

// takeUpload notes that a send has used up an upload. A duplicate leaves it loose.
func (w *Window) takeUpload(l *engine.LargeBody, duplicate bool) {
	if l != nil {
		put(&w.tx.bodies, l.ID, BodyChange{Taken: true, Loose: duplicate})
	}
}

// setLoose notes that a large body has lost its message, or has gone on with it to some queue.
func (w *Window) setLoose(l *engine.LargeBody, loose bool) {
	if l != nil {
		put(&w.tx.bodies, l.ID, BodyChange{w.tx.bodies[l.ID].Taken, loose})
	}
}

// keepsBody reports whether the new content of a message has no large body but its own.
func (m *Message) keepsBody(content *engine.NewMessage) bool {
	l := content.Large
	return l == nil || m.Large != nil && l.ID == m.Large.ID && l.Bytes == m.Large.Bytes
}

// Received returns the message of a delivery; see [engine.ChunkStore]. It needs no lock and no Settle.
func (w *Window) Received(ref engine.Ref) (engine.Message, error) {
	m, err := w.resolve(ref, engine.StaleFails, false)
	if err != nil {
		return engine.Message{}, err
	}
	return w.content(m), nil
}
