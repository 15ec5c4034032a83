package erasure

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/google/uuid"

	"queues/engine"
	"queues/engine/triage/search"
)

// place is a queue, a topic's history or one of its backlogs.
type place struct {
	// key orders the places, so that any node can continue.
	key string
	// empty is the place's finding before the first step.
	empty finding
	// step searches a part of the place, and returns where to continue, or zero at the end.
	step func(f *finding, after uint64) (next uint64, err error)
}

// search continues to search the places until the request's time is up, and reports whether it has finished.
func (e *Erasure) search(findings *[]finding) (bool, error) {
	places, err := e.topicPlaces()
	if err != nil {
		return false, err
	}

	depths := depthsOf(e.queues)
	for name, q := range e.queues {
		step := func(f *finding, after uint64) (uint64, error) { return e.searchQueue(q, f, after) }
		places = append(places, place{key: fmt.Sprintf("2 %d %s", depths[name], name.Name), empty: finding{Name: name.Name}, step: step})
	}
	slices.SortFunc(places, func(a, b place) int { return strings.Compare(a.key, b.key) })
	e.listFunctions()

	isFirst := true
	for _, p := range places {
		if p.key < e.Place {
			continue
		}
		if p.key != e.Place {
			e.Place, e.After = p.key, 0
		}

		for more := true; more; more = e.After != 0 {
			if !isFirst && e.isLate() {
				return false, nil
			}
			isFirst = false

			if err := e.stepIn(p, findings); err != nil {
				return false, err
			}
		}
	}
	return true, nil
}

// stepIn makes one step in a place. It keeps a finding only if that has something to report, or is still needed.
func (e *Erasure) stepIn(p place, findings *[]finding) error {
	f := p.empty
	if last := len(*findings) - 1; last >= 0 && (*findings)[last].Name == f.Name && (*findings)[last].IsTopic == f.IsTopic {
		f, *findings = (*findings)[last], (*findings)[:last]
	}

	next, err := p.step(&f, e.After)
	switch {
	case e.ctx.Err() != nil:
		return e.ctx.Err()
	case err != nil && !engine.HasCode(err, engine.QueueNotFound): // a queue is deleted with its messages
		f.Problem = e.request.Explain(err)
	}

	e.After = next
	if next != 0 || f.Problem != "" || f.Count+f.InFlight+f.Recent+f.Errors+f.Unsearched > 0 {
		*findings = append(*findings, f)
	}
	return nil
}

// topicPlaces returns the places of the topics that are selected or deliver to a selected queue.
func (e *Erasure) topicPlaces() (places []place, _ error) {
	topics := e.services.Topics
	holders, err := topics.Holders(e.ctx, e.request.Space)
	if err != nil {
		return nil, err
	}

	for _, h := range holders {
		if !e.covers(engine.QueueName(h.Name)) && !h.DeliversTo(e.covers) {
			continue
		}
		may := func(action engine.Action) bool { return topics.May(e.ctx, e.request.Who, action, h.Topic) }
		mayRead := may(engine.ActionPeek)
		if !mayRead && !e.request.SeesTopic(h.Topic) {
			continue
		}

		empty := finding{Name: h.Name.Name, IsTopic: true, IsProtected: !may(engine.ActionPause) && !may(engine.ActionConfigure)}
		places = append(places, place{key: "1 " + h.Name.Name, empty: empty, step: func(f *finding, _ uint64) (uint64, error) {
			e.clearHistory(h, f, mayRead)
			return 0, nil
		}})
		if !mayRead {
			continue
		}

		for _, backlog := range h.Backlogs {
			step := func(f *finding, after uint64) (uint64, error) { return e.searchBacklog(backlog, f, after) }
			places = append(places, place{key: "1 " + h.Name.Name + " " + backlog.Name, empty: empty, step: step})
		}
	}
	return places, nil
}

const textMayNotRead = "Reading the messages requires the permission queue:Peek."

// searchQueue makes one step in a queue. It looks at the queue's records last, because a consumer can put a match into
// them for as long as the match is in the queue.
func (e *Erasure) searchQueue(q *engine.Queue, f *finding, after uint64) (uint64, error) {
	if !e.may(q, engine.ActionPeek) {
		f.Problem = textMayNotRead
		return 0, nil
	}

	g, err := e.services.Engine.Open(e.ctx, e.request.Who, engine.ActionPeek, q.Name)
	if err != nil {
		return 0, err
	}

	if after == 0 {
		err = e.beginQueue(g, f)
	}
	var next uint64
	if err == nil && f.Until != 0 {
		next, err = e.scan(g, f, after)
	}
	if next == 0 { // also after an error
		err = cmp.Or(e.clearQueueRecords(g, f), err)
	}
	return next, err
}

// beginQueue does what a queue needs once: it looks at the upstream, and then finds the last message.
func (e *Erasure) beginQueue(g engine.Grant, f *finding) (err error) {
	f.ID = uuid.UUID(g.ID)
	f.IsProtected = !e.may(g.Queue, engine.ActionEdit) || g.RejectIfDenied(e.ctx, e.request.Who, engine.ActionPurge) != nil
	if f.Problem, err = e.request.LeftUpstream(g.Queue); err != nil {
		return err
	}

	// A deletion is refused in the stage proxy, even of the messages that a rollback has left.
	if err := e.services.Engine.RejectInProxy(e.ctx, g.Queue, "a deletion"); err != nil {
		return err
	}

	f.Until, err = search.LastSequence(e.ctx, g)
	return err
}

// searchBacklog counts matches in a backlog. The caller must be allowed to read the messages of its topic.
func (e *Erasure) searchBacklog(name engine.QueueName, f *finding, after uint64) (uint64, error) {
	g, err := e.services.Engine.Reopen(e.ctx, engine.ActionPeek, name, engine.QueueID{})
	if err != nil {
		return 0, err
	}

	next, err := e.scan(g, f, after)
	if err != nil || next != 0 {
		return next, err
	}
	return 0, e.clearFunctionErrors(name, f)
}

// scan makes one step in a queue or a backlog.
func (e *Erasure) scan(g engine.Grant, f *finding, after uint64) (uint64, error) {
	var quoting []uint64
	query := search.Query{Filter: e.request.Filter, After: after, Until: f.Until}
	query.Missed = func(m *engine.Peeked) {
		e.noteOtherCopy(f, m)
		if !f.IsTopic && e.isQuotedIn(m.LastError) {
			quoting = append(quoting, m.Sequence)
		}
	}

	progress, err := e.services.Triage.Searcher().Step(e.ctx, g, query, func(m *engine.Peeked) bool {
		if m.State == engine.StateInFlight && !f.IsTopic {
			f.InFlight++
			f.FirstInFlight = cmp.Or(f.FirstInFlight, m.Sequence)
		} else {
			f.Count++
		}
		return true
	})
	if err != nil {
		return 0, err
	}

	e.Scanned += int64(progress.Scanned)
	f.Unsearched += int64(progress.Skipped)
	f.FirstUnsearched = cmp.Or(f.FirstUnsearched, progress.FirstSkipped)
	return progress.Next, e.clearMessageErrors(g, f, quoting)
}

// noteOtherCopy gives f a problem if a message that does not match may be a raw copy of a match.
func (e *Erasure) noteOtherCopy(f *finding, m *engine.Peeked) {
	if f.Problem == "" {
		f.Problem = e.otherCopies.problemOf(m, f.IsTopic)
	}
}
