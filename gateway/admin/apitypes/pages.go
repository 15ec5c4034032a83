package apitypes

import "queues/engine/monitor"

// Changes holds the data common to all pages, and the changed part of one page.
type Changes struct {
	Rev          string      `json:"rev"`
	Now          Time        `json:"now"`
	Can          Permissions `json:"can"`
	Summary      Summary     `json:"summary"`
	ServerNotice *Notice     `json:"serverNotice,omitempty"`

	Names       []string        `json:"names,omitzero"`
	Total       *int            `json:"total,omitempty"`
	Next        string          `json:"next,omitempty"`
	Queues      []Queue         `json:"queues,omitzero"`
	Queue       *QueueDetail    `json:"queue,omitempty"`
	Gone        bool            `json:"gone,omitempty"`
	DeadLetters *DeadLetterList `json:"deadLetters,omitempty"`
	Topology    *Topology       `json:"topology,omitempty"`
	Topics      *TopicList      `json:"topics,omitempty"`
	Topic       *TopicDetail    `json:"topic,omitempty"`
	// FailingCalls, TopicNotices and Incidents come with Names.
	FailingCalls *FailingCalls `json:"failingCalls,omitempty"`
	TopicNotices []TopicNotice `json:"topicNotices,omitempty"`
	// Incidents has the 5 longest incidents that were resolved in the last 7 days, one per queue.
	Incidents []Incident `json:"incidents,omitempty"`
}

// QueueList is a page of queues.
type QueueList struct {
	Queues       []Queue     `json:"queues"`
	Total        int         `json:"total"`
	Next         string      `json:"next,omitempty"`
	Summary      Summary     `json:"summary"`
	ServerNotice *Notice     `json:"serverNotice,omitempty"`
	Rev          string      `json:"rev"`
	Now          Time        `json:"now"`
	Can          Permissions `json:"can"`
	// FailingCalls is nil if there are none.
	FailingCalls *FailingCalls `json:"failingCalls,omitempty"`
	// TopicNotices has the notices of up to 100 topics in the namespace, most severe first.
	TopicNotices []TopicNotice `json:"topicNotices,omitempty"`
	// Incidents has the 5 longest incidents that were resolved in the last 7 days, one per queue.
	Incidents []Incident `json:"incidents,omitempty"`
}

// FailingCalls lists the calls that keep failing, in any region and account. Of the calls to other nodes, it has
// only the authenticated calls.
type FailingCalls struct {
	// Calls has the first 100 of Total calls, beginning with the authenticated calls.
	Calls []FailingCall `json:"calls"`
	Total int           `json:"total"`
}

// FailingCall is a call that keeps failing. Only operators get Caller, Key, Address and Text.
type FailingCall struct {
	Caller        string `json:"caller,omitempty"`
	Key           string `json:"key,omitempty"`
	Address       string `json:"address,omitempty"`
	Authenticated bool   `json:"authenticated"`
	Action        string `json:"action"`
	Queue         string `json:"queue,omitempty"`
	Topic         string `json:"topic,omitempty"`
	Region        string `json:"region"`
	Account       string `json:"account"`
	Code          string `json:"code"`
	Text          string `json:"text,omitempty"`
	Count         int64  `json:"count"`
	Since         Time   `json:"since"`
	Last          Time   `json:"last"`
	Advice        string `json:"advice,omitempty"`
}

// Summary counts the queues of a namespace, their dead letters, and its topics.
type Summary struct {
	All                 int   `json:"all"`
	Main                int   `json:"main"`
	NeedAttention       int   `json:"needAttention"`
	FIFO                int   `json:"fifo"`
	Paused              int   `json:"paused"`
	Idle                int   `json:"idle"`
	DeadLetters         int64 `json:"deadLetters"`
	Topics              int   `json:"topics,omitempty"`
	TopicsNeedAttention int   `json:"topicsNeedAttention,omitempty"`
	AlarmsFiring        int   `json:"alarmsFiring,omitempty"`
}

// DeadLetterList is a page of dead-letter queues. Count is the number of messages in all matching queues,
// and Hour is the number that arrived in the last hour.
type DeadLetterList struct {
	Queues []DeadLetterQueue `json:"queues"`
	Total  int               `json:"total"`
	Count  int64             `json:"count"`
	Hour   int64             `json:"hour"`
	Next   string            `json:"next,omitempty"`
	Rev    string            `json:"rev"`
	Can    Permissions       `json:"can"`

	// Hidden counts the dead-letter queues that the caller's queues use, but that the caller may not see.
	Hidden int `json:"hidden,omitempty"`
	// Uncounted counts the upstreams that have not responded lately, and may hold dead letters or have a dead-letter queue.
	Uncounted int `json:"uncounted,omitempty"`
	// Unattached counts the queues whose upstream has a dead-letter queue that the list omits.
	Unattached int `json:"unattached,omitempty"`
}

// DeadLetterQueue is a row in the list of dead-letter queues.
type DeadLetterQueue struct {
	Name         string    `json:"name"`
	Count        int64     `json:"count"`
	Hour         int64     `json:"hour"`
	Sources      []string  `json:"sources"`
	Topics       []string  `json:"topics,omitempty"`
	FirstExpires Time      `json:"firstExpires,omitzero"`
	Problems     []*Notice `json:"problems,omitempty"`
}

// Topology is a page of queues with their senders, consumers and dead-letter queues.
type Topology struct {
	Queues []TopologyQueue    `json:"queues"`
	Topics []Topic            `json:"topics,omitempty"`
	Faults []Misconfiguration `json:"faults"`
	Total  int                `json:"total"`
	Next   string             `json:"next,omitempty"`
	Rev    string             `json:"rev"`
	Can    Permissions        `json:"can"`

	// SinceStart is true if the clients cover less than an hour, because the node started later.
	SinceStart bool `json:"sinceStart,omitempty"`
}

// TopologyQueue is one queue in the topology, with its producers and consumers.
type TopologyQueue struct {
	Name             string    `json:"name"`
	Paused           bool      `json:"paused"`
	Visible          int64     `json:"visible"`
	Sent             int64     `json:"sent"`
	Received         int64     `json:"received"`
	DeadLettered     int64     `json:"deadLettered"`
	DeadLetteredHour int64     `json:"deadLetteredHour"`
	LastReceive      Time      `json:"lastReceive,omitzero"`
	Senders          []string  `json:"senders"`
	Consumers        []string  `json:"consumers"`
	Topics           []Feed    `json:"topics,omitempty"`
	Target           *Target   `json:"target,omitempty"`
	Problems         []*Notice `json:"problems,omitempty"`
}

// Misconfiguration is a misconfigured dead-letter queue.
type Misconfiguration struct {
	Code  monitor.Misconfiguration `json:"code"`
	Queue string                   `json:"queue"`
	Text  string                   `json:"text"`
	Fix   Fix                      `json:"fix"`
}

// Fix is the request that fixes a fault.
type Fix struct {
	Label  string       `json:"label"`
	Queue  string       `json:"queue"`
	Create *NewQueue    `json:"create,omitempty"`
	Update *QueueUpdate `json:"update,omitempty"`
}
