package alarm

import (
	"testing"

	"queues/engine"
	"queues/engine/enginetest"
)

func TestSecretFieldsExist(t *testing.T) {
	enginetest.CheckSecretFields[Channel](t, engine.AlarmChannelRecord)
}
