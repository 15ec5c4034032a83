package api

import (
	"slices"
	"strings"

	"queues/compat/queuefile/reconcile"
	"queues/engine"
	"queues/gateway/admin/apitypes"
)

// fileEffects returns the effects of a configuration file. It also adds its own warnings to the
// plan's notes. A plan that would leave a dependent of a topic or a channel behind has failed already.
func (r *request) fileEffects(file *reconcile.Prepared) ([]apitypes.Effect, error) {
	var effects []apitypes.Effect
	if len(file.Changes) > 0 {
		effects = append(effects, note("changes", "The file makes these changes: %s.", file.Summary()))
	}
	for _, w := range file.Warnings {
		effects = append(effects, warning(w.Code, "%s", w.Text))
	}

	expiry, err := r.expiryWarnings(file.DeclaredQueues()...)
	if err != nil {
		return nil, err
	}

	for _, effect := range append(r.updateWarnings(file), expiry...) {
		file.Notes = append(file.Notes, effect.Text)
		effects = append(effects, effect)
	}

	pruned := file.PrunedQueues()
	users, err := r.usersByNamespace(pruned)
	if err != nil {
		return nil, err
	}

	for _, queue := range pruned {
		dependents, err := users[queue.Namespace].dependentsOfPruned(file, queue)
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

// usersByNamespace calls [callerView.usersOfQueues] for each namespace of the queues.
func (r *request) usersByNamespace(queues []engine.QueueName) (map[engine.Namespace]*queueUsers, error) {
	names := map[engine.Namespace][]engine.QueueName{}
	for _, queue := range queues {
		names[queue.Namespace] = append(names[queue.Namespace], queue)
	}

	users := map[engine.Namespace]*queueUsers{}
	for space := range names {
		inNamespace := *r
		inNamespace.space = space
		v, err := viewFor(&inNamespace, 0)
		if err != nil {
			return nil, err
		}

		if users[space], err = v.usersOfQueues(names[space]...); err != nil {
			return nil, err
		}
	}
	return users, nil
}

// updateWarnings returns the warnings that a file's updates would get as separate edits. Each code ends with the
// resource, as the codes of the plan's warnings do.
func (r *request) updateWarnings(file *reconcile.Prepared) (warnings []apitypes.Effect) {
	add := func(subject string, effects []apitypes.Effect) {
		for _, effect := range effects {
			code := effect.Code + ":" + subject
			isInPlan := func(w reconcile.Warning) bool { return w.Code == code }
			if effect.Warning && !slices.ContainsFunc(file.Warnings, isInPlan) {
				warnings = append(warnings, warning(code, "%s: %s", subject, effect.Text))
			}
		}
	}

	updates := file.Updates()
	for _, u := range updates.Queues {
		// The stored messages are omitted, because the plan has checked the retention period against them.
		add(u.Subject, settingEffects(u.Before, u.After, storedMessages{}, r.api.engine.Clock().Now()))
		add(u.Subject, attributeEffects(r.api.engine, u.Before, u.After))
	}
	for _, u := range updates.Pushes {
		add(u.Subject, pushWarnings(u.Before, u.After))
	}
	for _, u := range updates.Topics {
		add(u.Subject, topicEffects(u.Before, u.After))
	}
	for _, u := range updates.Subscribers {
		add(u.Subject, subscriptionWarnings(u.Before, u.After))
	}
	return warnings
}

// settledByPlan lists the kinds of a queue's dependents that a valid plan has removed or changed.
var settledByPlan = []string{"source", "topic", "topic-dead-letters", "file"}

// dependentsOfPruned describes what stops working if a file deletes a queue.
func (v *queueUsers) dependentsOfPruned(file *reconcile.Prepared, queue engine.QueueName) ([]apitypes.Effect, error) {
	all, err := v.allDependents(queue)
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
