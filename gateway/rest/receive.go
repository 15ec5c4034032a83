package rest

import (
	"cmp"
	"context"
	"net/http"

	"queues/compat"
	"queues/engine"
	"queues/gateway/internal/jsonapi"
	"queues/gateway/internal/wire"
)

func (api *API) receiveMessages(r *request) (any, error) {
	var in struct {
		Max        *int `json:"maxMessages"`
		Wait       *int `json:"waitSeconds"`
		Visibility *int `json:"visibilityTimeoutSeconds"`
	}
	g, err := r.openAndDecode(engine.ActionReceive, &in)
	if err != nil {
		return nil, err
	}

	err = cmp.Or(
		jsonapi.CheckRange("maxMessages", in.Max, compat.RangeBatch),
		jsonapi.CheckRange("waitSeconds", in.Wait, compat.RangeWait),
		jsonapi.CheckRange("visibilityTimeoutSeconds", in.Visibility, compat.RangeVisibility),
	)
	if err != nil {
		return nil, err
	}

	res, err := api.options.Limits.applyTo(g).Receive(r.ctx, engine.ReceiveParams{
		Max:         valueOr(in.Max, 1),
		Wait:        valueOr(duration(in.Wait), g.ReceiveWait),
		Visibility:  duration(in.Visibility),
		Receiver:    r.exchange,
		BodyOptions: engine.BodyOptions{BaseURL: r.exchange.BaseURL(), AcceptsBinary: true},
	})
	if err != nil {
		return nil, err
	}

	res.Messages = g.ReleaseIfRevoked(r.ctx, r.who, res.Messages)
	if res.WaitSkipped {
		r.exchange.SetHeader("Queues-Poll", "short")
	}
	if len(res.Messages) > 0 {
		g.EmbedPermissions(r.ctx, r.who, res.Messages)
		// If the release fails, the messages become visible after their timeout.
		r.exchange.Undo = func(ctx context.Context) { _ = g.Release(ctx, res.Messages) }
	}
	return jsonapi.Response(http.StatusOK, r.encodeMessages(res.Messages)), nil
}

func (r *request) encodeMessages(messages []engine.Delivery) []byte {
	const envelope = 512 // approximate overhead per message
	size := envelope
	for i := range messages {
		size += messages[i].Size() + envelope
	}

	b := append(make([]byte, 0, size), `{"messages":[`...)
	sources := map[engine.QueueName]*engine.Queue{{}: nil}
	for i := range messages {
		m := &messages[i]
		r.auditMessage(m.ID)
		if _, known := sources[m.Source]; !known {
			// The messages are already in flight, so deliver them even if the lookup fails.
			sources[m.Source], _ = r.engine.LookupName(r.ctx, m.Source)
		}
		if i > 0 {
			b = append(b, ',')
		}
		b = wire.AppendMessage(b, m, sources[m.Source])
	}
	return append(b, "]}"...)
}
