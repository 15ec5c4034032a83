package integration

import (
	"slices"
	"testing"
)

// requirement is a server behavior that real clients depend on, with the clients that break without it.
type requirement struct {
	name string
	// clients are some that need it, in words.
	clients string
	// run checks it. It is called for each protocol at each place.
	run func(t *testing.T, e *env)
}

// Each requirement has a minimal check. The conformance tests go deeper, and integration/clients runs the
// real clients.
func TestClientRequirements(t *testing.T) {
	t.Parallel()
	for _, d := range slices.Concat(requestRequirements, responseRequirements) {
		t.Run(d.name, func(t *testing.T) { forEach(t, d.run) })
	}
}
