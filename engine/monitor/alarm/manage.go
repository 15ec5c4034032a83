package alarm

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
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

// Get returns one alarm with its stored causes. If there is no such alarm, the result does not [Alarm.Exists].
func (s *Service) Get(ctx context.Context, name Name) (Alarm, error) {
	if checkName(name) != nil {
		return Alarm{Name: name}, nil //nolint:nilerr // no alarm has an invalid name, and it may be no valid key
	}
	return alarmRecords.Get(ctx, s.engine, name.key())
}

// Put is [Service.Edit] with a rule that does not depend on the stored alarm.
func (s *Service) Put(ctx context.Context, name Name, rule Rule, owner Owner) (Alarm, error) {
	return s.Edit(ctx, name, owner, func(Alarm) (Rule, error) { return rule, nil })
}

// Edit creates an alarm or replaces its rule with the result of change. That function gets the stored alarm, and
// is called again after a concurrent write. Edit keeps the alarm's state and silence, so causes that are still firing
// are not notified again. A zero owner keeps the stored owner. It returns the errors of [Service.CheckRule].
func (s *Service) Edit(ctx context.Context, name Name, owner Owner, change func(Alarm) (Rule, error)) (Alarm, error) {
	now := s.engine.Clock().Now()
	return s.editAlarm(ctx, name, func(a Alarm) (*Alarm, error) {
		rule, err := change(a)
		if err != nil {
			return nil, err
		}
		if err := s.CheckRule(ctx, a, rule, ""); err != nil {
			return nil, err
		}

		if !a.Exists() {
			a.ID = newID()
		}
		if !a.Rule.Equal(rule) {
			a.Log = a.logBefore(rule)
			a.Rule = rule
			a.Modified = now
		}
		a.Since = cmp.Or(a.Since, now)
		a.Owner = cmp.Or(owner, a.Owner)
		return &a, nil
	})
}

func newID() string { return rand.Text()[:12] }

// logBefore returns the log that the alarm needs when it gets another rule, so that its incidents keep their condition.
func (a Alarm) logBefore(rule Rule) []Change {
	condition := a.Rule.Condition()
	if condition == rule.Condition() {
		return a.Log
	}

	log := slices.Clone(a.Log)
	for i := range log {
		log[i].Condition = cmp.Or(log[i].Condition, condition)
	}
	return log
}

// CheckRule returns InvalidAlarm if the alarm, which need not exist, cannot be given the rule. The rule may notify
// newChannel, which is about to be created.
func (s *Service) CheckRule(ctx context.Context, a Alarm, rule Rule, newChannel string) error {
	if err := checkName(a.Name); err != nil {
		return err
	}
	if err := rule.Check(); err != nil {
		return err
	}

	for _, name := range rule.Notify {
		c, err := s.Channel(ctx, a.Name.sibling(name))
		if err != nil {
			return err
		}
		if !c.Exists() && (name != newChannel || name == "") {
			return invalid("there is no channel %.64q in this region and account", name)
		}
	}

	return s.checkCreation(ctx, a.Name, alarmRecords.Kind, a.version, maxAlarms, "alarms")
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

// Remove deletes an alarm and its log. If its channels were told that it is firing, they are told that it was
// deleted. It returns AlarmNotFound for an unknown alarm.
func (s *Service) Remove(ctx context.Context, name Name) error {
	_, err := s.editAlarm(ctx, name, func(a Alarm) (*Alarm, error) { return nil, a.CheckExists() })
	return err
}

// CheckExists returns AlarmNotFound unless the alarm exists.
func (a Alarm) CheckExists() error {
	if !a.Exists() {
		return &engine.Error{Code: engine.AlarmNotFound, Text: fmt.Sprintf("there is no alarm named %.64s in this region and account", a.Name.Name)}
	}
	return nil
}

// CheckSilence returns AlarmNotFound or InvalidAlarm if the alarm cannot be silenced for d.
func (a Alarm) CheckSilence(d time.Duration) error {
	switch {
	case d < 0 || d > MaxSilence:
		return invalid("a silence lasts at most 30 days")
	case a.Unreadable:
		return errUnreadable
	case a.Exists() && d == 0 && a.State() == OK:
		return invalid("the silence needs a duration, because the alarm is not firing, or is firing only for the store")
	}
	return a.CheckExists()
}

var errUnreadable = invalid("the alarm is corrupt or was written by a newer version; delete it and create it again")

// Silence suppresses an alarm's "firing" notifications for d, or until the alarm is resolved if d is zero.
// Causes that began during the silence and are still firing are notified when it expires. It returns the errors of
// [Alarm.CheckSilence].
func (s *Service) Silence(ctx context.Context, name Name, by string, d time.Duration) (Alarm, error) {
	silence := &Silence{By: by, Since: s.engine.Clock().Now()}
	if d > 0 {
		silence.Until = silence.Since.Add(d)
	}

	return s.editAlarm(ctx, name, func(a Alarm) (*Alarm, error) {
		a.Silence = silence
		return &a, a.CheckSilence(d)
	})
}

// Unsilence ends an alarm's silence, if it has one. It returns AlarmNotFound.
func (s *Service) Unsilence(ctx context.Context, name Name) (Alarm, error) {
	return s.editAlarm(ctx, name, func(a Alarm) (*Alarm, error) {
		a.Silence = nil
		return &a, a.CheckExists()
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
