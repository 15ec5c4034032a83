package sqs

import (
	"reflect"
	"strings"

	"queues/protocol"
)

// Decode decodes an SQS request. If QueueUrl is missing it is taken from the request path, because several
// older clients post to the queue's URL instead. Like AWS, it accepts CreateQueue and ListQueues in the
// Query protocol only at the path "/", unless anyPath is true.
func Decode(c protocol.Codec, r *protocol.Request, anyPath bool) (protocol.Call, *protocol.Error) {
	// The operation is known even if its input is invalid, and a wrong path takes precedence over that error.
	call, err := c.Decode(r)
	if strings.Trim(r.Path, "/") == "" {
		return call, err
	}

	rootOnly := call.Operation == CreateQueue || call.Operation == ListQueues
	if rootOnly && c.Format != protocol.JSON && !anyPath {
		return protocol.Call{Operation: call.Operation}, Service.RejectAction(string(call.Operation))
	}

	if url := queueURLs.of(call); url != nil && deref(*url) == "" {
		*url = new(r.Path)
	}
	return call, err
}

// MayWait reports, from the headers alone, whether the request could be a receive. Any
// Query request could, because its action may be in the body.
func MayWait(c protocol.Codec, r *protocol.Request) bool {
	action := strings.TrimPrefix(r.Target, Service.TargetPrefix)
	return c.Format != protocol.JSON || protocol.Operation(action) == ReceiveMessage
}

// Queue returns a call's QueueUrl or QueueName as given. It returns "" if the call has
// neither or was not decoded.
func Queue(call protocol.Call) string {
	if url := queueURLs.of(call); url != nil {
		return deref(*url)
	}
	if name := queueNames.of(call); name != nil {
		return deref(*name)
	}
	return ""
}

// QueueURL returns a pointer to a call's QueueUrl, or nil if the call has none.
func QueueURL(call protocol.Call) *string {
	if url := queueURLs.of(call); url != nil {
		return *url
	}
	return nil
}

// memberIndex locates one *string member in each input that has it.
type memberIndex map[protocol.Operation]int

var (
	queueURLs  = indexMember("QueueURL")
	queueNames = indexMember("QueueName")
)

// indexMember records the index of the named Go field in each operation's input type.
func indexMember(name string) memberIndex {
	index := memberIndex{}
	for _, op := range Service.OperationNames() {
		input := reflect.TypeOf(Service.NewInput(op)).Elem()
		if f, ok := input.FieldByName(name); ok {
			index[op] = f.Index[0]
		}
	}
	return index
}

// of returns the address of the member in a call's input, or nil if there is none.
func (m memberIndex) of(call protocol.Call) **string {
	i, ok := m[call.Operation]
	if !ok || call.Input == nil {
		return nil
	}
	return reflect.ValueOf(call.Input).Elem().Field(i).Addr().Interface().(**string)
}
