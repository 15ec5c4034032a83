package upstream

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

func TestDocumentedPoliciesCoverEveryOperation(t *testing.T) {
	guide, err := os.ReadFile("../../cmd/queues/docs/reference/upstreams.md")
	if err != nil {
		t.Fatal(err)
	}
	for service, operations := range operationsOf(nil, nil) {
		for name := range operations {
			action := strings.TrimSuffix(fmt.Sprintf("%s:%s", service.Name, name), "Batch")
			if n := strings.Count(string(guide), `"`+action+`"`); n != 1 {
				t.Errorf("%d policies allow %s, want 1", n, action)
			}
		}
	}
}
