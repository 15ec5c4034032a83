package queuefile

import (
	"encoding/json"

	"queues/compat"
	"queues/engine"
	"queues/engine/monitor/alarm"
)

// Alarm is the configuration file's form of an [alarm.Rule].
type Alarm struct {
	Queues  string       `json:"queues,omitempty"`
	Metric  alarm.Metric `json:"metric,omitempty"`
	Notices string       `json:"notices,omitempty"`
	Above   *Threshold   `json:"above,omitempty"`
	Below   *Threshold   `json:"below,omitempty"`
	// For is in seconds.
	For    int64    `json:"for,omitempty"`
	Notify []string `json:"notify,omitempty"`
}

// Threshold is the value at which an alarm fires. For the age of the oldest message it is in seconds, and
// may be written as a duration.
type Threshold struct {
	Value      int64
	IsDuration bool
}

func (t *Threshold) isDuration() bool { return t != nil && t.IsDuration }

// MarshalJSON encodes the alarm threshold as a JSON number. A duration is encoded in seconds.
func (t Threshold) MarshalJSON() ([]byte, error) { return json.Marshal(t.Value) }

// UnmarshalJSON decodes an alarm threshold from a JSON number, or from a duration string such as "5m",
// which it converts to seconds.
func (t *Threshold) UnmarshalJSON(data []byte) error {
	var text string
	if json.Unmarshal(data, &text) != nil {
		return json.Unmarshal(data, &t.Value)
	}

	d, err := engine.ParseDuration(text)
	if err != nil {
		return err
	}

	*t = Threshold{Value: int64(d.Seconds()), IsDuration: true}
	return nil
}

// Rule converts the alarm to an [alarm.Rule].
func (a Alarm) Rule() alarm.Rule {
	r := alarm.Rule{
		Queues:     a.Queues,
		Metric:     a.Metric,
		Notices:    a.Notices,
		ForSeconds: a.For,
		Notify:     a.Notify,
	}
	if a.Above != nil {
		r.Above = &a.Above.Value
	}
	if a.Below != nil {
		r.Below = &a.Below.Value
	}
	return r
}

// FromRule converts a rule to its form in the configuration file.
func FromRule(r alarm.Rule) Alarm {
	a := Alarm{
		Queues:  r.Queues,
		Metric:  r.Metric,
		Notices: r.Notices,
		For:     r.ForSeconds,
		Notify:  r.Notify,
	}
	if r.Above != nil {
		a.Above = &Threshold{Value: *r.Above}
	}
	if r.Below != nil {
		a.Below = &Threshold{Value: *r.Below}
	}
	return a
}

// Channel is the configuration file's form of an [alarm.Destination].
type Channel struct {
	URL           Secret `json:"url,omitzero"`
	SigningSecret Secret `json:"signingSecret,omitzero"`
	Topic         string `json:"topic,omitempty"`
}

// Destination converts the channel to an [alarm.Destination]. Call [File.Resolve] first to fill in its
// secrets.
func (c *Channel) Destination() alarm.Destination {
	return alarm.Destination{URL: c.URL.Value, SigningSecret: c.SigningSecret.Value, Topic: c.Topic}
}

func alarmName(help string) *shape {
	return matching(alarm.NamePattern, "a name of 1 to 64 letters, digits, hyphens and underscores", help)
}

func alarmsShape() *shape {
	threshold := func(help string) *shape {
		return &shape{
			kind:          integer,
			span:          compat.Range{Max: alarm.MaxThreshold},
			seconds:       true,
			keepsDuration: true,
			help:          help,
		}
	}

	const forHelp = "How long the condition must last. For a metric that is a sum, the period to sum over, in whole minutes (default: 5 minutes)."
	one := &shape{
		kind: mapping,
		fields: fields{
			"queues":  matching(alarm.QueuesPattern, "the name of a queue, in which * stands for any characters", `The queues to watch, such as "payments*".`),
			"metric":  oneOf("The metric to watch.", alarm.Metrics...),
			"notices": oneOf("Fire on every problem that the server detects, instead of on a metric.", alarm.AllNotices),
			"above":   threshold("Fire when the metric exceeds this value. ApproximateAgeOfOldestMessage also accepts a duration such as 10m."),
			"below":   threshold("Fire when the metric is below this value."),
			"for":     {kind: integer, span: compat.Range{Max: int64(alarm.MaxFor.Seconds())}, seconds: true, help: forHelp},
			"notify":  {kind: list, help: "Names of the channels to notify.", each: alarmName("")},
		},
	}
	return &shape{kind: mapping, help: "Alarms by name.", keys: alarmName(""), each: one}
}

func channelsShape() *shape {
	one := &shape{
		kind: mapping,
		fields: fields{
			"url":           secretShape("Webhook URL, such as a Slack incoming webhook."),
			"signingSecret": secretShape("Secret that signs the requests: whsec_ followed by 24 to 64 bytes in base64. Default: a random secret."),
			"topic":         plain(text, "Topic to publish to instead of a URL. Notifications have CloudWatch's format."),
		},
	}
	return &shape{
		kind: mapping,
		help: "Destinations for alarm notifications, by name.",
		keys: alarmName(""),
		each: one,
	}
}

// checkAlarms validates alarms and channels as far as that is possible without a server.
func (r *reader) checkAlarms(f *File) {
	if r.Err() != nil { // an invalid value would be reported a second time, as missing
		return
	}

	for _, e := range f.AlarmEntries(engine.Namespace{}) {
		a := e.Value
		hasDuration := a.Above.isDuration() || a.Below.isDuration()
		if err := a.Rule().Check(); err != nil {
			r.failAt(e.at, "%v", err)
		} else if hasDuration && a.Metric != alarm.Oldest {
			r.failAt(e.at, "the threshold of %s is a plain number: only %s accepts a duration", a.Metric, alarm.Oldest)
		}
	}

	for _, e := range f.ChannelEntries(engine.Namespace{}) {
		hasURL := e.Value.URL != Secret{}
		hasTopic := e.Value.Topic != ""
		if (hasURL && hasTopic) || (!hasURL && !hasTopic) {
			r.failAt(e.at, "a channel needs either a url or a topic")
		}
	}
}
