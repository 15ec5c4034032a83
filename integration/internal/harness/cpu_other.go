//go:build !linux

package harness

import (
	"errors"
	"time"
)

// CPUTime returns errors.ErrUnsupported, because it is implemented only on Linux.
func (p *Process) CPUTime() (time.Duration, error) { return 0, errors.ErrUnsupported }
