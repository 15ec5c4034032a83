package alarm

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"strconv"
	"time"

	"queues/engine"
)

const (
	maxAlarms = 1000
	// MaxSilence is the longest duration of a silence.
	MaxSilence = 30 * 24 * time.Hour
)

// Alarms returns the alarms of all namespaces, ordered by account, region and name.
func (s *Service) Alarms(ctx context.Context) ([]Alarm, error) {
	alarms, err := alarmRecords.List(ctx, s.engine)
	if err != nil {
		return nil, err
	}
	return s.withServerCauses(alarms), nil
}

// Put creates an alarm or replaces its rule. It keeps the alarm's state and silence, so causes that are
// still firing are not notified again. A zero owner keeps the stored owner. It returns InvalidAlarm for an
// invalid name or rule.
func (s *Service) Put(ctx context.Context, name Name, rule Rule, owner Owner) (Alarm, error) {
	if err := checkName(name); err != nil {
		return Alarm{}, err
	}
	if err := rule.Check(); err != nil {
		return Alarm{}, err
	}

	channels, err := s.Channels(ctx)
	if err != nil {
		return Alarm{}, err
	}
	for _, channel := range rule.Notify {
		if !slices.ContainsFunc(channels, func(c Channel) bool { return c.Name == name.sibling(channel) }) {
			return Alarm{}, invalid("there is no channel %.64q in this region and account", channel)
		}
	}

	defer s.wakeEvaluator()
	now := s.engine.Clock().Now()
	return s.editAlarm(ctx, name, func(a Alarm) (*Alarm, error) {
		if err := s.checkCreation(ctx, name, alarmRecords.Kind, a.version, maxAlarms, "alarms"); err != nil {
			return nil, err
		}

		if !a.Rule.Equal(rule) {
			a.Rule = rule
			a.Modified = now
		}
		a.Since = cmp.Or(a.Since, now)
		a.Owner = cmp.Or(owner, a.Owner)
		return &a, nil
	})
}

// Equal reports whether two rules have the same values.
func (r Rule) Equal(o Rule) bool { return bytes.Equal(encode(r), encode(o)) }

func checkName(name Name) error {
	if !validName.MatchString(name.Name) {
		return invalid("a name has 1 to 64 letters, digits, hyphens and underscores")
	}
	return nil
}

// checkCreation rejects a new record, whose version is zero, if its region is not allowed or the server already
// has limit records of that kind.
func (s *Service) checkCreation(ctx context.Context, name Name, kind string, version int64, limit int, plural string) error {
	if version != 0 {
		return nil
	}
	if err := s.engine.CheckRegion(name.Region); err != nil {
		return err
	}

	records, err := engine.AllRecords(ctx, s.engine, kind)
	if err != nil {
		return err
	}
	if len(records) >= limit {
		return invalid("a server has at most %d %s", limit, plural)
	}
	return nil
}

// Remove deletes an alarm and its log without sending a notification. It returns AlarmNotFound for an
// unknown alarm.
func (s *Service) Remove(ctx context.Context, name Name) error {
	defer s.wakeEvaluator()
	_, err := s.editAlarm(ctx, name, func(a Alarm) (*Alarm, error) { return nil, a.checkExists() })
	return err
}

func (a Alarm) checkExists() error {
	if a.version == 0 {
		return &engine.Error{Code: engine.AlarmNotFound, Text: "there is no alarm of that name in this region and account"}
	}
	return nil
}

// Silence suppresses an alarm's "firing" notifications for d, or until the alarm is resolved if d is zero.
// Causes that are still firing are notified when the silence expires. It returns AlarmNotFound or
// InvalidAlarm.
func (s *Service) Silence(ctx context.Context, name Name, by string, d time.Duration) (Alarm, error) {
	if d < 0 || d > MaxSilence {
		return Alarm{}, invalid("a silence lasts at most 30 days")
	}
	silence := &Silence{By: by, Since: s.engine.Clock().Now()}
	if d > 0 {
		silence.Until = silence.Since.Add(d)
	}
	return s.setSilence(ctx, name, silence)
}

// Unsilence ends an alarm's silence, if it has one. It returns AlarmNotFound.
func (s *Service) Unsilence(ctx context.Context, name Name) (Alarm, error) {
	return s.setSilence(ctx, name, nil)
}

func (s *Service) setSilence(ctx context.Context, name Name, silence *Silence) (Alarm, error) {
	defer s.wakeEvaluator()
	return s.editAlarm(ctx, name, func(a Alarm) (*Alarm, error) {
		if err := a.checkExists(); err != nil {
			return nil, err
		}

		endsWithAlarm := silence != nil && silence.Until.IsZero()
		switch {
		case a.Unreadable:
			return nil, invalid("the alarm is corrupt or was written by a newer version; create it again")
		case endsWithAlarm && a.State() == OK:
			return nil, invalid("the silence needs a duration because the alarm is not firing for any queue, topic or channel")
		}

		a.Silence = silence
		return &a, nil
	})
}

// Mark is a chart annotation for the time at which an alarm fired or was resolved for a queue.
type Mark struct {
	At    time.Time
	Alarm string
	// State is Firing if the alarm fired, and OK if it was resolved.
	State State
}

// Marks returns the times in [from, to) at which alarms fired or were resolved for a queue, oldest first.
// It covers the last 200 changes of each existing alarm, or fewer if the changes name thousands of queues.
func (s *Service) Marks(ctx context.Context, queue engine.QueueName, from, to time.Time) ([]Mark, error) {
	records, err := engine.AllRecords(ctx, s.engine, alarmRecords.Kind)
	if err != nil {
		return nil, err
	}

	var marks []Mark
	quoted := []byte(strconv.Quote(queue.Name))
	for _, r := range records {
		// Searching the raw record for the queue's name avoids decoding alarms that never mention it.
		if parseKey(r.Key).Namespace != queue.Namespace || !bytes.Contains(r.Value, quoted) {
			continue
		}

		a := alarmRecords.Decode(r)
		for _, c := range a.Log {
			fired := slices.Contains(c.Fired, queue.Name)
			inRange := !c.At.Before(from) && c.At.Before(to)
			if inRange && (fired || slices.Contains(c.Ended, queue.Name)) {
				marks = append(marks, Mark{At: c.At, Alarm: a.Name.Name, State: stateIf(fired)})
			}
		}
	}

	slices.SortStableFunc(marks, func(a, b Mark) int { return a.At.Compare(b.At) })
	return marks, nil
}

// Reset removes the alarms and channels of the namespaces that match, and returns how many.
func (s *Service) Reset(ctx context.Context, matches func(engine.Namespace) bool) (removed int, err error) {
	defer s.wakeEvaluator()
	for _, kind := range []string{alarmRecords.Kind, channelRecords.Kind} {
		records, err := engine.AllRecords(ctx, s.engine, kind)
		if err != nil {
			return removed, err
		}

		for _, r := range records {
			if !matches(parseKey(r.Key).Namespace) {
				continue
			}
			if err := engine.DeleteRecord(ctx, s.engine, kind, r.Key); err != nil {
				return removed, err
			}
			removed++
		}
	}
	return removed, nil
}
