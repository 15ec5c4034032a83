package encryption

import "queues/engine"

type troubles struct{}

func (*troubles) note(engine.QueueID, engine.KeyID) {}
