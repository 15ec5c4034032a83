package wire

import (
	"encoding/json"
	"encoding/xml"
	"slices"
)

// Message is a received message.
type Message struct {
	MessageId     string //nolint:revive // the wire's spelling
	ReceiptHandle string
	Body          string
}

// Entry is the result of one batch entry, whether it succeeded or failed.
type Entry struct {
	Id             string //nolint:revive // the wire's spelling
	MessageId      string //nolint:revive // the wire's spelling
	SequenceNumber string
	Code           string
	Message        string
}

// Task is one move task.
type Task struct {
	TaskHandle                       string
	Status                           string
	ApproximateNumberOfMessagesMoved int
	FailureReason                    string
	StartedTimestamp                 int64
}

// Result has the fields of the successful responses of all actions.
type Result struct {
	MessageId      string //nolint:revive // the wire's spelling
	SequenceNumber string
	TaskHandle     string
	Messages       []Message
	Successful     []Entry
	Failed         []Entry
	Attributes     map[string]string
	Results        []Task
	Tags           map[string]string
}

// xmlResult is a result as Query has it.
type xmlResult struct {
	MessageId      string //nolint:revive // the wire's spelling
	SequenceNumber string
	TaskHandle     string
	Messages       []Message `xml:"Message"`
	Sent           []Entry   `xml:"SendMessageBatchResultEntry"`
	Deleted        []Entry   `xml:"DeleteMessageBatchResultEntry"`
	Changed        []Entry   `xml:"ChangeMessageVisibilityBatchResultEntry"`
	Failed         []Entry   `xml:"BatchResultErrorEntry"`
	Published      []Entry   `xml:"Successful>member"`
	Unpublished    []Entry   `xml:"Failed>member"`
	Results        []Task    `xml:"ListMessageMoveTasksResultEntry"`
	Attributes     []struct {
		Name  string
		Value string
	} `xml:"Attribute"`
	Tags []struct {
		Key   string
		Value string
	} `xml:"Tag"`
}

// decode parses a success or error response in the JSON or Query protocol.
func (resp *Response) decode(text []byte, query bool) error {
	good := resp.Status == 200
	if !query {
		if good {
			if len(text) == 0 {
				return nil
			}
			return json.Unmarshal(text, &resp.Result)
		}

		var e struct{ Message string }
		err := json.Unmarshal(text, &e)
		resp.Message = e.Message
		return err
	}

	var x struct {
		Error struct {
			Code    string
			Message string
		}
		Metadata struct{}  `xml:"ResponseMetadata"`
		Result   xmlResult `xml:",any"`
	}
	if err := xml.Unmarshal(text, &x); err != nil {
		return err
	}

	r := &x.Result
	resp.Code = x.Error.Code
	resp.Message = x.Error.Message
	resp.Result = Result{
		MessageId:      r.MessageId,
		SequenceNumber: r.SequenceNumber,
		TaskHandle:     r.TaskHandle,
		Messages:       r.Messages,
		Successful:     slices.Concat(r.Sent, r.Deleted, r.Changed, r.Published),
		Failed:         slices.Concat(r.Failed, r.Unpublished),
		Results:        r.Results,
		Attributes:     make(map[string]string, len(r.Attributes)),
		Tags:           make(map[string]string, len(r.Tags)),
	}
	for _, tag := range r.Tags {
		resp.Tags[tag.Key] = tag.Value
	}
	for _, attribute := range r.Attributes {
		resp.Attributes[attribute.Name] = attribute.Value
	}
	return nil
}
