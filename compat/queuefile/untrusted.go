package queuefile

import (
	"fmt"
	"strings"

	"queues/engine"
	"queues/engine/base/configfile"
)

// These limits apply to files from API callers. A size limit is not enough, because the YAML library
// allocates over 1 GB for 2 MiB of "a,a,a", and a plan needs several kilobytes per queue.
const (
	maxUntrustedTokens   = 50_000
	maxUntrustedQueues   = 10_000
	maxUntrustedExpanded = 3 * MaxBytes
)

// ParseUntrusted is like [Parse] with stricter limits, so that an API caller cannot exhaust the server's
// memory.
func ParseUntrusted(name string, data []byte) (*File, error) {
	if n := countTokens(data); n > maxUntrustedTokens {
		return nil, tooLargeError(name, n, maxUntrustedTokens, "YAML tokens (keys, list items and punctuation)")
	}

	f, err := Load(name, data).parse(maxExpanded - maxUntrustedExpanded)
	if err != nil {
		return nil, err
	}
	if n := countDeclared(f); n > maxUntrustedQueues {
		return nil, tooLargeError(name, n, maxUntrustedQueues, "queues, topics, subscribers, alarms, channels and seed messages")
	}
	return f, nil
}

// tooLargeError returns the error for a file that has count items, which is more than limit.
func tooLargeError(name string, count, limit int, items string) error {
	const text = "the file has %d %s, but the limit for one request is %d: " +
		"split it into files with different owners, or let the server read it with --config"
	return configfile.Problems{{File: name, Text: fmt.Sprintf(text, count, items, limit)}}
}

// countDeclared returns the total number of queues, messages, topics, subscribers, alarms and channels.
func countDeclared(f *File) int {
	n := len(f.AlarmEntries(engine.Namespace{})) + len(f.ChannelEntries(engine.Namespace{}))
	for _, e := range f.Entries(engine.Namespace{}) {
		n += 1 + len(e.Messages)
	}
	for _, e := range f.TopicEntries(engine.Namespace{}) {
		n += 1 + len(e.Subscriptions)
	}
	return n
}

// countTokens estimates the number of YAML tokens without parsing, by counting punctuation.
func countTokens(data []byte) (n int) {
	var before byte
	for _, c := range data {
		// A colon, dash or dot inside a word is plain text.
		inWord := c >= '0' && c <= 'z' && c != ':'
		endsIndicator := strings.IndexByte(":-.", before) >= 0 && !inWord
		if strings.IndexByte(`,[]{}?&*!"'#%`, c) >= 0 || endsIndicator {
			n++
		}
		before = c
	}
	return n
}
