package sqs_test

import (
	"maps"
	"slices"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	. "queues/integration/internal/conformance"
	"queues/integration/internal/request"
)

var (
	selectionRecording = LocalStackRecording("sqs/test_sqs.py", "test_receive_message_message_attribute_names_filters")
	// recordedAttributes are the attributes that selectionRecording sends.
	recordedAttributes = messageAttributes{"Help.Me": textAttribute("String", "Me"), "Hello": textAttribute("String", "There"), "General": textAttribute("String", "Kenobi")}
)

// wantSelection sends a message with attributes, and checks which of them a receive returns for the requested names.
// The digest must cover only the returned attributes.
func wantSelection(t *testing.T, e *Env, attributes messageAttributes, requested, want []string) types.Message {
	t.Helper()
	queue := e.CreateQueue(t, nil)
	sent := e.SendWith(t, queue, sqs.SendMessageInput{MessageBody: new("b"), MessageAttributes: attributes})

	message := e.ReceiveWith(t, queue, 1, sqs.ReceiveMessageInput{MessageAttributeNames: requested})[0]

	selected := messageAttributes{}
	for _, name := range want {
		selected[name] = attributes[name]
	}
	wantContent(t, message, sent.MessageId, "b", selected)
	WantEqual(t, "the system attributes", message.Attributes, nil)
	return message
}

func TestMessageAttributeSelection(t *testing.T) {
	s := SQS(t, "ReceiveMessage")

	wildcards := AWSTest("sqs/receive_message_attribute_names_star_all_dot_star_select_the_same_set")
	prefixes := AWSTest("sqs/receive_message_attribute_name_wildcard_selects_by_name_prefix")
	selectivity := AWSTest("sqs/receive_message_attribute_selectivity")

	all := []string{"Hello", "Help.Me", "hello", "color", "col.or", "World"}
	attributes := messageAttributes{}
	for _, name := range all {
		attributes[name] = textAttribute("String", "value of "+name)
	}

	for _, tt := range []struct {
		name      string
		evidence  Evidence
		requested []string
		want      []string
		bug       BugKind
	}{
		{name: "SelectsNothingByDefault", evidence: selectivity},
		{name: "EmptyListSelectsNothing", evidence: selectionRecording, requested: []string{}},
		{name: "AllSelectsEverything", evidence: wildcards.And(selectivity), requested: []string{"All"}, want: all},
		{name: "AllInCapitalsSelectsEverything", evidence: Inferred, requested: []string{"ALL"}, want: all},
		{name: "DotStarSelectsEverything", evidence: wildcards.And(prefixes), requested: []string{".*"}, want: all},
		{name: "StarSelectsEverything", evidence: wildcards, requested: []string{"*"}, want: all},
		{name: "SelectsByExactName", evidence: wildcards.And(selectivity), requested: []string{"hello"}, want: []string{"hello"}},
		{name: "NameIsCaseSensitive", evidence: SQSReference("ReceiveMessage"), requested: []string{"HELLO"}},
		{name: "SelectsByPrefix", evidence: wildcards, requested: []string{"Help.*"}, want: []string{"Help.Me"}},
		{
			name:      "PrefixIsCaseSensitive",
			evidence:  prefixes,
			requested: []string{"Hel.*"},
			want:      []string{"Hello", "Help.Me"},
			bug:       BugAttributeSelection,
		},
		{name: "PrefixNeedNotEndAtPeriod", evidence: prefixes, requested: []string{"col.*"}, want: []string{"col.or", "color"}},
		{name: "IgnoresUnknownPrefix", evidence: prefixes, requested: []string{"nope.*"}},
		{name: "IgnoresUnknownName", evidence: selectionRecording, requested: []string{"nope"}},
		{name: "IgnoresInvalidNames", evidence: selectionRecording, requested: []string{"AWS.", "..foo"}},
		{
			name:      "IgnoresInvalidNamesBesideValidName",
			evidence:  Inferred,
			requested: []string{"AWS.", "..foo", "World"},
			want:      []string{"World"},
		},
		{
			name:      "CombinesPrefixAndName",
			evidence:  prefixes,
			requested: []string{"World", "Hel.*"},
			want:      []string{"Hello", "Help.Me", "World"},
		},
		{
			name:      "IgnoresRepeatedName",
			evidence:  Inferred,
			requested: []string{"Hel.*", "World", "World"},
			want:      []string{"Hello", "Help.Me", "World"},
		},
	} {
		s.AlsoOnBinary().BugReport(tt.bug).Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			wantSelection(t, e, attributes, tt.requested, tt.want)
		})
	}

	for _, tt := range []struct {
		name      string
		requested []string
		want      []string
		digest    string
	}{
		{
			name:      "DigestCoversTwoSelectedNames",
			requested: []string{"General", "Hello"},
			want:      []string{"General", "Hello"},
			digest:    "fca026605781cb4126a1e9044df24232",
		},
		{
			name:      "DigestCoversOneSelectedName",
			requested: []string{"Hello"},
			want:      []string{"Hello"},
			digest:    "a311262e065454b75da111d535b8dacd",
		},
		{
			name:      "DigestCoversSelectedPrefix",
			requested: []string{"Hel.*"},
			want:      []string{"Hello", "Help.Me"},
			digest:    "83fee93c1bcd8b9a5a923ffacdc636c7",
		},
		{name: "DigestIsOmittedIfNothingMatches", requested: []string{"Foo"}},
	} {
		s.Portable(tt.name, selectionRecording, func(t *testing.T, e *Env) {
			message := wantSelection(t, e, recordedAttributes, tt.requested, tt.want)
			WantEqual(t, "MD5OfMessageAttributes", aws.ToString(message.MD5OfMessageAttributes), tt.digest)
		})
	}

	s.Portable("SelectionDoesNotAlterStoredMessage", prefixes.And(AWSTest(
		"sqs/wildcard_attribute_filter_subset_digest_contrasts_full_digest",
	)), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		value := textAttribute("String", "v")
		stored := messageAttributes{"user": value, "user.id": value, "username": value, "other": value}
		sent := e.SendWith(t, queue, sqs.SendMessageInput{MessageBody: new("b"), MessageAttributes: stored})
		WantEqual(t, "the sent MD5OfMessageAttributes", sent.MD5OfMessageAttributes, attributeDigest(stored))

		message := e.ReceiveWith(t, queue, 1, sqs.ReceiveMessageInput{MessageAttributeNames: []string{"user.*"}})[0]
		wantContent(t, message, sent.MessageId, "b", messageAttributes{"user": value, "user.id": value, "username": value})

		e.Release(t, queue, message)
		wantContent(t, e.ReceiveOne(t, queue), sent.MessageId, "b", stored)
	})
}

var (
	standardSystemAttributes = []string{"ApproximateFirstReceiveTimestamp", "ApproximateReceiveCount", "SenderId", "SentTimestamp"}
	fifoSystemAttributes     = slices.Concat(standardSystemAttributes, []string{"MessageDeduplicationId", "MessageGroupId", "SequenceNumber"})
)

// wantReceivedSystemAttributes receives one message, and checks that it has exactly the named system attributes.
func wantReceivedSystemAttributes(t *testing.T, e *Env, queue Queue, input sqs.ReceiveMessageInput, want ...string) types.Message {
	t.Helper()
	message := e.ReceiveWith(t, queue, 1, input)[0]

	WantEqual(t, "the names of the system attributes", slices.Sorted(maps.Keys(message.Attributes)), slices.Sorted(slices.Values(want)))
	if len(want) == 0 {
		wantResponseWithout(t, e, "Attribute")
	}
	return message
}

// Older clients request system attributes with the deprecated parameter AttributeNames.
func TestSystemAttributeSelection(t *testing.T) {
	s := SQS(t, "ReceiveMessage")

	type deprecatedNames = []types.QueueAttributeName
	currentList := LocalStackRecording("sqs/test_sqs.py", "test_receive_message_message_system_attribute_names_filters")
	deprecatedList := LocalStackRecording("sqs/test_sqs.py", "test_receive_message_attribute_names_filters")

	for _, tt := range []struct {
		name     string
		evidence Evidence
		fifo     bool
		input    sqs.ReceiveMessageInput
		want     []string
		bug      BugKind
	}{
		{
			name:     "AllSelectsFourOnStandardQueue",
			evidence: currentList,
			input:    sqs.ReceiveMessageInput{MessageSystemAttributeNames: systemAttributeNames{"All"}},
			want:     standardSystemAttributes,
		},
		{
			// Kombu sends this spelling. A report from 2013 (aws-sdk-js issue 93) suggests that AWS accepts it.
			name:     "AllInCapitalsSelectsFourOnStandardQueue",
			evidence: Inferred,
			input:    sqs.ReceiveMessageInput{MessageSystemAttributeNames: systemAttributeNames{"ALL"}},
			want:     standardSystemAttributes,
		},
		{
			name:     "AllSelectsSevenOnFIFOQueue",
			evidence: Inferred,
			fifo:     true,
			input:    sqs.ReceiveMessageInput{MessageSystemAttributeNames: systemAttributeNames{"All"}},
			want:     fifoSystemAttributes,
		},
		{
			name:     "SelectsByName",
			evidence: currentList,
			input:    sqs.ReceiveMessageInput{MessageSystemAttributeNames: systemAttributeNames{"SenderId"}},
			want:     []string{"SenderId"},
			bug:      BugAttributeSelection,
		},
		{
			name:     "EmptyListSelectsNothing",
			evidence: Inferred,
			input:    sqs.ReceiveMessageInput{MessageSystemAttributeNames: systemAttributeNames{}},
		},
		{
			name:     "IgnoresUnknownName",
			evidence: Inferred,
			input:    sqs.ReceiveMessageInput{MessageSystemAttributeNames: systemAttributeNames{"not-a-real-name"}},
		},
		{
			name:     "OmitsAttributesThatMessageLacks",
			evidence: Inferred,
			input: sqs.ReceiveMessageInput{MessageSystemAttributeNames: systemAttributeNames{
				"SequenceNumber", "DeadLetterQueueSourceArn", "MessageDeduplicationId", "MessageGroupId", "AWSTraceHeader",
			}},
		},
		{
			name:     "DeprecatedListSelectsAll",
			evidence: deprecatedList,
			input:    sqs.ReceiveMessageInput{AttributeNames: deprecatedNames{"All"}},
			want:     standardSystemAttributes,
		},
		{
			name:     "DeprecatedListSelectsByName",
			evidence: deprecatedList,
			input:    sqs.ReceiveMessageInput{AttributeNames: deprecatedNames{"SentTimestamp"}},
			want:     []string{"SentTimestamp"},
		},
		{
			name:     "EmptyDeprecatedListSelectsNothing",
			evidence: Inferred,
			input:    sqs.ReceiveMessageInput{AttributeNames: deprecatedNames{}},
		},
		{
			name:     "DeprecatedListIgnoresQueueAttributes",
			evidence: Inferred,
			input:    sqs.ReceiveMessageInput{AttributeNames: deprecatedNames{"Policy", "VisibilityTimeout", "QueueArn", "SqsManagedSseEnabled", "unknown"}},
		},
	} {
		s.AlsoOnBinary().BugReport(tt.bug).Portable(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			queue := createStandardOrFIFO(t, e, tt.fifo, nil)
			sendToAnyQueue(t, e, queue, "b")

			wantReceivedSystemAttributes(t, e, queue, tt.input, tt.want...)
		})
	}

	s.AlsoOnBinary().Local("CombinesBothLists", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "0"})
		e.Send(t, queue, "b")

		// In the Query protocol, the SDK overwrites one list with the other.
		selectedBy := func(deprecated, current string) []string {
			response := e.RawSQS(t, "ReceiveMessage", request.Args{
				"QueueUrl":                    queue.URL,
				"AttributeNames":              request.List{deprecated},
				"MessageSystemAttributeNames": request.List{current},
			})
			messages, err := decodeMessages(response)
			if err != nil || len(messages) != 1 {
				t.Fatalf("ReceiveMessage returned %s (%v); want one message", response.Body, err)
			}
			return slices.Sorted(maps.Keys(messages[0].Attributes))
		}

		WantEqual(t, "the selection by two names", selectedBy("SenderId", "SentTimestamp"), []string{"SenderId", "SentTimestamp"})
		WantEqual(t, "the selection by a name and All", selectedBy("SenderId", "All"), standardSystemAttributes)
		WantEqual(t, "the selection by All and a name", selectedBy("All", "SenderId"), standardSystemAttributes)
	})

	s.AlsoOnBinary().BugReport(BugAttributeSelection).Portable("ReturnsOnlyWhatIsRequested", AWSTest(
		"sqs/receive_message_attribute_selectivity",
	), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		sent := e.SendWith(t, queue, sqs.SendMessageInput{
			MessageBody:             new("b"),
			MessageAttributes:       messageAttributes{"version": textAttribute("Number", "1")},
			MessageSystemAttributes: traceAttribute(validTraceHeader),
		})

		e.Release(t, queue, wantReceivedSystemAttributes(t, e, queue, sqs.ReceiveMessageInput{}))

		message := wantReceivedSystemAttributes(t, e, queue, sqs.ReceiveMessageInput{MessageSystemAttributeNames: systemAttributeNames{"AWSTraceHeader"}}, "AWSTraceHeader")
		WantEqual(t, "AWSTraceHeader", message.Attributes["AWSTraceHeader"], validTraceHeader)
		wantContent(t, message, sent.MessageId, "b", nil)
	})

	s.Portable("SelectsEachAttributeOfStandardQueue", SQSReference("ReceiveMessage"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{"VisibilityTimeout": "0"})
		e.SendWith(t, queue, sqs.SendMessageInput{
			MessageBody:             new("b"),
			MessageGroupId:          new("g"),
			MessageSystemAttributes: traceAttribute(validTraceHeader),
		})
		names := append([]string{"AWSTraceHeader", "MessageGroupId"}, standardSystemAttributes...)

		wantReceivedSystemAttributes(t, e, queue, sqs.ReceiveMessageInput{})
		for _, name := range names {
			wantReceivedSystemAttributes(t, e, queue, sqs.ReceiveMessageInput{MessageSystemAttributeNames: systemAttributeNames{types.MessageSystemAttributeName(name)}}, name)
			wantReceivedSystemAttributes(t, e, queue, sqs.ReceiveMessageInput{AttributeNames: deprecatedNames{types.QueueAttributeName(name)}}, name)
		}

		message := wantReceivedSystemAttributes(t, e, queue, sqs.ReceiveMessageInput{MessageSystemAttributeNames: systemAttributeNames{"All"}}, names...)
		WantEqual(t, "AWSTraceHeader", message.Attributes["AWSTraceHeader"], validTraceHeader)
		WantEqual(t, "MessageGroupId", message.Attributes["MessageGroupId"], "g")
	})

	s.Portable("SelectsEachAttributeOfFIFOQueue", SQSReference("ReceiveMessage"), func(t *testing.T, e *Env) {
		queue := e.CreateFIFOQueue(t, Attributes{"VisibilityTimeout": "0"})
		sent := e.SendWith(t, queue, sqs.SendMessageInput{MessageBody: new("b"), MessageGroupId: new("g"), MessageDeduplicationId: new("d")})

		want := Attributes{"SequenceNumber": aws.ToString(sent.SequenceNumber), "MessageGroupId": "g", "MessageDeduplicationId": "d"}
		for name, value := range want {
			message := wantReceivedSystemAttributes(t, e, queue, sqs.ReceiveMessageInput{MessageSystemAttributeNames: systemAttributeNames{types.MessageSystemAttributeName(name)}}, name)
			WantEqual(t, name, message.Attributes[name], value)
		}
	})
}
