package auth

// Compiled is how many policies of queues are kept.
func (z *Authorizer) Compiled() int {
	z.compiled.mu.RLock()
	defer z.compiled.mu.RUnlock()
	return len(z.compiled.compiled)
}
