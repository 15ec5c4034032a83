package monitor

import (
	"slices"
	"strings"

	"queues/engine/monitor/diagnose"
)

// problemOrder has the codes of the server's problems, most severe first.
var problemOrder = []diagnose.Code{
	diagnose.Store, diagnose.QueueLocked, diagnose.VacuumBlocked, diagnose.KeyUnavailable, diagnose.Clock,
	diagnose.CertificateExpired, diagnose.AuditLog, diagnose.KeysFile, diagnose.EncryptionKeysFile, diagnose.CertificateFile,
	diagnose.ConfigFile, diagnose.UnknownFact, diagnose.Issuer, diagnose.Backup, diagnose.Restored, diagnose.CommitsLost, diagnose.ServerLimit,
	diagnose.PolicyOutdated, diagnose.Migration, diagnose.CorruptMessages, diagnose.NotEncrypted, diagnose.Replication,
	diagnose.CertificateExpiring, diagnose.DeletedTopic,
}

// sharedCodes are the notices that every node derives from the store, so that they belong to no particular node.
var sharedCodes = []diagnose.Code{
	diagnose.VacuumBlocked, diagnose.Restored, diagnose.CommitsLost, diagnose.PolicyOutdated, diagnose.Migration,
	diagnose.NotEncrypted, diagnose.Replication, diagnose.DeletedTopic, diagnose.TestBench,
}

// NodeNotices returns the notices that the other nodes cannot find for themselves. It omits their details, which may
// quote this node's files.
func (s ServerStatus) NodeNotices() (notices []ServerNotice) {
	for _, n := range s.ownNotices() {
		if slices.Contains(sharedCodes, n.Code) {
			continue
		}
		if n.Detail != "" {
			n.Detail = seeLog
		}
		notices = append(notices, n)
	}
	return notices
}

const seeLog = "See the server log for the cause."

// Notices returns the notices about the server and all of its nodes, most severe first.
func (s ServerStatus) Notices() []ServerNotice {
	notices := s.ofAllNodes()
	for i, n := range notices {
		notices[i].Detail = strings.TrimSpace(n.whichNodes() + " " + n.Detail)
	}
	return notices
}

// AlarmNotices returns the notices that should fire an alarm, most severe first. They have no Detail.
func (s ServerStatus) AlarmNotices() (notices []ServerNotice) {
	for _, n := range s.ofAllNodes() {
		if n.Informational {
			continue
		}

		n.Text = strings.TrimSpace(n.Text + " " + n.whichNodes())
		if n.Detail != "" {
			n.Text += " " + seeLog
		}
		n.Detail = ""
		notices = append(notices, n)
	}
	return notices
}

// ofAllNodes returns one notice for each problem, however many nodes have it.
func (s ServerStatus) ofAllNodes() []ServerNotice {
	notices := s.ownNotices()
	for i, n := range notices {
		if s.Node != "" && !slices.Contains(sharedCodes, n.Code) {
			notices[i].Nodes = []string{s.Node}
		}
	}
	if len(s.OtherNodes) == 0 {
		return notices
	}

	for _, other := range s.OtherNodes {
		i := slices.IndexFunc(notices, func(n ServerNotice) bool { return n.Code == other.Code && n.Informational == other.Informational })
		if i < 0 {
			other.Elsewhere = true
			notices = append(notices, other)
			continue
		}
		notices[i].Nodes = slices.Compact(slices.Sorted(slices.Values(slices.Concat(notices[i].Nodes, other.Nodes))))
	}

	slices.SortStableFunc(notices, func(a, b ServerNotice) int { return a.rank() - b.rank() })
	return notices
}

func (n ServerNotice) rank() int {
	if n.Informational {
		return len(problemOrder)
	}
	return slices.Index(problemOrder, n.Code)
}

// whichNodes returns a sentence that names the nodes that have the problem, or "".
func (n ServerNotice) whichNodes() string {
	switch len(n.Nodes) {
	case 0:
		return ""
	case 1:
		return "This affects the node " + n.Nodes[0] + "."
	}
	return "This affects the nodes " + strings.Join(n.Nodes, ", ") + "."
}
