package cli

import (
	"context"
	"io"
)

// untilEnd returns a context that ends with the input. Every system closes the pipes of a
// process that dies, so this needs neither a signal nor the parent's id.
func untilEnd(ctx context.Context, input io.Reader) context.Context {
	ctx, stop := context.WithCancel(ctx)
	go func() {
		defer stop()
		_, _ = io.Copy(io.Discard, input) // an error ends the input too
	}()
	return ctx
}
