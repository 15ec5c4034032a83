package codec

import (
	"crypto/md5"
	"encoding/binary"
	"errors"
	"hash/crc32"
)

// ErrChanged is returned for a message that differs from what was stored.
var ErrChanged = errors.New("the stored message does not match its checksum")

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// checksum returns the CRC-32C of an encoded message, without its checksum, followed by its body.
func checksum(encoded []byte, body string) uint32 {
	return crc32.Update(crc32.Checksum(encoded, castagnoli), castagnoli, readOnlyBytes(body))
}

// HasChecksum reports whether an encoded message has a checksum. Messages from format 1 have none.
func HasChecksum(b []byte) bool { return len(b) >= prefixBytes+crc32.Size && b[0]&hasChecksum != 0 }

// withoutChecksum returns an encoded message without its checksum, if it has one.
func withoutChecksum(b []byte) []byte {
	if HasChecksum(b) {
		return b[:len(b)-crc32.Size]
	}
	return b
}

// Verify returns [ErrChanged] if an encoded message or its whole, uncompressed body has changed since
// [EncodeMessage]. Of a message from format 1, it can check only a body that has a digest.
func Verify(b []byte, body string) error {
	if HasChecksum(b) {
		encoded := withoutChecksum(b)
		if binary.BigEndian.Uint32(b[len(encoded):]) != checksum(encoded, body) {
			return ErrChanged
		}
		return nil
	}

	if digest := DecodeDigest(b, body); digest != nil && digest.Sum != md5.Sum(readOnlyBytes(body)) {
		return ErrChanged
	}
	return nil
}
