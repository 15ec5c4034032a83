package alarm

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"queues/engine"
	"queues/engine/base/audit"
)

// editAlarm applies change to an alarm as [engine.Records.Update] does, and logs the changed settings. The same commit
// notifies the channels that a firing alarm gains or loses, so that no channel's last notification stays "firing".
func (s *Service) editAlarm(ctx context.Context, name Name, change func(Alarm) (*Alarm, error)) (Alarm, error) {
	defer s.wakeEvaluator()
	for {
		before, err := s.Get(ctx, name)
		if err != nil {
			return Alarm{}, err
		}

		after, err := change(before)
		if err != nil {
			return Alarm{}, err
		}
		if after != nil && bytes.Equal(encode(before), encode(after)) {
			return before, nil
		}

		err = s.commitEdit(ctx, before, after)
		switch {
		case engine.HasCode(err, engine.RecordChanged):
			continue
		case err != nil || after == nil:
			return Alarm{}, err
		}
		return *after, nil
	}
}

// commitEdit replaces an alarm with after, or deletes it if after is nil.
func (s *Service) commitEdit(ctx context.Context, before Alarm, after *Alarm) error {
	messages, err := s.messagesForEdit(ctx, before, after)
	if err != nil {
		return err
	}

	record := engine.Record{Kind: alarmRecords.Kind, Key: before.Name.key(), Version: before.version}
	var oldSettings, newSettings audit.Settings
	if before.Exists() {
		oldSettings = before.settingTexts()
	}
	if after != nil {
		record.Value = encode(after)
		newSettings = after.settingTexts()
	}

	if err := s.store(ctx, record, messages); err != nil {
		return err
	}
	s.engine.LogChanges(ctx, "alarm", engine.QueueName(before.Name), oldSettings, newSettings)
	return nil
}

// messagesForEdit returns the notifications for the channels that a firing alarm gains or loses.
func (s *Service) messagesForEdit(ctx context.Context, before Alarm, after *Alarm) (messages []engine.NewMessage, _ error) {
	if !before.Notified {
		return nil, nil
	}

	channels, err := s.Channels(ctx)
	if err != nil {
		return nil, err
	}

	now := s.engine.Clock().Now()
	notified := slices.DeleteFunc(slices.Clone(before.Causes), func(c Cause) bool { return c.Silenced })
	for _, c := range channels {
		wasNotifying := before.Notifies(c.Name)
		willNotify := after != nil && after.Notifies(c.Name)
		switch {
		case wasNotifying && !willNotify:
			messages = append(messages, c.message(s.lastNotification(before, notified, after == nil)))
		case willNotify && !wasNotifying && len(notified) > 0 && !before.SilencedAt(now):
			t := transition{after: before, at: now, fired: notified}
			messages = append(messages, c.message(s.notificationOf(t)))
		}
	}
	return messages, nil
}

// lastNotification tells a channel that it will hear no more about the causes for which an alarm is firing.
func (s *Service) lastNotification(a Alarm, causes []Cause, isDeleted bool) Notification {
	silent := a
	silent.Causes = nil
	silent.More = 0
	a.Notified = true
	n := s.notificationOf(transition{before: a, after: silent, at: s.engine.Clock().Now(), ended: causes})

	n.Reason = ReasonChannelRemoved
	event := "stopped notifying this channel"
	if isDeleted {
		n.Reason = ReasonDeleted
		event = "was deleted"
	}

	n.Text = fmt.Sprintf("Alarm %s %s while it was firing. The problem may continue, but no more notifications will follow.", a.Name.Name, event)
	if len(causes) > 0 {
		n.Text += "\nIt was firing for " + joinNames(causes, a.More) + "."
	}
	return n
}
