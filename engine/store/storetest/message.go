package storetest

import "queues/engine"

// FullMessage returns a message with every field that passes from sender to receiver. Test code that copies
// messages field by field with it, so that the test fails if the code drops a new field.
func FullMessage() engine.Message {
	return engine.Message{
		ID:     engine.MessageID{1},
		Body:   "body",
		Sender: "sender",
		Trace:  "Root=1",
		Group:  "group",
		Dedup:  "dedup",
		Attributes: []engine.Attribute{
			{Name: "a", Type: "Binary.gif", Value: []byte{0xff}},
			{Name: "b", Type: "Number", Value: []byte("1")},
		},
	}
}
