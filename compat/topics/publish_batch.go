package topics

import (
	"context"
	"fmt"

	"queues/compat"
	"queues/engine"
	"queues/engine/topic"
	"queues/protocol/sns"
)

const (
	maxBatchEntries = 10
	maxEntryID      = 80
)

// publishBatch publishes up to ten messages in one commit. On a standard topic most validation errors fail
// only their own entry. On a FIFO topic any invalid entry fails the whole call, to preserve the order.
//
// https://docs.aws.amazon.com/sns/latest/api/API_PublishBatch.html
func (s *Service) publishBatch(ctx context.Context, c Caller, in *sns.PublishBatchInput) (compat.Result, error) {
	if in.Entries == nil {
		return compat.Result{}, sns.Missing("publishBatchRequestEntries")
	}

	t, err := s.open(ctx, c, engine.ActionSend, in.TopicARN)
	if err != nil {
		return compat.Result{}, err
	}
	if err := checkEntries(in.Entries, t.MaxMessageBytes); err != nil {
		return compat.Result{}, err
	}

	out := &sns.PublishBatchOutput{Failed: []sns.BatchResultErrorEntry{}, Successful: []sns.PublishBatchResultEntry{}}
	var messages []topic.Message
	for i := range in.Entries {
		entry := &in.Entries[i]
		attributes, err := readAttributes(c, entry.MessageAttributes, entryPath(i)+"messageAttributes")
		if err != nil {
			return compat.Result{}, err
		}

		m, err := newMessage(c, t.Topic, entry, attributes, nil)
		if err != nil {
			if t.Name.FIFO() {
				return compat.Result{}, err
			}
			e := translate(err)
			out.Failed = append(out.Failed, sns.BatchResultErrorEntry{
				ID:          entry.ID,
				Code:        &e.Kind.QueryCode,
				Message:     &e.Message,
				SenderFault: new(true),
			})
			continue
		}

		messages = append(messages, m)
		out.Successful = append(out.Successful, sns.PublishBatchResultEntry{ID: entry.ID})
	}
	if len(messages) == 0 {
		return compat.Result{Output: out}, nil
	}

	sent, err := t.Publish(ctx, messages, c.Receiver)
	if err != nil {
		return compat.Result{}, err
	}

	for i, one := range sent {
		out.Successful[i].MessageID = new(one.ID.String())
		out.Successful[i].SequenceNumber = sequenceNumber(t.Topic, one)
	}
	return compat.Result{Output: out}, nil
}

// entryPath returns the prefix that identifies a batch entry's members in validation errors.
func entryPath(index int) string {
	return fmt.Sprintf("publishBatchRequestEntries.%d.member.", index+1)
}

// checkEntries validates a batch's number of entries, required members, entry IDs and total size.
func checkEntries(entries []sns.PublishBatchRequestEntry, maxBytes int) error {
	switch {
	case len(entries) == 0:
		return sns.EmptyBatchRequest.New("")
	case len(entries) > maxBatchEntries:
		return sns.TooManyEntriesInBatchRequest.New("")
	}

	ids := map[string]bool{}
	for i, entry := range entries {
		switch {
		case entry.ID == nil:
			return sns.Missing(entryPath(i) + "id")
		case entry.Message == nil:
			return sns.Missing(entryPath(i) + "message")
		case ids[*entry.ID]:
			return sns.BatchEntryIDsNotDistinct.New("")
		}
		ids[*entry.ID] = true
	}

	bytes := 0
	for _, entry := range entries {
		switch {
		case len(*entry.ID) > maxEntryID:
			return sns.InvalidBatchEntryID.New("The Id of a batch entry in the batch request is too long: " + clip(*entry.ID))
		case !compat.IsIdentifier(*entry.ID):
			return sns.InvalidBatchEntryID.New("The Id of a batch entry in the batch request contains an impermissible character: " + *entry.ID)
		}
		bytes += compat.MessageSize(entry.Message, entry.MessageAttributes)
	}
	if bytes > maxBytes {
		return sns.BatchRequestTooLong.New("")
	}
	return nil
}
