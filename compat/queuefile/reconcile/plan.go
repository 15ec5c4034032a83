package reconcile

import (
	"fmt"
	"strings"

	"queues/engine"
)

// Caller is who submits a file. Home is the namespace of queues that name none.
type Caller struct {
	Who      engine.Principal
	Home     engine.Namespace
	Operator bool
}

// Request asks to apply a file.
type Request struct {
	Name           string `json:"name"`
	Text           string `json:"text"`
	DryRun         bool   `json:"dryRun,omitempty"`
	Prune          bool   `json:"prune,omitempty"`
	DeleteMessages bool   `json:"deleteMessages,omitempty"`
}

// Plan is what a file has changed, or would change.
type Plan struct {
	Changes []Change `json:"changes"`
	Notes   []string `json:"notes,omitempty"`
}

// Change creates, updates or deletes one queue.
type Change struct {
	Action      string       `json:"action"`
	Queue       string       `json:"queue"`
	Differences []Difference `json:"differences,omitempty"`
	Messages    int64        `json:"messages,omitempty"`
}

// Difference is a setting on which server and file disagree. An absent value is empty.
type Difference struct {
	Setting string `json:"setting"`
	Server  string `json:"server"`
	File    string `json:"file"`
}

// Declared is what a file owns of a queue.
type Declared struct {
	Owner       string       `json:"owner"`
	Settings    []string     `json:"settings"`
	Differences []Difference `json:"differences"`
}

// Summary names the first changes for a log, without values.
func (p Plan) Summary() string {
	const maxListed = 20
	var parts []string
	for _, c := range p.Changes[:min(len(p.Changes), maxListed)] {
		part := c.Action + " " + c.Queue
		for _, d := range c.Differences {
			if c.Action == "update" {
				part += " " + d.Setting
			}
		}
		parts = append(parts, part)
	}
	if more := len(p.Changes) - maxListed; more > 0 {
		parts = append(parts, fmt.Sprintf("and %d more", more))
	} else if parts == nil {
		return "none"
	}
	return strings.Join(parts, ", ")
}
