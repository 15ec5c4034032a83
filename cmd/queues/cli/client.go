package cli

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"syscall"
	"time"

	"queues/gateway/admin/apitypes"
)

const (
	// callTimeout is longer than the server lets any call wait.
	callTimeout = time.Minute
	// maxAnswer bounds an answer in bytes.
	maxAnswer = 64 << 20
	// Retries begin after firstRetry and slow down to lastRetry.
	firstRetry, lastRetry = 100 * time.Millisecond, 2 * time.Second
)

// refusedError is an error that the server has answered.
type refusedError struct {
	Code, Text string
	status     int
}

func (e *refusedError) Error() string {
	if e.Code == "" {
		return e.Text
	}
	return e.Text + " (" + e.Code + ")"
}

// statusOf returns the HTTP status of an error, or zero if there is none.
func statusOf(err error) int {
	if e, ok := errors.AsType[*refusedError](err); ok {
		return e.status
	}
	return 0
}

// codeOf returns the API's code of an error, or empty if there is none.
func codeOf(err error) string {
	if e, ok := errors.AsType[*refusedError](err); ok {
		return e.Code
	}
	return ""
}

// isBusy reports whether the server did nothing because it has too much to do. A full queue
// and a second purge have the status 429 too, but last longer than a command should wait.
func isBusy(err error) bool {
	switch codeOf(err) {
	case "overloaded":
		return true
	case "storage_limit", "purge_too_soon":
		return false
	}
	return statusOf(err) == http.StatusTooManyRequests
}

// isTemporary reports whether a retry may succeed.
func isTemporary(err error) bool {
	_, untrusted := errors.AsType[*tls.CertificateVerificationError](err)
	return errors.Is(err, errNoAnswer) && !untrusted || isBusy(err) || statusOf(err) > http.StatusInternalServerError
}

func queuePath(name string) string { return "/queues/" + url.PathEscape(name) }

// open makes a call and returns the body of its answer. Empty parameters are left out.
func (c *client) open(ctx context.Context, method, path string, query url.Values, body io.Reader) (io.ReadCloser, error) {
	all := url.Values{"in": {c.space}}
	maps.Copy(all, query)
	maps.DeleteFunc(all, func(_ string, values []string) bool { return slices.Equal(values, []string{""}) })
	resp, err := c.do(ctx, method, "/api"+path+"?"+all.Encode(), body)
	if err != nil {
		return nil, err
	}
	return resp.Body, nil
}

func (c *client) call(ctx context.Context, method, path string, query url.Values, body io.Reader, answer any) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	r, err := c.open(ctx, method, path, query, body)
	if err != nil {
		return err
	}
	defer func() { _ = r.Close() }()
	data, err := io.ReadAll(io.LimitReader(r, maxAnswer))
	if err != nil {
		return fmt.Errorf("%w at %s any more: %w", errNoAnswer, c.address, err)
	}
	if len(data) == 0 && method != http.MethodGet {
		return nil // 204
	}
	if err := json.Unmarshal(data, answer); err != nil {
		return fmt.Errorf("the server at %s is not an admin port of this version: %w", c.address, err)
	}
	return nil
}

func (c *client) get(ctx context.Context, path string, query url.Values, answer any) error {
	return c.call(ctx, http.MethodGet, path, query, nil, answer)
}

// send makes a call with a body of JSON, once.
func (c *client) send(ctx context.Context, method, path string, request, answer any) error {
	body, err := json.Marshal(request)
	if err != nil {
		return err
	}
	return c.call(ctx, method, path, nil, bytes.NewReader(body), answer)
}

// post retries only throttled calls, because after other errors the call may have taken
// effect. Ctrl-C waits for a running call, so the user sees its outcome.
func (c *client) post(ctx context.Context, path string, request, answer any) error {
	for wait := firstRetry; ctx.Err() == nil; wait *= 2 {
		err := c.send(context.WithoutCancel(ctx), http.MethodPost, path, request, answer)
		if _, untrusted := errors.AsType[*tls.CertificateVerificationError](err); errors.Is(err, errNoAnswer) && !untrusted && !errors.Is(err, syscall.ECONNREFUSED) {
			return fmt.Errorf("the last request may have been carried out, so look before you repeat it: %w", err)
		}
		if !isBusy(err) || wait > lastRetry {
			return err
		}
		pause(ctx, wait)
	}
	return context.Cause(ctx)
}

// getAgain is get for a server that has answered before. It waits for one that restarts.
func (s *session) getAgain(ctx context.Context, path string, query url.Values, answer any) error {
	for wait := firstRetry; ; wait = min(2*wait, lastRetry) {
		err := s.get(ctx, path, query, answer)
		if err == nil && wait > firstRetry {
			s.talk.say(plain, "The server answers again.")
		}
		if !isTemporary(err) || ctx.Err() != nil {
			return err
		}
		if wait == firstRetry {
			s.talk.say(warn, "No answer since %s. Trying again.", s.clock(s.now()))
		}
		if !pause(ctx, wait) {
			return err
		}
	}
}

// pause waits, and returns false if ctx ends first.
func pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}

// useAccount adds an account to the namespace. The API requires a region with it.
func (c *client) useAccount(ctx context.Context, account string) (err error) {
	if account == "" {
		return nil
	}
	var s apitypes.Server
	if c.space == "" {
		err = c.get(ctx, "/server", nil, &s)
	}
	c.space = cmp.Or(c.space, s.Region) + "," + account
	return err
}

// advice says what to do about an error in terms of the command line, if anything.
func (c *client) advice(ctx context.Context, err error) string {
	if _, ok := errors.AsType[x509.UnknownAuthorityError](err); ok {
		return "Set SSL_CERT_FILE to the certificate of your authority."
	}
	switch e, ok := errors.AsType[*refusedError](err); {
	case !ok:
	case c.token == "" && slices.Contains([]string{"unauthenticated", "access_denied", "read_only"}, e.Code):
		return "Set " + tokenVariable + ` to a token, which "queues keys new NAME --token --policy FILE" makes.`
	case e.Code == "missing_group_id":
		return "Give it with --group."
	case e.Code == "missing_dedup_id":
		return "Give it with --dedup."
	case e.Code == "subscription_exists":
		return "--update changes it."
	case e.Code == "queue_not_found":
		s := c.describe(ctx)
		return `"queues ls" lists the queues. ` + otherNamespaces(s)
	}
	return ""
}

// describe returns what the server says of itself, or the zero value. It serves texts
// that are only shorter without it.
func (c *client) describe(ctx context.Context) apitypes.Server {
	var s apitypes.Server
	_ = c.get(ctx, "/server", nil, &s)
	return s
}

// otherNamespaces names a few other regions and accounts that have queues, or empty if there
// is none.
func otherNamespaces(s apitypes.Server) string {
	var others []string
	for _, n := range s.Namespaces {
		switch {
		case n.Queues == 0 || len(others) == 3:
		case n.Account != s.Account:
			others = append(others, "--region "+n.Region+" --account "+n.Account)
		case n.Region != s.Region:
			others = append(others, "--region "+n.Region)
		}
	}
	if others == nil {
		return ""
	}
	return "This is " + s.Region + ", account " + s.Account + ". There are queues with " + strings.Join(others, ", and with ") + "."
}
