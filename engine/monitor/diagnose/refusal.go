package diagnose

import (
	"cmp"
	"slices"
	"time"

	"queues/engine"
)

// RefusalReason is why the server refused a request. The zero value is no reason.
type RefusalReason uint8

// The reasons, in the order in which they are reported.
const (
	KeyDisabled RefusalReason = iota + 1
	KeyExpired
	KeyDeleted
	// WrongNetwork means that a valid endpoint token came without TLS, or from outside its source networks.
	WrongNetwork
	NoTLS
	Denied
	SessionExpired
	// WrongClock means that a correct signature was made at a time too far from the server's.
	WrongClock
	StoreFailing
	// NotForwarded means that the request had to go to an upstream, and could not.
	NotForwarded
	// NotLocal means that the request needs a queue in the migration stage local.
	NotLocal
	// OverLimit means that the request exceeded [Refusal].Limit.
	OverLimit
)

// reasonTexts completes "Sends are refused" for each reason but OverLimit.
var reasonTexts = map[RefusalReason]string{
	KeyDisabled:    "because the caller's key or token is disabled. Give the caller a new key or token, or enable the old one unless it has leaked.",
	KeyExpired:     `because the caller's key or token has expired. Give the caller a new key or token from "queues key create", or extend "expires" in the keys file.`,
	KeyDeleted:     `because the caller's key or token was deleted or replaced. Give the caller a current key or token, or a new one from "queues key create".`,
	WrongNetwork:   `because the caller's endpoint token arrives without TLS or from another network. If the caller is yours, give it an https:// endpoint, and list its network under the token's "from" in the keys file.`,
	Denied:         `because the policies do not allow them. Run "queues key explain" to find the reason, and correct the caller's role or the policy.`,
	SessionExpired: "because the caller's temporary credentials have expired. Make the caller renew them.",
	NoTLS:          "because they arrive without TLS. Give the caller an https:// endpoint, list any proxy that terminates TLS in --trusted-proxies, and replace any token that was sent unencrypted.",
	WrongClock:     "because the caller's clock and the server's clock differ by more than 15 minutes. Check the time on both machines. If both are correct, someone is replaying old requests.",
	StoreFailing:   "because the server cannot write its data. Check the free disk space or the database, and the server log.",
	NotForwarded:   `because they cannot be forwarded to AWS. Run "queues migrate status" to see the reason and the next step.`,
	NotLocal:       `because a migrating queue accepts neither messages from topics nor messages beyond the limits of SQS. Find the queue with "queues migrate status", and switch it to the stage local.`,
}

// RefusedActions are the actions whose refusal a queue or topic reports, in the order in which they are reported.
var RefusedActions = []engine.Action{engine.ActionReceive, engine.ActionAcknowledge, engine.ActionChangeVisibility, engine.ActionSend, engine.ActionFind}

var actionNouns = map[engine.Action]string{
	engine.ActionReceive: "Receives", engine.ActionAcknowledge: "Deletes", engine.ActionChangeVisibility: "Visibility changes",
	engine.ActionSend: "Sends", engine.ActionFind: "Requests for the queue's URL or attributes",
}

// Refusal summarizes the requests to one queue or topic that the server refused for one reason.
type Refusal struct {
	// Action is one of [RefusedActions].
	Action engine.Action
	Reason RefusalReason
	Limit  engine.Limit
	// Stranger is true if the policies denied a caller who is not known to have used the queue in that way,
	// and whose own policies do not allow it. Any principal can cause such a refusal, so it may only explain
	// why messages are waiting.
	Stranger bool
	// Ongoing is false if the refusals have stopped, or are too few to report.
	Ongoing bool
	// Since is the time of the first refusal.
	Since time.Time
	// Caller is the ARN of the latest caller, and Key is the ID of its key or token. Both are empty on a
	// server without access keys.
	Caller, Key string
}

// Compare orders refusals by importance, the most important first.
func (r Refusal) Compare(o Refusal) int {
	byAction := cmp.Compare(slices.Index(RefusedActions, r.Action), slices.Index(RefusedActions, o.Action))
	return cmp.Or(cmp.Compare(r.Reason, o.Reason), byAction, cmp.Compare(r.Limit, o.Limit))
}

// notice describes the refusal. subject names the requests, such as "Sends are". The text names neither the
// caller nor the policy, because everyone who may see the queue reads it.
func (r Refusal) notice(subject string) *Notice {
	n := &Notice{Code: Refused, Since: r.Since}
	switch {
	case r.Reason != OverLimit:
		n.Text = subject + " refused " + reasonTexts[r.Reason]
	case r.Limit == engine.LimitStoredBytes:
		n.Text = subject + " refused. " + r.Limit.Advice() + " Delete messages, or raise the limit."
	case r.Limit.IsQuota() && r.Limit != engine.LimitWorkers:
		n.Code = Throttled
		n.Text = subject + " throttled. " + r.Limit.Advice() + " Use batches, or raise the limit."
	default:
		n.Code = Throttled
		n.Text = subject + " throttled. " + r.Limit.Advice()
	}
	if r.Caller != "" {
		n.Detail = "A refused caller is " + r.Caller + ", with " + r.Key + "."
	}
	if r.Reason == KeyDisabled {
		n.Detail += ` To enable it, run "queues key enable ` + r.Key + `".`
	}
	return n
}

// WithTopicRefusals returns the worse of a topic's notice, which may be nil, and the refusal of its publishers
// or workers. refusals must be sorted by [Refusal.Compare].
func WithTopicRefusals(n *Notice, refusals []Refusal) *Notice {
	for _, r := range refusals {
		isOfWorker := r.Action == engine.ActionReceive
		subject := "Publishes are"
		if isOfWorker {
			subject = "The workers of a subscribed function are"
		}
		found := r.notice(subject)
		explains := isOfWorker && n != nil && n.Code == NoWorkers
		if r.Ongoing && !r.Stranger && (explains || found.Rank() < n.Rank()) {
			return found
		}
	}
	return n
}

// symptomsOf lists the notices that blame the consumers, but are a consequence of refusing an action.
func symptomsOf(action engine.Action) []Code {
	switch action {
	case engine.ActionSend:
		return nil
	case engine.ActionReceive, engine.ActionFind:
		return []Code{NoConsumer, TooSlow}
	default:
		return []Code{LateDeletes, Failing, NoConsumer, GroupBlocked, InFlightLimit, TooSlow, PoisonMessages}
	}
}

// withRefusals combines a queue's notice, which may be nil, with the most important refusal. The refusal
// replaces a notice that it explains, and is appended to any other notice, so that a refused caller cannot
// hide a problem.
func withRefusals(q Queue, now time.Time, n *Notice) *Notice {
	var cause *Notice
	for _, r := range q.Refusals {
		isCredible := !r.Stranger || r.Action == engine.ActionReceive && isUnserved(q, now)
		if !r.Ongoing || !isCredible || r.repeats(n) {
			continue
		}
		found := r.notice(actionNouns[r.Action] + " are")
		if n != nil && slices.Contains(symptomsOf(r.Action), n.Code) {
			return found
		}
		cause = cmp.Or(cause, found)
	}
	if cause != nil || n == nil || n.Code != NoConsumer {
		return withCause(n, cause)
	}
	// A consumer that exits after an error would be refused again after a restart.
	for _, r := range q.Refusals {
		if r.Action == engine.ActionReceive || r.Action == engine.ActionFind && !r.Stranger {
			return withCause(n, r.notice("The last requests of a consumer were"))
		}
	}
	return n
}

// repeats reports whether n, which may be nil, already explains the refusal.
func (r Refusal) repeats(n *Notice) bool {
	if n == nil {
		return false
	}
	if r.Reason == NotForwarded {
		return n.Code == UpstreamFailing
	}
	return r.Limit == engine.LimitStoredBytes && n.Code == Full
}

// withCause appends cause to n, or returns cause if n is nil or less severe. cause may be nil.
func withCause(n, cause *Notice) *Notice {
	switch {
	case cause == nil:
		return n
	case n == nil, n.Code.Severity() < cause.Code.Severity():
		return cause
	}
	n.Text += " " + cause.Text
	n.Detail = cmp.Or(n.Detail, cause.Detail)
	return n
}

// isUnserved reports whether messages have waited for a long time for a polling consumer that an operator expects.
func isUnserved(q Queue, now time.Time) bool {
	expectsPolls := len(q.Consumers) == 0 && !q.IsDeadLetterQueue && !q.NoConsumerDismissed.After(q.LastReceive)
	return expectsPolls && hasWaitedLong(q, now) && now.Sub(q.LastReceive) >= LongWait
}

func hasWaitedLong(q Queue, now time.Time) bool {
	return q.Visible > 0 && now.Sub(q.Oldest) >= q.Delay+LongWait
}

// paused returns a notice if messages have waited for a long time because an operator has paused the queue
// or all of its consumers.
func paused(q Queue, now time.Time) *Notice {
	switch {
	case !hasWaitedLong(q, now):
		return nil
	case q.Paused:
		return &Notice{Code: PauseHolds, Text: `The queue is paused, so its messages are waiting. Run "queues resume ` + q.Name + `" to deliver them.`}
	case allPaused(q):
		return pausedConsumer(q, q.Consumers[0])
	}
	return nil
}

func pausedConsumer(q Queue, c Consumer) *Notice {
	return &Notice{Code: PauseHolds, Consumer: c.Name, Since: c.Since, Text: c.Title + ` is paused, so messages are waiting. Run "queues consumer resume ` +
		q.Name + " " + c.Name + `" to deliver them.`}
}
