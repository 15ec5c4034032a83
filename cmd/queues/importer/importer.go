// Package importer reads the files that declare queues.
package importer

import (
	"os"

	"queues/cmd/queues/queuefile"
)

// Options say what surrounds a file.
type Options struct {
	Account, Region string
	LookupEnv       func(string) (string, bool)
}

// Load reads a queues file.
func Load(path string, _ Options) (*queuefile.File, []queuefile.Problem, error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, nil, err
	}
	f, err := queuefile.Parse(path, data)
	return f, nil, err
}
