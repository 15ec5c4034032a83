package cli

import (
	"fmt"
	"runtime"

	"queues/cmd/queues/server"
	"queues/engine/store/sqlite"
)

type versionCommand struct{}

func (versionCommand) Run(env Env) error {
	_, err := fmt.Fprintln(env.Out, versionLine())
	return err
}

// versionLine identifies the build, for bug reports.
func versionLine() string {
	return fmt.Sprintf("queues %s, schema %d, %s %s/%s", server.Version(), sqlite.SchemaVersion(), runtime.Version(), runtime.GOOS, runtime.GOARCH)
}
