package topic

import (
	"testing"

	"queues/engine/enginetest"
)

func TestStartReturnsIfCloseHasBegun(t *testing.T) {
	t.Parallel()
	node := enginetest.New(t, enginetest.Options{})
	s := New(node.Engine, Options{Log: node.Log})
	s.cancel()
	s.Start()
	s.Close()
}
