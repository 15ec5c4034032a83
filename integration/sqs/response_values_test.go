package sqs_test

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	. "queues/integration/internal/conformance"
)

func TestResponseValues(t *testing.T) {
	s := SQS(t, "GetQueueAttributes")

	s.SimulatedTime().BugReport(BugResponses).Local("QueueTimestampsAreExactSeconds", SQSReference("GetQueueAttributes"), func(t *testing.T, e *Env) {
		// Simulated time starts in the year 2000.
		queue := e.CreateQueue(t, nil)
		created := Attributes{"CreatedTimestamp": "946684800", "LastModifiedTimestamp": "946684800"}
		e.WantQueueAttributes(t, queue, created)

		time.Sleep(2500 * time.Millisecond)
		e.WantQueueAttributes(t, queue, created)

		e.SetQueueAttributes(t, queue, Attributes{"DelaySeconds": "1"})
		out, err := e.SQS.GetQueueAttributes(t.Context(), &sqs.GetQueueAttributesInput{
			QueueUrl:       &queue.URL,
			AttributeNames: []types.QueueAttributeName{"CreatedTimestamp", "LastModifiedTimestamp"},
		})
		e.WantSuccess(t, err)
		WantEqual(t, "the timestamps", out.Attributes, Attributes{"CreatedTimestamp": "946684800", "LastModifiedTimestamp": "946684802"})
	})

	s.AlsoOnBinary().Portable("QueueTimestampsHaveTenDigits", SQSReference("GetQueueAttributes"), func(t *testing.T, e *Env) {
		attributes := e.QueueAttributes(t, e.CreateQueue(t, nil))

		WantMatch(t, "CreatedTimestamp", attributes["CreatedTimestamp"], `[0-9]{10}`)
		WantMatch(t, "LastModifiedTimestamp", attributes["LastModifiedTimestamp"], `[0-9]{10}`)
	})

	s.Only(JSON).Portable("QueueAttributesAreStrings", SQSReference("GetQueueAttributes"), func(t *testing.T, e *Env) {
		e.QueueAttributes(t, e.CreateFIFOQueue(t, nil))

		var out struct{ Attributes map[string]any }
		e.WantSuccess(t, json.Unmarshal([]byte(e.LastResponse().Body), &out))
		for name, want := range map[string]any{"ApproximateNumberOfMessages": "0", "FifoQueue": "true", "DelaySeconds": "0"} {
			WantEqual(t, name, out.Attributes[name], want)
		}
	})

	s.Action("ReceiveMessage").Only(JSON).Portable("SystemAttributesAreStrings", Inferred, func(t *testing.T, e *Env) {
		putInFlight(t, e, e.CreateFIFOQueue(t, nil))

		WantMatch(t, "the response", e.LastResponse().Body, `.*"ApproximateReceiveCount": ?"1".*`)
		WantMatch(t, "the response", e.LastResponse().Body, `.*"SequenceNumber": ?"[0-9]{20}".*`)
	})

	s.Portable("QueueARNHasRegionAccountAndName", SQSGuide("sqs-overview-of-managing-access"), func(t *testing.T, e *Env) {
		for _, queue := range []Queue{e.CreateQueue(t, nil), e.CreateFIFOQueue(t, nil)} {
			e.WantQueueAttributes(t, queue, Attributes{"QueueArn": e.ARN("sqs", queue.Name)})
		}
	})

	s.Local("QueueARNHasPartitionOfRegion", Inferred, func(t *testing.T, e *Env) {
		for region, partition := range map[string]string{
			"eu-west-1":      "aws",
			"cn-north-1":     "aws-cn",
			"us-gov-west-1":  "aws-us-gov",
			"eusc-de-east-1": "aws-eusc",
			"us-iso-east-1":  "aws-iso",
			"us-isob-east-1": "aws-iso-b",
			"us-isof-east-1": "aws-iso-f",
			"eu-isoe-west-1": "aws-iso-e",
		} {
			caller := e.As(t, e.Account, region)
			queue := caller.CreateNamedQueue(t, "q", nil)

			caller.WantQueueAttributes(t, queue, Attributes{"QueueArn": "arn:" + partition + ":sqs:" + region + ":" + e.Account + ":q"})
		}
	})

	s.BugReport(BugResponses).Local("UnsetAttributesAreOmitted", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateNamedQueue(t, "q", nil)

		e.QueueAttributes(t, queue)
		wantResponseWithout(t, e, "Policy", "KmsMasterKeyId", "None", "null")

		_, err := e.SQS.GetQueueAttributes(t.Context(), &sqs.GetQueueAttributesInput{
			QueueUrl:       &queue.URL,
			AttributeNames: []types.QueueAttributeName{"Policy", "RedrivePolicy", "RedriveAllowPolicy", "KmsMasterKeyId"},
		})
		e.WantSuccess(t, err)
		wantExactResponse(t, e, "GetQueueAttributes", "{}", "<GetQueueAttributesResult/>")
	})

	s.Action("SendMessageBatch").BugReport(BugResponses).Portable("XMLBatchResponseHasFlatEntriesAndNewRequestID", Inferred, func(t *testing.T, e *Env) {
		queue := e.CreateQueue(t, nil)
		caller := e.WithProtocol(t, Query)

		var requestIDs []string
		for range 3 {
			sendInBatches(t, caller, queue, "b", "b", "b")
			response := caller.LastResponse()
			id := response.Header.Get("X-Amzn-Requestid")
			requestIDs = append(requestIDs, id)

			WantEqual(t, "Content-Type", response.Header.Get("Content-Type"), "text/xml")
			WantEqual(t, "the entry IDs", response.Values("Id"), []string{"0", "1", "2"})
			WantEqual(t, "the number of entries", len(response.Values("SendMessageBatchResultEntry")), 3)
			WantMatch(t, "the request ID", id, `[0-9a-f]{8}-[0-9a-f]{4}-[1-8][0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}`)
			WantMatch(t, "the response", response.Body, "(?s).*<ResponseMetadata><RequestId>"+id+"</RequestId></ResponseMetadata>.*")
		}
		wantDistinct(t, "request IDs", requestIDs, 3)
	})
}
