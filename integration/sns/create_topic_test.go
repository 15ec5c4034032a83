package sns_test

import (
	"errors"
	"sync"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sns/types"

	. "queues/integration/internal/conformance"
)

func TestCreateTopic(t *testing.T) {
	s := SNS(t, "CreateTopic")

	s.Portable("AcceptsLettersDigitsUnderscoreAndHyphen", SNSReference("CreateTopic"), func(t *testing.T, e *Env) {
		_, err := e.SNS.CreateTopic(t.Context(), &sns.CreateTopicInput{Name: new(e.Prefix + "aZ09_-")})
		e.WantSuccess(t, err)
	})

	s.Portable("AcceptsNameOf256Characters", recorded("test_create_topic_name_constraints"), func(t *testing.T, e *Env) {
		_, err := e.SNS.CreateTopic(t.Context(), &sns.CreateTopicInput{Name: new(e.NameOfLength(256))})
		e.WantSuccess(t, err)
	})

	s.Portable("AcceptsFIFONameOf256Characters", SNSReference("CreateTopic"), func(t *testing.T, e *Env) {
		_, err := e.SNS.CreateTopic(t.Context(), &sns.CreateTopicInput{Name: new(e.NameOfLength(251) + ".fifo"), Attributes: Attributes{"FifoTopic": "true"}})
		e.WantSuccess(t, err)
	})

	bothTypes := AWSTest("sns/topic_name_ending_in_fifo_without_the_fifo_topic_attribute_rejected", "sns/op_topic_attribute_defaults_and_effective_delivery_policy")
	s.Portable("StandardAndFIFOTopicCanShareBaseName", bothTypes, func(t *testing.T, e *Env) {
		standard := e.CreateTopic(t, nil)

		out, err := e.SNS.CreateTopic(t.Context(), &sns.CreateTopicInput{Name: new(standard.Name + ".fifo"), Attributes: Attributes{"FifoTopic": "true"}})
		e.WantSuccess(t, err)

		fifo := Topic{ARN: aws.ToString(out.TopicArn)}
		WantEqual(t, "TopicArn", fifo.ARN, standard.ARN+".fifo")
		e.WantTopicAttributes(t, fifo, Attributes{"FifoTopic": "true"})
		e.WantTopicAttributes(t, standard, Attributes{"FifoTopic": Absent})
	})

	s.Portable("DoesNotStoreFifoTopicFalse", recorded("test_topic_get_attributes_with_fifo_false"), func(t *testing.T, e *Env) {
		topic := e.CreateTopic(t, Attributes{"FifoTopic": "false"})

		e.WantTopicAttributes(t, topic, Attributes{"FifoTopic": Absent})
	})

	s.Portable("ConcurrentCallsCreateOneTopic", AWSTest("sns/concurrent_create_topic_same_name_converges"), func(t *testing.T, e *Env) {
		topic := missingTopic(e)

		callConcurrently(t, 10, func(int) error {
			out, err := e.SNS.CreateTopic(t.Context(), &sns.CreateTopicInput{Name: &topic.Name, Attributes: Attributes{"DisplayName": "Orders"}})
			if err != nil {
				return err
			}
			return Diff("TopicArn", aws.ToString(out.TopicArn), topic.ARN)
		})

		wantTopics(t, e, topic.ARN)
		e.WantTopicAttributes(t, topic, Attributes{"DisplayName": "Orders"})
	})

	s.Local("SameNameInTwoRegionsIsTwoTopics", AWSTest("sns/same_topic_name_in_two_regions_is_two_independent_topics"), func(t *testing.T, e *Env) {
		europe := e.As(t, e.Account, foreignRegion)
		american := e.CreateTopic(t, Attributes{"DisplayName": "America"})
		european := europe.CreateNamedTopic(t, american.Name, Attributes{"DisplayName": "Europe"})
		wantTopics(t, e, e.ARN("sns", american.Name))
		wantTopics(t, europe, europe.ARN("sns", american.Name))

		setTopicAttribute(t, e, american, "DisplayName", "Virginia")
		tagTopic(t, e, american, tag("coast", "east"))
		e.WantTopicAttributes(t, american, Attributes{"DisplayName": "Virginia"})
		wantTags(t, europe, european)

		deleteTopic(t, e, american)
		europe.WantTopicAttributes(t, european, Attributes{"TopicArn": european.ARN, "DisplayName": "Europe"})
	})
}

func TestCreateTopicInvalidNames(t *testing.T) {
	s := SNS(t, "CreateTopic")
	fifo := Attributes{"FifoTopic": "true"}
	constraints := recorded("test_create_topic_name_constraints")
	invalidName := AWSTest("sns/op_create_topic_invalid_name_rejected")
	needsAttribute := AWSTest("sns/topic_name_ending_in_fifo_without_the_fifo_topic_attribute_rejected")

	for _, row := range []struct {
		name     string
		evidence Evidence
		// The topic's name is a valid name of this length, followed by the suffix.
		length     int
		suffix     string
		attributes Attributes
		local      bool
	}{
		{name: "RejectsEmptyName", evidence: constraints},
		{name: "RejectsNameOver256Characters", evidence: invalidName, length: 257},
		{
			name:       "RejectsFIFONameOver256Characters",
			evidence:   SNSReference("CreateTopic"),
			length:     252,
			suffix:     ".fifo",
			attributes: fifo,
		},
		{name: "RejectsDot", evidence: SNSReference("CreateTopic"), length: 40, suffix: "a.b"},
		{name: "RejectsColon", evidence: constraints, length: 40, suffix: "a:b"},
		{name: "RejectsSpaceAndPunctuation", evidence: invalidName, length: 40, suffix: "a b!$"},
		{name: "RejectsNonASCIILetter", evidence: SNSReference("CreateTopic"), length: 40, suffix: "ä"},
		{name: "RejectsFIFOSuffixAlone", evidence: Inferred, suffix: ".fifo", attributes: fifo, local: true},
		{name: "RejectsFIFOSuffixWithoutAttribute", evidence: needsAttribute, length: 40, suffix: ".fifo"},
		{
			name:       "RejectsFIFOSuffixWithFifoTopicFalse",
			evidence:   needsAttribute,
			length:     40,
			suffix:     ".fifo",
			attributes: Attributes{"FifoTopic": "false"},
		},
		{name: "RejectsFIFOTopicWithoutSuffix", evidence: AWSTest("sns/fifo_topic_name_suffix_required"), length: 40, attributes: fifo},
	} {
		localIf(s, row.local)(row.name, row.evidence, func(t *testing.T, e *Env) {
			name := row.suffix
			if row.length > 0 {
				name = e.NameOfLength(row.length) + row.suffix
			}

			_, err := e.SNS.CreateTopic(t.Context(), &sns.CreateTopicInput{Name: &name, Attributes: row.attributes})
			e.WantError(t, err, invalidParameter("Topic Name"))

			wantTopics(t, e)
		})
	}
}

func TestCreateTopicAgain(t *testing.T) {
	s := SNS(t, "CreateTopic")
	attributes := Attributes{"DisplayName": "d", "SignatureVersion": "2"}
	tags := []types.Tag{tag("a", "1"), tag("b", "2")}

	otherAttributes := invalidParameter("Attributes Reason: Topic already exists with different attributes")
	otherTags := invalidParameter("Tags Reason: Topic already exists with different tags")
	attributesTest := AWSTest("sns/create_topic_idempotent_and_conflict")
	tagsTest := AWSTest("sns/create_topic_with_different_tags_rejected")
	recording := recorded("test_create_topic_different_attrs")

	for _, row := range []struct {
		name       string
		evidence   Evidence
		attributes Attributes
		tags       []types.Tag
		wantErr    Error
	}{
		{name: "AcceptsNameAlone", evidence: AWSTest("sns/topic_create_idempotent_by_name").And(tagsTest).And(recording)},
		{name: "AcceptsSameAttributesAndTags", evidence: attributesTest.And(tagsTest), attributes: attributes, tags: tags},
		{name: "AcceptsSameAttributesWithoutTags", evidence: attributesTest, attributes: attributes},
		{name: "AcceptsSomeOfTheAttributesAndTags", evidence: Inferred, attributes: Attributes{"DisplayName": "d"}, tags: tags[1:]},
		{name: "AcceptsFifoTopicFalse", evidence: recording, attributes: Attributes{"FifoTopic": "false"}},
		{
			name:       "RejectsFifoTopicTrue",
			evidence:   recording,
			attributes: Attributes{"FifoTopic": "true"},
			wantErr:    invalidParameter("Topic Name"),
		},
		{
			name:       "RejectsDifferentAttributeValue",
			evidence:   attributesTest,
			attributes: Attributes{"DisplayName": "e"},
			wantErr:    otherAttributes,
		},
		{
			name:       "RejectsAdditionalAttribute",
			evidence:   Inferred,
			attributes: Attributes{"TracingConfig": "PassThrough"},
			wantErr:    otherAttributes,
		},
		{name: "RejectsDifferentTagValue", evidence: tagsTest, tags: []types.Tag{tag("a", "2")}, wantErr: otherTags},
		{
			name:     "RejectsAdditionalTag",
			evidence: recorded("test_create_duplicate_topic_with_more_tags"),
			tags:     []types.Tag{tag("c", "")},
			wantErr:  otherTags,
		},
	} {
		s.Portable(row.name, row.evidence, func(t *testing.T, e *Env) {
			topic := createTaggedTopic(t, e, e.NewName(), attributes, tags...)
			before := e.TopicAttributes(t, topic)

			out, err := e.SNS.CreateTopic(t.Context(), &sns.CreateTopicInput{Name: &topic.Name, Attributes: row.attributes, Tags: row.tags})
			if row.wantErr.Code != "" {
				e.WantError(t, err, row.wantErr)
			} else {
				e.WantSuccess(t, err)
				WantEqual(t, "TopicArn", aws.ToString(out.TopicArn), topic.ARN)
			}

			WantEqual(t, "the topic's attributes", e.TopicAttributes(t, topic), before)
			wantTags(t, e, topic, tags...)
			wantTopics(t, e, topic.ARN)
		})
	}

	s.Portable("RejectsExistingFIFOTopicWithoutAttribute", Inferred, func(t *testing.T, e *Env) {
		topic := e.CreateFIFOTopic(t, nil)

		_, err := e.SNS.CreateTopic(t.Context(), &sns.CreateTopicInput{Name: &topic.Name})
		e.WantError(t, err, invalidParameter("Topic Name"))
	})
}

// callConcurrently runs n calls at the same time, and stops the case unless all of them succeed.
func callConcurrently(t *testing.T, n int, call func(i int) error) {
	t.Helper()
	errs := make([]error, n)
	var calls sync.WaitGroup
	for i := range n {
		calls.Go(func() { errs[i] = call(i) })
	}
	calls.Wait()

	if err := errors.Join(errs...); err != nil {
		t.Fatalf("%d concurrent calls: %v; want success", n, err)
	}
}
