package sqlite

import (
	"flag"
	"testing"

	"go.uber.org/goleak"
)

// shortSizes replace the defaults of the size flags with -short.
var shortSizes = map[string]string{
	"sqlite.backup":   "2",
	"sqlite.saturate": "500ms",
}

func TestMain(m *testing.M) {
	flag.Parse()
	if testing.Short() {
		useShortSizes()
	}
	goleak.VerifyTestMain(m)
}

// useShortSizes sets the size flags that the command line has not set.
func useShortSizes() {
	flag.Visit(func(given *flag.Flag) { delete(shortSizes, given.Name) })
	for name, value := range shortSizes {
		if err := flag.Set(name, value); err != nil {
			panic(err)
		}
	}
}

// sized returns a test's full size, or its short one with -short.
func sized(full, short int) int {
	if testing.Short() {
		return short
	}
	return full
}
