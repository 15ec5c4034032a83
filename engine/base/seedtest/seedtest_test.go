package seedtest

import "testing"

func TestSeedIsFixedUnlessTheVariableIsSet(t *testing.T) {
	for value, want := range map[string]uint64{"": 7, "42": 42} {
		t.Setenv(variable, value)
		if got := Seed(t, 7); got != want {
			t.Errorf("with %s=%q, Seed(7) = %d, want %d", variable, value, got, want)
		}
	}
}

func TestRandomGivesNewSeeds(t *testing.T) {
	t.Setenv(variable, "random")
	if first, second := Seed(t, 7), Seed(t, 7); first == second {
		t.Errorf("Seed(7) returned %d twice, want different seeds", first)
	}
}
