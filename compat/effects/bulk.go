package effects

import (
	"cmp"
	"fmt"
	"slices"

	"queues/engine"
	"queues/engine/monitor/diagnose"
	"queues/engine/triage"
)

// Bulk is a planned delete or redrive of selected messages.
type Bulk struct {
	triage.Request
	Source *engine.Queue
	Plan   *triage.Plan
	// Upstream counts the messages that are out of reach in the source's upstream.
	Upstream []LeftOut
	// Approval is what the caller has confirmed, and is nil in a dry run.
	Approval *triage.Approval
}

// LeftOut counts the selected messages that remain in the queue for one reason. If the count is unknown, it is zero
// and Text is a sentence.
type LeftOut struct {
	Reason triage.Reason `json:"reason"`
	Text   string        `json:"text"`
	Count  int64         `json:"count"`
}

// LeftOutOf lists the counts of a plan or a task, largest first. The result is not nil.
func LeftOutOf(counts map[triage.Reason]int64) []LeftOut {
	list := []LeftOut{}
	for reason, count := range counts {
		list = append(list, LeftOut{Reason: reason, Text: reason.Text(), Count: count})
	}
	slices.SortFunc(list, func(a, b LeftOut) int {
		return cmp.Or(cmp.Compare(b.Count, a.Count), cmp.Compare(a.Reason, b.Reason))
	})
	return list
}

// Bulk describes what a bulk delete or redrive does. The texts have no content of messages, because errors repeat
// them without an entry in the audit log.
func (v *View) Bulk(b Bulk) (effects []Effect) {
	plan := b.Plan
	if b.Kind == triage.Redrive {
		effects = slices.Concat(v.targets(b), v.storageLimits(b), b.effectsOfMoves(), b.effectsOfChanges(v.Who))
	} else if plan.Count > 0 {
		effects = append(effects, Warning("messages", "%s will be deleted permanently. Messages that arrive later are kept.", messagesText(plan.Count)))
		effects = append(effects, notArchived(b.Source)...)
	}

	if plan.InFlight > 0 {
		effects = append(effects, Warning("in_flight", "%s in flight, and a consumer may still be processing %s.", messagesAre(plan.InFlight), itOrThem(plan.InFlight)))
	}

	// A replay is expected to be whole, and what it leaves in the archive is dropped later.
	isReplay := b.Kind == triage.Redrive && b.Source.IsArchive()
	skip := Note
	if isReplay {
		skip = Warning
	}
	for _, left := range append(LeftOutOf(plan.LeftOut), b.Upstream...) {
		text := left.Text
		if left.Count > 0 {
			text = messagesText(left.Count) + " will be skipped: " + left.Text + "."
		}
		effects = append(effects, skip("left_out:"+string(left.Reason), "%s", text))
	}
	if plan.Skipped > 0 {
		const text = "%s could not be searched, because the body is binary, over 1 MiB, too large to decode, not valid JSON or unreadable."
		effects = append(effects, skip("left_out:unsearched", text, messagesText(plan.Skipped)))
	}

	if isReplay {
		effects = append(effects, v.replay(b.Source.Name, ArchiveRangeOf(&b.Filter))...)
	}
	if b.Approval != nil && !plan.Complete() {
		return b.withUnexamined(effects, isReplay && v.Engine.MaxBytes() != engine.ByteLimits{})
	}
	return effects
}

// CodeIncomplete is the code of the warning that a real request has checked only the first part of its queue.
const CodeIncomplete = "incomplete"

// withUnexamined completes the effects of a real request whose plan covers only the first part of the queue. The
// added warnings stand for the warnings of the other messages, which the task will not check. mayStopSenders is true for
// a replay on a server with storage limits.
func (b Bulk) withUnexamined(effects []Effect, mayStopSenders bool) []Effect {
	if b.Kind == triage.Delete {
		// The plan's count would understate the deletion.
		effects = slices.DeleteFunc(effects, func(e Effect) bool { return e.Code == "messages" })
		effects = append(effects, Warning("messages", "All selected messages will be deleted permanently."))
	}

	if mayStopSenders {
		return append(effects, Warning(CodeIncomplete, "The range is too long to check in one request, so the replay may exceed a storage limit, which stops senders. "+
			"Finish a dry run to see its warnings, and then accept this one."))
	}

	// A caller with a count has finished a dry run, and so has seen its warnings.
	canHaveOthers := b.Kind == triage.Redrive || b.InFlight
	if canHaveOthers && b.Approval.Count == 0 {
		effects = append(effects, Warning(CodeIncomplete, "The queue is too long to check in one request, so there may be more warnings. "+
			"To see them, finish a dry run, and pass its count as expect."))
	}
	return effects
}

// targets states where a redrive sends messages, and what can go wrong there.
func (v *View) targets(b Bulk) (effects []Effect) {
	sent := "sent"
	if b.To.Name == "" {
		sent = "sent back"
	}

	for _, target := range LargestTargetsFirst(b.Plan) {
		name := target.Queue.Name
		effects = append(effects, Note("target:"+name, "%s will be %s to %s, with the receive count reset.", messagesText(target.Count), sent, name))
		for _, problem := range v.ProblemsOfTarget(target.Queue) {
			text := problem.Text
			if problem.Code == diagnose.Failing {
				text += " Unless the cause is fixed, the messages may fail again."
			}
			effects = append(effects, Warning(fmt.Sprintf("problem:%s:%s", name, problem.Code), "%s needs attention. %s", name, text))
		}

		// The permission is checked again, because a target can come from the caller's cursor.
		if to := v.All.Find(target.Queue); to != nil && v.may(to.Queue, engine.ActionSend) {
			effects = append(effects, v.arrival(to.Queue, to.Queue.Delay)...)
		}
	}
	return effects
}

// LargestTargetsFirst returns the targets of a plan, ordered by their numbers of messages.
func LargestTargetsFirst(plan *triage.Plan) []triage.Target {
	return slices.SortedStableFunc(slices.Values(plan.Targets), func(a, b triage.Target) int { return cmp.Compare(b.Count, a.Count) })
}

// ProblemsOfTarget returns the problems of a redrive's target queue, or nil if the caller may not see the queue. It
// omits the queue's dead letters, which are the reason for the redrive.
func (v *View) ProblemsOfTarget(name engine.QueueName) []*diagnose.Notice {
	q := v.All.Find(name)
	if !v.Sees(q) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(q.Problems), func(n *diagnose.Notice) bool {
		return n.Code == diagnose.DeadLetters || n.Code == diagnose.NotArchived
	})
}

// effectsOfMoves states what a redrive does to the order and the timing of messages.
func (b Bulk) effectsOfMoves() (effects []Effect) {
	plan := b.Plan
	if b.Source.Kind == engine.FIFO && plan.Count > 0 {
		order := endOfGroupEffect
		if b.Source.IsArchive() {
			order.Text = "The messages go to the end of their FIFO groups, in the order in which they were deleted."
		}
		effects = append(effects, order)
	}
	if plan.Reordered > 0 {
		effect := Warning("reorder", "%s may be processed out of the order of the FIFO group.", messagesText(plan.Reordered))
		effect.Loss = !b.Reorder // otherwise the caller has asked for it
		effects = append(effects, effect)
	} else if plan.SplitsGroup() {
		effects = append(effects, splitGroupEffect)
	}
	if plan.Delayed > 0 {
		effects = append(effects, Warning("delayed", "%s delayed, and the redrive will make %s available at once.", messagesAre(plan.Delayed), itOrThem(plan.Delayed)))
	}
	if plan.DeletedLate > 0 {
		effects = append(effects, Warning("deleted_late", "%s may already have been processed, because a consumer's delete arrived too late.", messagesText(plan.DeletedLate)))
	}
	return effects
}

// effectsOfChanges states what a redrive's assignments do to the bodies.
func (b Bulk) effectsOfChanges(who engine.Principal) (effects []Effect) {
	plan := b.Plan
	if plan.Changed > 0 {
		effects = append(effects, Note("changed", "%s will change, and the original values are not kept.", diagnose.Count(plan.Changed, "body", "bodies")), senderEffect(who))
	}
	if len(b.Set) > 0 && plan.Changed < plan.Count {
		effects = append(effects, Warning("unchanged", "%s will be sent unchanged, because the changes make no difference to %s.",
			messagesText(plan.Count-plan.Changed), itOrThem(plan.Count-plan.Changed)))
	}

	// An assignment may still change a message that the plan does not cover.
	if !plan.Complete() || b.TryFirst {
		return effects
	}
	for _, i := range plan.Ineffective {
		if i >= 0 && i < len(b.Set) { // the index can come from the caller's cursor
			effects = append(effects, Warning(fmt.Sprintf("ineffective:%d", i), "The change of %s affects none of the messages.", b.Set[i].Path))
		}
	}
	return effects
}

// endOfGroupEffect states the change of order that no redrive of a FIFO queue can avoid.
var endOfGroupEffect = Note("end_of_group",
	"A redriven message goes to the end of its FIFO group, so newer messages that are already in the destination come before it. "+
		"If the redrive is stopped, a message that fails again returns behind the remaining dead letters of its group.")

// splitGroupEffect warns of a redrive of only the first dead letters of a FIFO group.
var splitGroupEffect = Warning("reorder",
	"Later dead letters of the same FIFO group stay. If a redriven message fails again, it returns behind them, and the group loses its order.")

// senderEffect says who becomes the sender of an edited message.
func senderEffect(who engine.Principal) Effect {
	return Note("sender", "The SenderId of an edited message becomes %q.", who.ID)
}

func messagesText(n int64) string { return diagnose.Count(n, "message", "messages") }

func messagesAre(n int64) string { return diagnose.Count(n, "message is", "messages are") }

func itOrThem(n int64) string {
	if n == 1 {
		return "it"
	}
	return "them"
}
