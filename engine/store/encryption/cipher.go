package encryption

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"crypto/subtle"
)

const (
	keyBytes   = 32
	nonceBytes = 24
	tagBytes   = 16
)

// xaesCipher implements XAES-256-GCM (c2sp.org/XAES-256-GCM). Half of a long random nonce derives an AES-256-GCM
// key, and the other half is the GCM nonce. Collisions are therefore negligible, and nodes need not count
// the messages that they encrypt.
type xaesCipher struct {
	block cipher.Block
	// mask is CMAC's first subkey.
	mask [aes.BlockSize]byte
}

func newXAESCipher(key []byte) *xaesCipher {
	b := &xaesCipher{block: must(aes.NewCipher(key))}
	b.block.Encrypt(b.mask[:], b.mask[:])
	var carry byte
	for i := len(b.mask) - 1; i >= 0; i-- {
		b.mask[i], carry = b.mask[i]<<1|carry, b.mask[i]>>7
	}
	b.mask[len(b.mask)-1] ^= carry * 0x87
	return b
}

// derive returns the AES-GCM cipher whose key is derived from the first half of the nonce.
func (c *xaesCipher) derive(nonce []byte) cipher.AEAD {
	key := make([]byte, keyBytes)
	for i := range 2 {
		half := key[i*aes.BlockSize:][:aes.BlockSize]
		half[1] = byte(i + 1)
		half[2] = 'X'
		copy(half[4:], nonce[:nonceBytes/2])
		subtle.XORBytes(half, half, c.mask[:])
		c.block.Encrypt(half, half)
	}

	block := must(aes.NewCipher(key))
	return must(cipher.NewGCM(block))
}

// seal encrypts in place and returns the nonce, ciphertext and tag. buffer must hold nonceBytes of space
// followed by the plaintext, and have spare capacity for tagBytes.
func (c *xaesCipher) seal(buffer, additionalData []byte) []byte {
	nonce := buffer[:nonceBytes]
	_, _ = rand.Read(nonce) // never fails
	return c.derive(nonce).Seal(nonce, nonce[nonceBytes/2:], buffer[nonceBytes:], additionalData)
}

// open decrypts the output of seal in place. It returns false if authentication fails.
func (c *xaesCipher) open(sealed, additionalData []byte) ([]byte, bool) {
	if len(sealed) < nonceBytes+tagBytes {
		return nil, false
	}
	nonce := sealed[:nonceBytes]
	text := sealed[nonceBytes:]
	text, err := c.derive(nonce).Open(text[:0], nonce[nonceBytes/2:], text, additionalData)
	return text, err == nil
}

// sealCopy encrypts text into a new buffer.
func (c *xaesCipher) sealCopy(text, additionalData []byte) []byte {
	buffer := make([]byte, nonceBytes, nonceBytes+len(text)+tagBytes)
	buffer = append(buffer, text...)
	return c.seal(buffer, additionalData)
}

func randomKey() []byte {
	key := make([]byte, keyBytes)
	_, _ = rand.Read(key) // never fails
	return key
}

// must panics if err is not nil. It is for calls that can fail only through a programming error, such as a
// wrong key length.
func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
