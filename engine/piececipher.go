package engine

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/binary"
)

// pieceOverhead is how much longer an encrypted piece is.
const pieceOverhead = 16

// pieceCipher encrypts the pieces of one body with AES-256-GCM. No other body has its key,
// so the index can be the nonce. Without a secret it changes nothing.
type pieceCipher struct {
	aead cipher.AEAD
	body BodyID
}

func (b *LargeBody) cipher() pieceCipher {
	if b.Secret == "" {
		return pieceCipher{}
	}
	// With a key of the right length neither call fails, even if the secret is damaged.
	var key [32]byte
	copy(key[:], b.Secret)
	block, _ := aes.NewCipher(key[:])
	aead, _ := cipher.NewGCM(block)
	return pieceCipher{aead, b.ID}
}

func nonceOf(index int) []byte {
	return binary.BigEndian.AppendUint64(make([]byte, 4, 12), uint64(index))
}

// seal encrypts a piece in place.
func (c pieceCipher) seal(index int, piece []byte) []byte {
	if c.aead == nil {
		return piece
	}
	return c.aead.Seal(piece[:0], nonceOf(index), piece, c.body[:])
}

// open decrypts a piece in place.
func (c pieceCipher) open(index int, piece []byte) ([]byte, error) {
	if c.aead == nil {
		return piece, nil
	}
	return c.aead.Open(piece[:0], nonceOf(index), piece, c.body[:])
}
