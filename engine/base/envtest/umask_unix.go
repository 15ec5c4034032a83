//go:build unix

package envtest

import "syscall"

// ResetUmask sets this process's umask to 022. Under a umask such as 002, the group could write a test's
// temporary directories, and the server would reject the key files in them.
func ResetUmask() { syscall.Umask(0o022) }
