package admin

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strconv"
	"time"

	"queues/gateway"
	"queues/gateway/internal/jsonapi"
)

// The backup protocol. The response to a POST is the copy, with its length in a header
// and its hex hash in a trailer. A copy without the hash is incomplete.
const (
	BackupPath   = "/api/backup"
	BackupSize   = "Queues-Size"
	BackupSHA256 = "Queues-Sha256"
	// AppendSHA256 is a value of the request header BackupSHA256. It makes the hash follow the copy in the body,
	// because proxies such as nginx drop trailers.
	AppendSHA256 = "append"
	// BackupVerify is a query parameter. If it is "true", the server verifies the copy first, and sets the header
	// BackupVerified to "true" or "false". A copy that fails is still sent.
	BackupVerify   = "verify"
	BackupVerified = "Queues-Verified"
)

// backupChunkBytes is the size of each write. The write timeout applies to each
// chunk, because a stalled reader would keep the copy on disk.
const backupChunkBytes = 1 << 20

// Copy is a consistent snapshot of the database. The caller reads it once and closes it.
type Copy struct {
	io.ReadCloser
	// Size is its length in bytes.
	Size int64
	// VerifyErr is the reason why a verified copy cannot be restored, or nil.
	VerifyErr error
}

// writerFor returns the response writer for x. For a backup, which can take a long time, the writer fails
// as soon as the caller's token loses operator permission.
func (p *port) writerFor(x *gateway.Exchange) http.ResponseWriter {
	if x.Request.URL.Path != BackupPath || x.Caller.Identity() == nil {
		return x.Stream()
	}
	return operatorWriter{ResponseWriter: x.Stream(), exchange: x, port: p}
}

// operatorWriter checks the caller's token before each write.
type operatorWriter struct {
	http.ResponseWriter
	exchange *gateway.Exchange
	port     *port
}

func (w operatorWriter) Write(data []byte) (int, error) {
	if !w.exchange.Reidentify() {
		return 0, errors.New("the token is no longer accepted")
	}
	if err := w.port.options.AuthorizeOperate(w.exchange.Request.Context(), w.exchange.Caller.Identity(), w.exchange.Info()); err != nil {
		return 0, err
	}
	return w.ResponseWriter.Write(data)
}

// Unwrap returns the underlying response writer, so that [gateway.ExchangeOf] can find the request.
func (w operatorWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// backup audits the request, makes a backup of the SQLite database and streams it to the client. The
// client saves the file, because it may run as another user or on another machine. A failed transfer
// aborts the connection.
func (p *port) backup(w http.ResponseWriter, r *http.Request) {
	if err := checkBackupInput(gateway.ExchangeOf(w)); err != nil {
		errorResponse(http.StatusBadRequest, "No backup was made, because a backup has no dry run, and takes no input except ?verify. "+err.Error()).ServeHTTP(w, r)
		return
	}

	rejection := gateway.ExchangeOf(w).AuditRead()
	if rejection != nil {
		p.rejectBackup(w, r, errors.New(rejection.Detail))
		return
	}

	take := p.options.Backup
	verifies := r.URL.Query().Get(BackupVerify) == "true" && p.options.VerifiedBackup != nil
	if verifies {
		take = p.options.VerifiedBackup
	}

	begun := time.Now()
	made, err := take(r.Context())
	if err != nil {
		p.rejectBackup(w, r, err)
		return
	}
	defer func() { _ = made.Close() }() // it was only read

	h := w.Header()
	h.Set("Content-Type", "application/vnd.sqlite3")
	h.Set("Content-Disposition", `attachment; filename="queues.db"`)
	h.Set("Cache-Control", "no-store")
	h.Set(BackupSize, strconv.FormatInt(made.Size, 10))
	h.Set("Trailer", BackupSHA256)
	h.Set("X-Accel-Buffering", "no") // nginx would write the copy to its own disk
	if verifies {
		h.Set(BackupVerified, strconv.FormatBool(made.VerifyErr == nil))
	}
	if made.VerifyErr != nil {
		p.options.Log.Warn("a backup failed", slog.Any("error", made.VerifyErr))
	}

	operator := ""
	if id := gateway.ExchangeOf(w).Caller.Identity(); id != nil {
		operator = id.ARN
	}

	// Even a part of the copy may hold messages.
	log := cmp.Or(p.options.ChangeLog, p.options.Log)
	if err := sendCopy(w, made, r.Header.Get(BackupSHA256) == AppendSHA256); err != nil {
		log.Warn("a backup was interrupted", slog.String("operator", operator), slog.Any("error", err))
		panic(http.ErrAbortHandler) // so that the client sees an incomplete copy
	}
	log.Info("a backup was made", slog.String("operator", operator), slog.Int64("bytes", made.Size), slog.Duration("took", time.Since(begun)))
}

// checkBackupInput rejects input that a backup would ignore, such as the dryRun of other writes.
func checkBackupInput(x *gateway.Exchange) error {
	for name := range x.Request.URL.Query() {
		if name != BackupVerify {
			return jsonapi.Invalid("The parameter %.100q is unknown.", name)
		}
	}
	return jsonapi.ReadBody(x, &struct{}{})
}

// sendCopy streams a backup to w, verifies its size, and sets the checksum trailer.
func sendCopy(w http.ResponseWriter, made Copy, appendsHash bool) error {
	hash := sha256.New()
	chunk := make([]byte, backupChunkBytes)
	for sent := int64(0); ; {
		n, err := io.ReadFull(made, chunk)
		switch {
		case errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF):
			if sent+int64(n) != made.Size {
				return fmt.Errorf("the copy has %d bytes, not %d", sent+int64(n), made.Size)
			}
		case err != nil:
			return err
		}

		hash.Write(chunk[:n])
		if _, err := w.Write(chunk[:n]); err != nil {
			return err
		}

		sent += int64(n)
		if n < len(chunk) {
			break
		}
	}

	sum := hex.EncodeToString(hash.Sum(nil))
	if appendsHash {
		if _, err := io.WriteString(w, sum); err != nil {
			return err
		}
	}
	w.Header().Set(BackupSHA256, sum)
	return nil
}

// rejectBackup writes the error response for a backup that could not be started.
func (p *port) rejectBackup(w http.ResponseWriter, r *http.Request, err error) {
	if errors.Is(err, context.Canceled) {
		return // the client is gone
	}
	if errors.Is(err, errors.ErrUnsupported) { // trying again will not help
		errorResponse(http.StatusNotImplemented, err.Error()).ServeHTTP(w, r)
		return
	}
	p.options.Log.Warn("a backup failed", slog.Any("error", err))
	errorResponse(http.StatusServiceUnavailable, err.Error()).ServeHTTP(w, r)
}
