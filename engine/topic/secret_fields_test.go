package topic

import (
	"testing"

	"queues/engine"
	"queues/engine/enginetest"
)

func TestSecretFieldsExist(t *testing.T) {
	enginetest.CheckSecretFields[endpoint](t, engine.TopicEndpointRecord)
}
