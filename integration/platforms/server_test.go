//go:build platforms

package platforms

import (
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"queues/integration/internal/harness"
)

// The signal is SIGTERM, and on Windows Ctrl-Break, which Go takes for Ctrl-C.
func TestDevStopsCleanly(t *testing.T) {
	server := serve(t, "dev")
	var serving struct {
		Data   string
		Memory int64 `json:"memory_found"`
	}
	for line := range strings.Lines(server.Log()) {
		if strings.Contains(line, `"msg":"serving"`) {
			check(t, json.Unmarshal([]byte(line), &serving))
		}
	}
	if serving.Memory < 100<<20 {
		t.Errorf("the server has found %d bytes of memory", serving.Memory)
	}
	_, err := os.Stat(serving.Data)
	check(t, err)
	check(t, server.Stop())
	if _, err := os.Stat(serving.Data); err == nil {
		t.Errorf("%s is still there", serving.Data)
	}
}

func TestErrorsOfPorts(t *testing.T) {
	server := serve(t, "dev", "--data", folder(t))
	taken := server.Addresses().API
	fail(t, "the address "+taken+" is in use", "dev", "--listen", taken, "--admin=off")
}

// The server has the file's folder open, and reads the file, while the command replaces it.
func TestNewKeysReachTheServer(t *testing.T) {
	dir := folder(t)
	check(t, os.Mkdir(dir, 0o700))
	keys := filepath.Join(dir, "keys.yaml")
	succeed(t, "keys", "new", "root", "--keys", keys)
	server := serve(t, "serve", "--data", folder(t), "--keys", keys)
	token := strings.TrimSpace(succeed(t, "keys", "new", "root", "--token", "--keys", keys))
	if names := namesIn(t, dir, ""); len(names) != 1 {
		t.Errorf("the folder of the keys has %q", names)
	}

	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, server.URL()+"/v1/projects/000000000000/queues", nil)
	check(t, err)
	req.Header.Set("Authorization", "Bearer "+token)
	for deadline := time.Now().Add(harness.StartTimeout); ; time.Sleep(50 * time.Millisecond) {
		response, err := http.DefaultClient.Do(req)
		check(t, err)
		response.Body.Close()
		if response.StatusCode == http.StatusOK {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("the new token gets %s; the log:\n%s", response.Status, server.Log())
		}
	}
}
