package apitypes

import "queues/engine/monitor/recent"

// RecentRow is a recent message of a queue, with its outcome.
type RecentRow struct {
	// Key is unique on one node. The message ID is not, because a duplicate has the ID of the original.
	Key          string `json:"key"`
	Queue        string `json:"queue"`
	Sequence     string `json:"sequence"`
	MessageID    string `json:"messageId"`
	SentAt       Time   `json:"sentAt"`
	Size         int    `json:"size"`
	ReceiveCount int    `json:"receiveCount"`
	GroupID      string `json:"groupId,omitempty"`
	Start        string `json:"start,omitempty"`
	Decoding
	Content
	LargeBody *LargeBody    `json:"largeBody,omitempty"`
	Outcome   recent.Status `json:"outcome"`
	LeftAt    Time          `json:"leftAt,omitzero"`
	By        string        `json:"by,omitempty"`
	Target    string        `json:"target,omitempty"`
}

// RecentList has the last messages of one queue or of all. More is true if older ones match too.
type RecentList struct {
	Messages   []RecentRow `json:"messages"`
	More       bool        `json:"more"`
	OtherNodes int         `json:"otherNodes"`
	Can        Permissions `json:"can"`
	// Skipped counts the messages that might match, but whose bodies were not kept or are too large to decode.
	Skipped int `json:"skipped,omitempty"`
	// Unsearched is set only in a list of several queues.
	Unsearched []Unsearched `json:"unsearched,omitempty"`
}
