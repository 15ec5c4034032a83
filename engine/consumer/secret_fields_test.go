package consumer

import (
	"testing"

	"queues/engine"
	"queues/engine/enginetest"
)

func TestSecretFieldsExist(t *testing.T) {
	enginetest.CheckSecretFields[storedState](t, engine.ConsumerRecord)
}
