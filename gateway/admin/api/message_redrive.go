package api

import (
	"cmp"

	"queues/engine"
	"queues/engine/triage/payload"
	"queues/gateway/admin/apitypes"
	"queues/gateway/internal/jsonapi"
)

// editedMessage is the request to replace a message with a new message in another queue.
type editedMessage struct {
	apitypes.Consent
	Destination string              `json:"destination"`
	Message     apitypes.NewMessage `json:"message"`
	IsPayload   bool                `json:"isPayload"`
}

func redriveMessage(r *request) (*action, error) {
	g, err := r.openToMove(engine.ActionStartMove)
	if err != nil {
		return nil, err
	}

	var in editedMessage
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

	content, err := in.content(r, g, to)
	if err != nil {
		return nil, err
	}

	m, err := r.findToEdit(g)
	if err != nil {
		return nil, err
	}

	if m.is(engine.StateInFlight) {
		return nil, &engine.Error{Code: engine.MessageInFlight, Text: "the message is in flight"}
	}

	effects, err := r.scope().Replacement(g, m.head, to.Queue, *cmp.Or(content.Delay, &to.Delay))
	if err != nil {
		return nil, err
	}

	apply := func() (any, error) {
		sent, err := m.apply(engine.Edit{Op: engine.EditMove, Content: &content}, to)
		if err != nil {
			return nil, err
		}
		return struct {
			Queue string `json:"queue"`
			apitypes.SentMessage
		}{name.Name, jsonapi.ResultOf(to.Queue, &content, sent)}, nil
	}
	return &action{effects: effects, resourceID: g.ID.String(), apply: apply}, nil
}

// content validates and returns the new message.
func (in *editedMessage) content(r *request, from, to engine.Grant) (engine.NewMessage, error) {
	if to.Kind == engine.FIFO {
		in.Message.DedupID = new("new") // validation requires an ID, which the store then replaces
	}
	if in.IsPayload {
		if err := encodePayload(r, &in.Message.Content); err != nil {
			return engine.NewMessage{}, err
		}
	}

	content, err := in.Message.Check(to.Queue)
	if err != nil {
		return engine.NewMessage{}, err
	}

	trace, err := messageTrace(r, from)
	if err != nil {
		return engine.NewMessage{}, err
	}

	content.Trace = cmp.Or(content.Trace, trace)
	content.Sender = r.who.ID
	return content, nil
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

// messageSource returns the queue from which the message named in the request path was dead-lettered. It
// returns a 400 error if the message is not a dead letter.
func messageSource(r *request) (engine.QueueName, error) {
	g, err := r.openToPeek(r.queue())
	if err != nil {
		return engine.QueueName{}, err
	}
	m, err := peekMessage(r, g, 0)
	if err != nil {
		return engine.QueueName{}, err
	}
	if m.Source == (engine.QueueName{}) {
		return engine.QueueName{}, jsonapi.Invalid("This message is not a dead letter. Name a queue in the field destination.")
	}
	return m.Source, nil
}
