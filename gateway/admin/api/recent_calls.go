package api

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"queues/engine"
	"queues/engine/monitor"
	"queues/gateway/admin/apitypes"
	"queues/gateway/internal/jsonapi"
	"queues/gateway/requestlog"
	"queues/protocol/sns"
	"queues/protocol/sqs"
)

// listCalls returns the recent requests to the API port. It includes all accounts and regions, to help
// find misconfigured clients, and is therefore restricted to operators.
func listCalls(r *request) (any, error) {
	limit := r.number("limit")

	after, err := awaitCalls(r)
	if err != nil {
		return nil, err
	}

	recent := r.api.options.Calls.Recent()
	now := r.api.engine.Clock().Now()
	var latest uint64
	if len(recent) > 0 {
		latest = recent[0].Rev
	}

	list := apitypes.CallList{Calls: []apitypes.Call{}, Next: fmt.Sprintf("%d-%d", latest, now.UnixMilli()), Can: r.pagePermissions()}
	summarizeCalls(&list, r.api.options.Calls, now)
	list.SinceStart = !r.api.options.Calls.Covers(time.Minute)

	view, err := r.api.options.Monitor.Recent(r.ctx, 0)
	if err != nil {
		view = &monitor.View{} // the calls matter most while the store is failing
	}

	find := strings.ToLower(r.query.Get("find"))
	for i := 0; i < len(recent) && len(list.Calls) < limit; i++ {
		c := &recent[i]
		// A cursor beyond the latest revision comes from another node, so it hides no calls.
		seen := c.Rev <= after && after <= latest
		passesErrorFilter := !r.flag("errors") || c.Failed()
		passesSlowFilter := !r.flag("slow") || c.IsSlow()
		if !seen && passesErrorFilter && passesSlowFilter && callMentions(c, find) {
			list.Calls = append(list.Calls, callRowOf(c, view.Places))
		}
	}
	return list, nil
}

// awaitCalls waits for a revision newer than the "after" parameter, or for a timeout,
// and returns the parameter's revision. The cursor also holds a time, which limits a
// reader of a busy server to one response a second.
func awaitCalls(r *request) (uint64, error) {
	wait := r.wait()
	if r.query.Get("after") == "" {
		return 0, nil
	}

	first, second, _ := strings.Cut(r.query.Get("after"), "-")
	rev, err := strconv.ParseUint(first, 10, 64)
	if err != nil {
		return 0, jsonapi.Invalid(textBadCursor)
	}

	at, err := strconv.ParseUint(second, 10, 48)
	if err != nil {
		return 0, jsonapi.Invalid(textBadCursor)
	}

	if wait == 0 {
		return rev, nil
	}

	now := r.api.engine.Clock().Now()
	pauseStart := time.UnixMilli(min(int64(at), now.UnixMilli()))
	pause, endPause := r.waitContext(pauseStart.Add(time.Second))
	defer endPause()
	over, endWait := r.waitContext(now.Add(wait))
	defer endWait()
	<-pause.Done()
	select {
	case <-r.api.options.Calls.Changed(rev):
	case <-over.Done():
	}

	if err := r.reidentify(); err != nil {
		return 0, err
	}
	if err := r.requireOperator(); err != nil {
		return 0, err
	}
	return rev, nil
}

// summarizeCalls computes the last minute's statistics. Counts cover all calls, and percentiles at most the last
// [requestlog.MaxCalls] calls.
func summarizeCalls(l *apitypes.CallList, log *requestlog.Log, now time.Time) {
	for i, s := range log.History(now) {
		l.History.Calls[i] = s.Calls
		l.History.Errors[i] = s.Errors
		if i >= requestlog.HistorySeconds-60 {
			l.Rate += s.Calls
			l.Errors += s.Errors
			l.Slow += s.Slow
		}
	}

	took := log.Durations(now)
	if n := len(took); n > 0 {
		slices.Sort(took)
		l.P50 = milliseconds(took[(n*50-1)/100])
		l.P99 = milliseconds(took[(n*99-1)/100])
	}
}

func milliseconds(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }

// callMentions reports whether a call contains text, which must be lower case.
func callMentions(c *requestlog.Call, text string) bool {
	has := func(field string) bool { return strings.Contains(strings.ToLower(field), text) }
	fields := []string{c.Queue.Name, c.Topic, c.Action, c.Who.Name, c.Who.Address, c.Who.Client}
	if c.Failure != nil {
		fields = append(fields, c.Failure.Code)
		fields = append(fields, clientCodesOf(c.Failure.Code)...)
	}
	if c.Injected != nil {
		fields = append(fields, "injected "+c.Injected.String())
	}
	return slices.ContainsFunc(fields, has)
}

// clientCodesOf returns the names under which clients print an error. The log has its shape without "Exception".
func clientCodesOf(logged string) (codes []string) {
	for _, kind := range errorKinds {
		if strings.TrimSuffix(kind.Shape, "Exception") == logged {
			codes = append(codes, kind.Shape, kind.QueryCode)
		}
	}
	return codes
}

var errorKinds = slices.Concat(sqs.Service.Kinds(), sns.Service.Kinds())

func callRowOf(c *requestlog.Call, places func(string, bool) []engine.Namespace) apitypes.Call {
	space := cmp.Or(c.Queue.Namespace, c.Who.Namespace)
	row := apitypes.Call{
		ID:       strconv.FormatUint(c.ID, 10),
		At:       stamp(c.At),
		Action:   c.Action,
		Queue:    c.Queue.Name,
		Topic:    c.Topic,
		Region:   space.Region,
		Account:  space.Account,
		Status:   c.Status,
		Text:     c.Summary(),
		Hint:     c.Advice(places),
		Messages: c.Messages,
		MS:       milliseconds(c.Took),
		Waited:   float64(c.Waited.Milliseconds()) / 1000,
		Caller:   c.Who.Name,
		Address:  c.Who.Address,
		Client:   c.Who.Client,
		Injected: c.Injected.String(),
	}

	if c.Failed() {
		row.Code = c.Failure.Code
	} else if c.Failure != nil {
		row.Text = "The client got " + c.Failure.Code + "."
	}
	if c.Folded > 1 {
		row.Folded = c.Folded
		row.Since = stamp(c.First)
	}
	return row
}
