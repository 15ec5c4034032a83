package encryption

import (
	"testing"

	"queues/engine/base/envtest"
)

func TestMain(m *testing.M) {
	envtest.Isolate()
	m.Run()
}
