package auth

import (
	"strings"
	"sync"

	"queues/engine/auth/policy"
)

// defaultCacheBytes holds about 10,000 typical policies.
const defaultCacheBytes = 16 << 20

// policyCache caches the compiled policies of queues and topics by their text. A compiled policy can take
// 50 times the memory of its text, so the cache has a limit in bytes and evicts random policies.
type policyCache struct {
	mu       sync.RWMutex
	compiled map[string]*policy.Policy
	bytes    int64
	maxBytes int64
}

// of returns the compiled form of a policy, or nil if the document is empty.
func (c *policyCache) of(document string) *policy.Policy {
	if document == "" {
		return nil
	}

	c.mu.RLock()
	cached := c.compiled[document]
	c.mu.RUnlock()
	if cached != nil {
		return cached
	}

	// A stored policy is usable even if it has errors.
	compiled, _ := policy.CompileQueue(document)
	c.add(document, compiled)
	return compiled
}

func (c *policyCache) add(document string, p *policy.Policy) {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.compiled[document] != nil {
		return
	}
	c.bytes += entryBytes(document, p)
	for text, other := range c.compiled {
		if c.bytes <= c.maxBytes {
			break
		}
		c.bytes -= entryBytes(text, other)
		delete(c.compiled, text)
	}
	c.compiled[document] = p
}

// entryBytes estimates the memory of a cached policy: its text, the copies of its strings, its policy
// variables and the rest of its compiled form.
func entryBytes(document string, p *policy.Policy) int64 {
	const variableBytes = 128
	return int64(2*len(document) + variableBytes*strings.Count(document, "${") + p.Size())
}
