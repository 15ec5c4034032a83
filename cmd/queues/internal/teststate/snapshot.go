package teststate

import (
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"

	"queues/compat"
	"queues/engine"
	"queues/engine/alarm"
	"queues/engine/consumer/subscription"
	"queues/engine/store/encryption"
	"queues/engine/store/sqlite"
	"queues/engine/topic"
	"queues/engine/upstream"
	"queues/gateway"
	"queues/gateway/admin/apitypes"
	"queues/gateway/admin/testbench"
)

// Save keeps the present state under a name.
func (s *State) Save(ctx context.Context, name string) (testbench.Snapshot, error) {
	saved, err := s.catalog.put(name, func() (*sqlite.Snapshot, error) { return s.Embedded.Snapshot(ctx) })
	if errors.Is(err, sqlite.ErrSnapshotSize) {
		err = &apitypes.Error{Status: http.StatusRequestEntityTooLarge, Code: "too_large", Message: "Nothing was saved: " + err.Error() + "."}
	}
	return saved, err
}

// Restore makes a snapshot the present state, and then applies the queues file as a start does.
func (s *State) Restore(ctx context.Context, name string) (testbench.Snapshot, error) {
	snap, err := s.catalog.get(name)
	if err != nil {
		return testbench.Snapshot{}, err
	}
	s.changing.Lock()
	defer s.changing.Unlock()
	ctx, cancel := engine.Detach(ctx)
	defer cancel()
	defer s.wake()
	replace := func(store engine.Store) (gone []engine.QueueID, err error) {
		before, err := store.Stats(ctx, engine.StatsParams{})
		if err != nil {
			return nil, err
		}
		restored := *snap
		if restored.Records, err = upstream.KeepCurrent(ctx, store, snap.Records); err != nil {
			return nil, err
		}
		if err := s.Encrypted.Replace(ctx, func() error { return s.Embedded.Replace(ctx, &restored) }); err != nil {
			return nil, err
		}
		for _, q := range before.Queues {
			gone = append(gone, q.Queue.ID)
		}
		return gone, nil
	}
	err = s.Topics.Suspend(ctx, func() error {
		return s.Subscriptions.Suspend(ctx, func() error { return s.Recent.Rewrite(replace) })
	})
	if err == nil && s.File != nil {
		err = s.applyFile()
	}
	return describe(name, snap), err
}

// Export returns a function that writes a snapshot as a file. Its gzip has the checksum.
func (s *State) Export(name string) (func(io.Writer) error, error) {
	snap, err := s.catalog.get(name)
	if err != nil {
		return nil, err
	}
	records, err := s.Encrypted.OpenSubscriptions(snap.Records)
	if err != nil {
		return nil, err
	}
	safe := *snap
	safe.Records = portable(records)
	return func(w io.Writer) error {
		z := gzip.NewWriter(w)
		return errors.Join(safe.Encode(z), z.Close())
	}, nil
}

// Import checks a file and keeps it under a name.
func (s *State) Import(ctx context.Context, name string, file io.Reader) (testbench.Snapshot, error) {
	return s.catalog.put(name, func() (snap *sqlite.Snapshot, err error) {
		z, err := gzip.NewReader(file)
		if err == nil {
			snap, err = sqlite.DecodeSnapshot(ctx, z, checkQueue)
		}
		if err != nil { // quoted, since it may repeat the file's texts to a terminal
			text := fmt.Sprintf("The file is no usable snapshot, and nothing has changed: %.300q.", err)
			return nil, &apitypes.Error{Status: http.StatusBadRequest, Code: "invalid_snapshot", Message: text}
		}
		snap.Records = portable(snap.Records)
		return snap, nil
	})
}

// portable returns the records that a snapshot file may have.
func portable(records []engine.Record) []engine.Record {
	return append(subscription.Sanitize(records), encryption.DataKeys(records)...)
}

// checkQueue rejects a queue that no API would have made.
func checkQueue(q *engine.Queue) error {
	if alarm.IsOutbox(q) { // its messages reach nobody: a file has no channels
		return nil
	}
	if q.Name.Hidden() {
		return topic.CheckQueue(q)
	}
	values := compat.ValuesOf(&q.Settings)
	badValue := values.Check(q.Kind) != nil || q.Delay > q.MaxDelay()
	badRedrive := q.Redrive != nil && (q.Redrive.MaxReceives < 1 || q.Redrive.Target.Hidden())
	badRedriveAllow := q.RedriveAllow != nil && q.RedriveAllow.Who > engine.AllowListed
	switch {
	case q.ID == engine.QueueID{}, !compat.ValidName(q.Name.Name, q.Kind), !engine.IsAccount(q.Name.Account), !gateway.IsRegion(q.Name.Region):
		return fmt.Errorf("no queue can be named %v", q.Name)
	case badValue, badRedrive, badRedriveAllow:
		return fmt.Errorf("queue %s has a setting out of range", q.Name.Name)
	}
	return nil
}
