package monitor

import (
	"strings"

	"queues/engine/monitor/diagnose"
)

// SupersededFile says whether other nodes have a newer version of this node's configuration file.
type SupersededFile struct {
	// Newer names those nodes.
	Newer []string
	// IsWaiting is true if this node has started or reloaded its file, and could not apply the file since.
	// Otherwise the node is only behind, as in every rollout.
	IsWaiting bool
}

func (f SupersededFile) notice() ServerNotice {
	return ServerNotice{
		Code: diagnose.ConfigFile,
		Text: "A node's configuration file is superseded, and will be applied when no node has the newer version. " +
			`Give all nodes the same file, or give each different file its own "owner".`,
		Detail:        "The newer version is on " + strings.Join(f.Newer, ", ") + ".",
		Informational: !f.IsWaiting,
	}
}
