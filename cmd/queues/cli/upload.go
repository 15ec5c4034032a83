package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"

	"queues/gateway/admin/apitypes"
)

// upload is the body of a request that is not JSON.
type upload struct {
	io.Reader
	// length is zero if it is unknown.
	length     int64
	attributes map[string]string
}

// prepare lets the server refuse the request before its body is on the way.
func (u *upload) prepare(r *http.Request) {
	attributes, _ := json.Marshal(u.attributes) // strings always encode
	r.ContentLength = u.length
	r.Header.Set("Content-Type", "application/octet-stream")
	r.Header.Set("Queues-Attributes", string(attributes))
	r.Header.Set("Expect", "100-continue")
}

// stream sends one message of any size. The input cannot be read again, so it never retries.
func (s *sender) stream(ctx context.Context, in io.Reader, length int64) error {
	query := url.Values{"group": {s.Group}, "dedup": {s.Dedup}}
	if s.Delay != nil {
		query.Set("delay", strconv.Itoa(int(*s.Delay)))
	}
	answer, err := s.open(ctx, http.MethodPost, queuePath(s.Name)+"/messages.bytes", query, &upload{in, length, s.Attribute})
	if err != nil {
		return err
	}
	defer func() { _ = answer.Close() }()
	var result kept[apitypes.SendResult]
	if err := json.NewDecoder(io.LimitReader(answer, maxAnswer)).Decode(&result); err != nil {
		return fmt.Errorf("%w at %s any more: %w", errNoAnswer, s.address, err)
	}
	s.report(result)
	return nil
}
