// Package seedtest chooses the seeds of randomized tests. The seeds are fixed unless the variable
// QUEUES_TEST_SEED is set, so that a search for new faults never fails somebody's first "make test".
//
// QUEUES_TEST_SEED=random gives each test a new seed, and a number repeats the run that logged that number.
package seedtest

import (
	"math/rand/v2"
	"os"
	"strconv"
	"sync"
	"testing"
)

const variable = "QUEUES_TEST_SEED"

// Seed returns the seed that QUEUES_TEST_SEED selects, or fixed if the variable is empty. It logs the seed, and
// fails the test if the variable is invalid.
func Seed(t testing.TB, fixed uint64) uint64 {
	t.Helper()

	var seed uint64
	switch value := os.Getenv(variable); value {
	case "":
		return fixed
	case "random":
		seed = rand.Uint64()
	default:
		var err error
		seed, err = strconv.ParseUint(value, 10, 64)
		if err != nil {
			t.Fatalf(`%s must be "random" or a number, but got %q`, variable, value)
		}
	}

	t.Logf("repeat this test with %s=%d", variable, seed)
	return seed
}

// New returns a generator with the seed of [Seed]. Several goroutines may use it at once, but their order then
// decides which numbers each of them gets.
func New(t testing.TB) *rand.Rand {
	t.Helper()
	return rand.New(&lockedSource{source: rand.NewPCG(Seed(t, 1), 0)})
}

type lockedSource struct {
	mu     sync.Mutex
	source rand.Source
}

func (s *lockedSource) Uint64() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.source.Uint64()
}
