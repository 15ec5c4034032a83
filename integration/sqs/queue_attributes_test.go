package sqs_test

import (
	"maps"
	"strconv"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	. "queues/integration/internal/conformance"
)

var (
	createQueuePage        = SQSReference("CreateQueue")
	setQueueAttributesPage = SQSReference("SetQueueAttributes")
)

func invalidQueueAttribute(name string) Error {
	return Error{Code: InvalidAttributeValue, Text: "Invalid value for the parameter " + name + "."}
}

func unknownQueueAttribute(name string) Error {
	return Error{Code: InvalidAttributeName, Text: "Unknown Attribute " + name + "."}
}

// queueAttributeCase describes attributes that CreateQueue and SetQueueAttributes treat alike. It becomes two
// cases, whose names end in OnCreate and OnSet.
type queueAttributeCase struct {
	name string
	// onCreate and onSet are the evidence for each action. The zero value is Inferred.
	onCreate Evidence
	onSet    Evidence
	fifo     bool
	local    bool

	given Attributes
	// want is what GetQueueAttributes returns afterwards, if it differs from given.
	want Attributes
	// wantErr is zero if the call succeeds.
	wantErr Error

	// prepare, if set, fills in the values that depend on other resources of the case.
	prepare func(*testing.T, *Env, *queueAttributeCase)
}

func runQueueAttributeCases(s Suite, cases []queueAttributeCase) {
	for _, c := range cases {
		portableUnless(s.Action("CreateQueue"), c.local)(c.name+"OnCreate", c.onCreate, c.checkCreate)
		portableUnless(s.Action("SetQueueAttributes"), c.local)(c.name+"OnSet", c.onSet, c.checkSet)
	}
}

func (c queueAttributeCase) checkCreate(t *testing.T, e *Env) {
	before := c.begin(t, e)
	name, attributes := newQueueName(e, c.fifo), withQueueType(c.given, c.fifo)

	out, err := e.SQS.CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: &name, Attributes: attributes})

	if c.wantErr.Code != "" {
		e.WantError(t, err, c.wantErr)
		e.WantUnchanged(t, before)
		wantNoQueueNamed(t, e, name)
		return
	}
	e.WantSuccess(t, err)

	queue := Queue{Name: name, URL: aws.ToString(out.QueueUrl)}
	wantQueueFound(t, e, queue)
	wantEquivalentAttributes(t, e, queue, c.want)
	wantSameQueue(t, e, queue, attributes)
}

func (c queueAttributeCase) checkSet(t *testing.T, e *Env) {
	queue := e.CreateNamedQueue(t, newQueueName(e, c.fifo), withQueueType(nil, c.fifo))
	before := c.begin(t, e)

	_, err := e.SQS.SetQueueAttributes(t.Context(), &sqs.SetQueueAttributesInput{QueueUrl: &queue.URL, Attributes: c.given})

	if c.wantErr.Code != "" {
		e.WantError(t, err, c.wantErr)
		e.WantUnchanged(t, before)
		return
	}
	e.WantSuccess(t, err)
	wantEquivalentAttributes(t, e, queue, c.want)
}

// begin completes the case's values, and returns the state that a rejected call must leave unchanged.
func (c *queueAttributeCase) begin(t *testing.T, e *Env) Snapshot {
	if c.prepare != nil {
		c.prepare(t, e, c)
	}
	if c.want == nil {
		c.want = c.given
	}
	return e.Snapshot(t)
}

func newQueueName(e *Env, fifo bool) string {
	if fifo {
		return e.NewName() + ".fifo"
	}
	return e.NewName()
}

// withQueueType returns a copy of attributes, to which it adds FifoQueue if fifo is true.
func withQueueType(attributes Attributes, fifo bool) Attributes {
	all := Attributes{}
	maps.Copy(all, attributes)
	if fifo {
		all["FifoQueue"] = "true"
	}
	return all
}

func TestIntegerQueueAttributes(t *testing.T) {
	s := SQS(t, "SetQueueAttributes")
	bounds := AWSTest("sqs/queue_attribute_range_bounds_rejected")
	delayBounds := AWSTest("sqs/queue_delay_seconds_attribute_bounds_rejected")
	createsNothing := AWSTest("sqs/create_queue_invalid_attribute_creates_nothing_rejected")

	for _, tt := range []struct {
		attribute string
		min       int
		max       int
		// AWS documents every range. These maps have the values that were also observed.
		observedOnCreate map[string]Evidence
		observedOnSet    map[string]Evidence
	}{
		{
			attribute:        "DelaySeconds",
			min:              0,
			max:              900,
			observedOnCreate: map[string]Evidence{"901": delayBounds},
			observedOnSet:    map[string]Evidence{"-1": delayBounds, "0": delayBounds, "900": delayBounds, "901": delayBounds, "abc": delayBounds},
		},
		{
			attribute:     "MaximumMessageSize",
			min:           1024,
			max:           1048576,
			observedOnSet: map[string]Evidence{"1023": bounds, "1024": bounds, "1048576": bounds, "1048577": bounds},
		},
		{
			attribute:     "MessageRetentionPeriod",
			min:           60,
			max:           1209600,
			observedOnSet: map[string]Evidence{"59": bounds, "60": bounds, "1209600": bounds, "1209601": bounds},
		},
		{
			attribute:     "ReceiveMessageWaitTimeSeconds",
			min:           0,
			max:           20,
			observedOnSet: map[string]Evidence{"0": bounds, "20": bounds, "21": bounds},
		},
		{
			attribute:        "VisibilityTimeout",
			min:              0,
			max:              43200,
			observedOnCreate: map[string]Evidence{"43200": createsNothing, "43201": createsNothing},
			observedOnSet:    map[string]Evidence{"43201": AWSTest("sqs/visibility_timeout_out_of_range_rejected")},
		},
		{attribute: "KmsDataKeyReusePeriodSeconds", min: 60, max: 86400},
	} {
		given := func(value string) Attributes {
			if tt.attribute == "KmsDataKeyReusePeriodSeconds" {
				return Attributes{tt.attribute: value, "KmsMasterKeyId": "k"}
			}
			return Attributes{tt.attribute: value}
		}
		sourced := func(name, value string, wantErr Error) queueAttributeCase {
			c := queueAttributeCase{name: name, onCreate: createQueuePage, onSet: setQueueAttributesPage, given: given(value), wantErr: wantErr}
			if evidence, ok := tt.observedOnCreate[value]; ok {
				c.onCreate = evidence
			}
			if evidence, ok := tt.observedOnSet[value]; ok {
				c.onSet = evidence
			}
			return c
		}

		invalid := invalidQueueAttribute(tt.attribute)
		runQueueAttributeCases(s, []queueAttributeCase{
			sourced("AcceptsSmallest"+tt.attribute, strconv.Itoa(tt.min), Error{}),
			sourced("AcceptsLargest"+tt.attribute, strconv.Itoa(tt.max), Error{}),
			sourced("RejectsTooSmall"+tt.attribute, strconv.Itoa(tt.min-1), invalid),
			sourced("RejectsTooLarge"+tt.attribute, strconv.Itoa(tt.max+1), invalid),
			sourced("RejectsNonNumeric"+tt.attribute, "abc", invalid),
			{name: "RejectsEmpty" + tt.attribute, given: given(""), wantErr: invalid},
		})
	}

	invalid := invalidQueueAttribute("VisibilityTimeout")
	runQueueAttributeCases(s, []queueAttributeCase{
		{name: "RejectsLeadingSpace", given: Attributes{"VisibilityTimeout": " 5"}, wantErr: invalid},
		{name: "RejectsTrailingSpace", given: Attributes{"VisibilityTimeout": "5 "}, wantErr: invalid},
		{name: "RejectsOnlySpace", given: Attributes{"VisibilityTimeout": " "}, wantErr: invalid},
		{name: "RejectsDecimalPoint", given: Attributes{"VisibilityTimeout": "5.0"}, wantErr: invalid},
		{name: "RejectsExponent", given: Attributes{"VisibilityTimeout": "1e3"}, wantErr: invalid},
		{name: "RejectsHexadecimal", given: Attributes{"VisibilityTimeout": "0x5"}, wantErr: invalid},
		{name: "RejectsNonASCIIDigit", given: Attributes{"VisibilityTimeout": "\u0663"}, wantErr: invalid},
		{name: "RejectsOverflow", given: Attributes{"VisibilityTimeout": "92233720368547758070"}, wantErr: invalid},
		{name: "DropsLeadingZeros", given: Attributes{"DelaySeconds": "007"}, want: Attributes{"DelaySeconds": "7"}},
		{
			name:     "StoresSeveralAttributes",
			onCreate: AWSTest("sqs/get_queue_attributes_returns_each_attribute_create_queue_set"),
			onSet:    setQueueAttributesPage,
			given: Attributes{
				"VisibilityTimeout":             "69",
				"DelaySeconds":                  "5",
				"ReceiveMessageWaitTimeSeconds": "1",
				"MessageRetentionPeriod":        "604800",
				"MaximumMessageSize":            "2048",
			},
		},
	})
}

func TestQueueAttributeNames(t *testing.T) {
	s := SQS(t, "SetQueueAttributes")

	runQueueAttributeCases(s, []queueAttributeCase{
		{
			name:     "RejectsUnknownName",
			onCreate: createQueuePage,
			onSet:    AWSTest("sqs/set_queue_attributes_invalid_attribute_name"),
			given:    Attributes{"Bogus": "1"},
			wantErr:  unknownQueueAttribute("Bogus"),
		},
		{name: "RejectsLowerCaseName", given: Attributes{"delayseconds": "1"}, wantErr: unknownQueueAttribute("delayseconds")},
		{name: "RejectsAll", given: Attributes{"All": "1"}, wantErr: Error{Code: InvalidAttributeName}},
		{
			name:     "RejectsQueueArn",
			onCreate: AWSTest("sqs/create_queue_with_a_read_only_attribute_rejected"),
			onSet:    AWSTest("sqs/immutable_queue_arn_mutation_rejected"),
			prepare: func(_ *testing.T, e *Env, c *queueAttributeCase) {
				c.given = Attributes{"QueueArn": e.MissingQueue().ARN}
			},
			wantErr: unknownQueueAttribute("QueueArn"),
		},
		{
			name:    "RejectsCreatedTimestamp",
			given:   Attributes{"CreatedTimestamp": "1"},
			wantErr: unknownQueueAttribute("CreatedTimestamp"),
		},
		{
			name:    "RejectsLastModifiedTimestamp",
			given:   Attributes{"LastModifiedTimestamp": "1"},
			wantErr: unknownQueueAttribute("LastModifiedTimestamp"),
		},
		{
			name:    "RejectsVisibleCount",
			onSet:   AWSTest("sqs/set_queue_attributes_readonly_attribute_rejected"),
			given:   Attributes{"ApproximateNumberOfMessages": "0"},
			wantErr: unknownQueueAttribute("ApproximateNumberOfMessages"),
		},
		{
			name:    "RejectsDelayedCount",
			given:   Attributes{"ApproximateNumberOfMessagesDelayed": "0"},
			wantErr: unknownQueueAttribute("ApproximateNumberOfMessagesDelayed"),
		},
		{
			name:    "RejectsInFlightCount",
			given:   Attributes{"ApproximateNumberOfMessagesNotVisible": "0"},
			wantErr: unknownQueueAttribute("ApproximateNumberOfMessagesNotVisible"),
		},
	})
}

func TestFIFOAttributesOfStandardQueue(t *testing.T) {
	s := SQS(t, "SetQueueAttributes")
	recorded := localStackTest("test_create_standard_queue_with_fifo_attribute_raises_error")

	runQueueAttributeCases(s.BugReport(BugQueueAttributes), []queueAttributeCase{{
		name:     "RejectsFifoQueueFalse",
		onCreate: recorded,
		onSet:    localStackTest("test_set_unsupported_attribute_standard"),
		given:    Attributes{"FifoQueue": "false"},
		wantErr:  unknownQueueAttribute("FifoQueue"),
	}})

	runQueueAttributeCases(s, []queueAttributeCase{
		{
			name:     "RejectsDeduplicationFalse",
			onCreate: recorded,
			given:    Attributes{"ContentBasedDeduplication": "false"},
			wantErr:  unknownQueueAttribute("ContentBasedDeduplication"),
		},
		{
			name:    "RejectsDeduplicationTrue",
			onSet:   AWSTest("sqs/op_fifo_attributes_on_standard_queue_rejected"),
			given:   Attributes{"ContentBasedDeduplication": "true"},
			wantErr: unknownQueueAttribute("ContentBasedDeduplication"),
		},
		{
			name:     "RejectsDeduplicationScope",
			onCreate: recorded,
			given:    Attributes{"DeduplicationScope": "queue"},
			wantErr:  Error{Code: InvalidAttributeName, Text: "You can specify the DeduplicationScope only when FifoQueue is set to true."},
		},
		{
			name:     "RejectsThroughputLimit",
			onCreate: recorded,
			given:    Attributes{"FifoThroughputLimit": "perQueue"},
			wantErr:  Error{Code: InvalidAttributeName, Text: "You can specify the FifoThroughputLimit only when FifoQueue is set to true."},
		},
	})
}

func TestBooleanQueueAttributes(t *testing.T) {
	s := SQS(t, "SetQueueAttributes")
	recorded := pailRecording("sqs-boolean-attributes")

	runQueueAttributeCases(s, []queueAttributeCase{
		{name: "StoresFalse", onCreate: managedEncryption, onSet: recorded, given: Attributes{"SqsManagedSseEnabled": "false"}},
		{
			name:     "NormalizesCapitalizedFalse",
			onCreate: recorded,
			onSet:    recorded,
			given:    Attributes{"SqsManagedSseEnabled": "False"},
			want:     Attributes{"SqsManagedSseEnabled": "false"},
		},
		{
			name:     "NormalizesCapitalizedTrue",
			onCreate: recorded,
			onSet:    recorded,
			fifo:     true,
			given:    Attributes{"ContentBasedDeduplication": "True"},
			want:     Attributes{"ContentBasedDeduplication": "true"},
		},
		{
			name:  "AcceptsAnyCapitalization",
			onSet: recorded,
			fifo:  true,
			given: Attributes{"ContentBasedDeduplication": "fAlSe", "SqsManagedSseEnabled": "FALSE"},
			want:  Attributes{"ContentBasedDeduplication": "false", "SqsManagedSseEnabled": "false"},
		},
		{
			name:    "RejectsNumber",
			onSet:   recorded,
			fifo:    true,
			given:   Attributes{"ContentBasedDeduplication": "1"},
			wantErr: Error{Code: InvalidAttributeValue},
		},
		{
			name:    "RejectsLeadingSpace",
			onSet:   recorded,
			fifo:    true,
			given:   Attributes{"ContentBasedDeduplication": " true"},
			wantErr: Error{Code: InvalidAttributeValue},
		},
		{name: "RejectsYes", given: Attributes{"SqsManagedSseEnabled": "yes"}, wantErr: invalidQueueAttribute("SqsManagedSseEnabled")},
		{
			name:    "RejectsEmptyValue",
			given:   Attributes{"SqsManagedSseEnabled": ""},
			wantErr: invalidQueueAttribute("SqsManagedSseEnabled"),
		},
		{
			name:     "RejectsOtherWord",
			onCreate: createQueuePage,
			fifo:     true,
			given:    Attributes{"ContentBasedDeduplication": "maybe"},
			wantErr:  invalidQueueAttribute("ContentBasedDeduplication"),
		},
	})
}

func TestHighThroughputAttributes(t *testing.T) {
	s := SQS(t, "SetQueueAttributes")
	highThroughput := Attributes{"DeduplicationScope": "messageGroup", "FifoThroughputLimit": "perMessageGroupId"}
	wrongScope := Error{
		Code:         InvalidAttributeValue,
		InferredText: "Invalid value for the parameter FifoThroughputLimit. Reason: To set FifoThroughputLimit to perMessageGroupId, the DeduplicationScope must be messageGroup.",
	}

	cases := []queueAttributeCase{
		{name: "AcceptsGroupScopeWithGroupLimit", given: highThroughput},
		{name: "AcceptsGroupScopeWithQueueLimit", given: Attributes{"DeduplicationScope": "messageGroup", "FifoThroughputLimit": "perQueue"}},
		{
			name:    "RejectsUnknownScope",
			given:   Attributes{"DeduplicationScope": "group"},
			wantErr: invalidQueueAttribute("DeduplicationScope"),
		},
		{
			name:    "RejectsUnknownLimit",
			given:   Attributes{"FifoThroughputLimit": "perGroup"},
			wantErr: invalidQueueAttribute("FifoThroughputLimit"),
		},
		{name: "RejectsGroupLimitWithDefaultScope", given: Attributes{"FifoThroughputLimit": "perMessageGroupId"}, wantErr: wrongScope},
		{
			name:    "RejectsGroupLimitWithQueueScope",
			given:   Attributes{"FifoThroughputLimit": "perMessageGroupId", "DeduplicationScope": "queue"},
			wantErr: wrongScope,
		},
	}
	for i := range cases {
		cases[i].fifo, cases[i].onCreate, cases[i].onSet = true, createQueuePage, setQueueAttributesPage
	}
	runQueueAttributeCases(s, cases)

	s.Portable("RejectsQueueScopeWhileLimitIsPerGroup", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, highThroughput)

		_, err := e.SQS.SetQueueAttributes(t.Context(), &sqs.SetQueueAttributesInput{QueueUrl: &queue.URL, Attributes: Attributes{"DeduplicationScope": "queue"}})
		e.WantError(t, err, wrongScope)

		e.SetQueueAttributes(t, queue, Attributes{"DeduplicationScope": "queue", "FifoThroughputLimit": "perQueue"})
	})
}
