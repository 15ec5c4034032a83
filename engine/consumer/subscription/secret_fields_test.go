package subscription

import (
	"testing"

	"queues/engine"
	"queues/engine/enginetest"
)

func TestSecretFieldsExist(t *testing.T) {
	enginetest.CheckSecretFields[Subscription](t, engine.SubscriptionRecord)
}
