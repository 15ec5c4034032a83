package sqlite

import (
	"context"
	"errors"
)

// Secret returns the 32 random bytes made with the store.
func (s *Store) Secret() [32]byte { return s.file.Secret }

// Health performs a write and returns its error. It also fails if the data is
// known to be damaged or a file is missing.
func (s *Store) Health(ctx context.Context) error {
	if err := s.enter(ctx); err != nil {
		return err
	}
	defer s.calls.Done()
	if err := s.damaged.Load(); err != nil {
		return *err
	}
	if err := s.checkFiles(); err != nil {
		return err
	}
	return s.do(ctx, &request{name: "a health check", run: func(t *tx) error {
		// The check's small write may fit where a message would not.
		if err := t.room(); err != nil {
			return err
		}
		t.writes++
		return t.begin()
	}})
}

// Close finishes the accepted calls, refuses new ones with Closed and releases
// the data.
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
