package adminclient

import (
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/iotest"

	"queues/gateway/admin/apitypes"
)

func TestUploadNamesABodyThatCannotBeRead(t *testing.T) {
	s := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { io.Copy(io.Discard, r.Body) }))
	defer s.Close()
	c, err := New(s.URL, "")
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	body := io.MultiReader(strings.NewReader("start"), iotest.ErrReader(errors.New("cut off")))
	if err := c.Upload(t.Context(), "/", nil, body, 0, apitypes.Content{}, nil); err == nil || err.Error() != "the body cannot be read: cut off" {
		t.Errorf("Upload() = %v, want the reader's error", err)
	}
}

func TestUntrustedCertificateIsNamedAndNotRetried(t *testing.T) {
	t.Parallel()
	s := httptest.NewUnstartedServer(http.NotFoundHandler())
	s.Config.ErrorLog = log.New(io.Discard, "", 0)
	s.StartTLS()
	defer s.Close()
	_, err := CallOnce(t.Context(), s.URL, "", http.MethodGet, "/", "failed")
	if !strings.HasPrefix(fmt.Sprint(err), "cannot verify the certificate of the server") || IsTemporary(err) {
		t.Errorf("CallOnce returned %v, want a permanent error that begins with the certificate", err)
	}
}

// A token leaves this machine only over TLS.
func TestTokenIsNotSentUnencrypted(t *testing.T) {
	t.Parallel()
	for address, refused := range map[string]bool{
		"192.0.2.1:9325":                true,
		"queues.invalid:9325":           true,
		"localhost.queues.invalid:9325": true,
		"127.0.0.1:1":                   false,
		"localhost:1":                   false,
		"[::1]:1":                       false,
		":1":                            false,
	} {
		_, err := CallOnce(t.Context(), address, "token", http.MethodPost, "/api/backup", "made none")
		if err == nil || strings.Contains(err.Error(), "refusing to send the token") != refused {
			t.Errorf("CallOnce(%q) returned %v, want an error (about the token: %t)", address, err, refused)
		}
	}
}
