package gateway

import (
	"testing"
)

// Large bodies leave half of the memory to others.
func TestLargeBodiesCannotExhaustTheBudget(t *testing.T) {
	t.Parallel()
	b := budget{limit: 10 * largeBodyBytes}
	if !b.reserveBody(4*largeBodyBytes) || b.reserveBody(2*largeBodyBytes) {
		t.Error("large bodies take too little or more than half")
	}
	if !b.reserveBody(largeBodyBytes) || !b.reserve(5*largeBodyBytes) || b.reserve(1) {
		t.Error("a small body or an answer does not get what is left")
	}
	if !b.reserveBody(firstBufferBytes) {
		t.Error("a full budget rejects the body of a delete")
	}
}
