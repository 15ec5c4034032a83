package rest

import (
	"queues/engine"
	"queues/gateway/internal/jsonapi"
)

// sendMessages sends a batch of messages atomically.
func (api *API) sendMessages(r *request) (any, error) {
	var in jsonapi.SendRequest
	g, err := r.openAndDecode(engine.ActionSend, &in)
	if err != nil {
		return nil, err
	}

	for i, m := range in.Messages {
		if err := jsonapi.CheckNoReservedAttribute(m.Content); err != nil {
			return nil, jsonapi.AtIndex(i, err)
		}
	}
	messages, err := in.Check(g.Queue, r.who.ID, defaultMessageBytes)
	if err != nil {
		return nil, err
	}

	sent, err := api.options.Limits.applyTo(g).Send(r.ctx, messages)
	if err != nil {
		return nil, err
	}

	results := make([]jsonapi.SentMessage, len(sent))
	for i, s := range sent {
		r.auditMessage(s.ID)
		results[i] = jsonapi.ResultOf(g.Queue, &messages[i], s)
	}
	return jsonapi.SendResponse{Messages: results}, nil
}
