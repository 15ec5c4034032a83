package api

import (
	"slices"
	"time"

	"queues/engine"
	"queues/engine/monitor"
	"queues/engine/monitor/diagnose"
)

// Queue is a row of the list of queues. Sent to Died count the last minute.
type Queue struct {
	Name              string  `json:"name"`
	Kind              string  `json:"kind"`
	OnHold            bool    `json:"on_hold"`
	IsDeadLetterQueue bool    `json:"is_dead_letter_queue"`
	Waiting           int64   `json:"waiting"`
	Delayed           int64   `json:"delayed"`
	InFlight          int64   `json:"in_flight"`
	Oldest            string  `json:"oldest,omitempty"`
	Sent              int64   `json:"sent"`
	Received          int64   `json:"received"`
	Deleted           int64   `json:"deleted"`
	Returned          int64   `json:"returned"`
	Died              int64   `json:"died"`
	DiedHour          int64   `json:"died_hour"`
	History           History `json:"history"`
	Pace              Pace    `json:"pace"`
	DeadLetters       *Target `json:"dead_letters,omitempty"`
	Notice            *Notice `json:"notice,omitempty"`
}

// History has series of 60 minutes. A series of zeros is empty.
type History struct {
	Waiting  []int64 `json:"waiting"`
	Sent     []int64 `json:"sent,omitzero"`
	InFlight []int64 `json:"in_flight,omitzero"`
	Deleted  []int64 `json:"deleted,omitzero"`
	Dead     []int64 `json:"dead,omitzero"`
	Arrived  []int64 `json:"arrived,omitzero"`
}

// Pace reports whether receivers keep up.
type Pace struct {
	State   diagnose.State `json:"state"`
	Text    string         `json:"text"`
	Growth  int64          `json:"growth,omitempty"`
	EmptyIn int64          `json:"empty_in,omitempty"`
}

// Target is where the dead letters of a queue go.
type Target struct {
	Queue       string `json:"queue"`
	MaxReceives int    `json:"max_receives"`
	Count       int64  `json:"count"`
	Missing     bool   `json:"missing,omitempty"`
}

var kindNames = [...]string{engine.Standard: "standard", engine.FIFO: "fifo"}

func (s *scene) row(q *monitor.Queue) Queue {
	return Queue{
		Name: q.Queue.Name.Name, Kind: kindNames[q.Queue.Kind], OnHold: q.Queue.OnHold, IsDeadLetterQueue: len(q.Sources) > 0,
		Waiting: q.Counts.Visible, Delayed: q.Counts.Delayed, InFlight: q.Counts.InFlight, Oldest: stamp(q.WaitsSince(s.view.Now)),
		Sent: q.Minute.Sent, Received: q.Minute.Received, Deleted: q.Minute.Deleted, Returned: q.Minute.Returned, Died: q.Minute.Dead,
		DiedHour: q.DeadHour, History: History{Waiting: s.series(q, monitor.Waiting)}, DeadLetters: s.target(q), Notice: s.noticeOf(q),
		Pace: Pace{q.Pace.State, q.Pace.String(), q.Pace.Growth, int64(q.Pace.EmptyIn / time.Second)},
	}
}

func (s *scene) series(q *monitor.Queue, f monitor.Figure) []int64 {
	values := make([]int64, engine.KeptMinutes)
	if q.Series(f, s.view.Now, values); slices.Max(values) == 0 {
		return []int64{}
	}
	return values
}

func (s *scene) target(q *monitor.Queue) *Target {
	r := q.Queue.Redrive
	if r == nil {
		return nil
	}
	target := s.view.Target(q)
	t := &Target{Queue: r.Target.Name, MaxReceives: r.MaxReceives, Missing: target == nil}
	if s.sees(target) {
		t.Count = target.Messages()
	}
	return t
}
