package triage

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"time"

	"github.com/google/uuid"

	"queues/engine"
)

const recordKind = engine.TriageTaskRecord

// maxTasks is the number of tasks that are stored. Record keys range from 0 to maxTasks-1, so concurrent
// nodes cannot exceed the limit. A new task replaces the oldest finished task.
const maxTasks = 64

// maxRunning bounds the running tasks of one account.
const maxRunning = 8

// record is a task as it is stored.
type record struct {
	Task
	QueueID uuid.UUID `json:"queue_id"`
	// Starter is the ID of the principal that started the task. CanReadContent is true if it was allowed to
	// read bodies.
	Starter        string `json:"starter"`
	CanReadContent bool   `json:"can_read_content"`
	// Required is the number of messages that a replay must move, or else it fails. It is zero for other tasks.
	Required int64 `json:"required,omitempty"`
	// Due is when the rate allows the next step.
	Due   time.Time `json:"due"`
	Trial trial     `json:"trial,omitzero"`

	key     string
	version int64
	// unreadable says why the record cannot be decoded.
	unreadable error
}

// taskRecords are the stored tasks. An unreadable record is decoded as a failed task without a namespace,
// so it is never listed and its key is eventually reused.
var taskRecords = engine.Records[record]{
	Kind: recordKind,
	Decode: func(stored engine.Record) record {
		r, err := decodeRecord(stored)
		if err != nil {
			return record{
				Task:       Task{State: Failed},
				key:        stored.Key,
				version:    stored.Version,
				unreadable: err,
			}
		}
		return r
	},
}

func encode(v any) []byte {
	text, err := json.Marshal(v)
	if err != nil {
		// Callers pass only plain data, which always encodes.
		panic(err)
	}
	return text
}

// value encodes the record. A task that has ended no longer needs its filter and its new values, which quote messages.
func (r record) value() []byte {
	if r.State != Running {
		r.Task = r.redacted()
	}
	return encode(r)
}

func decodeRecord(stored engine.Record) (record, error) {
	const invalid = "the record %s/%s is not a valid task"
	r := record{key: stored.Key, version: stored.Version}
	if err := json.Unmarshal(stored.Value, &r); err != nil {
		return record{}, fmt.Errorf(invalid, recordKind, stored.Key)
	}

	complete := r.LeftOut != nil && r.BlockedGroups != nil && !r.Due.IsZero()
	knownKind := r.Kind == Redrive || r.Kind == Delete
	if !complete || !knownKind {
		return record{}, fmt.Errorf(invalid, recordKind, stored.Key)
	}
	return r, nil
}

// load returns all tasks, the oldest first.
func (s *Service) load(ctx context.Context) ([]record, error) {
	all, err := taskRecords.List(ctx, s.engine)
	if err != nil {
		return nil, err
	}

	for _, r := range all {
		if r.unreadable == nil {
			continue
		}
		logged, _ := s.unreadable.Swap(r.key, r.version)
		if logged != r.version {
			s.log.Warn("a task cannot be read and is skipped; its remaining messages stay where they are", slog.Any("error", r.unreadable))
		}
	}

	slices.SortStableFunc(all, func(a, b record) int { return a.Started.Compare(b.Started) })
	return all, nil
}

// ScrubTasks removes the filters and new values that an older release has left in the records of ended tasks. It
// returns the queues of the running tasks for whose filter or new values, as JSON, quotes is true.
func (s *Service) ScrubTasks(ctx context.Context, quotes func(string) bool) (running []engine.QueueName, _ error) {
	all, err := s.load(ctx)
	if err != nil {
		return nil, err
	}

	for _, r := range all {
		if r.State == Running && quotes(string(encode([]any{r.Filter.Text, r.Filter.Where, r.Filter.Errors, r.Set}))) {
			running = append(running, r.Queue)
		}
		if bytes.Equal(r.value(), encode(r)) {
			continue
		}
		if err := s.put(ctx, &r); err != nil && !engine.HasCode(err, engine.RecordChanged) { // any other write scrubs it too
			return nil, err
		}
	}
	return running, nil
}

var (
	errNoTask = &engine.Error{Code: engine.MoveNotFound, Text: "there is no such task"}
	errEnded  = &engine.Error{Code: engine.MoveEnded, Text: "the task has ended"}
)

func (s *Service) find(ctx context.Context, id string) (record, error) {
	all, err := s.load(ctx)
	if err != nil {
		return record{}, err
	}
	if i := slices.IndexFunc(all, func(r record) bool { return r.ID == id }); i >= 0 {
		return all[i], nil
	}
	return record{}, errNoTask
}

// put stores a task's record and updates r.version. If the store is unavailable, it writes a canceled task
// or a deletion as part of an empty message edit instead, which the store accepts even on a full disk.
func (s *Service) put(ctx context.Context, r *record) error {
	stored := engine.Record{Kind: recordKind, Key: r.key, Version: r.version, Value: r.value()}
	res, err := s.engine.PutRecord(ctx, stored)
	r.version = res.Version // zero after an error
	if !engine.HasCode(err, engine.Unavailable) || (r.State != Cancelled && r.Kind != Delete) {
		return err
	}

	g, err := s.engine.Reopen(ctx, engine.ActionEdit, r.Queue, engine.QueueID(r.QueueID))
	if err != nil {
		return err
	}

	edited, err := g.Edit(ctx, engine.EditParams{Record: &stored, RecordValue: func([]engine.Edited) []byte { return stored.Value }})
	r.version = edited.Record.Version // zero after an error
	return err
}

// insert stores a new task, or returns MoveInProgress or ErrTooManyTasks. Concurrent inserts choose the
// same key, so the loser retries and checks the limits again.
func (s *Service) insert(ctx context.Context, r *record) error {
	for {
		all, err := s.load(ctx)
		if err != nil {
			return err
		}

		running := 0
		for _, other := range all {
			if other.State != Running || other.Queue.Account != r.Queue.Account {
				continue
			}
			running++
			if other.QueueID == r.QueueID {
				return &engine.Error{Code: engine.MoveInProgress, Text: "the queue has a task that is still running"}
			}
		}

		ended := slices.IndexFunc(all, func(other record) bool { return other.State != Running })
		switch {
		case running >= maxRunning, len(all) >= maxTasks && ended < 0:
			return ErrTooManyTasks
		case len(all) >= maxTasks:
			r.key = all[ended].key
			r.version = all[ended].version
		default:
			r.key = freeKey(all)
			r.version = 0
		}

		if err := s.put(ctx, r); !engine.HasCode(err, engine.RecordChanged) {
			return err
		}
	}
}

// freeKey returns the lowest key that no task has.
func freeKey(all []record) string {
	for n := 0; ; n++ {
		key := strconv.Itoa(n)
		if !slices.ContainsFunc(all, func(r record) bool { return r.key == key }) {
			return key
		}
	}
}
