package api

import (
	"slices"
	"strings"

	"queues/compat/queuefile/reconcile"
	"queues/engine"
	"queues/engine/monitor/alarm"
	"queues/gateway/admin/apitypes"
)

// fileEffects returns the effects of a configuration file. It also adds what depends on the pruned queues to the
// plan's notes. A plan that would leave a dependent of a topic or a channel behind has failed already.
func (r *request) fileEffects(file *reconcile.Prepared) ([]apitypes.Effect, error) {
	var effects []apitypes.Effect
	if len(file.Changes) > 0 {
		effects = append(effects, note("changes", "The file makes these changes: %s.", file.Summary()))
	}
	for _, w := range file.Warnings {
		effects = append(effects, warning(w.Code, "%s", w.Text))
	}

	for _, queue := range file.PrunedQueues() {
		dependents, err := r.dependentsOfPruned(file, queue)
		if err != nil {
			return nil, err
		}

		for _, effect := range dependents {
			file.Notes = append(file.Notes, effect.Text)
		}
		effects = append(effects, dependents...)
	}
	return effects, nil
}

// settledByPlan lists the kinds of a queue's dependents that a valid plan has removed or changed.
var settledByPlan = []string{"source", "topic", "topic-dead-letters", "file"}

// dependentsOfPruned describes what stops working if a file deletes a queue.
func (r *request) dependentsOfPruned(file *reconcile.Prepared, queue engine.QueueName) ([]apitypes.Effect, error) {
	inNamespace := *r
	inNamespace.space = queue.Namespace
	all, err := inNamespace.dependents(alarm.KindQueue, queue.Name)
	if err != nil {
		return nil, err
	}

	var effects []apitypes.Effect
	for _, effect := range all {
		kind, name, _ := strings.Cut(effect.Code, ":")
		changesAlarm := func(c reconcile.Change) bool { return kind == "alarm" && c.Alarm == name }
		if slices.Contains(settledByPlan, kind) || slices.ContainsFunc(file.Changes, changesAlarm) {
			continue
		}

		effect.Code += ":" + queue.Name
		effect.Text = queue.Name + ": " + effect.Text
		effects = append(effects, effect)
	}
	return effects, nil
}
