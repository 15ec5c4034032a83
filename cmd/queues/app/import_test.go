package app

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

const (
	importSamples  = "../importer/testdata/"
	sampleTemplate = importSamples + "cloudformation/stack.yaml"
)

func TestImportRefuses(t *testing.T) {
	for want, args := range map[string][]string{
		"wrong.conf:3: unknown key": {importSamples + "elasticmq/wrong.conf"},
		"--strict":                  {sampleTemplate, "--strict"},
		`no parameter "Stag"`:       {sampleTemplate, "--parameter", "Stag=live"},
		"AllowedValues":             {sampleTemplate, "--parameter", "Stage=life"},
		"no queue found":            {t.TempDir()},
		"not a regular file":        {os.DevNull},
	} {
		code, stdout, stderr := execute(t, append([]string{"import"}, args...)...)
		if code != exitFailed || stdout != "" || !strings.Contains(stderr, want) {
			t.Errorf("%v: exit %d, output %q, errors %q, want %q", args, code, stdout, stderr, want)
		}
	}
}

// useAWSProfile makes "work" the only profile, and points it at an endpoint.
func useAWSProfile(t *testing.T, endpoint string) {
	t.Helper()
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
			os.Unsetenv(name)
		}
	}
	path := filepath.Join(t.TempDir(), "config")
	os.WriteFile(path, []byte("[profile work]\nregion=us-east-1\naws_access_key_id=a\naws_secret_access_key=b\nendpoint_url="+endpoint), 0o600)
	t.Setenv("AWS_CONFIG_FILE", path)
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", os.DevNull)
}

func TestImportedQueuesReturnFromExportAWS(t *testing.T) {
	succeed := func(args ...string) (stdout, stderr string) {
		t.Helper()
		code, stdout, stderr := execute(t, args...)
		if code != exitOK {
			t.Fatalf("%v: exit %d: %s", args, code, stderr)
		}
		return stdout, stderr
	}
	imported, _ := succeed("import", sampleTemplate, "--parameter", "Stage=live", "--region", "us-east-1", "--account", "000000000000")
	c := onFreePorts(t)
	c.Queues = filepath.Join(t.TempDir(), "queues.yaml")
	os.WriteFile(c.Queues, []byte(imported), 0o600)
	r := run(t, c)
	useAWSProfile(t, "http://"+r.Addr())
	export := func(prefix string) (string, string) {
		return succeed("export", "--aws", "--profile", "work", "--prefix", prefix)
	}

	exported, _ := export("")
	if diff := cmp.Diff(imported, exported); diff != "" {
		t.Error(diff)
	}
	if got, _ := export("carts-live"); strings.Contains(got, "Audit") || !strings.Contains(got, "Dead:\n") {
		t.Errorf("a prefix must yield its queues and their dead-letter queues:\n%s", got)
	}
	r.want(t, "DeleteQueue", `{"QueueUrl":"http://localhost/000000000000/Dead"}`, http.StatusOK, "")
	if got, notes := export("carts"); !strings.Contains(got, "Dead: {}") || !strings.Contains(notes, "Dead no longer exists") {
		t.Errorf("after deleting the dead-letter queue:\n%s%s", got, notes)
	}
	const overOnePage = 101
	for i := range overOnePage {
		r.want(t, "CreateQueue", fmt.Sprintf(`{"QueueName":"page-%d"}`, i), http.StatusOK, "")
	}
	if got, _ := export("page"); strings.Count(got, "page-") != overOnePage {
		t.Errorf("exported %d queues of %d", strings.Count(got, "page-"), overOnePage)
	}
}

func TestExportAWSWritesNothingWhenAQueueIsDenied(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("X-Amz-Target") == "AmazonSQS.ListQueues" {
			io.WriteString(w, `{"QueueUrls":["https://sqs/1/private"]}`)
			return
		}
		http.Error(w, `{"__type":"AccessDenied"}`, http.StatusForbidden)
	}))
	defer server.Close()
	useAWSProfile(t, server.URL)
	code, stdout, stderr := execute(t, "export", "--aws", "--profile", "work")
	if code != exitFailed || stdout != "" || !strings.Contains(stderr, "queue private") || !strings.Contains(stderr, "AccessDenied") {
		t.Errorf("exit %d, output %q, errors %q", code, stdout, stderr)
	}
}
