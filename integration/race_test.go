//go:build race

package integration

// raceEnabled reports whether the tests, and so the binary, look for data
// races.
const raceEnabled = true
