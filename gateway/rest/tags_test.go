package rest

import (
	"strings"
	"testing"
)

func TestRemovingAnInvalidTagKeyChangesNothing(t *testing.T) {
	t.Parallel()
	e := newEnv(t)
	q := e.create(`{"name":"q","tags":{"k":"v"}}`)
	for _, key := range []string{"", strings.Repeat("k", 129)} {
		e.call("DELETE", q+"/tags?key=k&key="+key, "").wantError(400, "invalid_request")
	}
	e.call("GET", q, "").want(200, "tags.k", "v")
}
