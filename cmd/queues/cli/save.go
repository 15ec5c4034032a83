package cli

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"queues/cmd/queues/backup"
	"queues/cmd/queues/cli/internal/adminclient"
	"queues/engine/base/shell"
	"queues/engine/base/system"
	"queues/gateway/admin/apitypes"
)

// exported describes a finished export.
type exported struct {
	// lines is the number of messages that were written.
	lines int64
	// until is the last sequence number that the export covers. Later messages are not in it. It is empty for a pattern.
	until string
}

// saveRequest selects the messages to write to a file.
type saveRequest struct {
	// queues is the name of a queue, or a pattern. For a pattern, each line names its queue, and the file omits the
	// queues that the caller may not read.
	queues string
	filter url.Values
	path   string
	// expected is the approximate number of messages, for the progress bar.
	expected int64
	// searchTime is how long a search with the same filter took, if there was one. The server sends nothing while it
	// finds no match.
	searchTime time.Duration
	// allowsUnreadable saves a line without content for a message that cannot be read, instead of failing. Never set
	// it before a deletion.
	allowsUnreadable bool
}

// saveMessages exports messages to a new file.
func (s *session) saveMessages(ctx context.Context, request saveRequest) (saved exported, _ error) {
	if _, err := os.Lstat(request.path); err == nil {
		return exported{}, fmt.Errorf("cannot create %s: file exists; choose another name, or remove the file", request.path)
	}

	defer s.errOut.EndProgress()
	progress := func(lines int64) {
		s.errOut.Progress(lines, request.expected, "%s of %s saved.", number(lines), number(max(lines, request.expected)))
	}

	err := createWhole(request.path, "queues-save-*.partial", func(file io.Writer) (err error) {
		if saved, err = s.export(ctx, request, file, progress); err != nil {
			return err
		}
		return require(saved.until != "" || apitypes.IsPattern(request.queues), "the export has no Queues-Until header; check whether a proxy removes it")
	})
	return saved, err
}

// createWhole creates a private file that gets its name only when it is complete and synced, so that a killed command
// leaves nothing that looks complete. Until then, its name follows the pattern partial.
func createWhole(path, partial string, write func(io.Writer) error) (err error) {
	file, err := os.CreateTemp(filepath.Dir(path), partial)
	if err != nil {
		return fmt.Errorf("cannot create %s; check that its directory exists and is writable: %w", path, err)
	}
	defer func() { err = errors.Join(err, os.Remove(file.Name())) }()
	defer func() { _ = file.Close() }()

	if err := system.Restrict(file.Name()); err != nil {
		return err
	}
	if err := write(system.NewSyncingWriter(file)); err != nil {
		return err
	}

	syncErr := file.Sync()
	closeErr := file.Close()
	if err := errors.Join(syncErr, closeErr); err != nil {
		return err
	}
	return backup.Install(file.Name(), path)
}

// loadAdvice returns the sentence with the command that loads a saved file into the queues that it came from. The
// messages of an archive came from its sources.
func (s *session) loadAdvice(ctx context.Context, f Flags, queues, path string) string {
	purpose := "load the file"
	var q apitypes.QueueDetail
	if apitypes.IsPattern(queues) {
		queues = apitypes.OwnQueues
	} else if s.Get(ctx, queuePath(queues), nil, &q) == nil && q.IsArchive {
		purpose = "send the messages to their source queues"
		queues = apitypes.OwnQueues
	}
	if strings.HasPrefix(path, "-") {
		path = "./" + path
	}

	// The file may be loaded in another shell, whose profile chooses another region.
	f.Region = cmp.Or(f.Region, s.describe(ctx).Region)
	flags := f.namespaceFlags()
	if f.Server != "127.0.0.1:9325" {
		flags += " --server " + shell.Quote(f.Server)
	}
	return fmt.Sprintf(`To %s, run "queues send %s --from %s%s".`, purpose, shell.Quote(queues), shell.Quote(path), flags)
}

// export writes the messages that a request selects, and calls progress with the lines so far.
func (s *session) export(ctx context.Context, request saveRequest, to io.Writer, progress func(int64)) (exported, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	patience := adminclient.CallTimeout + 2*request.searchTime
	stall := time.AfterFunc(patience, func() { cancel(errors.New("the server has stopped sending")) })
	defer stall.Stop()

	path := queuePath(request.queues) + "/messages.jsonl"
	query := url.Values{"complete": {strconv.FormatBool(!request.allowsUnreadable)}}
	maps.Copy(query, request.filter)
	if apitypes.IsPattern(request.queues) {
		path = "/messages.jsonl"
		query.Set("queues", request.queues)
	}

	body, header, err := s.Open(ctx, http.MethodGet, path, query, nil)
	if err != nil {
		return exported{}, err
	}
	defer func() { _ = body.Close() }()

	var lines int64
	whole := true
	_, err = io.Copy(writerFunc(func(part []byte) (int, error) {
		stall.Reset(patience)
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
