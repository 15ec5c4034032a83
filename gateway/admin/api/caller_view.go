package api

import (
	"cmp"
	"strconv"
	"strings"
	"time"

	"queues/compat/effects"
	"queues/engine/monitor"
	"queues/engine/monitor/diagnose"
	"queues/gateway/admin/apitypes"
)

// callerView filters the monitor's view by one caller's permissions.
type callerView struct {
	*request
	view *monitor.View
	// rules is the same view for package effects, which decides what the caller sees.
	rules *effects.View
	// listedTopics caches what topics returns.
	listedTopics []*monitor.Topic
	// unpausable caches what unpausableQueues returns.
	unpausable []string
}

// viewFor returns the caller's view of all queues and topics. It may be up to maxAge old.
func viewFor(r *request, maxAge time.Duration) (*callerView, error) {
	rules, err := r.scope().View(maxAge)
	if err != nil {
		return nil, err
	}

	return &callerView{request: r, view: rules.All, rules: rules}, nil
}

func (r *request) authorizeList() error { return r.api.engine.AuthorizeList(r.ctx, r.who, r.space) }

func (v *callerView) sees(q *monitor.Queue) bool { return v.rules.Sees(q) }

func (v *callerView) queues() []*monitor.Queue { return v.rules.Queues() }

// maxNestedItems is the maximum length of nested lists in a response, such as source queues and subscribers.
const maxNestedItems = 100

// truncateList returns the first maxNestedItems elements of all.
func truncateList[T any](all []T) []T { return all[:min(len(all), maxNestedItems)] }

// sources returns the names of the queues that use q as their dead-letter queue and that the caller may see.
func (v *callerView) sources(q *monitor.Queue) []string {
	return truncateList(v.rules.SeenAmong(q.Sources))
}

// problemsOf returns all problems of a queue, most severe first.
func (v *callerView) problemsOf(q *monitor.Queue) (problems []*apitypes.Notice) {
	for _, n := range truncateList(q.Problems) {
		problems = append(problems, v.noticeWithLink(q, n))
	}
	return problems
}

// noticeWithLink converts a queue's notice to its API form, with a link to the console page that shows the cause.
// It returns nil if n is nil.
func (v *callerView) noticeWithLink(q *monitor.Queue, n *diagnose.Notice) *apitypes.Notice {
	if n == nil {
		return nil
	}

	link := "/q/" + q.Queue.Name.Name
	if n.Consumer != "" {
		link += "/c/" + n.Consumer
	}
	var fix *apitypes.Fix
	var resourceID string
	text := n.Text
	switch n.Code {
	case diagnose.PausedByOperator:
		resourceID = pausedID(q, n)
	case diagnose.DeliveriesLost, diagnose.DeliveriesDeadLettered:
		text += v.droppingTopic(q)
	case diagnose.Alarm:
		link = "/alarms"
	case diagnose.Misconfigured:
		if problem := v.view.Misconfiguration(q); n.Consumer == "" && (problem == monitor.TargetMissing || problem == monitor.RedriveLoop) {
			fix = new(v.fault(q, problem).Fix)
		}
	case diagnose.GroupBlocked, diagnose.PoisonMessages:
		link += "/m/" + strconv.FormatUint(n.Message, 10)
	case diagnose.Failing, diagnose.DeadLetters:
		if target := v.view.Target(q); v.sees(target) && target.Messages() > 0 {
			link = "/q/" + target.Queue.Name.Name
		}
	}

	return &apitypes.Notice{
		Code:        n.Code,
		Text:        text,
		Since:       stamp(n.Since),
		Link:        link,
		Fix:         fix,
		ResourceID:  resourceID,
		Alarm:       n.Alarm,
		Dismissible: n.Code.Dismissible(),
	}
}

// pausedID returns the resource ID of the consumer or queue that a notice reports as paused.
func pausedID(q *monitor.Queue, n *diagnose.Notice) string {
	for _, c := range q.Consumers {
		if c.Label() == n.Consumer {
			return c.ID
		}
	}
	return q.Queue.ID.String()
}

// serverNotice returns the notice shown on every page, or nil. It is the most severe server notice that the
// caller may see, followed by the texts of the other problems, so that a lasting problem cannot hide a new
// problem. An informational notice is returned only if there is no problem, except for the clock's notice, which
// says that messages are about to expire.
func (v *callerView) serverNotice() *apitypes.Notice {
	var problems []*apitypes.Notice
	var information, clock *apitypes.Notice
	for _, n := range v.api.options.Status().Notices() {
		if !n.Public && !v.operator {
			continue
		}

		notice := &apitypes.Notice{Code: n.Code, Text: n.Text, Informational: n.Informational}
		if v.operator && n.Detail != "" {
			notice.Text += " " + n.Detail
		}
		if n.Informational && n.Code == diagnose.Clock {
			clock = notice
		}
		if n.Informational {
			information = cmp.Or(information, notice)
		} else {
			problems = append(problems, notice)
		}
	}
	if other := v.otherNotice(); other != nil {
		problems = append(problems, other)
	}

	if problems == nil {
		return information
	}
	if clock != nil {
		problems = append(problems, clock)
	}
	for _, n := range problems[1:] {
		problems[0].Text = strings.TrimSuffix(problems[0].Text, ".") + ". Also: " + n.Text
	}
	return problems[0]
}

// otherNotice returns a problem in the namespace that belongs to no queue or topic: a failing alarm channel,
// a function without its queue, or an alarm that cannot fire. It considers only what belongs to the caller.
func (v *callerView) otherNotice() *apitypes.Notice {
	alarms, channels := v.api.options.Alarms.Known()
	for _, c := range channels {
		if notice := channelOf(v, c).Notice; notice != nil && v.ownsChannel(c) {
			return notice
		}
	}

	for _, c := range v.view.Orphaned() {
		if v.operator && c.Queue.Namespace == v.space {
			return &apitypes.Notice{Code: c.Notice.Code, Text: c.Notice.Text}
		}
	}

	var unused *apitypes.Notice
	for _, a := range alarms {
		if (unused != nil && !a.Unreadable) || !v.ownsAlarm(a) {
			continue
		}
		if text := a.Warning(v.view); text != "" {
			unused = &apitypes.Notice{
				Code:          diagnose.Misconfigured,
				Text:          "Check the alarm " + a.Name.Name + ". " + text,
				Informational: !a.Unreadable,
			}
		}
	}
	return unused
}
