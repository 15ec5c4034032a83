package envtest

// ResetUmask does nothing, because Windows has no umask.
func ResetUmask() {}
