package upstream

import (
	"encoding/binary"
	"slices"
	"time"

	"queues/engine"
)

// pulledKind is the kind of the record that has a queue's [pulledIDs].
const pulledKind = engine.UpstreamPulledRecord

// These limits remove the IDs that a crash leaves in the record.
const (
	maxPulledIDs = 4000
	// maxPulledAge is the longest retention of SQS.
	maxPulledAge = 14 * 24 * time.Hour
)

// pulledID identifies a message that was committed locally and may still exist upstream.
type pulledID struct {
	id engine.MessageID
	at time.Time
}

// pulledIDs lists pulled messages in commit order.
type pulledIDs []pulledID

// pulledIDBytes is the encoded size of a pulledID: the message ID followed by Unix milliseconds.
const pulledIDBytes = len(engine.MessageID{}) + 8

func decodePulledIDs(value []byte) pulledIDs {
	ids := make(pulledIDs, 0, len(value)/pulledIDBytes)
	for ; len(value) >= pulledIDBytes; value = value[pulledIDBytes:] {
		id := engine.MessageID(value)
		millis := int64(binary.BigEndian.Uint64(value[len(id):]))
		ids = append(ids, pulledID{id: id, at: time.UnixMilli(millis)})
	}
	return ids
}

func (ids pulledIDs) encode() []byte {
	value := make([]byte, 0, len(ids)*pulledIDBytes)
	for _, p := range ids {
		value = binary.BigEndian.AppendUint64(append(value, p.id[:]...), uint64(p.at.UnixMilli()))
	}
	return value
}

func (ids pulledIDs) has(id engine.MessageID) bool {
	return slices.ContainsFunc(ids, func(p pulledID) bool { return p.id == id })
}

// without removes the deleted IDs and the expired IDs in place, and returns the newest maxPulledIDs.
func (ids pulledIDs) without(deleted map[engine.MessageID]bool, now time.Time) pulledIDs {
	ids = slices.DeleteFunc(ids, func(p pulledID) bool { return deleted[p.id] || now.Sub(p.at) > maxPulledAge })
	return ids[max(0, len(ids)-maxPulledIDs):]
}
