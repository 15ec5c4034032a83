package cli

import (
	"io"
	"strings"
	"testing"
)

func TestAdminVariableDoesNotSilentlySelectTheDefaultServer(t *testing.T) {
	for _, test := range []struct {
		admin    string
		server   string
		line     string
		rejected bool
	}{
		{"10.1.1.1:9325", "", "purge jobs --yes", true},
		{"https://queues.example.com:9325", "", "backup create today.db", true},
		{"10.1.1.1:9325", "", "purge jobs --server 127.0.0.1:9325", false},
		{"10.1.1.1:9325", "127.0.0.1:9325", "purge jobs", false},
		{"10.1.1.1:9325", "", "status --pid 1", false},
		{"0.0.0.0:9325", "", "purge jobs", false},
	} {
		t.Setenv("QUEUES_ADMIN", test.admin)
		t.Setenv("QUEUES_SERVER", test.server)
		if _, err := parse(strings.Fields(test.line), io.Discard, io.Discard); (err != nil) != test.rejected {
			t.Errorf("parse(%q) with QUEUES_ADMIN=%s QUEUES_SERVER=%s returned %v, want an error: %t", test.line, test.admin, test.server, err, test.rejected)
		}
	}
}
