package codec

import "queues/engine"

// HeadBytes is how much of an encoded message [DecodeHead] needs.
const HeadBytes = prefixBytes + 16 + 8 + 8 // then a large body's id and size, and the key

// DecodeHead returns the key of an encoded message, and the id and size of its large body.
// Both are zero if the message is damaged.
func DecodeHead(b []byte) (engine.KeyID, *engine.LargeBody) {
	if len(b) < prefixBytes || b[0] == messageVersion || b[0]&^(hasKey|hasLarge) != messageVersion {
		return 0, nil
	}
	var m engine.Message
	d := reader{rest: b[prefixBytes:]}
	d.head(b[0], &m)
	if d.failed {
		return 0, nil
	}
	return m.Key, m.Large
}
