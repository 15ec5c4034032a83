package main

import (
	"encoding/json"
	"fmt"
	"os"
)

// client is how the round trip of one real client went.
type client struct {
	Name     string
	Version  string
	Protocol string
	// Outcome is passed, failed or skipped; Reason says why, unless it passed.
	Outcome string
	Reason  string
	Steps   []step
	// Refused is the error that a server with keys answers; empty for none.
	Refused string
}

// step is one part of a round trip, with the same outcomes. A step is skipped
// if the client does not support it.
type step struct {
	Name    string
	Outcome string
	Reason  string
}

// readClients reads the results that integration/clients writes. A file without
// clients is an error.
func readClients(path string) ([]client, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var all struct{ Clients []client }
	if err := json.Unmarshal(text, &all); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	if len(all.Clients) == 0 {
		return nil, fmt.Errorf("%s holds no clients", path)
	}
	return all.Clients, nil
}

// Summary returns the outcome with its reason.
func (c client) Summary() string {
	summary := c.Outcome
	if c.Outcome == "passed" && c.Refused != "" {
		summary += " without keys; with keys rejected: " + c.Refused
	}
	if c.Reason != "" {
		summary += ": " + c.Reason
	}
	return summary
}

// Count counts a client's steps of an outcome.
func (c client) Count(outcome string) (n int) {
	for _, s := range c.Steps {
		if s.Outcome == outcome {
			n++
		}
	}
	return n
}
