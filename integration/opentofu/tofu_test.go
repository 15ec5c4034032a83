//go:build external

package opentofu

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"queues/engine/store/encryption"
	"queues/integration/internal/harness"
)

// commandTimeout bounds one command: the provider retries some rejections for long. Its waits
// make the destroy take six minutes.
const commandTimeout = 15 * time.Minute

// project is a copy of testdata, and the server that it manages.
type project struct {
	t      *testing.T
	server *harness.Process
	// program is OpenTofu, which runs in dir and sees only env.
	program string
	dir     string
	env     []string
}

// newProject starts a server, and initializes OpenTofu from the directory that .ci/tool opentofu installs.
func newProject(t *testing.T) *project {
	installed := os.Getenv("OPENTOFU")
	if installed == "" {
		t.Fatal("OPENTOFU is not set: run make check SUITE=clients/opentofu")
	}

	p := &project{t: t, program: filepath.Join(installed, "bin", "tofu"), dir: t.TempDir()}
	check(t, os.CopyFS(p.dir, os.DirFS("testdata")))
	check(t, encryption.AddKey(filepath.Join(p.dir, "encryption.yaml"), encryption.NewKey{}))
	p.startServer()

	p.env = append(p.isolatedEnv(), "TF_VAR_endpoint="+p.server.URL(), "TF_VAR_webhook="+startWebhook(t))

	// The directory is a filesystem mirror, and the only source of providers.
	p.tofu("init", "-plugin-dir="+filepath.Join(installed, "plugins"))
	return p
}

// isolatedEnv returns an environment in which OpenTofu can reach only this machine.
func (p *project) isolatedEnv() []string {
	// Requests to loopback pass a proxy by, so this one gets all the others.
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		p.t.Errorf("OpenTofu tried to reach %s", r.Host)
		w.WriteHeader(http.StatusForbidden)
	}))
	p.t.Cleanup(proxy.Close)

	return []string{
		"HOME=" + p.dir, "HTTP_PROXY=" + proxy.URL, "HTTPS_PROXY=" + proxy.URL,
		"AWS_EC2_METADATA_DISABLED=true", "TF_IN_AUTOMATION=1", "TF_INPUT=0", "TF_CLI_ARGS=-no-color",
	}
}

func (p *project) startServer() {
	keys := filepath.Join(p.dir, "keys.yaml")
	check(p.t, os.Chmod(keys, 0o600))
	p.server = &harness.Process{Args: []string{
		"../../bin/queues", "serve", "--listen=127.0.0.1:0", "--admin=off", "--log-format=json",
		"--data=" + filepath.Join(p.dir, "data"), "--keys=" + keys, "--push-to=127.0.0.1/32",
		"--encryption-keys=" + filepath.Join(p.dir, "encryption.yaml"),
	}}
	check(p.t, p.server.Serve())
	p.t.Cleanup(func() { check(p.t, errors.Join(p.server.Stop(), p.server.LoggedError())) })
}

// startWebhook starts an HTTP subscriber that confirms its subscription, and returns its URL.
func startWebhook(t *testing.T) string {
	webhook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if err := confirm(r); err != nil {
			t.Errorf("the webhook could not confirm its subscription: %v", err)
		}
	}))
	t.Cleanup(webhook.Close)
	return webhook.URL
}

// confirm visits the link in a SubscriptionConfirmation. It ignores other messages.
func confirm(r *http.Request) error {
	var message struct {
		Type         string
		SubscribeURL string
	}
	if err := json.NewDecoder(r.Body).Decode(&message); err != nil {
		return err
	}
	if message.Type != "SubscriptionConfirmation" {
		return nil
	}

	// The server may hang up as soon as the subscription is confirmed.
	visit, err := http.NewRequestWithContext(context.WithoutCancel(r.Context()), http.MethodGet, message.SubscribeURL, nil)
	if err != nil {
		return err
	}
	response, err := http.DefaultClient.Do(visit)
	if err != nil {
		return err
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("the SubscribeURL answered %s", response.Status)
	}
	return nil
}

// tofu runs a command, and ends the test unless its exit status is 0.
func (p *project) tofu(args ...string) {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.t.Context(), commandTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, p.program, args...)
	cmd.Dir = p.dir
	cmd.Env = p.env
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) } // so that it stops its provider
	cmd.WaitDelay = time.Minute

	begun := time.Now()
	out, err := cmd.CombinedOutput()
	command := "tofu " + strings.Join(args, " ")
	if err != nil {
		p.t.Fatalf("%s: %v\n%s", command, p.server.WithLog(err), out)
	}
	p.t.Logf("%s took %.0f s", command, time.Since(begun).Seconds())
}

// apply applies the configuration, and checks that a plan then finds nothing to do.
func (p *project) apply(variable string) {
	p.t.Helper()
	p.tofu("apply", "-auto-approve", "-var="+variable)
	p.tofu("plan", "-detailed-exitcode", "-var="+variable)
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
