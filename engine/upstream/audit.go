package upstream

import (
	"context"
	"strconv"

	"queues/engine/base/audit"
)

// settingTexts returns what people decide about an upstream, as settings of its queue.
func (s *state) settingTexts() audit.Settings {
	if !s.exists() {
		return audit.Settings{}
	}
	texts := audit.FieldsOf("upstream:", s.Address)
	texts["upstream:target"] = string(s.Target)
	texts["upstream:paused"] = strconv.FormatBool(s.Paused)
	return texts
}

// edit is update for a change that somebody has asked for. It logs what has changed.
func (l *link) edit(ctx context.Context, change func(*state)) error {
	var before state
	after, err := l.update(ctx, func(s *state) {
		before = *s
		change(s)
	})
	if err == nil {
		l.engine.LogChanges(ctx, "queue", l.name, before.settingTexts(), after.settingTexts())
	}
	return err
}
