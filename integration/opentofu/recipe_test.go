//go:build external

package opentofu

import (
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"queues/integration/internal/harness"
	"queues/integration/internal/request"
)

// The recipe must not depend on the shell, whose variables may belong to a real account.
func TestRecipeOfTheGuide(t *testing.T) {
	t.Parallel()
	guide, err := os.ReadFile("../../cmd/queues/docs/develop/terraform.md")
	check(t, err)
	recipe := regexp.MustCompile("(?s)```hcl\n(.*?)```").FindSubmatch(guide)
	if recipe == nil {
		t.Fatal("the guide has no recipe")
	}

	installed := os.Getenv("OPENTOFU")
	p := &project{t: t, program: filepath.Join(installed, "bin", "tofu"), dir: t.TempDir()}

	p.server = &harness.Process{Args: []string{"../../bin/queues", "dev", "--port=0", "--admin=127.0.0.1:0", "--log-format=json"}}
	check(t, p.server.Serve())
	t.Cleanup(func() { check(t, p.server.Stop()) })

	const source = "terraform {\n  required_providers {\n    aws = { source = \"registry.terraform.io/hashicorp/aws\" }\n  }\n}\n"
	text := strings.ReplaceAll(string(recipe[1]), "http://127.0.0.1:9324", p.server.URL())
	check(t, os.WriteFile(filepath.Join(p.dir, "main.tf"), []byte(text+source), 0o600))

	p.env = []string{
		"HOME=" + p.dir,
		"TF_INPUT=0",
		"HTTPS_PROXY=http://127.0.0.1:1",
		"AWS_ENDPOINT_URL=http://127.0.0.1:1",
		"AWS_ACCESS_KEY_ID=123456789012", // would select another account
		"AWS_SECRET_ACCESS_KEY=production",
	}
	p.tofu("init", "-plugin-dir="+filepath.Join(installed, "plugins"))
	p.tofu("apply", "-auto-approve")

	var got struct{ Attributes map[string]string }
	in := request.Args{"QueueUrl": "invoices", "AttributeNames": []string{"All"}}
	check(t, harness.Call(t.Context(), http.DefaultClient, p.server.URL(), "GetQueueAttributes", in, &got))
	if got.Attributes["VisibilityTimeout"] != "45" || !strings.Contains(got.Attributes["RedrivePolicy"], `:failed","maxReceiveCount":4`) {
		t.Errorf("GetQueueAttributes(invoices) = %v, want VisibilityTimeout 45 and a redrive to the queue failed after 4 receives", got.Attributes)
	}
}
