package eventsource

// These tests restate facts from https://github.com/aws/aws-emulator-evaluation-suite, which AWS verified against
// Lambda. A comment such as "lambda__sqs/NAME" stands for the file behavioral/lambda__sqs/check_NAME.py.

import (
	"crypto/md5"
	"encoding/json"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"queues/engine"
	"queues/engine/consumer"
)

// lambda__sqs/sqs_esm_delivers_each_record_byte_exact_with_its_message_attributes, and
// lambda__sqs/sqs_esm_message_attributes_keep_type_and_bytes.
func TestRecordKeepsBodyAndAttributes(t *testing.T) {
	type attribute struct {
		DataType    string
		StringValue string
		BinaryValue string
	}
	type record struct {
		Body              string
		MD5OfBody         string
		MessageAttributes map[string]attribute
	}

	body := "größe\t日本\n🙂" + strings.Repeat("x", 4096)
	d := delivery(1, engine.Message{
		Body: body,
		Attributes: []engine.Attribute{
			{Name: "city", Type: "String.name", Value: []byte("Zürich")},
			{Name: "balance", Type: "Number", Value: []byte("-7.25")},
			{Name: "price", Type: "Number", Value: []byte("019.90")},
			{Name: "bytes", Type: "Binary", Value: []byte{0, 0xff}},
		},
	})

	var event struct{ Records []record }
	if err := json.Unmarshal(Append(nil, &engine.Queue{Name: named("q")}, []engine.Delivery{d}), &event); err != nil {
		t.Fatalf("decoding the event: %v", err)
	}

	want := []record{{
		Body:      body,
		MD5OfBody: fmt.Sprintf("%x", md5.Sum([]byte(body))),
		MessageAttributes: map[string]attribute{
			"city":    {DataType: "String.name", StringValue: "Zürich"},
			"balance": {DataType: "Number", StringValue: "-7.25"},
			"price":   {DataType: "Number", StringValue: "019.90"}, // a known difference: AWS delivers 19.9
			"bytes":   {DataType: "Binary", BinaryValue: "AP8="},
		},
	}}
	if diff := cmp.Diff(want, event.Records); diff != "" {
		t.Errorf("the records of Append (-want +got):\n%s", diff)
	}
}

func wantFilterResult(t *testing.T, patterns []string, m engine.Message, want bool) {
	t.Helper()
	c, err := newCriteria(named("q"), patterns)
	if err != nil {
		t.Fatalf("newCriteria(%s): %v", patterns, err)
	}

	if got, err := c.match(t.Context(), &engine.Delivery{Message: m}); got != want || err != nil {
		t.Errorf("matching %s with the body %q and the attributes %q = %t, %v; want %t", patterns, m.Body, m.Attributes, got, err, want)
	}
}

func TestFiltersOnBody(t *testing.T) {
	// lambda__sqs/sqs_esm_filters_are_ored_and_numeric_and_case_exact. Four more tests match one field in this way:
	// lambda__sqs/esm_filter_criteria_non_matching_not_invoked and lambda__sns__sqs/sqs_lambda_esm_filter_criteria_*.
	expressOrHeavy := []string{`{"body":{"mode":["express"]}}`, `{"body":{"kg":[{"numeric":[">",30]}]}}`}
	// lambda__sqs/sqs_esm_plain_string_body_filter_drops_non_matching_prefix.
	prefix := []string{`{"body":[{"prefix":"ship:"}]}`}

	for _, tt := range []struct {
		name     string
		body     string
		patterns []string
		want     bool
	}{
		{name: "FirstPatternIsEnough", patterns: expressOrHeavy, body: `{"mode":"express","kg":1}`, want: true},
		{name: "SecondPatternIsEnough", patterns: expressOrHeavy, body: `{"mode":"ground","kg":31}`, want: true},
		{name: "BoundIsExclusive", patterns: expressOrHeavy, body: `{"mode":"ground","kg":30}`},
		{name: "CaseMatters", patterns: expressOrHeavy, body: `{"mode":"Express","kg":1}`},
		{name: "PrefixMatchesPlainText", patterns: prefix, body: "ship:1 today", want: true},
		{name: "PrefixRejectsOtherText", patterns: prefix, body: "return:1"},
		{name: "PrefixIgnoresFieldsOfJSON", patterns: prefix, body: `{"task":"ship:1"}`},
	} {
		t.Run(tt.name, func(t *testing.T) { wantFilterResult(t, tt.patterns, engine.Message{Body: tt.body}, tt.want) })
	}
}

// lambda__sqs/sqs_esm_message_attributes_keep_type_and_bytes shows that AWS's records have normalized numbers. We infer
// that AWS's filters see the same records.
func TestFiltersOnNumberAttributes(t *testing.T) {
	for _, tt := range []struct {
		name     string
		dataType string
		sent     string
		allowed  string
		want     bool
	}{
		{name: "MatchesWithoutPadding", dataType: "Number", sent: "019.90", allowed: "19.9", want: true},
		{name: "MatchesWithoutExponent", dataType: "Number.float", sent: "1e3", allowed: "1000", want: true},
		{name: "MatchesZero", dataType: "Number", sent: "0.0", allowed: "0", want: true},
		{name: "MatchesNegativeFraction", dataType: "Number", sent: "-.050", allowed: "-0.05", want: true},
		{name: "MatchesAsSent", dataType: "Number", sent: "019.90", allowed: "019.90", want: true},
		{name: "RejectsOtherNumber", dataType: "Number", sent: "019.90", allowed: "19"},
		{name: "KeepsLongIDsApart", dataType: "Number", sent: "9007199254740993", allowed: "9007199254740992"},
		{name: "LeavesStringsAlone", dataType: "String", sent: "019.90", allowed: "19.9"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			pattern := fmt.Sprintf(`{"messageAttributes":{"price":{"stringValue":[%q]}}}`, tt.allowed)
			m := engine.Message{Attributes: []engine.Attribute{{Name: "price", Type: tt.dataType, Value: []byte(tt.sent)}}}

			wantFilterResult(t, []string{pattern}, m, tt.want)
		})
	}
}

// lambda__sqs/batch_item_failures_ignored_without_functionresponsetypes, and
// lambda__sns__sqs/sqs_lambda_esm_partial_batch_failure_requeues.
func TestItemFailuresSetting(t *testing.T) {
	response := []byte(`{"batchItemFailures":[{"itemIdentifier":"` + second + `"}]}`)
	retrySecond := map[engine.MessageID]consumer.Outcome{pair[1].ID: {Action: consumer.Retry}}

	for _, tt := range []struct {
		name    string
		setting ItemFailures
		want    map[engine.MessageID]consumer.Outcome
	}{
		{name: "OnRetriesOnlyListedMessage", setting: ItemFailuresOn, want: retrySecond},
		{name: "OffIgnoresList", setting: ItemFailuresOff},
		{name: "DefaultRetriesUnlikeAWS", setting: ItemFailuresAuto, want: retrySecond},
	} {
		t.Run(tt.name, func(t *testing.T) {
			got := ResponseOptions{ItemFailures: tt.setting}.Result(response, consumer.Batch{Queue: &engine.Queue{}, Messages: pair}, slog.New(slog.DiscardHandler))

			if got.Kind != consumer.Answered {
				t.Errorf("Result(%s).Kind = %v; want Answered", response, got.Kind)
			}
			if diff := cmp.Diff(tt.want, got.Outcomes); diff != "" {
				t.Errorf("Result(%s).Outcomes (-want +got):\n%s", response, diff)
			}
		})
	}
}
