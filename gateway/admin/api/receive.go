package api

import (
	"context"
	"time"

	"queues/compat"
	"queues/engine"
	"queues/gateway/admin/apitypes"
	"queues/gateway/internal/wire"
)

// receiveMessage receives at most one message, so that the response fits the admin port's memory limit and
// the caller never holds unprocessed messages.
func receiveMessage(r *request) (any, error) {
	// Authorize first, so that a denied attempt is recorded even if its parameters are invalid.
	g, err := r.open(engine.ActionReceive)
	if err != nil {
		return nil, err
	}

	wait, err := r.wait()
	if err != nil {
		return nil, err
	}

	hidden, err := r.query.Number("visibilityTimeoutSeconds", -1, 0, int(compat.RangeVisibility.Max))
	if err != nil {
		return nil, err
	}

	// With a MaxInline of 1, chunked bodies are returned as pointers.
	p := engine.ReceiveParams{
		Max:         1,
		Wait:        wait,
		Receiver:    r.exchange,
		BodyOptions: engine.BodyOptions{MaxInline: 1},
	}
	if hidden >= 0 {
		p.Visibility = new(time.Duration(hidden) * time.Second)
	}

	res, err := g.Receive(r.ctx, p)
	if err != nil {
		return nil, err
	}

	if len(res.Messages) == 0 {
		r.markUnchanged()
		return nil, nil
	}

	// If the release fails, the message returns when its timeout expires.
	release := func(ctx context.Context) { _ = g.Release(ctx, res.Messages) }
	if err := admitReceived(r, res.Messages[0].ID); err != nil {
		release(context.WithoutCancel(r.ctx))
		return nil, err
	}

	r.exchange.Undo = release
	r.audit("message %d", res.Messages[0].Sequence)
	return receivedOf(&res.Messages[0]), nil
}

// admitReceived takes a slot for the response with a received message, and audits the read. It authorizes the
// caller again, because the permission may have been revoked during the long poll.
func admitReceived(r *request, id engine.MessageID) error {
	if err := r.acquire(r.api.messageSlots); err != nil {
		return err
	}

	if err := r.reidentify(); err != nil {
		return err
	}
	if _, err := r.open(engine.ActionReceive); err != nil {
		return err
	}

	r.exchange.AuditMessage(id.String())
	return AuditRead(r.exchange)
}

func receivedOf(d *engine.Delivery) apitypes.ReceivedMessage {
	row := apitypes.Message{
		Sequence:             formatSequence(d.Sequence),
		MessageID:            d.ID.String(),
		State:                stateNames[engine.StateInFlight],
		SentAt:               wallStamp(d.Sent),
		VisibleAt:            stamp(d.Deadline),
		ReceiveCount:         d.Receives,
		Size:                 d.Size(),
		GroupID:              d.Group,
		DeadLetterSourceName: d.Source.Name,
		Content:              wire.ContentOf(&d.Message, wire.BodyState{Binary: d.Binary, Partial: d.Pointer != nil}),
	}
	if p := d.Pointer; p != nil {
		row.Size += int(p.Size) - len(d.Body)
		row.Body = ""
		row.LargeBody = &apitypes.LargeBody{Size: p.Size, SHA256: p.SHA256, Text: !d.Binary}
	}

	return apitypes.ReceivedMessage{
		ExportedMessage: apitypes.ExportedMessage{
			Message:     row,
			DedupID:     d.Dedup,
			Sender:      d.Sender,
			TraceHeader: d.Trace,
		},
		ReceiptHandle: d.Handle,
	}
}

func acknowledge(r *request) (any, error) {
	g, err := r.open(engine.ActionAcknowledge)
	if err != nil {
		return nil, err
	}

	var in apitypes.Acknowledgement
	if err := r.decode(&in); err != nil {
		return nil, err
	}

	outcomes, err := g.Acknowledge(r.ctx, engine.AcknowledgeHandlesParams{
		Handles:    []string{in.ReceiptHandle},
		Stale:      engine.RejectStale,
		ByOperator: true,
	})
	if err != nil {
		return nil, err
	}
	return nil, outcomes[0]
}
