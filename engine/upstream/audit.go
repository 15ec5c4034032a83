package upstream

import (
	"context"
	"strconv"

	"queues/engine/base/audit"
)

// settingTexts returns the upstream's address, target and pause flag for the audit log.
func (s *state) settingTexts() audit.Settings {
	if !s.exists() {
		return audit.Settings{}
	}
	texts := audit.FieldsOf("upstream:", s.Address)
	texts["upstream:target"] = string(s.Target)
	texts["upstream:paused"] = strconv.FormatBool(s.Paused)
	return texts
}

// edit applies an operator's change to the stored state of the queue's upstream, and writes the changed
// settings to the audit log. change may run more than once.
func (l *link) edit(ctx context.Context, change func(*state)) error {
	var before state
	after, err := l.update(ctx, func(s *state) {
		before = *s
		change(s)
	})
	if err != nil {
		return err
	}

	l.engine.LogChanges(ctx, "queue", l.name, before.settingTexts(), after.settingTexts())
	return nil
}
