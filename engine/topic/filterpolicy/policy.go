// Package filterpolicy implements SNS subscription filter policies:
// https://docs.aws.amazon.com/sns/latest/dg/sns-message-filtering.html
//
// A policy has at most five keys, so a set of keys is five bits, and a set of such sets is
// one word. A policy becomes the sets of keys that satisfy it. One pass over a message finds
// the sets of keys that match together. So neither "$or" nor arrays need backtracking, and
// a match takes at most the size of the message times the number of conditions.
//
// Lambda's filters in compat/eventsource/filter have operators with the same names, but the two packages
// share only the JSON parser. Their grammars, error texts and handling of numbers, null, escapes and
// arrays all differ, which leaves little to share.
package filterpolicy

import (
	"bytes"
	"encoding/json"
	"fmt"
	"sync"

	"queues/engine/topic/jsonsyntax"
)

// Scope names the part of a message that a policy reads. Zero means [MessageAttributes].
type Scope string

// The scopes, as SNS spells them.
const (
	MessageAttributes Scope = "MessageAttributes"
	MessageBody       Scope = "MessageBody"
)

const (
	maxBytes          = 256 << 10
	maxKeys           = 5
	maxCombinations   = 150
	maxStars          = 3
	maxWildcardPoints = 100
)

// Policy is a parsed filter policy. It is safe for concurrent use. Nil is no policy, and
// matches every message.
type Policy struct {
	text  string
	scope Scope
	keys  []key
	// sufficient has the sets of keys that satisfy the policy. Without "$or" there is one.
	sufficient keySets
	// compiledBytes estimates the memory of keys.
	compiledBytes int
}

// key is what a policy allows at one path.
type key struct {
	// path has a dot after each name, so {"a":{"b":…}} and {"a.b":…} are both "a.b.".
	path string
	// text is the array of conditions, as the policy spells it.
	text string
	conditions
}

// Error reports an invalid filter policy.
type Error struct {
	// Reason is AWS's text. It may have a second line, which quotes the whole policy.
	Reason string
	// Bare is true if AWS does not put "FilterPolicy: " before the reason.
	Bare bool
}

// Error returns why the policy is invalid, prefixed with "FilterPolicy: " unless e.Bare is set.
func (e *Error) Error() string {
	if e.Bare {
		return e.Reason
	}
	return "FilterPolicy: " + e.Reason
}

// largeParse lets one policy of more than largeBytes be parsed at a time, because parsing
// temporarily needs many times the size of the policy.
var largeParse sync.Mutex

const largeBytes = 16 << 10

// Parse reads a policy. It returns nil for "" and "{}". Every error is an [*Error].
func Parse(text string, scope Scope) (*Policy, error) {
	if text == "" {
		return nil, nil
	}
	if len(text) > maxBytes {
		return nil, &Error{Reason: fmt.Sprintf("must be at most %d bytes long in UTF-8 encoding", maxBytes)}
	}

	if len(text) > largeBytes {
		largeParse.Lock()
		defer largeParse.Unlock()
	}

	var compact bytes.Buffer
	if json.Compact(&compact, []byte(text)) != nil {
		return nil, &Error{Reason: "failed to parse JSON. " + jsonsyntax.Describe(text)}
	}
	if compact.Len() < len(text) { // otherwise share the caller's copy
		text = compact.String()
	}
	if text == "{}" {
		return nil, nil
	}

	p := parser{tokens: newTokens(text), scope: scope}
	if p.next() != objectStart {
		return nil, &Error{Reason: "Filter is not an object"}
	}

	whole, err := p.object()
	if err != nil {
		return nil, err
	}
	if err := p.checkLimits(whole); err != nil {
		return nil, err
	}

	p.dropReplacedKeys(whole)
	return &Policy{
		text:          text,
		scope:         scope,
		keys:          p.keys,
		sufficient:    whole.sufficient,
		compiledBytes: p.compiledBytes,
	}, nil
}

// String returns the policy without white space, or "" for no policy.
func (p *Policy) String() string {
	if p == nil {
		return ""
	}
	return p.text
}

// Scope returns the scope that was passed to [Parse], or zero for no policy.
func (p *Policy) Scope() Scope {
	if p == nil {
		return ""
	}
	return p.scope
}

// Size estimates the memory of the policy in bytes, including its text. It is zero for no policy.
func (p *Policy) Size() int {
	if p == nil {
		return 0
	}
	return len(p.text) + p.compiledBytes
}

// Steps estimates the worst-case work of [Policy.Match] if the part of the message in the policy's
// scope has inputBytes. A step takes a few nanoseconds. The policy must not be nil.
func (p *Policy) Steps(inputBytes int) int64 {
	const traversalSteps = 8
	perByte := traversalSteps
	for i := range p.keys {
		k := &p.keys[i]
		perByte += len(k.tests) + len(k.networks) + len(k.foldedTests)
	}
	return int64(perByte) * int64(inputBytes)
}
