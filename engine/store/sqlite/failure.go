package sqlite

import (
	"log/slog"

	"queues/engine"
	"queues/engine/store/sqlite/internal/datafile"
	"queues/engine/store/sqlite/internal/sqlitedb"
)

// fail stops the store permanently after a fatal error, so that all later calls are rejected. It logs the
// first such error and passes it to OnFatal.
func (w *writer) fail(err error) {
	if w.fatal != nil {
		return
	}

	w.fatal = err
	var stopped error = &engine.Error{
		Code: engine.Unavailable,
		Text: "the disk failed and the store has stopped: check the disk, then restart the server",
		Err:  err,
	}
	w.store.failed.Store(&stopped)

	w.log.Error("the disk failed to make a write durable; the store has stopped, so check the disk and restart the server",
		slog.Any("error", err))
	if onFatal := w.store.options.OnFatal; onFatal != nil {
		go onFatal(err)
	}
}

// checkFiles returns an error if one of the store's files is missing or replaced. The
// store rejects new data until the same file is back.
func (s *Store) checkFiles() error {
	for _, check := range [...]func() error{s.file.CheckFilesExist, s.file.CheckLockFile} {
		if err := check(); err != nil {
			if s.lost.Swap(new(err)) == nil {
				s.log.Error("rejecting new data because a data file is missing", slog.String("dir", s.options.Dir), slog.Any("error", err))
			}
			return err
		}
	}

	if s.lost.Swap(nil) != nil {
		s.log.Info("the data files are back; accepting new data again", slog.String("dir", s.options.Dir))
	}
	return nil
}

// markIfUnwritable makes Status report a failed transaction, such as an I/O error or another program's lock.
// It ignores the fault of a single call, and a full disk, which ends when the reserve is refilled.
func (s *Store) markIfUnwritable(failure error) {
	if severityOf(failure) != sqlitedb.CallAtFault && !sqlitedb.IsDiskFull(failure) {
		s.unwritable.Store(new(unavailable(failure)))
	}
}

// markIfCorrupt marks the store unhealthy, and makes it reject new data until a restart, if err shows that a
// page is damaged. Such a page can block a whole queue. It ignores other errors.
func (s *Store) markIfCorrupt(err error) {
	if isCorruption(err) {
		s.hasDamagedPage.Store(true)
		s.markCorrupt(err)
	}
}

// adviceDrain tells the operator what to do about corruption that a running server has found.
const adviceDrain = "let consumers drain what they can before you stop the server, because it may not start again; then " + datafile.AdviceCorrupt

// markCorrupt records and logs the first corruption error, which makes health checks fail. The store keeps
// serving intact data.
func (s *Store) markCorrupt(err error) {
	var found error = &engine.Error{
		Code: engine.Unavailable,
		Text: "the data in " + s.options.Dir + " is corrupt: " + adviceDrain,
		Err:  err,
	}
	if s.corruption.CompareAndSwap(nil, &found) {
		const message = "the data is corrupt: " + adviceDrain
		s.log.Error(message, slog.String("dir", s.options.Dir), slog.Any("error", err))
	}
}

// noteCheckpoint makes Status report a failed checkpoint until a checkpoint succeeds. err is nil after a success.
// It ignores a full disk, which Status reports by itself.
func (w *writer) noteCheckpoint(err error) {
	if err == nil || sqlitedb.IsDiskFull(err) {
		w.store.checkpointErr.Store(nil)
		return
	}

	w.store.markIfCorrupt(err)
	w.checkpointFailedAt = w.latest.Load()
	w.store.checkpointErr.Store(new(error(&engine.Error{
		Code: engine.Unavailable,
		Text: "the data file cannot be written, so new data stays in the WAL, which keeps growing: check the disk",
		Err:  err,
	})))
}
