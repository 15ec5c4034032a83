package storetest

import (
	"slices"
	"time"

	"queues/engine"
)

// modelAttempt is a receive that can be repeated.
type modelAttempt struct {
	// at is when it was made.
	at      time.Time
	members []modelMember
}

// modelMember is one delivery of a receive that can be repeated.
type modelMember struct {
	arrival  uint64
	delivery uint64
}

// repeated returns the messages of an earlier receive with the same attempt ID
// when all of them are in flight and untouched, or nil if there is none.
func (q *modelQueue) repeated(id string, now time.Time) []*modelMessage {
	attempt := q.attempts[id]
	if id == "" || q.Kind != engine.FIFO || now.Sub(attempt.at) >= engine.AttemptWindow {
		return nil
	}
	var all []*modelMessage
	for _, member := range attempt.members {
		msg := q.find(member.arrival, now)
		if msg == nil || msg.place != inFlight || msg.delivery != member.delivery || msg.touched {
			return nil
		}
		all = append(all, msg)
	}
	return all
}

// isAttemptChanged reports whether a message of an earlier receive with the same attempt ID is gone or was touched.
func (q *modelQueue) isAttemptChanged(id string, now time.Time) bool {
	attempt := q.attempts[id]
	return now.Sub(attempt.at) < engine.AttemptWindow && slices.ContainsFunc(attempt.members, func(member modelMember) bool {
		msg := q.find(member.arrival, now)
		return msg == nil || msg.delivery == member.delivery && msg.touched
	})
}

// remember makes a receive that returned messages repeatable.
func (q *modelQueue) remember(id string, received []*modelMessage, now time.Time) {
	if id == "" || q.Kind != engine.FIFO || len(received) == 0 {
		return
	}
	attempt := modelAttempt{at: now}
	for _, msg := range received {
		attempt.members = append(attempt.members, modelMember{msg.arrival, msg.delivery})
	}
	q.attempts[id] = attempt
}
