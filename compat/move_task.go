package compat

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"

	"github.com/google/uuid"

	"queues/engine"
	"queues/protocol"
	"queues/protocol/sqs"
)

// Names of the request members that identify the queues of a move task.
const (
	memberSourceARN      = "SourceArn"
	memberDestinationARN = "DestinationArn"
)

// moveStatuses maps task statuses to their wire names.
var moveStatuses = map[engine.MoveStatus]string{
	engine.MoveRunning:    "RUNNING",
	engine.MoveCancelling: "CANCELLING",
	engine.MoveCompleted:  "COMPLETED",
	engine.MoveFailed:     "FAILED",
	engine.MoveCancelled:  "CANCELLED",
}

// moveFailures maps failure reasons to their wire names.
var moveFailures = map[engine.MoveFailure]string{
	engine.NoFailure:     "",
	engine.TargetGone:    sqs.QueueDoesNotExist.QueryCode,
	engine.SourceUnknown: "CouldNotDetermineMessageSource",
	engine.TooLarge:      protocol.InvalidParameterValue.QueryCode, // the error that sending the message would return
	engine.TimedOut:      "TaskTimedOut",                           // AWS's text is not known
}

// openARN opens the queue that an ARN member names. A queue in another region, or in an
// account that the caller cannot access, is reported as nonexistent.
func (s *Service) openARN(ctx context.Context, c Caller, action engine.Action, text, member string) (engine.Grant, *protocol.Error) {
	a, ok := parseFullARN(text)
	if !ok {
		return engine.Grant{}, protocol.InvalidParameterValue.New(fmt.Sprintf("You must use this format to specify the %s: arn:<partition>:<service>:<region>:<account-id>:<resource-id>", member))
	}

	name, ok := queueFromARN(a)
	unknown := func() *protocol.Error {
		err := noResource(member)
		err.Hint = s.regionHint(name.Name)
		return err
	}
	if !ok || name.Region != c.Region {
		return engine.Grant{}, unknown()
	}

	q, err := s.engine.Open(ctx, c.Who(), action, name)
	if err == nil {
		return q, nil
	}

	failure := translate(err, errorContext{Queue: name.Name, URL: c.QueueURL(name)})
	if failure.Kind == sqs.QueueDoesNotExist {
		return engine.Grant{}, causedBy(err, unknown())
	}
	return engine.Grant{}, failure
}

// noResource returns the error for an ARN that matches no queue.
func noResource(member string) *protocol.Error {
	return sqs.ResourceNotFound.New(fmt.Sprintf("The resource that you specified for the %s parameter doesn't exist.", member))
}

// translateMove converts an engine error from a move task operation to a wire error. If the source queue
// was deleted after it was opened, the result is ResourceNotFound.
func translateMove(err error) *protocol.Error {
	if engine.ErrorCode(err) == engine.QueueNotFound {
		return noResource(memberSourceARN)
	}
	return translate(err, errorContext{})
}

// taskHandle returns a task's handle: a base64-encoded JSON object with its ID and
// source. Handles are not secret, and anyone can construct one.
func taskHandle(t engine.MoveTask) string {
	// Neither an ID nor an ARN has anything that needs escaping.
	text := `{"taskId":"` + t.ID.String() + `","sourceArn":"` + QueueARN(t.Source) + `"}`
	return base64.StdEncoding.EncodeToString([]byte(text))
}

// readTaskHandle parses a handle and reports whether it is well formed. It does not
// validate the task or the source.
func readTaskHandle(handle string) (task, source string, ok bool) {
	const (
		keyTask   = "taskId"
		keySource = "sourceArn"
	)

	if len(handle) > maxTaskHandle {
		return "", "", false
	}

	raw, err := base64.StdEncoding.DecodeString(handle)
	if err != nil || !json.Valid(raw) {
		return "", "", false
	}

	m, ok := parseObject(raw, keyTask, keySource)
	if !ok || !isString(m[keyTask]) || !isString(m[keySource]) {
		return "", "", false
	}
	return jsonText(m[keyTask]), jsonText(m[keySource]), true
}

// parseMoveID parses a task ID and reports whether it is in canonical form.
func parseMoveID(text string) (engine.MoveID, bool) {
	id, err := uuid.Parse(text)
	if err != nil {
		return engine.MoveID{}, false
	}

	return engine.MoveID(id), id.String() == text
}
