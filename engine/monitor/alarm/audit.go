package alarm

import (
	"context"

	"queues/engine"
	"queues/engine/base/audit"
)

// editAlarm changes the record of an alarm as [engine.Records.Update] does, and logs what has changed.
func (s *Service) editAlarm(ctx context.Context, name Name, change func(Alarm) (*Alarm, error)) (Alarm, error) {
	var before audit.Settings
	after, err := alarmRecords.Update(ctx, s.engine, name.key(), func(a Alarm) (*Alarm, error) {
		before = a.settingTexts()
		return change(a)
	})
	if err != nil {
		return Alarm{}, err
	}

	s.engine.LogChanges(ctx, "alarm", engine.QueueName(name), before, after.settingTexts())
	return after, nil
}

// editChannel updates a channel's record and logs the changed settings.
func (s *Service) editChannel(ctx context.Context, name Name, change func(Channel) (*Channel, error)) (Channel, error) {
	var before audit.Settings
	after, err := channelRecords.Update(ctx, s.engine, name.key(), func(c Channel) (*Channel, error) {
		before = c.settingTexts()
		return change(c)
	})
	if err != nil {
		return Channel{}, err
	}

	s.engine.LogChanges(ctx, "channel", engine.QueueName(name), before, after.settingTexts())
	return after, nil
}

// settingTexts returns the alarm's settings for the audit log, or nil if the alarm is not stored.
func (a Alarm) settingTexts() audit.Settings {
	if a.version == 0 {
		return nil
	}
	texts := audit.FieldsOf("", a.Rule)
	if a.Silence != nil {
		texts["silence"] = string(encode(a.Silence))
	}
	return texts
}

// settingTexts returns the channel's settings for the audit log, with its secrets masked.
func (c Channel) settingTexts() audit.Settings {
	if c.version == 0 {
		return nil
	}
	return audit.Settings{"destination": c.Address(), "url": audit.Secret(c.URL), "signingSecret": audit.Secret(c.SigningSecret)}
}
