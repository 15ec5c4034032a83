package adminclient

import (
	"net/http"
	"strings"
	"testing"
)

// A token leaves this machine only over TLS.
func TestTokenInTheClear(t *testing.T) {
	t.Parallel()
	for address, refused := range map[string]bool{
		"192.0.2.1:9325": true, "queues.invalid:9325": true, "localhost.queues.invalid:9325": true,
		"127.0.0.1:1": false, "localhost:1": false, "[::1]:1": false, ":1": false,
	} {
		_, err := CallOnce(t.Context(), address, "token", http.MethodPost, "/backup", "made none")
		if err == nil || strings.Contains(err.Error(), "could read the token") != refused {
			t.Errorf("%s: %v, want a refusal for the token: %v", address, err, refused)
		}
	}
}
