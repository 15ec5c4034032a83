package apitypes

import (
	"queues/engine/monitor/alarm"
	"queues/engine/monitor/diagnose"
)

// AlarmList has the alarms and channels of a namespace, ordered by name.
type AlarmList struct {
	Alarms   []Alarm     `json:"alarms"`
	Channels []Channel   `json:"channels"`
	Can      Permissions `json:"can"`
	// Incidents has up to 100 incidents of the last 7 days: open incidents first, then the newest.
	Incidents []Incident `json:"incidents,omitempty"`
}

// Incident is a period during which an alarm was firing for a queue.
type Incident struct {
	Alarm     string `json:"alarm"`
	Queue     string `json:"queue"`
	Condition string `json:"condition"`
	// The start time is zero if it is no longer known. The resolution time is zero while the alarm is firing.
	StartedAt  Time `json:"startedAt,omitzero"`
	ResolvedAt Time `json:"resolvedAt,omitzero"`
}

// Alarm is a rule with its state.
type Alarm struct {
	Name string `json:"name"`
	alarm.Rule
	// Condition is the rule in words.
	Condition string      `json:"condition"`
	State     alarm.State `json:"state"`
	Since     Time        `json:"since,omitzero"`
	// Firing counts all causes, and Causes has the first 20 that the caller may see.
	Firing  int      `json:"firing"`
	Causes  []Cause  `json:"causes"`
	Silence *Silence `json:"silence,omitempty"`
	// CanSilence is true if the caller may silence the alarm and end its silence.
	CanSilence bool `json:"canSilence"`
	// Warning explains why the alarm cannot work as intended.
	Warning string `json:"warning,omitempty"`
	// Owner identifies the configuration file that declares the alarm.
	Owner string `json:"owner,omitempty"`
}

// Cause is something that an alarm fires for.
type Cause struct {
	alarm.Subject
	Since  Time          `json:"since"`
	Notice diagnose.Code `json:"notice,omitempty"`
	Text   string        `json:"text"`
}

// Silence describes who silenced an alarm. If Until is zero, the silence lasts until the alarm is
// resolved.
type Silence struct {
	By    string `json:"by"`
	Since Time   `json:"since"`
	Until Time   `json:"until,omitzero"`
}

// NewSilence is the request to silence an alarm. If ForSeconds is zero, the silence lasts until the alarm
// is resolved.
type NewSilence struct {
	ForSeconds int64 `json:"forSeconds,omitempty"`
}

// Channel is a destination for alarm notifications. Address omits the URL's path, which may be secret.
type Channel struct {
	Name    string             `json:"name"`
	Address string             `json:"address"`
	Topic   string             `json:"topic,omitempty"`
	State   alarm.ChannelState `json:"state"`
	Notice  *Notice            `json:"notice,omitempty"`
	Owner   string             `json:"owner,omitempty"`
	// SigningSecret is returned only by the call that generated it.
	SigningSecret string `json:"signingSecret,omitempty"`
}

// ChannelTest is the result of a test notification.
type ChannelTest struct {
	Delivered bool   `json:"delivered"`
	Error     string `json:"error,omitempty"`
	// Warning says why alarms do not reach the channel although the test did. It is empty unless the channel is paused.
	Warning string `json:"warning,omitempty"`
}
