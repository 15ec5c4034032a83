package alarm

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"queues/engine/base/arn"
	"queues/engine/topic"
)

// cloudWatchAlarm is the message that CloudWatch publishes when a metric alarm changes its state.
//
// https://docs.aws.amazon.com/AmazonCloudWatch/latest/monitoring/Notify_Users_Alarm_Changes.html
type cloudWatchAlarm struct {
	AlarmName        string
	AlarmDescription string
	AccountID        string `json:"AWSAccountId"`
	NewStateValue    string
	NewStateReason   string
	StateChangeTime  string
	Region           string
	ARN              string `json:"AlarmArn"`
	OldStateValue    string
	Trigger          cloudWatchTrigger
}

type cloudWatchTrigger struct {
	MetricName                       string
	Namespace                        string
	StatisticType                    string
	Statistic                        string
	Unit                             *string
	Dimensions                       []cloudWatchDimension
	Period                           int64
	EvaluationPeriods                int64
	ComparisonOperator               string
	Threshold                        int64
	TreatMissingData                 string
	EvaluateLowSampleCountPercentile string
}

type cloudWatchDimension struct {
	Value string `json:"value"`
	Name  string `json:"name"`
}

// sqsMetrics are the metrics that SQS has too.
var sqsMetrics = []Metric{Visible, InFlight, Delayed, Oldest, Sent, Received, Deleted, SentBytes}

// regionNames maps region codes to the display names that CloudWatch uses. Other regions appear by their
// code.
var regionNames = map[string]string{
	"us-east-1":      "US East (N. Virginia)",
	"us-east-2":      "US East (Ohio)",
	"us-west-1":      "US West (N. California)",
	"us-west-2":      "US West (Oregon)",
	"ca-central-1":   "Canada (Central)",
	"sa-east-1":      "South America (Sao Paulo)",
	"eu-west-1":      "EU (Ireland)",
	"eu-west-2":      "EU (London)",
	"eu-west-3":      "EU (Paris)",
	"eu-central-1":   "EU (Frankfurt)",
	"eu-north-1":     "EU (Stockholm)",
	"ap-south-1":     "Asia Pacific (Mumbai)",
	"ap-northeast-1": "Asia Pacific (Tokyo)",
	"ap-northeast-2": "Asia Pacific (Seoul)",
	"ap-southeast-1": "Asia Pacific (Singapore)",
	"ap-southeast-2": "Asia Pacific (Sydney)",
}

var cloudWatchStates = map[State]string{OK: "OK", Firing: "ALARM"}

// maxSubject is SNS's limit.
const maxSubject = 100

// topicMessage returns the notification as CloudWatch would publish it.
func (n Notification) topicMessage() topic.Message {
	m := cloudWatchAlarm{
		AlarmName:        n.Alarm,
		AlarmDescription: n.Rule.Condition(),
		AccountID:        n.Account,
		NewStateValue:    cloudWatchStates[n.State],
		OldStateValue:    cloudWatchStates[n.Previous],
		NewStateReason:   n.Text,
		StateChangeTime:  n.At.UTC().Format("2006-01-02T15:04:05.000-0700"),
		Region:           cmp.Or(regionNames[n.Region], n.Region),
		ARN:              arn.New("cloudwatch", n.Region, n.Account, "alarm:"+n.Alarm).String(),
		Trigger:          n.trigger(),
	}
	subject := fmt.Sprintf("%s: %q in %s", m.NewStateValue, m.AlarmName, m.Region)
	return topic.Message{Body: string(encode(m)), Subject: subject[:min(len(subject), maxSubject)]}
}

// trigger converts the alarm's rule to CloudWatch's Trigger object. Its dimension is the first queue in
// the notification.
func (n Notification) trigger() cloudWatchTrigger {
	r := n.Rule
	t := cloudWatchTrigger{
		MetricName:         cmp.Or(string(r.Metric), "notices"),
		Namespace:          "Queues",
		StatisticType:      "Statistic",
		Statistic:          "MAXIMUM",
		Dimensions:         []cloudWatchDimension{},
		Period:             60,
		EvaluationPeriods:  max(1, r.ForSeconds/60),
		ComparisonOperator: "GreaterThanThreshold",
	}

	if slices.Contains(sqsMetrics, r.Metric) {
		t.Namespace = "AWS/SQS"
	}
	if r.isSum() {
		t.Statistic = "SUM"
		t.Period = int64(r.window() / time.Second)
		t.EvaluationPeriods = 1
	}
	if r.Metric != "" {
		t.Threshold = r.threshold()
	}
	if r.Below != nil {
		t.ComparisonOperator = "LessThanThreshold"
	}

	causes := slices.Concat(n.Fired, n.Ended)
	if i := slices.IndexFunc(causes, func(c Cause) bool { return c.Kind == KindQueue }); i >= 0 {
		t.Dimensions = []cloudWatchDimension{{Name: "QueueName", Value: causes[i].Name}}
	}
	return t
}
