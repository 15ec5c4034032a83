//go:build external

package opentofu

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"queues/integration/internal/harness"
)

// settingsProject creates the queue orders with the given tags, and adopts two queues that a configuration file has created.
const settingsProject = `
terraform {
  required_providers {
    aws = { source = "registry.terraform.io/hashicorp/aws" }
  }
}

variable "tags" { type = map(string) }

provider "aws" {
  region     = "us-east-1"
  access_key = "test"
  secret_key = "test"

  endpoints {
    sqs = %[1]q
    sts = %[1]q
  }
}

resource "aws_sqs_queue" "all" {
  for_each         = toset(["orders", "mail", "mail-archive"])
  name             = each.key
  max_message_size = 1048576
  tags             = each.key == "orders" ? var.tags : {}
}
`

func TestProviderKeepsSettingsThatItDoesNotDeclare(t *testing.T) {
	t.Parallel()
	installed := os.Getenv("OPENTOFU")
	p := &project{t: t, program: filepath.Join(installed, "bin", "tofu"), dir: t.TempDir()}
	p.env = p.isolatedEnv()

	file := filepath.Join(p.dir, "queues.yaml")
	check(t, os.WriteFile(file, []byte("queues:\n  mail:\n    archive: mail-archive\n    tags: {\"queues:max-size\": 8MiB}\n"), 0o600))
	p.server = &harness.Process{Args: []string{
		"../../bin/queues", "serve", "--listen=127.0.0.1:0", "--admin=127.0.0.1:0", "--log-format=json", "--data=" + filepath.Join(p.dir, "data"),
	}}
	check(t, p.server.Serve())
	t.Cleanup(func() { check(t, p.server.Stop()) })

	p.queues("config", "apply", file)
	check(t, os.WriteFile(filepath.Join(p.dir, "main.tf"), fmt.Appendf(nil, settingsProject, p.server.URL()), 0o600))
	p.tofu("init", "-plugin-dir="+filepath.Join(installed, "plugins"))

	// The provider sets and reads back a tag that it declares, and leaves the tags of a file alone.
	const declared = `tags={"team":"shop","queues:max-delay":"1h"}`
	p.apply(declared)
	p.wantTags("orders", map[string]string{"team": "shop", "queues:max-delay": "1h"})
	p.wantTags("mail", map[string]string{"queues:archive": "mail-archive", "queues:max-size": "8MiB"})
	p.wantTags("mail-archive", map[string]string{"queues:archive-size": "2GiB"})

	p.queues("update", "orders", "--archive=orders-archive", "--tag=queues:max-size=8MiB", "--tag=queues:partitions=2", "--tag=queues:dedup-window=10m")
	p.tofu("plan", "-detailed-exitcode", "-var="+declared)

	// It removes only the tag that it has stopped declaring.
	p.apply(`tags={"team":"shop"}`)
	p.wantTags("orders", map[string]string{
		"team":                "shop",
		"queues:archive":      "orders-archive",
		"queues:dedup-window": "10m",
		"queues:max-size":     "8MiB",
		"queues:partitions":   "2",
	})
}

// queues runs a command against the server's admin port, and returns its output.
func (p *project) queues(args ...string) []byte {
	p.t.Helper()
	cmd := exec.CommandContext(p.t.Context(), "../../bin/queues", args...)
	cmd.Env = append(harness.Environ(), "QUEUES_SERVER="+p.server.AdminURL())
	cmd.Stderr = p.t.Output()
	out, err := cmd.Output()
	if err != nil {
		p.t.Fatalf("%s: %v\n%s", cmd, err, out)
	}
	return out
}

// wantTags checks the tags that the command "show" reports.
func (p *project) wantTags(queue string, want map[string]string) {
	p.t.Helper()
	var got struct {
		Queue struct{ Tags map[string]string }
	}
	check(p.t, json.Unmarshal(p.queues("show", queue, "--json"), &got))
	if diff := cmp.Diff(want, got.Queue.Tags); diff != "" {
		p.t.Errorf("the tags of %s differ (-want +got):\n%s", queue, diff)
	}
}
