package adminclient

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"

	"queues/gateway/admin/apitypes"
)

// Load posts a part of a file of saved messages. It calls report with what the server has done, also before it
// returns an error. It retries if the server is busy, and calls query before each attempt. Canceling ctx does not
// interrupt an attempt, so the user always learns the outcome.
func (c *Client) Load(ctx context.Context, query func() url.Values, part []byte, report func(*apitypes.Loaded)) error {
	return retryWhileBusy(ctx, func() error {
		sending, cancel := context.WithTimeout(context.WithoutCancel(ctx), loadTimeout)
		defer cancel()
		return c.load(sending, query(), &upload{body: bytes.NewReader(part), length: int64(len(part))}, report)
	})
}

// loadTimeout allows for a part of many batches that each go to an upstream.
const loadTimeout = 10 * CallTimeout

// LoadStream is like [Client.Load] for a part that is too large for memory. It never retries, and ctx interrupts it.
func (c *Client) LoadStream(ctx context.Context, query url.Values, part io.Reader, report func(*apitypes.Loaded)) error {
	return c.load(ctx, query, &upload{body: part}, report)
}

func (c *Client) load(ctx context.Context, query url.Values, part *upload, report func(*apitypes.Loaded)) error {
	var loaded apitypes.Loaded
	body, _, err := c.Open(ctx, http.MethodPost, "/load", query, part)
	if err == nil {
		defer func() { _ = body.Close() }()
		if err = json.NewDecoder(io.LimitReader(body, maxResponseBytes)).Decode(&loaded); err != nil {
			err = c.incompleteResponse(err)
		}
	}

	e, isRefusal := errors.AsType[*Error](err)
	switch {
	case err == nil:
		report(&loaded)
	case isRefusal && e.loaded != nil:
		report(e.loaded)
	case query.Has("dryRun"):
	case mayHaveArrived(err) || errors.Is(err, context.Canceled):
		return unknownOutcomeError{fmt.Errorf("no response came from the server at %s%.0w", c.address, err)}
	}
	return err
}
