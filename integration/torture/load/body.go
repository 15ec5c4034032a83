package load

import (
	"hash/fnv"
	"math/rand/v2"
	"strings"
)

// Ballast begins the keys of messages whose bodies are all large.
const Ballast = "ballast"

// ballastSize is the size of a ballast body, and largeSize the maximum message
// size. For speed such bodies repeat a block whose size does not divide a page.
const (
	ballastSize = 200_000
	largeSize   = 1 << 20
	ballastPart = 997
)

// Body returns the body of the message with this key: most are short, some take
// many pages.
func Body(key string) string {
	h := fnv.New64a()
	_, _ = h.Write([]byte(key))
	random := rand.New(rand.NewPCG(h.Sum64(), 0))
	size := random.IntN(400)
	switch random.IntN(200) {
	case 0:
		size = random.IntN(150_000)
	case 1, 2, 3, 4, 5, 6:
		size = random.IntN(20_000)
	}
	if strings.HasPrefix(key, Ballast) {
		return key + "|" + strings.Repeat(text(random, ballastPart), ballastSize/ballastPart)
	}
	if strings.HasPrefix(key, large+"-") {
		return (key + "|" + strings.Repeat(text(random, ballastPart), largeSize/ballastPart+1))[:largeSize]
	}
	return key + "|" + text(random, size)
}

// text returns size random letters.
func text(random *rand.Rand, size int) string {
	var b strings.Builder
	b.Grow(size)
	for range size {
		b.WriteByte('a' + byte(random.Uint64()%26))
	}
	return b.String()
}

// Key returns the key of a message, and whether its body is altered.
func Key(body string) (key string, altered bool) {
	key, _, ok := strings.Cut(body, "|")
	// The history keeps the key, and must not keep the body with it.
	return strings.Clone(key), !ok || body != Body(key)
}
