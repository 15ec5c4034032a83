package rest

import (
	"cmp"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"

	"queues/engine"
	"queues/gateway/internal/jsonapi"
)

// handleHeader carries the receipt handle. It is a header because proxies log URLs.
const handleHeader = "Queues-Receipt-Handle"

// streamed is the result of an operation that has written its own response.
type streamed struct{}

// fetchBody streams the body of the delivery that a receipt handle names.
func (api *API) fetchBody(r *request) (any, error) {
	x := r.exchange
	body, err := api.openBody(r)
	if err != nil {
		return nil, goneAsStale(err)
	}

	tag := `"` + hex.EncodeToString([]byte(body.Digest)) + `"`
	status := http.StatusOK
	from, to, ranged := parseRange(x.Request.Header.Get("Range"), body.Bytes)
	switch {
	case !ranged || cmp.Or(x.Request.Header.Get("If-Range"), tag) != tag:
		from = 0
		to = body.Bytes
	case from >= to:
		x.SetHeader("Content-Range", fmt.Sprintf("bytes */%d", body.Bytes))
		return nil, jsonapi.Errorf(http.StatusRequestedRangeNotSatisfiable, "invalid_range", "The body has %d bytes.", body.Bytes)
	default:
		status = http.StatusPartialContent
	}

	return streamed{}, goneAsStale(x.Download(func() int {
		setHeaders(x)
		x.ExposeHeaders("Queues-Request-Id, Content-Range, ETag, Repr-Digest")

		x.SetHeader("Content-Type", "application/octet-stream")
		x.SetHeader("X-Content-Type-Options", "nosniff")
		x.SetHeader("Content-Length", strconv.FormatInt(to-from, 10))
		x.SetHeader("Accept-Ranges", "bytes")
		x.SetHeader("Etag", tag)
		x.SetHeader("Repr-Digest", "sha-256=:"+base64.StdEncoding.EncodeToString([]byte(body.Digest))+":")
		if status == http.StatusPartialContent {
			x.SetHeader("Content-Range", fmt.Sprintf("bytes %d-%d/%d", from, to-1, body.Bytes))
		}
		return status
	}, func(w io.Writer) error { return body.Copy(r.ctx, w, from, to) }))
}

func (api *API) openBody(r *request) (*engine.Body, error) {
	handle := r.exchange.Request.Header.Get(handleHeader)
	if handle == "" {
		return nil, jsonapi.Invalid("Send the receipt handle in the header %s.", handleHeader)
	}

	// Throttling comes before the error, so that it also limits attempts with forged handles.
	g, err := r.engine.OpenHandle(r.ctx, r.who, engine.ActionFetch, handle)
	forged := engine.HasCode(err, engine.UnknownReceipt)
	r.exchange.Entry.HasReceipt = !forged
	if throttled := api.throttleLive(r, forged); throttled != nil {
		return nil, throttled
	}
	if err != nil {
		return nil, err
	}

	r.queue = g.Queue // for the log
	if rejection := r.exchange.BeginTransfer(-1); rejection != nil {
		return nil, jsonapi.FromRejection(rejection)
	}
	return g.ReceivedBody(r.ctx, handle)
}

// goneAsStale converts QueueNotFound and BodyGone to MessageGone, which clients see as a stale receipt
// handle. Other errors are returned unchanged.
func goneAsStale(err error) error {
	if engine.HasCode(err, engine.QueueNotFound) || engine.HasCode(err, engine.BodyGone) {
		return &engine.Error{Code: engine.MessageGone, Text: "the message is gone", Err: err}
	}
	return err
}

// parseRange returns the byte range [from, to) that a Range header selects in a body of the given size.
// The range is empty if it lies outside the body. ok is false for a malformed header, other units or
// multiple ranges, which HTTP allows a server to ignore.
func parseRange(header string, size int64) (from, to int64, ok bool) {
	spec, isBytes := strings.CutPrefix(header, "bytes=")
	firstText, lastText, isRange := strings.Cut(spec, "-")
	if !isBytes || !isRange {
		return 0, 0, false
	}

	if firstText == "" { // a suffix range
		length, err := strconv.ParseUint(lastText, 10, 63)
		if err != nil {
			return 0, 0, false
		}
		return max(0, size-int64(length)), size, true
	}

	first, err := strconv.ParseUint(firstText, 10, 63)
	if err != nil {
		return 0, 0, false
	}
	if lastText == "" {
		return min(int64(first), size), size, true
	}

	last, err := strconv.ParseUint(lastText, 10, 63)
	if err != nil || last < first {
		return 0, 0, false
	}
	return min(int64(first), size), min(int64(last), size-1) + 1, true
}
