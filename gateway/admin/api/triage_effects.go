package api

import (
	"fmt"
	"slices"

	"queues/engine"
	"queues/engine/monitor/diagnose"
	"queues/engine/triage"
	"queues/gateway/admin/apitypes"
)

// effects states what a bulk delete or redrive would do. Out is the API's form of the plan. The texts have no
// content of messages, because errors repeat them without an entry in the audit log.
func (b *bulkRequest) effects(plan *triage.Plan, out *apitypes.Plan) []apitypes.Effect {
	var effects []apitypes.Effect
	if b.Kind == triage.Redrive {
		effects = append(b.effectsOfMoves(plan, out), b.effectsOfChanges(plan)...)
	} else if plan.Count > 0 {
		effects = append(effects, warning("messages", "%s will be deleted permanently. Messages that arrive later are kept.", messagesText(plan.Count)))
		effects = append(effects, notArchived(b.source)...)
	}

	if plan.InFlight > 0 {
		effects = append(effects, warning("in_flight", "%s in flight, and a consumer may still be processing %s.", messagesAre(plan.InFlight), itOrThem(plan.InFlight)))
	}
	for _, left := range out.LeftOut {
		text := left.Text
		if left.Count > 0 {
			text = messagesText(left.Count) + " will be skipped: " + left.Text + "."
		}
		effects = append(effects, note("left_out:"+string(left.Reason), "%s", text))
	}
	if plan.Skipped > 0 {
		effects = append(effects, note("left_out:unsearched", "%s", unsearchedText(plan.Skipped)))
	}
	return effects
}

// withUnexamined completes the effects of a real request whose plan covers only the first part of the queue. The
// added warnings stand for the warnings of the other messages, which the task will not check.
func (b *bulkRequest) withUnexamined(effects []apitypes.Effect) []apitypes.Effect {
	if b.Kind == triage.Delete {
		// The plan's count would understate the deletion.
		effects = slices.DeleteFunc(effects, func(e apitypes.Effect) bool { return e.Code == "messages" })
		effects = append(effects, warning("messages", "All selected messages will be deleted permanently."))
	}

	// A caller with a count has finished a dry run, and so has seen its warnings.
	canHaveOthers := b.Kind == triage.Redrive || b.InFlight
	if canHaveOthers && b.approval.Count == 0 {
		effects = append(effects, warning("incomplete", "The queue is too long to check in one request, so there may be more warnings. "+
			"To see them, finish a dry run, and pass its count as expect."))
	}
	return effects
}

// effectsOfMoves states where a redrive sends messages, and what can go wrong there.
func (b *bulkRequest) effectsOfMoves(plan *triage.Plan, out *apitypes.Plan) (effects []apitypes.Effect) {
	sent := "sent"
	if b.To.Name == "" {
		sent = "sent back"
	}

	for _, target := range out.Targets {
		effects = append(effects, note("target:"+target.Queue, "%s will be %s to %s, with the receive count reset.", messagesText(target.Count), sent, target.Queue))
		for _, problem := range target.Problems {
			code := fmt.Sprintf("problem:%s:%s", target.Queue, problem.Code)
			text := problem.Text
			if problem.Code == diagnose.Failing {
				text += " Unless the cause is fixed, the messages may fail again."
			}
			effects = append(effects, warning(code, "%s needs attention. %s", target.Queue, text))
		}
	}

	if b.source.Kind == engine.FIFO && plan.Count > 0 {
		order := endOfGroupEffect
		if b.source.IsArchive() {
			order.Text = "The messages go to the end of their FIFO groups, in the order in which they were deleted."
		}
		effects = append(effects, order)
	}
	if plan.Reordered > 0 {
		effect := warning("reorder", "%s may be processed out of the order of the FIFO group.", messagesText(plan.Reordered))
		effect.Loss = !b.Reorder // otherwise the caller has asked for it
		effects = append(effects, effect)
	} else if plan.SplitsGroup() {
		effects = append(effects, splitGroupEffect)
	}
	if plan.Delayed > 0 {
		effects = append(effects, warning("delayed", "%s delayed, and the redrive will make %s available at once.", messagesAre(plan.Delayed), itOrThem(plan.Delayed)))
	}
	if plan.DeletedLate > 0 {
		effects = append(effects, warning("deleted_late", "%s may already have been processed, because a consumer's delete arrived too late.", messagesText(plan.DeletedLate)))
	}
	return effects
}

// effectsOfChanges states what a redrive's assignments do to the bodies.
func (b *bulkRequest) effectsOfChanges(plan *triage.Plan) (effects []apitypes.Effect) {
	if plan.Changed > 0 {
		effects = append(effects, note("changed", "%s will change, and the original values are not kept.", diagnose.Count(plan.Changed, "body", "bodies")), senderEffect(b.who))
	}
	if len(b.Set) > 0 && plan.Changed < plan.Count {
		effects = append(effects, warning("unchanged", "%s will be sent unchanged, because the changes make no difference to %s.",
			messagesText(plan.Count-plan.Changed), itOrThem(plan.Count-plan.Changed)))
	}

	// An assignment may still change a message that the plan does not cover.
	if !plan.Complete() || b.TryFirst {
		return effects
	}
	for _, i := range plan.Ineffective {
		if i >= 0 && i < len(b.Set) { // the index can come from the caller's cursor
			effects = append(effects, warning(fmt.Sprintf("ineffective:%d", i), "The change of %s affects none of the messages.", b.Set[i].Path))
		}
	}
	return effects
}

// endOfGroupEffect states the change of order that no redrive of a FIFO queue can avoid.
var endOfGroupEffect = note("end_of_group",
	"A redriven message goes to the end of its FIFO group, so newer messages that are already in the destination come before it. "+
		"If the redrive is stopped, a message that fails again returns behind the remaining dead letters of its group.")

// splitGroupEffect warns of a redrive of only the first dead letters of a FIFO group.
var splitGroupEffect = warning("reorder",
	"Later dead letters of the same FIFO group stay. If a redriven message fails again, it returns behind them, and the group loses its order.")

// senderEffect says who becomes the sender of an edited message.
func senderEffect(who engine.Principal) apitypes.Effect {
	return note("sender", "The SenderId of an edited message becomes %q.", who.ID)
}

func unsearchedText(n int64) string {
	return messagesText(n) + " could not be searched, because the body is binary, over 1 MiB, too large to decode, not valid JSON or unreadable."
}

func messagesText(n int64) string { return diagnose.Count(n, "message", "messages") }

func messagesAre(n int64) string { return diagnose.Count(n, "message is", "messages are") }

func itOrThem(n int64) string {
	if n == 1 {
		return "it"
	}
	return "them"
}
