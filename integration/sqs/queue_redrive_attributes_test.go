package sqs_test

import (
	"encoding/json"
	"fmt"
	"strconv"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/sqs"

	. "queues/integration/internal/conformance"
)

func TestRedrivePolicyAttribute(t *testing.T) {
	s := SQS(t, "SetQueueAttributes")
	validity := localStackTest("test_redrive_policy_attribute_validity")
	incomplete := AWSTest("sqs/redrive_policy_missing_target_or_count_rejected")
	countRange := AWSTest("sqs/redrive_policy_max_receive_count_out_of_range_rejected")
	readBack := AWSTest("sqs/dead_lettered_message_keeps_its_identity_and_names_its_source_queue")
	type preparation = func(*testing.T, *Env, *queueAttributeCase)

	// In stored and rejected, the %q in format stands for the ARN of a new standard queue.
	stored := func(format string, wantCount int) preparation {
		return func(t *testing.T, e *Env, c *queueAttributeCase) {
			target := e.CreateQueue(t, nil)
			c.given = Attributes{"RedrivePolicy": fmt.Sprintf(format, target.ARN)}
			c.want = Attributes{"RedrivePolicy": RedrivePolicy(target, wantCount)}
		}
	}
	rejected := func(format, reason string) preparation {
		return func(t *testing.T, e *Env, c *queueAttributeCase) {
			c.rejectRedrivePolicy(fmt.Sprintf(format, e.CreateQueue(t, nil).ARN), reason)
		}
	}
	rejectedAsIs := func(policy, reason string) preparation {
		return func(_ *testing.T, _ *Env, c *queueAttributeCase) {
			c.rejectRedrivePolicy(policy, reason)
			c.wantErr = Error{Code: c.wantErr.Code, InferredText: c.wantErr.Text}
		}
	}

	withCount := func(count string) string { return `{"deadLetterTargetArn":%q,"maxReceiveCount":` + count + `}` }
	outOfRange := func(count string) preparation {
		return rejected(withCount(count), "Invalid value for maxReceiveCount: "+count+", valid values are from 1 to 1000 both inclusive.")
	}
	const mandatory = "Redrive policy does not contain mandatory attribute: "
	notAMap := Error{Code: InvalidAttributeValue, InferredText: "Invalid value for the parameter RedrivePolicy. Reason: Redrive policy is not a valid JSON map."}

	runQueueAttributeCases(s, []queueAttributeCase{
		{name: "StoresPolicy", onCreate: createQueuePage, onSet: incomplete, prepare: stored(withCount("3"), 3)},
		{name: "UnquotesCount", onSet: readBack, prepare: stored(withCount(`"3"`), 3)},
		{name: "AcceptsAnyKeyOrder", prepare: stored(`{"maxReceiveCount":3,"deadLetterTargetArn":%q}`, 3)},
		{name: "AcceptsWhiteSpace", prepare: stored("{\n  \"deadLetterTargetArn\": %q,\n  \"maxReceiveCount\": \"3\"\n}", 3)},
		{name: "AcceptsCountOf1", prepare: stored(withCount("1"), 1)},
		{name: "AcceptsCountOf1000", onSet: countRange, prepare: stored(withCount("1000"), 1000)},

		{name: "RejectsMalformedJSON", given: Attributes{"RedrivePolicy": "not json"}, wantErr: notAMap},
		{name: "RejectsArray", given: Attributes{"RedrivePolicy": "[]"}, wantErr: notAMap},
		{name: "RejectsString", given: Attributes{"RedrivePolicy": `"x"`}, wantErr: notAMap},
		{name: "RejectsEmptyObject", prepare: rejectedAsIs("{}", mandatory+"maxReceiveCount.")},
		{name: "RejectsMissingCount", onSet: incomplete, prepare: rejected(`{"deadLetterTargetArn":%q}`, mandatory+"maxReceiveCount.")},
		{
			name:    "RejectsMissingTarget",
			onSet:   validity,
			prepare: rejectedAsIs(`{"maxReceiveCount":1}`, mandatory+"deadLetterTargetArn."),
		},
		{
			name:    "RejectsUnknownKey",
			prepare: rejected(`{"deadLetterTargetArn":%q,"maxReceiveCount":1,"more":1}`, "Only following attributes are supported: [maxReceiveCount, deadLetterTargetArn]."),
		},

		{name: "RejectsCountOf0", onSet: countRange, prepare: outOfRange("0")},
		{name: "RejectsCountOver1000", onSet: countRange, prepare: outOfRange("1001")},
		{name: "RejectsNegativeCount", prepare: outOfRange("-1")},
		{name: "RejectsNonNumericCount", prepare: rejected(withCount(`"abc"`), "…")},
	})

	s.Portable("EmptyValueRemovesPolicy", localStackTest("test_set_empty_redrive_policy"), func(t *testing.T, e *Env) {
		wantEmptyValueRemoves(t, e, "RedrivePolicy", RedrivePolicy(e.CreateQueue(t, nil), 3))
	})

	s.Action("CreateQueue").BugReport(BugQueueAttributes).Portable("ReadsBackInCanonicalForm", Inferred, func(t *testing.T, e *Env) {
		target := e.CreateQueue(t, nil)

		queue := e.CreateQueue(t, Attributes{"RedrivePolicy": fmt.Sprintf("{\n \"maxReceiveCount\": \"3\",\n \"deadLetterTargetArn\": %q }", target.ARN)})

		e.WantQueueAttributes(t, queue, Attributes{"RedrivePolicy": `{"deadLetterTargetArn":"` + target.ARN + `","maxReceiveCount":3}`})
	})
}

// rejectRedrivePolicy makes the case expect that a RedrivePolicy is rejected for a reason.
func (c *queueAttributeCase) rejectRedrivePolicy(policy, reason string) {
	c.given = Attributes{"RedrivePolicy": policy}
	c.wantErr = Error{Code: InvalidParameterValue, Text: "Value " + policy + " for parameter RedrivePolicy is invalid. Reason: " + reason}
}

func TestRedrivePolicyTarget(t *testing.T) {
	s := SQS(t, "SetQueueAttributes")
	const otherType = "Dead-letter queue must be same type of queue as the source.."

	for _, tt := range []struct {
		name       string
		onCreate   Evidence
		onSet      Evidence
		fifo       bool
		local      bool
		targetARN  func(*testing.T, *Env) string
		wantReason string
	}{
		{
			name:       "RejectsMalformedARN",
			targetARN:  func(*testing.T, *Env) string { return "nowhere" },
			wantReason: "Dead-letter target ARN should be fully qualified ARN.",
		},
		{
			name:       "RejectsTopic",
			targetARN:  func(t *testing.T, e *Env) string { return e.ARN("sns", e.CreateQueue(t, nil).Name) },
			wantReason: "Only SQS queues are valid resources for deadLetterTargetArn.",
		},
		{
			name:       "RejectsMissingQueue",
			onSet:      AWSTest("sqs/redrive_policy_missing_target_or_count_rejected"),
			targetARN:  func(_ *testing.T, e *Env) string { return e.MissingQueue().ARN },
			wantReason: "Dead letter target does not exist.",
		},
		{
			name:  "RejectsOtherRegion",
			local: true,
			targetARN: func(t *testing.T, e *Env) string {
				return "arn:aws:sqs:eu-west-1:" + e.Account + ":" + e.CreateQueue(t, nil).Name
			},
			wantReason: "Dead-letter target must be in same region as the source.",
		},
		{
			name:  "RejectsOtherAccount",
			local: true,
			targetARN: func(t *testing.T, e *Env) string {
				return "arn:aws:sqs:us-east-1:999999999999:" + e.CreateQueue(t, nil).Name
			},
			wantReason: "Dead-letter target owner should be same as the source.",
		},
		{
			name:       "RejectsFIFOTargetForStandardQueue",
			targetARN:  func(t *testing.T, e *Env) string { return e.CreateFIFOQueue(t, nil).ARN },
			wantReason: otherType,
		},
		{
			name:       "RejectsStandardTargetForFIFOQueue",
			fifo:       true,
			targetARN:  func(t *testing.T, e *Env) string { return e.CreateQueue(t, nil).ARN },
			wantReason: otherType,
		},
	} {
		runQueueAttributeCases(s, []queueAttributeCase{{
			name:     tt.name,
			onCreate: tt.onCreate,
			onSet:    tt.onSet,
			fifo:     tt.fifo,
			local:    tt.local,
			prepare: func(t *testing.T, e *Env, c *queueAttributeCase) {
				c.rejectRedrivePolicy(RedrivePolicy(Queue{ARN: tt.targetARN(t, e)}, 1), tt.wantReason)
			},
		}})
	}

	setTarget := func(t *testing.T, e *Env, source, target Queue) error {
		_, err := e.SQS.SetQueueAttributes(t.Context(), &sqs.SetQueueAttributesInput{QueueUrl: &source.URL, Attributes: Attributes{"RedrivePolicy": RedrivePolicy(target, 1)}})
		return err
	}

	s.Portable("AcceptsQueueItself", localStackTest("test_set_empty_redrive_policy"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)

		e.WantSuccess(t, setTarget(t, e, queue, queue))
	})

	s.Portable("AcceptsCycle", Inferred, func(t *testing.T, e *Env) {
		a, b := e.CreateQueue(t, nil), e.CreateQueue(t, nil)

		e.WantSuccess(t, setTarget(t, e, a, b))
		e.WantSuccess(t, setTarget(t, e, b, a))
	})

	s.Portable("RejectsTargetWhileItDeniesAll", Inferred, func(t *testing.T, e *Env) {
		source, target := e.CreateQueue(t, nil), e.CreateQueue(t, Attributes{"RedriveAllowPolicy": `{"redrivePermission":"denyAll"}`})
		e.WantError(t, setTarget(t, e, source, target), Error{Code: InvalidParameterValue})

		e.SetQueueAttributes(t, target, Attributes{"RedriveAllowPolicy": ""})
		e.WantSettled(t, func() error { return setTarget(t, e, source, target) })
	})

	s.Portable("AcceptsOnlySourcesThatTargetLists", Inferred, func(t *testing.T, e *Env) {
		listed, unlisted := e.CreateQueue(t, nil), e.CreateQueue(t, nil)
		target := e.CreateQueue(t, Attributes{"RedriveAllowPolicy": allowPolicyWithSources("byQueue", listed.ARN)})

		e.WantError(t, setTarget(t, e, unlisted, target), Error{Code: InvalidParameterValue})
		e.WantSuccess(t, setTarget(t, e, listed, target))
	})
}

// allowPolicyWithSources returns a RedriveAllowPolicy that has the key sourceQueueArns.
func allowPolicyWithSources(permission string, arns ...string) string {
	list, _ := json.Marshal(append([]string{}, arns...)) // strings always encode
	return fmt.Sprintf(`{"redrivePermission":%q,"sourceQueueArns":%s}`, permission, list)
}

func TestRedriveAllowPolicyAttribute(t *testing.T) {
	s := SQS(t, "SetQueueAttributes")
	validation := AWSTest("sqs/redrive_allow_policy_document_validation_rejected")
	policy := func(document string) Attributes { return Attributes{"RedriveAllowPolicy": document} }

	const (
		needsByQueue = "To specify one or more source queue ARNs, you must set redrivePermission to byQueue."
		needsSources = "When you specify the byQueue permission type, you must also specify one or more sourceQueueArns values."
	)
	malformed := Error{
		Code: InvalidAttributeValue,
		Text: "Invalid value for the parameter RedriveAllowPolicy. Reason: Amazon SQS can't create the redrive allow policy, as it’s in an unsupported format.",
	}
	invalid := func(document, reason string) Error {
		return Error{
			Code: InvalidParameterValue,
			Text: "Value " + document + " for parameter RedriveAllowPolicy is invalid. Reason: Amazon SQS can't create the redrive allow policy. " + reason,
		}
	}

	// withSources prepares a policy with n queues that do not exist. An empty reason means that it is accepted.
	withSources := func(permission string, n int, reason string) func(*testing.T, *Env, *queueAttributeCase) {
		return func(_ *testing.T, e *Env, c *queueAttributeCase) {
			var arns []string
			for i := range n {
				arns = append(arns, e.ARN("sqs", e.Prefix+strconv.Itoa(i)))
			}

			document := allowPolicyWithSources(permission, arns...)
			c.given = policy(document)
			if reason != "" {
				c.wantErr = invalid(document, reason)
			}
		}
	}

	const withoutSources = `{"redrivePermission":"byQueue"}`
	runQueueAttributeCases(s, []queueAttributeCase{
		{
			name:     "StoresAllowAll",
			onCreate: createQueuePage,
			onSet:    setQueueAttributesPage,
			given:    policy(`{"redrivePermission":"allowAll"}`),
		},
		{
			name:     "StoresDenyAll",
			onCreate: createQueuePage,
			onSet:    setQueueAttributesPage,
			given:    policy(`{"redrivePermission":"denyAll"}`),
		},
		{
			name:     "StoresByQueue",
			onCreate: createQueuePage,
			onSet:    setQueueAttributesPage,
			prepare: func(t *testing.T, e *Env, c *queueAttributeCase) {
				c.given = policy(allowPolicyWithSources("byQueue", e.CreateQueue(t, nil).ARN))
			},
		},
		{name: "AcceptsMissingSourceQueue", prepare: withSources("byQueue", 1, "")},

		{name: "RejectsMalformedJSON", given: policy("not json"), wantErr: malformed},
		{name: "RejectsUnknownPermission", onSet: validation, given: policy(`{"redrivePermission":"maybe"}`), wantErr: malformed},
		{name: "RejectsUnknownKey", given: policy(`{"redrivePermission":"allowAll","more":1}`), wantErr: malformed},
		{name: "RejectsStringAsSources", given: policy(`{"redrivePermission":"byQueue","sourceQueueArns":"x"}`), wantErr: malformed},

		{name: "RejectsSourcesWithDenyAll", prepare: withSources("denyAll", 1, needsByQueue)},
		{name: "RejectsSourcesWithAllowAll", onSet: validation, prepare: withSources("allowAll", 1, needsByQueue)},
		{
			name:    "RejectsByQueueWithoutSources",
			onSet:   validation,
			given:   policy(withoutSources),
			wantErr: invalid(withoutSources, needsSources),
		},
		{name: "RejectsByQueueWithEmptySources", prepare: withSources("byQueue", 0, needsSources)},
		{
			name:    "RejectsElevenSources",
			onSet:   validation,
			prepare: withSources("byQueue", 11, "The maximum number of source queue ARNs you can specify is 10."),
		},
	})

	s.Portable("AcceptsQueueItselfAsSource", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		attributes := policy(allowPolicyWithSources("byQueue", queue.ARN))

		e.SetQueueAttributes(t, queue, attributes)

		wantEquivalentAttributes(t, e, queue, attributes)
	})

	s.Portable("EmptyValueRemovesPolicy", Inferred, func(t *testing.T, e *Env) {
		wantEmptyValueRemoves(t, e, "RedriveAllowPolicy", `{"redrivePermission":"denyAll"}`)
	})
}
