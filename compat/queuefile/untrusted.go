package queuefile

import (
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
	tooLarge := configfile.Problems{{File: name, Text: "the file has too many queues or settings for one request: split it, or let the server read it with --config"}}
	if countTokens(data) > maxUntrustedTokens {
		return nil, tooLarge
	}

	f, err := parse(name, data, maxExpanded-maxUntrustedExpanded)
	if err != nil {
		return nil, err
	}
	if countDeclared(f) > maxUntrustedQueues {
		return nil, tooLarge
	}
	return f, nil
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
