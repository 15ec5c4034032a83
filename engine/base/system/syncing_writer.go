package system

import "io"

// MaxUnsyncedBytes is how much of a large file to write between syncs. A disk writes that much in a
// few milliseconds.
const MaxUnsyncedBytes = 4 << 20

// WriteSyncer is the part of [os.File] that [NewSyncingWriter] needs.
type WriteSyncer interface {
	io.Writer
	Sync() error
}

// NewSyncingWriter returns a writer that syncs the file after every 4 MiB. A failed sync fails the
// write. The caller must still sync the file after the last write.
//
// Use it for large files that may share a disk with a running server. A single sync at the end
// would queue the whole file on the disk at once, and the server's commits would wait behind it.
func NewSyncingWriter(file WriteSyncer) io.Writer { return &syncingWriter{file: file} }

type syncingWriter struct {
	file          WriteSyncer
	unsyncedBytes int
}

func (w *syncingWriter) Write(p []byte) (written int, err error) {
	for len(p) > 0 {
		n, err := w.file.Write(p[:min(len(p), MaxUnsyncedBytes-w.unsyncedBytes)])
		p = p[n:]
		written += n // a failed write may be partial
		w.unsyncedBytes += n
		if err != nil {
			return written, err
		}

		if w.unsyncedBytes == MaxUnsyncedBytes {
			w.unsyncedBytes = 0
			if err := w.file.Sync(); err != nil {
				return written, err
			}
		}
	}
	return written, nil
}
