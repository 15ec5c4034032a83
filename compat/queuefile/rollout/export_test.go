package rollout

// The tests compute hundreds of digests.
func init() { digestIterations = 1 }
