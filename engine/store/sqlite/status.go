package sqlite

import (
	"cmp"
	"os"
	"time"

	"queues/engine"
)

// Status returns the store's sizes and known trouble. Unlike Health it writes nothing
// and never waits for the writer.
func (s *Store) Status() engine.StoreStatus {
	status := engine.StoreStatus{DataBytes: -1, WALBytes: s.file.WALSize(), FreeBytes: s.file.FreeSpace()}
	if info, err := os.Stat(s.file.Path()); err == nil {
		status.DataBytes = info.Size()
	}
	if err := cmp.Or(s.failed.Load(), s.damaged.Load(), s.lost.Load()); err != nil {
		status.Err = *err
	} else if s.scarce.Load() {
		status.Err = engine.ErrDiskFull
	}
	return status
}

// beginSync notes that the transaction is about to be made durable.
func (w *writer) beginSync() {
	if w.store.o.OnCommit != nil {
		w.syncBegan = time.Now() //nolint:forbidigo // times the disk, not a message
	}
}

// reportCommit reports a transaction that has just ended.
func (w *writer) reportCommit(t *tx, requests int, failure error) {
	switch tell := w.store.o.OnCommit; {
	case tell == nil:
	case failure != nil:
		tell(engine.Commit{Requests: requests, Failed: true})
	case t.begun && t.writes > 0:
		tell(engine.Commit{Requests: requests, Sync: time.Since(w.syncBegan)}) //nolint:forbidigo // as in beginSync
	}
}
