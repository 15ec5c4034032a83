package conformance

import (
	"cmp"
	"encoding/xml"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"
)

// Error codes of SQS, which are the same in both protocols.
const (
	BatchEntryIDsNotDistinct     = "AWS.SimpleQueueService.BatchEntryIdsNotDistinct"
	BatchRequestTooLong          = "AWS.SimpleQueueService.BatchRequestTooLong"
	EmptyBatchRequest            = "AWS.SimpleQueueService.EmptyBatchRequest"
	InvalidAction                = "InvalidAction"
	InvalidAttributeName         = "InvalidAttributeName"
	InvalidAttributeValue        = "InvalidAttributeValue"
	InvalidBatchEntryID          = "AWS.SimpleQueueService.InvalidBatchEntryId"
	InvalidMessageContents       = "InvalidMessageContents"
	InvalidParameterValue        = "InvalidParameterValue"
	MalformedInput               = "MalformedInput"
	MissingParameter             = "MissingParameter"
	NonExistentQueue             = "AWS.SimpleQueueService.NonExistentQueue"
	OverLimit                    = "OverLimit"
	PurgeQueueInProgress         = "AWS.SimpleQueueService.PurgeQueueInProgress"
	QueueAlreadyExists           = "QueueAlreadyExists"
	QueueDeletedRecently         = "AWS.SimpleQueueService.QueueDeletedRecently"
	ReceiptHandleIsInvalid       = "ReceiptHandleIsInvalid"
	ResourceNotFoundException    = "ResourceNotFoundException"
	TooManyEntriesInBatchRequest = "AWS.SimpleQueueService.TooManyEntriesInBatchRequest"
	UnsupportedOperation         = "AWS.SimpleQueueService.UnsupportedOperation"
)

// Common error codes of SNS.
const (
	AuthorizationError    = "AuthorizationError"
	InvalidParameter      = "InvalidParameter"
	NotFound              = "NotFound"
	ParameterValueInvalid = "ParameterValueInvalid"
	ResourceNotFound      = "ResourceNotFound"
	ValidationError       = "ValidationError"
)

// statuses has the HTTP status of each code whose status is not 400.
var statuses = map[string]int{
	OverLimit:                 403,
	PurgeQueueInProgress:      403,
	AuthorizationError:        403,
	ReceiptHandleIsInvalid:    404,
	ResourceNotFoundException: 404,
	NotFound:                  404,
	ResourceNotFound:          404,
}

// jsonTypes has the member __type of SQS's errors in the JSON protocol.
var jsonTypes = map[string]string{
	BatchEntryIDsNotDistinct:     "com.amazonaws.sqs#BatchEntryIdsNotDistinct",
	BatchRequestTooLong:          "com.amazonaws.sqs#BatchRequestTooLong",
	EmptyBatchRequest:            "com.amazonaws.sqs#EmptyBatchRequest",
	InvalidAction:                "com.amazon.coral.service#UnknownOperationException",
	InvalidAttributeName:         "com.amazonaws.sqs#InvalidAttributeName",
	InvalidAttributeValue:        "com.amazonaws.sqs#InvalidAttributeValue",
	InvalidBatchEntryID:          "com.amazonaws.sqs#InvalidBatchEntryId",
	InvalidMessageContents:       "com.amazonaws.sqs#InvalidMessageContents",
	InvalidParameterValue:        "com.amazon.coral.service#InvalidParameterValueException",
	MalformedInput:               "com.amazon.coral.service#SerializationException",
	MissingParameter:             "com.amazon.coral.service#MissingRequiredParameterException",
	NonExistentQueue:             "com.amazonaws.sqs#QueueDoesNotExist",
	OverLimit:                    "com.amazonaws.sqs#OverLimit",
	PurgeQueueInProgress:         "com.amazonaws.sqs#PurgeQueueInProgress",
	QueueAlreadyExists:           "com.amazonaws.sqs#QueueNameExists",
	QueueDeletedRecently:         "com.amazonaws.sqs#QueueDeletedRecently",
	ReceiptHandleIsInvalid:       "com.amazonaws.sqs#ReceiptHandleIsInvalid",
	ResourceNotFoundException:    "com.amazonaws.sqs#ResourceNotFoundException",
	TooManyEntriesInBatchRequest: "com.amazonaws.sqs#TooManyEntriesInBatchRequest",
	UnsupportedOperation:         "com.amazonaws.sqs#UnsupportedOperation",
}

// Error is an expected error. An empty text matches any message, and "…" in a text matches any characters.
type Error struct {
	Code string
	// Status is the HTTP status. Zero means the code's usual status.
	Status int
	// Text is a message that was observed on AWS. A remote run compares it only if the case was observed too,
	// because AWS may word the same error differently for another input.
	Text string
	// InferredText is a message that we guessed. A remote run does not compare it.
	InferredText string
}

// NoSuchQueue returns the error for a missing queue, whose text depends on the protocol.
func (e *Env) NoSuchQueue() Error {
	if e.service == "sqs" && e.Protocol == Query {
		return Error{Code: NonExistentQueue, Text: "The specified queue does not exist for this wsdl version."}
	}
	return Error{Code: NonExistentQueue, Text: "The specified queue does not exist."}
}

// Err returns nil if the status is 200, and otherwise an error that the checks treat like an error of the SDK.
func (r *Response) Err() error {
	if r.Status == http.StatusOK {
		return nil
	}
	return &rawError{response: r}
}

type rawError struct{ response *Response }

func (e *rawError) Error() string {
	return fmt.Sprintf("%d %s: %s", e.response.Status, e.response.errorCode(), e.response.errorText())
}

// errorCode reads the code from the wire, because the SDK renames some codes in the Query protocol.
func (r *Response) errorCode() string {
	name, _, _ := strings.Cut(r.Header.Get("X-Amzn-Query-Error"), ";")
	if r.IsXML() {
		name = r.Value("Code")
	}
	if !*remoteFlag && name != "" {
		return name
	}

	// Some emulators send the error's type in place of its code, which still gives an SDK's typed error.
	name = cmp.Or(name, r.Value("__type"))
	name = name[strings.Index(name, "#")+1:]
	if strings.Contains(r.Body, "http://sns.amazonaws.com/doc/") {
		return strings.TrimSuffix(name, "Exception")
	}
	for code, knownType := range jsonTypes {
		if strings.HasSuffix(knownType, "#"+name) {
			return code
		}
	}
	return name
}

func (r *Response) errorText() string { return cmp.Or(r.Value("message"), r.Value("Message")) }

// ErrorCode returns the AWS error code in err, or "" if there is none.
func ErrorCode(err error) string {
	if response := responseOf(err); response != nil {
		return response.errorCode()
	}
	return ""
}

// WantSuccess stops the case if err is not nil.
func (e *Env) WantSuccess(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatalf("got %v; want success", err)
	}
}

// WantError checks the code, status and text of an error from the SDK or from [Response.Err]. A local run also
// checks the format of an SQS error.
func (e *Env) WantError(t *testing.T, err error, want Error) {
	t.Helper()

	response := responseOf(err)
	_, unreadable := errors.AsType[*smithy.DeserializationError](err)
	if response == nil || unreadable {
		t.Fatalf("got the error %v; want %s from the server", err, want.Code)
	}

	wantStatus := cmp.Or(want.Status, statuses[want.Code], http.StatusBadRequest)
	wrongStatus := response.Status != wantStatus && !*codesOnlyFlag
	if response.errorCode() != want.Code || wrongStatus {
		t.Errorf("got %d %s (%.500v); want %d %s", response.Status, response.errorCode(), err, wantStatus, want.Code)
		return
	}
	e.WantErrorText(t, response.errorText(), want)

	if !e.Remote() && e.service == "sqs" {
		if err := checkSQSErrorFormat(response, want.Code); err != nil {
			t.Errorf("malformed error response: %v\n%v\n%.1000s", err, response.Header, response.Body)
		}
	}
}

func responseOf(err error) *Response {
	if raw, ok := errors.AsType[*rawError](err); ok {
		return raw.response
	}
	if sdkErr, ok := errors.AsType[*smithyhttp.ResponseError](err); ok {
		if response, ok := failures.Load(sdkErr.Response.Response); ok {
			return response.(*Response)
		}
	}
	return nil
}

// WantErrorText checks only a message, such as the message of a batch's failed entry.
func (e *Env) WantErrorText(t *testing.T, got string, want Error) {
	t.Helper()

	observedText, inferredText := want.Text, want.InferredText
	if e.evidence.kind != observed {
		observedText, inferredText = "", cmp.Or(inferredText, observedText)
	}
	if inferredText != "" {
		t.Attr("error-text", "inferred")
	}

	if observedText != "" && !*codesOnlyFlag && !matchText(got, observedText) {
		t.Errorf("wrong error text:\n got %.1000q\nwant %.1000q", got, observedText)
	}
	if e.Remote() {
		return
	}

	if inferredText != "" && !matchText(got, inferredText) {
		t.Errorf("wrong error text:\n got %.1000q\nwant %.1000q (inferred)", got, inferredText)
	}
	if got == "" {
		t.Errorf("the error %s has no text", want.Code)
	}
}

// matchText reports whether text matches a pattern in which "…" stands for any characters.
func matchText(text, pattern string) bool {
	parts := strings.Split(pattern, "…")
	if len(parts) == 1 {
		return text == pattern
	}

	rest, found := strings.CutPrefix(text, parts[0])
	for _, part := range parts[1 : len(parts)-1] {
		if found {
			_, rest, found = strings.Cut(rest, part)
		}
	}
	return found && strings.HasSuffix(rest, parts[len(parts)-1])
}

// checkSQSErrorFormat checks the headers and the structure that clients need in order to parse an error.
func checkSQSErrorFormat(r *Response, code string) error {
	requestID := r.Header.Get("X-Amzn-Requestid")
	if len(requestID) != 36 || r.Header.Get("Date") == "" {
		return errors.New("want a request ID and a date")
	}
	for _, internal := range []string{"engine", "sqlite", ".go:"} {
		if strings.Contains(r.Body, internal) {
			return fmt.Errorf("want no internal detail such as %q", internal)
		}
	}

	fault := "Sender"
	if r.Status >= http.StatusInternalServerError {
		fault = "Receiver"
	}

	if r.IsXML() {
		pattern := `…<ErrorResponse xmlns="http://queue.amazonaws.com/doc/2012-11-05/"><Error><Type>` + fault + `</Type><Code>` + code +
			`</Code>…</Message><Detail/></Error><RequestId>` + requestID + `</RequestId></ErrorResponse>`
		if !strings.HasPrefix(r.Header.Get("Content-Type"), "text/xml") || !matchText(r.Body, pattern) {
			return fmt.Errorf("want text/xml like %s", pattern)
		}
		return xml.Unmarshal([]byte(r.Body), new(struct{}))
	}

	if r.Header.Get("Content-Type") != "application/x-amz-json-1.0" || r.Header.Get("X-Amzn-Query-Error") != code+";"+fault {
		return fmt.Errorf("want application/x-amz-json-1.0 and the query error %s;%s", code, fault)
	}
	if jsonType, known := jsonTypes[code]; known && r.Value("__type") != jsonType {
		return fmt.Errorf("want the __type %s", jsonType)
	}
	return nil
}
