package admin

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"queues/engine"
	"queues/gateway"
)

// fakeBackup is an in-memory backup that records when it is closed.
type fakeBackup struct {
	io.Reader
	closed bool
}

func (b *fakeBackup) Close() error {
	b.closed = true
	return nil
}

// serveBackup runs a server with the given backup function.
func serveBackup(t *testing.T, backup func(context.Context) (Copy, error)) string {
	t.Helper()
	o := options()
	o.Backup = backup
	s := httptest.NewServer(New(o))
	t.Cleanup(s.Close)
	return s.URL
}

// post asks for a backup, with headers by name and value.
func post(t *testing.T, url string, headers ...string) (*http.Response, []byte, error) {
	t.Helper()
	return postBody(t, url, "", headers...)
}

func postBody(t *testing.T, url, requestBody string, headers ...string) (*http.Response, []byte, error) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, url+BackupPath, strings.NewReader(requestBody))
	if err != nil {
		t.Fatal(err)
	}
	for i := 0; i < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
		if headers[i] == "Host" {
			req.Host = headers[i+1]
		}
	}

	resp, err := (&http.Client{Transport: &http.Transport{DisableKeepAlives: true}}).Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	return resp, body, err
}

// A copy comes with its length and its hash, whatever its size.
func TestBackup(t *testing.T) {
	t.Parallel()
	for name, size := range map[string]int{"Small": 10, "OnePart": backupChunkBytes, "Parts": 2*backupChunkBytes + 1} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			want := bytes.Repeat([]byte("q"), size)
			c := &fakeBackup{Reader: bytes.NewReader(want)}
			url := serveBackup(t, func(context.Context) (Copy, error) { return Copy{ReadCloser: c, Size: int64(size)}, nil })

			resp, body, err := post(t, url)
			if err != nil || resp.StatusCode != 200 || !bytes.Equal(body, want) {
				t.Fatalf("POST %s = %d with %d bytes, %v; want 200 with the copy's %d bytes", BackupPath, resp.StatusCode, len(body), err, size)
			}
			hash := sha256.Sum256(want)
			if got := resp.Trailer.Get(BackupSHA256); got != hex.EncodeToString(hash[:]) {
				t.Errorf("the trailer %s = %q, want %x", BackupSHA256, got, hash)
			}
			if !c.closed {
				t.Error("the copy is open after the response, want it closed")
			}
		})
	}
}

// A copy that breaks off is seen to be broken, and one that fails says why.
func TestBackupRejectsUnknownInput(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ query, body string }{{query: "?dryRun=true"}, {body: `{"dryRun":true}`}} {
		o := options()
		o.Backup = func(context.Context) (Copy, error) { return Copy{}, errors.New("asked for a backup") }
		ctx := context.WithValue(t.Context(), http.LocalAddrContextKey, &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
		r := httptest.NewRequestWithContext(ctx, http.MethodPost, "http://localhost"+BackupPath+c.query, strings.NewReader(c.body))
		r.RemoteAddr = "127.0.0.1:1234"

		w := httptest.NewRecorder()
		New(o).ServeHTTP(w, r)
		if w.Code != http.StatusBadRequest || !strings.Contains(w.Body.String(), "dryRun") {
			t.Errorf("POST %s with the body %q = %d %s, want 400 that names dryRun", r.URL, c.body, w.Code, w.Body)
		}
	}
}

func TestBackupFails(t *testing.T) {
	t.Parallel()
	t.Run("Refused", func(t *testing.T) {
		t.Parallel()
		url := serveBackup(t, func(context.Context) (Copy, error) { return Copy{}, errors.New("the disk has no room") })
		if resp, body, _ := post(t, url); resp.StatusCode != 503 || !strings.Contains(string(body), "no room") {
			t.Errorf("POST %s = %d %s, want 503 with the cause", BackupPath, resp.StatusCode, body)
		}
	})

	for name, c := range map[string]*fakeBackup{
		"BreaksOff": {Reader: io.MultiReader(bytes.NewReader(make([]byte, 3*backupChunkBytes)), errorReader{})},
		"TooShort":  {Reader: bytes.NewReader(make([]byte, 3*backupChunkBytes))},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			url := serveBackup(t, func(context.Context) (Copy, error) { return Copy{ReadCloser: c, Size: 4 * backupChunkBytes}, nil })
			resp, body, err := post(t, url)
			if err == nil || resp.Trailer.Get(BackupSHA256) != "" {
				t.Errorf("POST %s returned %d bytes, the hash %q and the error %v; want an error and no hash", BackupPath, len(body), resp.Trailer.Get(BackupSHA256), err)
			}
			if !c.closed {
				t.Error("the copy is open after the response, want it closed")
			}
		})
	}
}

type errorReader struct{}

func (errorReader) Read([]byte) (int, error) { return 0, errors.New("the disk is full") }

// Nothing that a page of another site can make a browser send starts a copy.
func TestBackupRejectsCrossSiteRequests(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		headers []string
		code    int
	}{
		"Program":        {nil, 200},
		"OtherOrigin":    {[]string{"Origin", "https://evil.example"}, 403},
		"NullOrigin":     {[]string{"Origin", "null"}, 403},
		"CrossSite":      {[]string{"Sec-Fetch-Site", "cross-site"}, 403},
		"SameSite":       {[]string{"Sec-Fetch-Site", "same-site"}, 403},
		"ReboundName":    {[]string{"Host", "evil.example:9325", "Origin", "http://evil.example:9325"}, 403},
		"OtherLocalPort": {[]string{"Origin", "http://127.0.0.1:1"}, 403},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			made := false
			url := serveBackup(t, func(context.Context) (Copy, error) {
				made = true
				return Copy{ReadCloser: &fakeBackup{Reader: strings.NewReader("x")}, Size: 1}, nil
			})
			resp, _, _ := post(t, url, test.headers...)
			if resp.StatusCode != test.code || made != (test.code == 200) {
				t.Errorf("POST %s = %d, backup made: %t; want %d, %t", BackupPath, resp.StatusCode, made, test.code, test.code == 200)
			}
		})
	}

	o := options()
	o.Backup = func(context.Context) (Copy, error) {
		t.Error("a GET request made a backup, want only POST to make one")
		return Copy{}, nil
	}
	resp, err := http.Get(serveBackup(t, o.Backup) + BackupPath)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if resp.StatusCode != 405 {
		t.Errorf("GET: status %d, want 405", resp.StatusCode)
	}
}

// readHook is an empty reader that calls a function.
type readHook func()

func (h readHook) Read([]byte) (int, error) {
	h()
	return 0, io.EOF
}

func TestBackupEndsWithItsToken(t *testing.T) {
	t.Parallel()
	t.Run("Removed", func(t *testing.T) { testBackupEnds(t, false, "") })
	t.Run("NoLongerAnOperator", func(t *testing.T) { testBackupEnds(t, true, "") })
	t.Run("RequestWithABody", func(t *testing.T) { testBackupEnds(t, false, "{}") })
}

func testBackupEnds(t *testing.T, keepsToken bool, requestBody string) {
	t.Helper()
	var revoked atomic.Bool
	o := options()
	o.Tokens = func(string) (*gateway.Identity, error) {
		if revoked.Load() && !keepsToken {
			return nil, errors.New("the token is unknown")
		}
		return &gateway.Identity{ARN: "operator"}, nil
	}
	o.AuthorizeOperate = func(context.Context, *gateway.Identity, engine.RequestInfo) error {
		if revoked.Load() && keepsToken {
			return errors.New("it is denied")
		}
		return nil
	}
	o.Backup = func(context.Context) (Copy, error) {
		revoke := readHook(func() { revoked.Store(true) })
		data := io.MultiReader(bytes.NewReader(make([]byte, backupChunkBytes)), revoke, strings.NewReader("secret"))
		return Copy{ReadCloser: io.NopCloser(data), Size: backupChunkBytes + int64(len("secret"))}, nil
	}
	server := httptest.NewServer(New(o))
	defer server.Close()

	_, body, err := postBody(t, server.URL, requestBody, "Authorization", "Bearer t")
	if err == nil || bytes.Contains(body, []byte("secret")) {
		t.Errorf("got %d bytes and %v, want a copy that is cut off", len(body), err)
	}
}
