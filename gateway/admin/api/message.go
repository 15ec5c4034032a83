package api

import (
	"io"

	"queues/engine"
	"queues/engine/monitor/diagnose"
	"queues/engine/triage/payload"
	"queues/gateway/admin/apitypes"
)

func getMessage(r *request) (any, error) {
	g, err := r.openToPeek(r.queue())
	if err != nil {
		return nil, err
	}

	m, err := wholeMessage(r, g)
	if err != nil {
		return nil, err
	}

	receives := knownReceives(r, g, m)
	d := apitypes.MessageDetail{
		Message:         rowOf(m),
		MaxReceiveCount: receiveLimit(r, g),
		Sender:          m.Sender,
		DedupID:         m.Dedup,
		TraceHeader:     m.Trace,
		FirstReceivedAt: wallStamp(m.FirstReceived),
		LastReceivedAt:  stamp(m.LastReceived),
		ExpiresAt:       stamp(m.Expires),
		Events:          timeline(g.Queue, m, senderName(r, g.ID, m.Sender), receives, m.Expires),
		Can:             r.permissions(g.Queue),
	}
	d.Start, d.FirstBytes = previewLarge(r, g, m)
	d.Content = contentOf(m)
	d.Decoding = r.decodingOf(m, withDecodedText)
	d.Payload = payload.Extract(m.Body)
	if m.Large == nil && !m.Redacted && m.ReadError == nil {
		d.MD5 = m.BodyMD5()
	}

	d.Why, err = whyNotDelivered(r, g, m, receives[m.Receives].Who, d.MaxReceiveCount)
	if err != nil {
		return nil, err
	}

	return d, nil
}

func getMessageBody(r *request) (any, error) {
	g, err := r.open(engine.ActionPeek)
	if err != nil {
		return nil, err
	}

	m, err := wholeMessage(r, g)
	if err != nil {
		return nil, err
	}
	if m.ReadError != nil {
		return nil, m.ReadError
	}

	r.exchange.AuditMessage(m.ID.String())
	if err := AuditRead(r.exchange); err != nil {
		return nil, err
	}

	if m.Large != nil {
		return nil, downloadLarge(r, g, m)
	}

	if m.Bytes > smallResponse && !r.exchange.Take(int64(m.Bytes)) {
		return nil, errNoMemory
	}
	_, err = io.WriteString(r.stream("application/octet-stream", m.ID.String()+".txt"), m.Body)
	return nil, err
}

// wholeMessage returns the message named in the request path with its full body, without receiving it. It
// first waits for a slot in the semaphore that limits concurrent message reads.
func wholeMessage(r *request, g engine.Grant) (*engine.Peeked, error) {
	if err := r.acquire(r.api.messageSlots); err != nil {
		return nil, err
	}
	return peekMessage(r, g, engine.WholeBody)
}

// peekMessage returns the message whose sequence number is in the request path, with up to bodyBytes of
// its body, without receiving it. The error is MessageGone if there is no such message.
func peekMessage(r *request, g engine.Grant, bodyBytes int) (*engine.Peeked, error) {
	sequence, err := parseSequence(r.vars["sequence"])
	if err != nil {
		return nil, err
	}

	res, err := g.Peek(r.ctx, engine.PeekParams{Sequences: []uint64{sequence}, BodyBytes: bodyBytes})
	if err != nil {
		return nil, err
	}
	if len(res.Messages) == 0 {
		return nil, &engine.Error{Code: engine.MessageGone, Text: "the queue has no such message"}
	}
	return &res.Messages[0], nil
}

// receiveLimit returns the number of receives after which a message becomes a dead
// letter, or zero if there is no dead-letter queue.
func receiveLimit(r *request, g engine.Grant) int {
	if g.Redrive == nil {
		return 0
	}
	// The redrive allow policy is enforced when a redrive policy is set, not when a message moves.
	err := r.api.engine.CheckRedrive(r.ctx, g.Name, g.Kind, g.Redrive.Target)
	if err != nil && !engine.HasCode(err, engine.TargetDeniesSource) {
		return 0
	}
	return g.Redrive.MaxReceives
}

// whyNotDelivered returns the main reason why a message is not being delivered now, such as a delay or a
// blocked FIFO group. holder names the consumer that has the message in flight, and maxReceives is zero
// without a dead-letter queue.
func whyNotDelivered(r *request, g engine.Grant, m *engine.Peeked, holder string, maxReceives int) (apitypes.DeliveryStatus, error) {
	e := r.api.engine
	status, err := g.DeliveryStatus(r.ctx, m.Sequence)
	if err != nil {
		return apitypes.DeliveryStatus{}, err
	}

	// Anyone who may see the message may learn why it waits.
	view, err := r.api.options.Monitor.Read(r.ctx)
	if err != nil {
		return apitypes.DeliveryStatus{}, err
	}

	q := diagnose.Queue{
		FIFO:          g.Kind == engine.FIFO,
		Paused:        g.Paused,
		IsArchive:     g.IsArchive(),
		InFlightLimit: e.InFlightLimit(),
		LastReceive:   r.api.options.Calls.LastReceive(g.ID),
	}
	q.ClockAhead = r.skew().Ahead
	if s := view.Find(g.Name); s != nil {
		q.Consumers = r.api.options.Monitor.ConsumerStates(s)
		q.Minute = s.Minute
		q.InFlight = s.Counts.InFlight
		if s.LastReceive.After(q.LastReceive) {
			q.LastReceive = s.LastReceive
		}
	}

	facts := diagnose.Message{
		Failed:      m.LastError != "" && m.Source.Name == "",
		InFlight:    m.State == engine.StateInFlight,
		Delayed:     m.State == engine.StateDelayed,
		Until:       m.Until,
		Holder:      holder,
		Received:    m.LastReceived,
		Receives:    m.ReceivesHere,
		MaxReceives: maxReceives,
		Group:       m.Group,
		Blocked:     status.WaitsFor != 0,
		Noisy:       status.Noisy,
		Late:        status.Late,
		Ahead:       int64(status.Ahead),
		AndMore:     status.More,
	}
	if m.ReadError != nil {
		facts.Unreadable = m.ReadError.Error()
	}
	if maxReceives > 0 {
		facts.Target = g.Redrive.Target.Name
	}

	found := diagnose.ExplainMessage(q, facts, e.Clock().Now())
	why := apitypes.DeliveryStatus{Code: found.Reason, Text: found.Text, Until: stamp(found.Until)}
	if found.Reason == diagnose.BehindGroup {
		why.Message = formatSequence(status.WaitsFor)
	}
	return why, nil
}
