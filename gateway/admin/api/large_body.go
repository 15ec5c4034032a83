package api

import (
	"encoding/hex"
	"io"
	"strconv"
	"strings"

	"queues/engine"
	"queues/gateway/admin/apitypes"
	"queues/gateway/internal/jsonapi"
)

func largeBodyOf(b *engine.LargeBody) *apitypes.LargeBody {
	if b == nil {
		return nil
	}
	return &apitypes.LargeBody{Size: b.Bytes, SHA256: hex.EncodeToString([]byte(b.Digest)), Text: b.Text}
}

// firstBytes is the length of the preview of a binary body.
const firstBytes = 256

// previewLarge returns the beginning of a message's separately stored large body, as text or as bytes.
// Both results are empty if the message has no large body or the body cannot be read.
func previewLarge(r *request, g engine.Grant, m *engine.Peeked) (text string, binary []byte) {
	if m.Large == nil {
		return "", nil
	}

	body, err := g.PeekedBody(m)
	if err != nil {
		return "", nil
	}

	start, _ := body.ReadPrefix(r.ctx, previewBytes) // the other details are still useful if this fails
	if m.Large.Text {
		return strings.ToValidUTF8(start, ""), nil
	}
	return "", []byte(start[:min(len(start), firstBytes)])
}

// downloadLarge streams a message's separately stored large body to the client as a file download. It
// releases the request's concurrency slot before the transfer.
func downloadLarge(r *request, g engine.Grant, m *engine.Peeked) error {
	body, err := g.PeekedBody(m)
	if err != nil {
		return err
	}
	if rejection := r.exchange.BeginTransfer(body.Bytes); rejection != nil {
		return jsonapi.FromRejection(rejection)
	}
	r.release()

	name := m.ID.String() + ".bin"
	if m.Large.Text {
		name = m.ID.String() + ".txt"
	}
	return r.exchange.Download(func() int {
		r.exchange.SetHeader("Content-Length", strconv.FormatInt(body.Bytes, 10))
		r.beginFile("application/octet-stream", name)
		return r.status
	}, func(w io.Writer) error { return copyBody(r, g, body, w) })
}

// copyBody streams a large body to w. That can take a long time, so it checks the caller's permission
// again before each chunk.
func copyBody(r *request, g engine.Grant, body *engine.Body, w io.Writer) error {
	checked := writerFunc(func(chunk []byte) (int, error) {
		if err := r.reauthorizePeek(g); err != nil {
			return 0, err
		}
		return w.Write(chunk)
	})
	return body.Copy(r.ctx, checked, 0, body.Bytes)
}
