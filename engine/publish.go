package engine

import (
	"errors"
	"fmt"
	"iter"
	"slices"
)

// ExtraVersion is the key of [Settings].Extra that holds the version of a topic.
const ExtraVersion = "version"

// PublishParams are messages for a topic, with their copies for queues.
type PublishParams struct {
	// Topic is the hidden queue that represents the topic. It numbers and counts messages but stores none.
	Topic QueueID
	// Version is the topic's [ExtraVersion] from which the copies were made.
	Version  string
	Messages []Publication
	Limits   ByteLimits
}

// Publication is one message for a topic.
type Publication struct {
	ID MessageID
	// Group is the message group, which a FIFO topic needs for deduplication.
	Group string
	// Dedup and OtherDedup have the same meaning as in [NewMessage]. They are set only for FIFO topics.
	Dedup      string
	OtherDedup string
	Copies     []Copy
}

// Copy is the form of a published message that one subscribed queue receives. It cannot have a large body.
type Copy struct {
	Queue *Queue
	NewMessage
	// Numbered, if not nil, builds the message once the topic's sequence number is known. Its result may
	// differ from NewMessage only in the body's content. It must be fast, must not call the store, and may
	// run more than once.
	Numbered func(sequence uint64) NewMessage
}

// Final returns the message to store in the subscriber's queue. If c.Numbered is set, it builds the
// message from the sequence number that the topic assigned.
func (c Copy) Final(sequence uint64) NewMessage {
	if c.Numbered == nil {
		return c.NewMessage
	}
	return c.Numbered(sequence)
}

// With returns a copy of c whose message is transformed by change. It also wraps c.Numbered, if set, so
// that change applies to the message that is built once the topic assigns a sequence number.
func (c Copy) With(change func(NewMessage) NewMessage) Copy {
	c.NewMessage = change(c.NewMessage)
	if numbered := c.Numbered; numbered != nil {
		c.Numbered = func(sequence uint64) NewMessage { return change(numbered(sequence)) }
	}
	return c
}

// Published is the result of one [Publication].
type Published struct {
	// Sent has the topic's sequence number. For a duplicate it describes the earlier message.
	Sent
	// Copies has an entry for each copy. It is nil for a duplicate.
	Copies []Sent
}

// Clone returns a copy of p with its own Messages and Copies slices.
func (p PublishParams) Clone() PublishParams {
	p.Messages = slices.Clone(p.Messages)
	for i := range p.Messages {
		p.Messages[i].Copies = slices.Clone(p.Messages[i].Copies)
	}
	return p
}

// Stored yields each per-subscriber copy of the published messages that reached its queue according to
// results, with the copy's final content and its send result.
func (p PublishParams) Stored(results []Published) iter.Seq2[Copy, Sent] {
	return func(yield func(Copy, Sent) bool) {
		for i, result := range results {
			for k, sent := range result.Copies {
				c := p.Messages[i].Copies[k]
				if !yield(Copy{Queue: c.Queue, NewMessage: c.Final(result.Sequence)}, sent) {
					return
				}
			}
		}
	}
}

// ErrTopicChanged is a store's error for a [PublishParams].Version that is out of date.
var ErrTopicChanged error = &Error{Code: RecordChanged, Text: "the topic was changed during the publish"}

// RejectedBy prefixes the text of an [Error] with the queue or subscription backlog that rejected a
// published message, and thereby failed the whole publish. It returns other errors unchanged.
func RejectedBy(q *Queue, err error) error {
	rejection, ok := errors.AsType[*Error](err)
	if !ok {
		return err
	}

	who := "the queue"
	if q.Name.Hidden() {
		who = "the backlog of the topic subscription"
	}
	prefixed := *rejection
	prefixed.Text = fmt.Sprintf("%s %s rejected the message: %s", who, q.Name.Name, rejection.Text)
	return &prefixed
}
