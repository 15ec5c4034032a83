package requestlog

import (
	"cmp"
	"strings"
	"time"
	"unique"

	"queues/engine"
	"queues/engine/monitor/diagnose"
)

// Trace records the activity of one request as its [engine.Observer]. It can be embedded by value to avoid
// an allocation. It is not safe for concurrent use.
//
// Callers and receives are recorded before the response is written, because the client's next request may
// depend on them.
type Trace struct {
	// Injected may be set before End.
	Injected *Injected
	// CallerID tells the callers of failing calls apart. It is the ARN of a role, or else the ID of a key or token.
	CallerID string
	// Unlisted keeps the call out of everything but [Log.FailingCalls].
	Unlisted bool

	log *Log
	who unique.Handle[Who]
	// queue is the first queue that the request opened. missed is the name of one that it
	// failed to open.
	queue        *engine.Queue
	missed       *engine.QueueName
	engineAction engine.Action
	sns          bool
	topic        string
	// askedMS is when a receive began, and atMS when the engine returned, in Unix time.
	askedMS  int64
	atMS     int64
	messages int
	span     time.Duration
	held     time.Duration
	late     time.Duration
}

// Begin returns a trace that collects the activity of one request by who, until [Trace.End] adds it to the
// log. The trace does not share memory with who's strings.
func (l *Log) Begin(who Who) Trace { return Trace{log: l, who: unique.Make(who)} }

// Begun reports whether the trace came from [Log.Begin].
func (t *Trace) Begun() bool { return t.log != nil }

func (t *Trace) now() int64 { return t.log.clock.Now().UnixMilli() }

// Caller returns the caller's name, or its address if it has no name.
func (t *Trace) Caller() string { return cmp.Or(t.who.Value().Name, t.who.Value().Address) }

// Opened records the first queue that the request opens. q is nil if the queue could not be opened.
func (t *Trace) Opened(action engine.Action, name engine.QueueName, q *engine.Queue) {
	if t.queue != nil {
		return
	}

	t.queue = q
	t.engineAction = action
	if q == nil {
		t.miss(name)
		return
	}
	if action == engine.ActionReceive { // a consumer counts as active during its long poll
		t.askedMS = t.now()
		t.log.callers.record(receiversOf(q.ID), t.who, t.askedMS, 0)
	}
}

func (t *Trace) miss(name engine.QueueName) {
	t.missed = &engine.QueueName{Namespace: SafeNamespace(name.Namespace), Name: SafeQueue(name.Name)}
}

// Target is the queue or topic that a request names.
type Target struct {
	Name    engine.QueueName
	IsTopic bool
	// Action is the permission that the request needs, or empty if it is unknown.
	Action engine.Action
}

// SetTarget records the target of a request that the engine has not reported.
func (t *Trace) SetTarget(target Target) {
	t.engineAction = target.Action
	if target.IsTopic {
		t.SetSNS(target.Name.Name, t.messages)
		target.Name.Name = ""
	}
	t.queue = nil
	t.miss(target.Name)
}

// Queue returns the name of the first queue that the request opened, or else of a queue that it failed to
// open. It returns false if there is neither.
func (t *Trace) Queue() (engine.QueueName, bool) {
	switch {
	case t.queue != nil:
		return t.queue.Name, true
	case t.missed != nil:
		return *t.missed, t.missed.Name != ""
	}
	return engine.QueueName{}, false
}

// SetSNS marks the request as an SNS call, and records its topic, if any, and the number of published
// messages.
func (t *Trace) SetSNS(topic string, published int) {
	t.sns = true
	t.topic = SafeTopic(topic)
	t.messages = published
}

// Sent records the number and delay of the messages that the request sent.
func (t *Trace) Sent(messages []engine.NewMessage) {
	t.atMS = t.now()
	t.messages = len(messages)
	t.span = t.queue.Delay
	if len(messages) > 0 && messages[0].Delay != nil {
		t.span = *messages[0].Delay
	}
	t.log.callers.record(sendersOf(t.queue.ID), t.who, t.atMS, t.messages)
}

// RecordSend records the sender of a request that has no trace. It does nothing if l is nil.
func (l *Log) RecordSend(queue engine.QueueID, who Who, messages int) {
	if l != nil {
		l.callers.record(sendersOf(queue), unique.Make(who), l.clock.Now().UnixMilli(), messages)
	}
}

// RecordPublish records that a caller has published to a topic. It does nothing if l is nil.
func (l *Log) RecordPublish(topic engine.QueueName, who Who, messages int) {
	if l != nil {
		l.callers.record(listKey{topic: unique.Make(topic)}, unique.Make(who), l.clock.Now().UnixMilli(), messages)
	}
}

// Received records the messages that the request received.
func (t *Trace) Received(deliveries []engine.Delivery) {
	t.atMS = t.now()
	t.messages = len(deliveries)
	t.log.callers.record(receiversOf(t.queue.ID), t.who, t.atMS, t.messages)
	for i := range deliveries {
		if deliveries[i].Ref != "" { // the outcome of an upstream's delivery is unknown
			t.log.receives.add(t.queue.ID, t.who, t.atMS, &deliveries[i])
		}
	}
}

// Undone removes the records of deliveries that never reached the client.
func (t *Trace) Undone(deliveries []engine.Delivery) {
	t.messages = 0
	for i := range deliveries {
		t.log.receives.update(deliveries[i].Ref, func(*receive) bool { return false })
	}
}

// Acknowledged records deletes, and whether they arrived after the visibility timeout.
func (t *Trace) Acknowledged(refs []engine.Ref, outcomes []error) {
	t.atMS = t.now()
	var timing deleteTiming
	for i, ref := range refs {
		if outcomes[i] == nil {
			t.messages++
		}
		t.log.receives.update(ref, func(r *receive) bool {
			// A late delete is recorded even if it succeeds, because another consumer may have received the message.
			switch {
			case t.recordLateness(r):
				r.end = DeletedLate
				timing.late.Add(diagnose.LateDeleteCount{Count: 1, Longest: t.held})
			case r.number > 1:
				timing.redelivered++
			default:
				timing.first++
			}
			return outcomes[i] != nil || r.end != InFlight
		})
	}

	t.log.callers.recordDeletes(t.queue.ID, t.who, t.atMS, t.messages, timing)
}

// Changed records changes of visibility timeouts.
func (t *Trace) Changed(changes []engine.Change, outcomes []error) {
	t.atMS = t.now()
	for i, change := range changes {
		if outcomes[i] == nil {
			t.messages++
			t.span = change.Timeout
		}
		t.log.receives.update(change.Ref, func(r *receive) bool {
			t.recordLateness(r)
			if outcomes[i] == nil {
				r.until = t.atMS + change.Timeout.Milliseconds()
				r.end = InFlight
				if change.Timeout == 0 {
					r.end = Released
				}
			}
			return true
		})
	}
}

// recordLateness reports whether the request arrived after the visibility timeout of receive r. If so, it
// records the delay in t.
func (t *Trace) recordLateness(r *receive) (late bool) {
	if r.queue != t.queue.ID || r.end == Released || t.atMS <= r.until {
		return false
	}
	t.held = time.Duration(t.atMS-r.at) * time.Millisecond
	t.late = time.Duration(t.atMS-r.until) * time.Millisecond
	return true
}

// shortestWait is the minimum that counts as a wait, given the clock's millisecond
// resolution.
const shortestWait = 5 * time.Millisecond

// End adds the finished request to the log. action is one of the API's fixed names, or empty. took
// excludes time spent waiting for messages. The log takes ownership of f, which is nil for a success.
func (t *Trace) End(action string, status int, took time.Duration, f *Failure) {
	if t.atMS == 0 {
		t.atMS = t.now()
	}

	at := timeOf(t.atMS)
	c := Call{
		At:           at,
		First:        at,
		Who:          t.who.Value(),
		Action:       action,
		Status:       status,
		Took:         took,
		Messages:     t.messages,
		Failure:      f,
		Injected:     t.Injected,
		Topic:        t.topic,
		sns:          t.sns,
		engineAction: t.engineAction,
		span:         t.span,
		held:         t.held,
		late:         t.late,
	}
	if f != nil {
		f.Code = strings.TrimSuffix(f.Code, "Exception")
		f.Text = sanitize(redact(f.Code, f.Text))
		f.Key = sanitizeKey(f.Key)
	}

	waited := time.Duration(t.atMS-t.askedMS)*time.Millisecond - took
	if t.askedMS != 0 && waited >= shortestWait {
		c.Waited = waited
	}

	same := mergeKey{who: t.who}
	switch {
	case t.queue != nil:
		c.Queue = t.queue.Name
		same.queue = t.queue.ID
		succeeded := status < 300
		if succeeded && t.engineAction == engine.ActionDelete {
			t.log.callers.forget(t.queue.ID)
		} else if succeeded && t.engineAction == engine.ActionReceive && t.messages == 0 && t.Injected == nil {
			c.Folded = 1
		}
	case t.missed != nil:
		c.Queue = *t.missed
	}

	t.log.failures.add(t.CallerID, &c)
	if !t.Unlisted {
		t.log.add(&c, same)
	}
}
