package sqs_test

import (
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	. "queues/integration/internal/conformance"
	"queues/integration/internal/request"
)

const (
	invalidNameText     = "Can only include alphanumeric characters, hyphens, or underscores. 1 to 80 in length"
	invalidFIFONameText = "The name of a FIFO queue can only include alphanumeric characters, hyphens, or underscores, must end with .fifo suffix and be 1 to 80 in length."
	missingNameText     = "Value for parameter QueueName is invalid. Reason: Must specify a queue name."
	deletedRecentlyText = "You must wait 60 seconds after deleting a queue before you can create another with the same name."
)

func TestCreateQueueNames(t *testing.T) {
	s := SQS(t, "CreateQueue")
	boundary := AWSTest("sqs/queue_name_eighty_character_boundary_rejected")
	fifo := Attributes{"FifoQueue": "true"}

	for _, tt := range []struct {
		name     string
		evidence Evidence
		bug      BugKind
		// The queue's name is a unique stem of stemLength characters, followed by suffix. A case without a stem is local.
		stemLength int
		suffix     string
		attributes Attributes
		// wantText is the text of InvalidParameterValue, or empty for success.
		wantText string
	}{
		{name: "AcceptsLettersDigitsHyphensAndUnderscores", evidence: createQueuePage, stemLength: 40, suffix: "az_AZ-09"},
		{name: "AcceptsOneCharacter", evidence: createQueuePage, suffix: "a"},
		{name: "Accepts80Characters", evidence: boundary, stemLength: 80},
		{name: "AcceptsFIFONameOf80Characters", evidence: boundary, stemLength: 75, suffix: ".fifo", attributes: fifo},

		{name: "Rejects81Characters", evidence: boundary, stemLength: 81, wantText: invalidNameText},
		{
			name:       "Rejects115Characters",
			evidence:   AWSTest("sqs/op_queue_name_validation_rejected"),
			stemLength: 115,
			wantText:   invalidNameText,
		},
		{name: "RejectsSpace", evidence: createQueuePage, stemLength: 40, suffix: "a b", wantText: invalidNameText},
		{name: "RejectsSlash", evidence: createQueuePage, suffix: "a/b", wantText: invalidNameText},
		{name: "RejectsDot", evidence: createQueuePage, stemLength: 40, suffix: "a.b", wantText: invalidNameText},
		{name: "RejectsAccentedLetter", evidence: Inferred, stemLength: 40, suffix: "é", wantText: invalidNameText},
		{
			name:       "RejectsExclamationMark",
			bug:        BugErrors,
			evidence:   AWSTest("sqs/op_queue_name_validation_rejected", "sqs/get_queue_url_does_not_format_validate_the_name"),
			stemLength: 40,
			suffix:     "a!",
			wantText:   invalidNameText,
		},

		{name: "RejectsFIFOSuffixOnStandardQueue", evidence: boundary, stemLength: 70, suffix: ".fifo", wantText: invalidNameText},
		{
			name:       "RejectsFIFONameWithoutSuffix",
			evidence:   AWSTest("sqs/create_fifo_queue_without_suffix_fails", "sqs/op_queue_name_validation_rejected"),
			stemLength: 40,
			attributes: fifo,
			wantText:   invalidFIFONameText,
		},
		{
			name:       "RejectsFIFONameOf81Characters",
			evidence:   boundary,
			stemLength: 76,
			suffix:     ".fifo",
			attributes: fifo,
			wantText:   invalidFIFONameText,
		},
		{name: "RejectsFIFOSuffixAlone", evidence: Inferred, suffix: ".fifo", attributes: fifo, wantText: invalidFIFONameText},
		{
			name:       "RejectsSecondDotInFIFOName",
			evidence:   createQueuePage,
			stemLength: 40,
			suffix:     "a.b.fifo",
			attributes: fifo,
			wantText:   invalidFIFONameText,
		},
	} {
		portableUnless(s.BugReport(tt.bug), tt.stemLength == 0)(tt.name, tt.evidence, func(t *testing.T, e *Env) {
			name := tt.suffix
			if tt.stemLength > 0 {
				name = e.NameOfLength(tt.stemLength) + tt.suffix
			}
			before := e.Snapshot(t)

			out, err := e.SQS.CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: &name, Attributes: tt.attributes})

			if tt.wantText != "" {
				e.WantError(t, err, Error{Code: InvalidParameterValue, Text: tt.wantText})
				e.WantUnchanged(t, before)
				wantNoQueueNamed(t, e, name)
				return
			}
			e.WantSuccess(t, err)
			WantEqual(t, "the last segment of the URL", path.Base(aws.ToString(out.QueueUrl)), name)
			wantQueueFound(t, e, Queue{Name: name, URL: aws.ToString(out.QueueUrl)})
		})
	}

	s.Portable("RejectsEmptyName", Inferred, func(t *testing.T, e *Env) {
		before := e.Snapshot(t)

		_, err := e.SQS.CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: new("")})

		e.WantError(t, err, Error{Code: InvalidParameterValue, InferredText: "Queue name cannot be empty"})
		e.WantUnchanged(t, before)
	})

	s.Portable("RejectsMissingName", Inferred, func(t *testing.T, e *Env) {
		before := e.Snapshot(t)

		_, err := e.SQS.CreateQueue(t.Context(), &sqs.CreateQueueInput{})

		e.WantError(t, err, Error{Code: InvalidParameterValue, InferredText: missingNameText})
		e.WantUnchanged(t, before)
	})

	s.Portable("NamesAreCaseSensitive", createQueuePage, func(t *testing.T, e *Env) {
		lower := e.CreateNamedQueue(t, e.Prefix+"orders", Attributes{"DelaySeconds": "1"})
		upper := e.CreateNamedQueue(t, e.Prefix+"Orders", Attributes{"DelaySeconds": "2"})
		if lower.URL == upper.URL {
			t.Errorf("both queues have the URL %s; want different URLs", lower.URL)
		}

		thirdURL := strings.Replace(lower.URL, "orders", "ORDERS", 1)
		_, err := e.SQS.SendMessage(t.Context(), &sqs.SendMessageInput{QueueUrl: &thirdURL, MessageBody: new("b")})
		e.WantError(t, err, e.NoSuchQueue())
	})
}

func TestCreateQueue(t *testing.T) {
	s := SQS(t, "CreateQueue")

	s.Portable("URLEndsWithAccountAndName", pailRecording("sqs-errors"), func(t *testing.T, e *Env) {
		name := e.NewName()

		out, err := e.SQS.CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: &name})

		e.WantSuccess(t, err)
		WantEqual(t, "QueueUrl", aws.ToString(out.QueueUrl), e.URL+"/"+e.Account+"/"+name)
	})

	s.Portable("AcceptsEmptyAttributes", emptyCollections, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, Attributes{})

		e.WantQueueAttributes(t, queue, Attributes{"VisibilityTimeout": "30"})
	})

	for name, spelling := range map[string]string{"AcceptsCapitalizedBooleans": "True", "AcceptsLowerCaseBooleans": "true"} {
		s.Portable(name, pailRecording("sqs-boolean-attributes"), func(t *testing.T, e *Env) {
			queue := e.CreateFIFOQueue(t, Attributes{"FifoQueue": spelling, "ContentBasedDeduplication": spelling})

			e.WantQueueAttributes(t, queue, Attributes{"FifoQueue": "true", "ContentBasedDeduplication": "true"})
		})
	}

	s.Portable("RejectedCallLeavesNameAvailable", AWSTest("sqs/create_queue_invalid_attribute_creates_nothing_rejected"), func(t *testing.T, e *Env) {
		name := e.NewName()
		_, err := e.SQS.CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: &name, Attributes: Attributes{"VisibilityTimeout": "43201"}})
		e.WantError(t, err, invalidQueueAttribute("VisibilityTimeout"))

		queue := e.CreateNamedQueue(t, name, Attributes{"VisibilityTimeout": "43200"})

		wantQueueFound(t, e, queue)
		e.WantQueueAttributes(t, queue, Attributes{"VisibilityTimeout": "43200"})
	})

	s.Portable("ConcurrentCallsCreateOneQueue", AWSTest("sqs/concurrent_create_queue_same_name_converges_to_one_queue"), func(t *testing.T, e *Env) {
		input := sqs.CreateQueueInput{QueueName: new(e.NewName()), Attributes: Attributes{"VisibilityTimeout": "41"}, Tags: queueTags{"k": "v"}}
		urls := make(chan string, 10)

		callConcurrently(t, e, slices.Repeat([]sqs.CreateQueueInput{input}, cap(urls)), func(input sqs.CreateQueueInput) error {
			out, err := e.SQS.CreateQueue(t.Context(), &input)
			if err == nil {
				urls <- aws.ToString(out.QueueUrl)
			}
			return err
		})
		close(urls)

		queue := Queue{URL: <-urls}
		for other := range urls {
			WantEqual(t, "QueueUrl", other, queue.URL)
		}
		wantListed(t, e, e.Prefix, queue)
		e.WantQueueAttributes(t, queue, input.Attributes)
		wantTags(t, e, queue, input.Tags)
	})

	withTags := localStackTest("test_create_queue_with_tags").And(tagBoundaries)
	s.AlsoOnBinary().BugReport(BugDecoding).Portable("StoresTags", withTags, func(t *testing.T, e *Env) {
		tags := queueTags{"k1": "v1", "k2": ""}

		out, err := e.SQS.CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: new(e.NewName()), Tags: tags})

		e.WantSuccess(t, err)
		wantTags(t, e, Queue{URL: aws.ToString(out.QueueUrl)}, tags)
	})

	// The model calls this member "tags", but handwritten clients capitalize it like every other member.
	s.AlsoOnBinary().Local("AcceptsCapitalizedTagsMember", Inferred, func(t *testing.T, e *Env) {
		tags := queueTags{"k1": "v1", "k2": ""}

		response := e.RawSQS(t, "CreateQueue", request.Args{"QueueName": e.NewName(), "Tags": tags})

		e.WantSuccess(t, response.Err())
		wantTags(t, e, Queue{URL: response.Value("QueueUrl")}, tags)
	})

	s.Portable("RejectsReservedTag", Inferred, func(t *testing.T, e *Env) {
		before := e.Snapshot(t)

		_, err := e.SQS.CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: new(e.NewName()), Tags: queueTags{"aws:k": "v"}})

		e.WantError(t, err, Error{Code: InvalidParameterValue})
		e.WantUnchanged(t, before)
	})
}

func TestCreateQueueAfterDelete(t *testing.T) {
	s := SQS(t, "CreateQueue").SimulatedTime()

	s.Portable("RejectsRecentlyDeletedName", AWSTest("sqs/queue_deleted_recently_on_fast_recreate_rejected"), func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		_, err := e.SQS.DeleteQueue(t.Context(), &sqs.DeleteQueueInput{QueueUrl: &queue.URL})
		e.WantSuccess(t, err)

		_, err = e.SQS.CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: &queue.Name})

		e.WantError(t, err, Error{Code: QueueDeletedRecently, Text: deletedRecentlyText})
		wantNoQueueNamed(t, e, queue.Name)
		wantQueueFound(t, e, e.CreateQueue(t, nil))
	})

	s.BugReport(BugQueueLifecycle).Local("NameIsAvailableAfter60Seconds", createQueuePage, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		e.DeleteQueue(t, queue)

		time.Sleep(59 * time.Second)
		_, err := e.SQS.CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: &queue.Name})
		e.WantError(t, err, Error{Code: QueueDeletedRecently, Text: deletedRecentlyText})
		e.CreateQueue(t, nil)

		time.Sleep(time.Second)
		_, err = e.SQS.CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: &queue.Name})
		e.WantSuccess(t, err)
	})

	s.BugReport(BugQueueLifecycle).Local("NewQueueInheritsNothing", Inferred, func(t *testing.T, e *Env) {
		old := e.CreateQueue(t, Attributes{"VisibilityTimeout": "600", "ReceiveMessageWaitTimeSeconds": "1", "RedrivePolicy": RedrivePolicy(e.CreateQueue(t, nil), 5)})
		tagQueue(t, e, old, queueTags{"k": "v"})
		oldHandle := fillQueue(t, e, old, Counts{InFlight: 1, Visible: 2})[0].ReceiptHandle
		e.DeleteQueue(t, old)
		time.Sleep(61 * time.Second)

		queue := e.CreateNamedQueue(t, old.Name, nil)

		WantEqual(t, "QueueUrl", queue.URL, old.URL)
		wantTags(t, e, queue, nil)
		e.WantCounts(t, queue, Counts{})
		e.WantQueueAttributes(t, queue, Attributes{"VisibilityTimeout": "30", "ReceiveMessageWaitTimeSeconds": "0", "RedrivePolicy": Absent})

		e.Send(t, queue, "new")
		_, err := e.SQS.DeleteMessage(t.Context(), &sqs.DeleteMessageInput{QueueUrl: &queue.URL, ReceiptHandle: oldHandle})
		e.WantError(t, err, Error{Code: ReceiptHandleIsInvalid})
		_, err = e.SQS.ChangeMessageVisibility(t.Context(), &sqs.ChangeMessageVisibilityInput{QueueUrl: &queue.URL, ReceiptHandle: oldHandle, VisibilityTimeout: 60})
		e.WantError(t, err, Error{Code: ReceiptHandleIsInvalid})

		e.WantCounts(t, queue, Counts{Visible: 1})
		e.WantMessages(t, queue, "new")
	})

	s.Local("NewFIFOQueueForgetsDeduplicationIDs", Inferred, func(t *testing.T, e *Env) {
		old := e.CreateFIFOQueue(t, nil)
		first := e.SendWith(t, old, sqs.SendMessageInput{MessageBody: new("old"), MessageGroupId: new("g"), MessageDeduplicationId: new("d")})
		e.DeleteQueue(t, old)
		time.Sleep(61 * time.Second)

		queue := e.CreateNamedQueue(t, old.Name, Attributes{"FifoQueue": "true"})
		second := e.SendWith(t, queue, sqs.SendMessageInput{MessageBody: new("new"), MessageGroupId: new("g"), MessageDeduplicationId: new("d")})

		if *second.MessageId == *first.MessageId {
			t.Errorf("SendMessage returned the deleted queue's message ID %s; want a new ID", *first.MessageId)
		}
		e.WantMessages(t, queue, "new")
	})
}
