package api

import (
	"cmp"
	"net/http"

	"queues/compat"
	"queues/engine"
	"queues/engine/triage/payload"
	"queues/gateway/admin/apitypes"
	"queues/gateway/internal/jsonapi"
)

// openToEdit opens the queue in the request path for an edit, unless a policy denies the action of SQS that has
// the same effect.
func (r *request) openToEdit(counterpart engine.Action) (engine.Grant, error) {
	g, err := r.open(engine.ActionEdit)
	if err != nil {
		return engine.Grant{}, err
	}

	if err := g.RejectIfDenied(r.ctx, r.who, counterpart); err != nil {
		return engine.Grant{}, err
	}
	return g, nil
}

func deleteMessage(r *request) (any, error) {
	g, err := r.open(engine.ActionEdit)
	if err != nil {
		return nil, err
	}

	_, err = editOne(r, g, engine.Edit{Op: engine.EditRemove})
	return nil, err
}

func releaseMessage(r *request) (any, error) {
	g, err := r.openToEdit(engine.ActionChangeVisibility)
	if err != nil {
		return nil, err
	}

	// Read first: the timeline needs to know which receive ends, and the next may start
	// immediately. A caller without read access can still release the message.
	m, err := messageHead(r)
	if err != nil && !engine.HasCode(err, engine.AccessDenied) {
		return nil, err
	}

	_, err = editOne(r, g, engine.Edit{Op: engine.EditRelease})
	if err != nil {
		return nil, err
	}

	if m != nil {
		r.api.options.Calls.Release(m.ID, m.Receives)
	}
	return nil, nil
}

func deadLetterMessage(r *request) (any, error) {
	// This needs the permission to receive, because the caller may be able to read the dead-letter queue.
	g, err := r.openToEdit(engine.ActionReceive)
	if err != nil {
		return nil, err
	}
	if g.Redrive == nil || g.Redrive.Target == g.Name {
		return nil, jsonapi.Errorf(http.StatusBadRequest, "invalid_redrive", "The queue has no separate dead-letter queue.")
	}

	to, err := openDestination(r, g.Redrive.Target)
	if err != nil {
		return nil, err
	}

	_, err = editOne(r, g, engine.Edit{Op: engine.EditDeadLetter}, to)
	return nil, err
}

func redriveMessage(r *request) (any, error) {
	g, err := r.openToEdit(engine.ActionStartMove)
	if err != nil {
		return nil, err
	}

	var in struct {
		Destination string              `json:"destination"`
		Message     apitypes.NewMessage `json:"message"`
		IsPayload   bool                `json:"isPayload"`
	}
	if err := r.decode(&in); err != nil {
		return nil, err
	}

	name := r.named(in.Destination)
	if in.Destination == "" {
		if name, err = messageSource(r); err != nil {
			return nil, err
		}
	}

	to, err := openDestination(r, name)
	if err != nil {
		return nil, err
	}

	if to.Kind == engine.FIFO {
		in.Message.DedupID = new("new") // validation requires an ID, which the store then replaces
	}
	if in.IsPayload {
		if err := encodePayload(r, &in.Message.Content); err != nil {
			return nil, err
		}
	}

	content, err := in.Message.Check(to.Queue)
	if err != nil {
		return nil, err
	}

	trace, err := messageTrace(r, g)
	if err != nil {
		return nil, err
	}
	content.Trace = cmp.Or(content.Trace, trace)
	content.Sender = r.who.ID

	sent, err := editOne(r, g, engine.Edit{Op: engine.EditMove, Content: &content}, to)
	if err != nil {
		return nil, err
	}

	return struct {
		Queue string `json:"queue"`
		apitypes.SentMessage
	}{name.Name, jsonapi.ResultOf(to.Queue, &content, sent)}, nil
}

// encodePayload puts the body of content inside the envelopes and encodings of the message named in the request
// path. It requires ActionPeek, because the caller could read the envelope in the destination queue.
func encodePayload(r *request, content *apitypes.Content) error {
	g, err := r.open(engine.ActionPeek)
	if err != nil {
		return err
	}

	m, err := wholeMessage(r, g)
	if err != nil {
		return err
	}

	switch {
	case m.ReadError != nil:
		return m.ReadError
	case m.Large != nil:
		return jsonapi.Invalid("The payload of a large or binary body cannot be replaced.")
	case content.Body == "" || content.ContentType == engine.ContentBytes:
		return jsonapi.Invalid("A payload must be text, and cannot be empty.")
	}

	if content.Body, err = payload.Replace(m.Body, content.Body); err != nil {
		return jsonapi.Invalid("The payload cannot be replaced, because %v. Edit the raw body instead.", err)
	}
	return nil
}

// messageTrace returns the trace header of the message named in the request path. It returns "" if the
// caller may not read the message, because copying the header to another queue could leak it. It fails if
// the message cannot be read.
func messageTrace(r *request, edit engine.Grant) (string, error) {
	if !r.api.engine.May(r.ctx, r.who, engine.ActionPeek, edit.Queue) {
		return "", nil
	}

	g, err := r.openToPeek(r.queue())
	if err != nil {
		return "", err
	}

	// Only the whole message can be compared with its checksum.
	m, err := peekMessage(r, g, engine.WholeBody)
	if err != nil {
		return "", err
	}
	return m.Trace, m.ReadError // an unreadable message must not be replaced
}

// messageHead returns the message named in the request path without its body, and does not receive it.
func messageHead(r *request) (*engine.Peeked, error) {
	g, err := r.openToPeek(r.queue())
	if err != nil {
		return nil, err
	}
	return peekMessage(r, g, 0)
}

// messageSource returns the queue from which the message named in the request path was dead-lettered. It
// returns a 400 error if the message is not a dead letter.
func messageSource(r *request) (engine.QueueName, error) {
	m, err := messageHead(r)
	if err != nil {
		return engine.QueueName{}, err
	}
	if m.Source == (engine.QueueName{}) {
		return engine.QueueName{}, jsonapi.Invalid("This message is not a dead letter. Name a queue in the field destination.")
	}
	return m.Source, nil
}

// openDestination returns a grant for sending to the queue that messages will be moved to. It fails if the
// queue does not exist or the caller may not send to it.
func openDestination(r *request, name engine.QueueName) (engine.Grant, error) {
	// Check the name before authorizing, because a denial would write arbitrary text to the log.
	if !compat.IsQueueName(name.Name) {
		return engine.Grant{}, errNoTarget(name)
	}

	to, err := r.api.engine.Open(r.ctx, r.who, engine.ActionSend, name)
	if engine.HasCode(err, engine.QueueNotFound) {
		return engine.Grant{}, errNoTarget(name)
	}
	return to, err
}

// editOne applies e to the message in the request path, with at most one target queue. A redrive fails if
// the message is in flight, because it would be processed twice. Other edits also apply to in-flight
// messages.
func editOne(r *request, g engine.Grant, e engine.Edit, to ...engine.Grant) (engine.Sent, error) {
	sequence, err := parseSequence(r.vars["sequence"])
	if err != nil {
		return engine.Sent{}, err
	}

	e.Sequence = sequence
	r.audit("message %d", e.Sequence)
	if len(to) > 0 {
		e.Target = to[0].ID
		r.audit("message %d to %s", e.Sequence, to[0].Name.Name)
	}

	res, err := g.EditAndUnblock(r.ctx, engine.EditParams{Edits: []engine.Edit{e}, InFlight: e.Op != engine.EditMove}, to...)
	if err != nil {
		return engine.Sent{}, err
	}

	for _, m := range res.Released {
		r.api.options.Calls.Release(m.ID, m.Receives)
	}
	return res.Edits[0].Sent, res.Edits[0].Err
}
