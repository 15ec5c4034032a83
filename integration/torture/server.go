//go:build linux

package main

import (
	"strings"

	"queues/integration/internal/harness"
)

// logBytes is how much of a server's log is kept.
const logBytes = 8 << 10

// server is the real server in a process of its own.
type server struct{ *harness.Process }

// startServer starts the binary on a data directory, or on none if args name a
// database. It does not wait for it.
func startServer(binary, data string, env []string, args ...string) (*server, error) {
	s := newServer(binary, data, env, args...)
	return s, s.Start()
}

// newServer configures a server process without starting it.
func newServer(binary, data string, env []string, args ...string) *server {
	args = harness.WithDefaults(append([]string{binary, "serve"}, args...), "--listen=127.0.0.1:0", "--admin=off", "--no-cooldowns", "--log-level=warn")
	if data != "" {
		args = append(args, "--data="+data)
	}
	return &server{&harness.Process{Args: args, Env: env, OnLine: keepBeginning()}}
}

// watchLog calls see for every log line, including lines that are not kept. Call it before starting the
// server.
func (s *server) watchLog(see func(line string)) {
	keep := s.OnLine
	s.OnLine = func(line string) bool {
		see(line)
		return keep(line)
	}
}

// keepBeginning returns a filter that keeps about the first logBytes of a log, excluding request lines.
func keepBeginning() func(line string) bool {
	keptBytes := 0
	return func(line string) bool {
		if keptBytes >= logBytes || isOfRequest(line) {
			return false
		}
		keptBytes += len(line)
		return true
	}
}

// isOfRequest reports whether a request caused a line of the log. The load makes so many
// that they would hide the server's last words.
func isOfRequest(line string) bool {
	return strings.Contains(line, " msg=request ") || strings.Contains(line, ` msg="a setting was changed" `)
}
