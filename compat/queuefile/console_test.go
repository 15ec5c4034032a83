package queuefile

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
)

// The console lists its fields by hand. This finds a key of the file that none of its dialogs names.
func TestConsoleNamesEveryKey(t *testing.T) {
	const console = "../../gateway/admin/console/src/"
	var source []byte
	for _, path := range append(must(filepath.Glob(console+"dialogs/*")), console+"pages/queue/queue.ts") {
		source = append(source, must(os.ReadFile(path))...)
	}
	exempt := []string{
		"functions",              // they open a port on the server
		"messages",               // the console sends them
		"FifoQueue", "FifoTopic", // the name says it
	}

	var check func(s *shape)
	check = func(s *shape) {
		if s.each != nil {
			check(s.each)
		}
		for key, field := range s.fields {
			if s.kind == secret || slices.Contains(exempt, key) {
				continue
			}
			if key == "timeout" {
				key = "requestTimeout" // the console uses the API's name
			}
			isNamed := regexp.MustCompile(`\b` + key + `(Seconds)?\b`).Match(source)
			if !isNamed && field.fields == nil && field.each == nil {
				t.Errorf("the console has no field for the key %s", key)
			}
			check(field)
		}
	}

	check(grammar().fields["queues"])
	check(grammar().fields["topics"])
}
