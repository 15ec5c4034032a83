package codec

import (
	"hash/crc32"
	"strings"
	"testing"

	"queues/engine"
)

func TestEveryChangedBitIsDetected(t *testing.T) {
	body := strings.Repeat("b", minDigestedBytes)
	for name, m := range map[string]engine.Message{
		"Plain":      {Body: `{"amount":100}`},
		"Attributes": {Body: "b", Group: "g", Attributes: []engine.Attribute{{Name: "n", Type: "String", Value: []byte("v")}}},
		"Encrypted":  {Body: "b", Key: 7},
		"Large":      {Large: &engine.LargeBody{Bytes: 9, Digest: "digest"}},
		"Digest":     {Body: body, Digest: engine.NewBodyDigest(body)},
	} {
		t.Run(name, func(t *testing.T) {
			encoded := EncodeMessage(&m)
			if err := Verify(encoded, m.Body); err != nil {
				t.Fatalf("Verify of the intact message: %v", err)
			}

			stored := append(encoded, m.Body...)
			for bit := range 8 * len(stored) {
				stored[bit/8] ^= 1 << (bit % 8)
				_, err := DecodeMessage(stored[:len(encoded)])
				if err == nil && Verify(stored[:len(encoded)], string(stored[len(encoded):])) == nil {
					t.Errorf("a change of bit %d in byte %d is not detected", bit%8, bit/8)
				}
				stored[bit/8] ^= 1 << (bit % 8)
			}
		})
	}
}

func TestFormat1IsCheckedByItsDigest(t *testing.T) {
	body := strings.Repeat("b", minDigestedBytes)
	encoded := EncodeMessage(&engine.Message{Body: body, Digest: engine.NewBodyDigest(body)})
	encoded = encoded[:len(encoded)-crc32.Size]
	encoded[0] &^= hasChecksum

	if err := Verify(encoded, body); err != nil {
		t.Errorf("Verify of the intact body = %v, want nil", err)
	}
	if err := Verify(encoded, "c"+body[1:]); err == nil {
		t.Error("Verify of a changed body = nil, want an error")
	}
}
