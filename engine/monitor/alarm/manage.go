package alarm

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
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

// Put is [Editor.Edit] with a rule that does not depend on the stored alarm.
func (e Editor) Put(ctx context.Context, name Name, rule Rule, owner Owner) (Alarm, error) {
	return e.Edit(ctx, name, owner, func(Alarm) (Rule, error) { return rule, nil })
}

// Edit creates an alarm or replaces its rule with the result of change. That function gets the stored alarm, and
// is called again after a concurrent write. Edit keeps the alarm's state, so causes that are still firing are not
// notified again. A silence ends if the alarm watches other queues or topics. A zero owner keeps the stored owner. Edit
// returns the errors of [Editor.CheckRule].
func (e Editor) Edit(ctx context.Context, name Name, owner Owner, change func(Alarm) (Rule, error)) (Alarm, error) {
	now := e.service.engine.Clock().Now()
	return e.service.editAlarm(ctx, name, func(a Alarm) (*Alarm, error) {
		rule, err := change(a)
		if err != nil {
			return nil, err
		}
		if err := e.CheckRule(ctx, a, rule, ""); err != nil {
			return nil, err
		}

		if !a.Exists() {
			a.ID = newID()
		}
		// Whoever set the silence may have no right to mute other queues or topics.
		if a.Rule.Queues != rule.Queues || len(a.Rule.watchedKinds()) < len(rule.watchedKinds()) {
			a.Silence = nil
		}
		if !a.Rule.Equal(rule) {
			a.Log = a.logBefore(rule)
			a.Rule = rule
			a.Modified = now
		}
		a.Since = cmp.Or(a.Since, now)
		a.Team = e.leavesToTeam(a.Team, owner)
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

// CheckRule returns InvalidAlarm or AccessDenied if the alarm, which need not exist, cannot be given the rule. The rule
// may notify newChannel, which is about to be created.
func (e Editor) CheckRule(ctx context.Context, a Alarm, rule Rule, newChannel string) error {
	if err := checkName(a.Name); err != nil {
		return err
	}
	if err := rule.Check(); err != nil {
		return err
	}
	if err := e.AuthorizeRule(ctx, a, rule); err != nil {
		return err
	}

	for _, name := range rule.Notify {
		c, err := e.service.Channel(ctx, a.Name.sibling(name))
		if err != nil {
			return err
		}
		if !c.Exists() && (name != newChannel || name == "") {
			return invalid("there is no channel %.64q in this region and account", name)
		}
	}

	if a.Exists() {
		return nil
	}
	return e.checkCreation(ctx, a.Name, alarmRecords.Kind, maxAlarms, "alarms")
}

// Equal reports whether two rules have the same values.
func (r Rule) Equal(o Rule) bool { return bytes.Equal(encode(r), encode(o)) }

func checkName(name Name) error {
	if !validName.MatchString(name.Name) {
		return invalid("a name has 1 to 64 letters, digits, hyphens and underscores")
	}
	return nil
}

// checkCreation rejects a new record if its region is not allowed or the server already has limit records of that kind.
// The teams and the operators each have that limit, so that a team cannot use up the operators' share.
func (e Editor) checkCreation(ctx context.Context, name Name, kind string, limit int, plural string) error {
	if err := e.service.engine.CheckRegion(name.Region); err != nil {
		return err
	}

	records, err := engine.AllRecords(ctx, e.service.engine, kind)
	if err != nil || len(records) < limit {
		return err
	}

	records = slices.DeleteFunc(records, func(r engine.Record) bool {
		var stored struct{ Team bool }
		_ = json.Unmarshal(r.Value, &stored) // a corrupt record belongs to the operators
		return stored.Team == e.isOperator
	})
	if len(records) >= limit {
		return invalid("a server has at most %d %s of operators, and %[1]d of all teams together", limit, plural)
	}
	return nil
}

// Remove deletes an alarm and its log. If its channels were told that it is firing, they are told that it was
// deleted. It returns AccessDenied or AlarmNotFound.
func (e Editor) Remove(ctx context.Context, name Name) error {
	_, err := e.service.editAlarm(ctx, name, func(a Alarm) (*Alarm, error) {
		if err := e.AuthorizeAlarm(ctx, a); err != nil {
			return nil, err
		}
		return nil, a.CheckExists()
	})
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
