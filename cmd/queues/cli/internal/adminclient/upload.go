package adminclient

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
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

// Upload posts the bytes of one message, and decodes the JSON response into response.
// length is zero if it is unknown. The body cannot be read again, so Upload never retries.
func (c *Client) Upload(ctx context.Context, path string, query url.Values, body io.Reader, length int64, attributes map[string]string, response any) error {
	r, err := c.Open(ctx, http.MethodPost, path, query, &upload{Reader: body, length: length, attributes: attributes})
	if err != nil {
		return err
	}
	defer func() { _ = r.Close() }()
	if err := json.NewDecoder(io.LimitReader(r, maxResponseBytes)).Decode(response); err != nil {
		return fmt.Errorf("%w at %s any more: %w", errNoResponse, c.address, err)
	}
	return nil
}
