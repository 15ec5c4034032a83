package cli

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"time"

	"queues/cmd/queues/cli/internal/adminclient"
	"queues/engine/base/system"
	"queues/gateway/admin/apitypes"
)

// exported describes a finished export.
type exported struct {
	// lines is the number of messages that were written.
	lines int64
	// until is the last sequence number that the export covers. Later messages are not in it.
	until string
}

// save exports the messages that match filter to a new file and syncs it. On failure it removes the file.
func (s *session) save(ctx context.Context, q *apitypes.QueueDetail, filter url.Values, path string) (saved exported, err error) {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return exported{}, err
	}
	defer func() {
		if closeErr := file.Close(); err == nil {
			err = closeErr
		}
		if err != nil {
			err = errors.Join(err, os.Remove(path))
		}
	}()
	if err := system.Restrict(path); err != nil {
		return exported{}, err
	}

	defer s.errOut.EndProgress()
	progress := func(lines int64) {
		s.errOut.Progress(lines, q.Messages(), "%s of %s saved.", number(lines), number(q.Messages()))
	}
	if saved, err = s.export(ctx, q.Name, filter, system.NewSyncingWriter(file), progress); err != nil {
		return exported{}, err
	}
	if saved.until == "" {
		return exported{}, errors.New("the export has no Queues-Until header; check whether a proxy removes it")
	}

	fileErr := file.Sync()
	directoryErr := system.SyncDirectory(filepath.Dir(path))
	return saved, errors.Join(fileErr, directoryErr)
}

// export writes the messages that a filter chooses, and calls progress with the lines so far.
func (s *session) export(ctx context.Context, queue string, filter url.Values, to io.Writer, progress func(int64)) (exported, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stall := time.AfterFunc(adminclient.CallTimeout, func() { cancel(errors.New("the server has stopped sending")) })
	defer stall.Stop()

	filter.Set("complete", "true")
	body, header, err := s.Open(ctx, http.MethodGet, queuePath(queue)+"/messages.jsonl", filter, nil)
	if err != nil {
		return exported{}, err
	}
	defer func() { _ = body.Close() }()

	var lines int64
	whole := true
	_, err = io.Copy(writerFunc(func(part []byte) (int, error) {
		stall.Reset(adminclient.CallTimeout)
		lines += int64(bytes.Count(part, []byte("\n")))
		whole = bytes.HasSuffix(part, []byte("\n"))
		progress(lines)
		return to.Write(part)
	}), body)
	endsMidLine := err == nil && !whole // a proxy can hide that the server cut the connection
	if endsMidLine || errors.Is(err, io.ErrUnexpectedEOF) {
		return exported{}, errors.New("the export was interrupted; see the server's log for the cause")
	}
	if err != nil {
		return exported{}, err
	}

	return exported{lines: lines, until: header.Get("Queues-Until")}, nil
}

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(p []byte) (int, error) { return f(p) }
