package sqlite

import (
	"context"
	"errors"
)

// Secret returns the 32 random bytes made with the store.
func (s *Store) Secret() [32]byte { return s.file.Secret }

// Health is nil when a write succeeds: it makes one. It is not while the data
// is known to be damaged, or when one of its files is no longer where it was.
func (s *Store) Health(ctx context.Context) error {
	if err := s.enter(ctx); err != nil {
		return err
	}
	defer s.calls.Done()
	if err := s.hurt.Load(); err != nil {
		return *err
	}
	if err := s.look(); err != nil {
		return err
	}
	return s.do(ctx, &request{name: "a health check", run: func(t *tx) error {
		// What little a check writes may find room where a message does not.
		if err := t.room(); err != nil {
			return err
		}
		t.writes++
		return t.begin()
	}})
}

// Close finishes what was handed over, refuses everything else with Closed and
// releases the data.
func (s *Store) Close() error { return s.close() }

func (s *Store) closeAll() error {
	s.mu.Lock()
	s.closing = true
	s.mu.Unlock()
	s.calls.Wait()
	s.writer.inbox.Close(errClosed())
	<-s.writer.stopped
	err := errors.Join(s.writer.copier.stop(), s.readers.close())
	s.writer.collectRound()
	if s.writer.fatal != nil {
		return errors.Join(err, s.file.Abandon())
	}
	return errors.Join(err, s.file.Close())
}
