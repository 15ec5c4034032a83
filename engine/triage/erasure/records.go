package erasure

// The server keeps messages or quotes them in Recent, tails, last errors and tasks. The check clears these records,
// and a preview or a caller without the permission only counts them.

import (
	"slices"

	"queues/engine"
	"queues/engine/consumer"
	"queues/engine/topic"
	"queues/engine/triage/payload"
)

// removedError replaces the last error of a message.
const removedError = "removed by an erasure"

// clears reports whether the records of a finding's place are cleared now.
func (e *Erasure) clears(f *finding) bool { return e.Phase == checking && !f.IsProtected }

// mayMatch applies the filter to a copy in memory. A copy that cannot be read counts, because forgetting it loses no
// message. Each copy gets a matcher of its own, because a shared matcher stops decoding when its budget is spent.
func (e *Erasure) mayMatch(m *engine.Peeked) bool {
	skipped := 0
	return e.request.Filter.CountingMatcher(&skipped)(m) || skipped > 0
}

func (e *Erasure) isQuotedIn(text string) bool {
	return text != "" && text != removedError && payload.Mentions(text, e.values)
}

func (e *Erasure) clearQueueRecords(g engine.Grant, f *finding) error {
	matches := func(m *engine.Peeked) bool {
		if e.mayMatch(m) {
			return true
		}
		e.noteOtherCopy(f, m)
		return false
	}
	if recent := e.services.Recent; recent != nil {
		if e.clears(f) {
			e.countForgotten(recent.ForgetMatching(g.ID, matches))
		} else {
			f.Recent = recent.CountMatching(g.ID, matches)
		}
	}
	if e.clears(f) {
		e.services.Engine.EndTailWith(g.ID, e.mayMatch)
	}

	e.noteCleared(g.ID, f)
	return e.clearFunctionErrors(g.Name, f)
}

// clearHistory looks at the recent messages of a topic.
func (e *Erasure) clearHistory(h *topic.Holder, f *finding, mayRead bool) {
	if !mayRead {
		if len(h.Backlogs) > 0 || e.services.Recent != nil || e.isShared {
			f.Problem = textMayNotRead
		}
		return
	}

	if e.clears(f) {
		e.countForgotten(e.services.Topics.ForgetMatching(h.Topic, e.mayMatch))
	} else {
		f.Recent = e.services.Topics.CountRecent(h.Topic, e.mayMatch)
	}
	e.noteCleared(h.ID, f)
}

func (e *Erasure) countForgotten(n int64) {
	e.Forgotten += n
	e.forgotten += n
}

// noteCleared remembers a queue or a topic for [Erasure.clearOtherNodes]. If the caller lacks the permission for that,
// it notes a problem.
func (e *Erasure) noteCleared(id engine.QueueID, f *finding) {
	switch {
	case e.clears(f):
		e.cleared = append(e.cleared, id)
	case f.IsProtected && e.isShared && e.services.Engine.Nodes() > 1:
		f.Problem = "Clearing Recent of the other nodes requires the permission " + f.permission() + "."
	}
}

// clearOtherNodes makes the other nodes forget what they have in memory, which this node cannot search.
func (e *Erasure) clearOtherNodes() error {
	if len(e.cleared) == 0 {
		return nil
	}

	if e.isShared {
		if err := e.services.Erasures.Announce(e.ctx, e.cleared); err != nil {
			return err
		}
	}
	return e.services.Consumers.ForgetErrorsElsewhere(e.ctx)
}

func (e *Erasure) listFunctions() {
	e.functions = map[engine.QueueName][]consumer.Status{}
	for _, c := range e.services.Consumers.List() {
		if c.QuotesErrors() {
			e.functions[c.Queue] = append(e.functions[c.Queue], c)
		}
	}
}

// clearFunctionErrors removes every error of the functions of a queue or a backlog, because an error can quote any
// field of a match. For a caller who may not do that, only an error with a value of the filter counts as remaining.
func (e *Erasure) clearFunctionErrors(queue engine.QueueName, f *finding) error {
	for _, c := range e.functions[queue] {
		if e.clears(f) {
			if err := e.services.Consumers.ForgetErrors(e.ctx, c.ID); err != nil {
				return err
			}
		} else if c.LastError != "" && (!f.IsProtected || e.isQuotedIn(c.LastError)) {
			f.Errors++
		}
	}
	return nil
}

// clearMessageErrors replaces the last errors of messages that do not match, but have failed in a batch with a match.
func (e *Erasure) clearMessageErrors(g engine.Grant, f *finding, sequences []uint64) error {
	if !e.clears(f) || len(sequences) == 0 {
		f.Errors += int64(len(sequences))
		return nil
	}

	editor, err := e.services.Engine.Open(e.ctx, e.request.Who, engine.ActionEdit, g.Name)
	if err != nil || editor.ID != g.ID {
		return err
	}

	for chunk := range slices.Chunk(sequences, engine.MaxEdits) {
		var p engine.EditParams
		for _, sequence := range chunk {
			p.Edits = append(p.Edits, engine.Edit{Sequence: sequence, Op: engine.EditSetError, LastError: removedError})
		}
		if _, err := editor.Edit(e.ctx, p); err != nil {
			return err
		}
	}
	return nil
}

// clearTasks removes the filters of finished tasks, and reports the running tasks that still need a value.
func (e *Erasure) clearTasks() error {
	queues, err := e.services.Triage.ScrubTasks(e.ctx, e.isQuotedIn)
	if err != nil {
		return err
	}

	for _, name := range queues {
		if e.queues[name] != nil && e.may(e.queues[name], engine.ActionPeek) {
			e.Left = append(e.Left, finding{Name: name.Name, Problem: "Its running task has stored the value. Erase again when the task has ended."})
		}
	}
	return nil
}
