package monitor_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"queues/engine/monitor"
)

// seenFrom returns the status of a node that has read another node's notices.
func seenFrom(own, other monitor.ServerStatus) monitor.ServerStatus {
	for _, n := range other.NodeNotices() {
		n.Nodes = []string{other.Node}
		own.OtherNodes = append(own.OtherNodes, n)
	}
	return own
}

func TestEveryNodeListsTheSameNotices(t *testing.T) {
	broken := errors.New("line 3 has S3CRET")
	a := monitor.ServerStatus{Node: "a", KeysFile: broken, ConfigFile: broken, Restored: true}
	b := monitor.ServerStatus{Node: "b", KeysFile: broken, CertificateFile: broken, Restored: true}
	want := []string{"keys_file a b", "certificate_file b", "config_file a", "restored"}

	for _, status := range []monitor.ServerStatus{seenFrom(a, b), seenFrom(b, a)} {
		var got []string
		for _, n := range status.Notices() {
			got = append(got, strings.Join(append([]string{string(n.Code)}, n.Nodes...), " "))
			if n.Elsewhere && strings.Contains(n.Detail, "S3CRET") {
				t.Errorf("node %s has the detail %q, want no text from another node's file", status.Node, n.Detail)
			}
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("the notices of node %s differ (-want +got):\n%s", status.Node, diff)
		}
	}
}
