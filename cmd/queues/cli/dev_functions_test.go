package cli_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"queues/cmd/queues/cli"
	"queues/gateway/gatewaytest"
)

// devServer is "queues dev" with a configuration file.
type devServer struct {
	t     *testing.T
	out   gatewaytest.Log
	log   gatewaytest.Log
	ports struct {
		Listen string
		Admin  string
	}
	stop func()
}

func startDev(t *testing.T, file string, flags ...string) *devServer {
	t.Helper()
	d := &devServer{t: t}
	args := append([]string{"dev", "--listen=127.0.0.1:0", "--admin=127.0.0.1:0", "--log-format=json", "--config", file}, flags...)

	ctx, cancel := context.WithCancel(context.Background())
	exit := make(chan int)
	go func() { exit <- cli.Execute(ctx, args, &d.out, &d.log) }()
	d.stop = sync.OnceFunc(func() {
		cancel()
		if code := <-exit; code != 0 {
			t.Errorf("queues dev: exit %d, want 0", code)
		}
		if t.Failed() {
			t.Logf("queues dev printed:\n%s%s", d.out.String(), d.log.String())
		}
	})
	t.Cleanup(d.stop)

	d.log.Wait(t, `"msg":"serving"`)
	if err := json.Unmarshal([]byte(regexp.MustCompile(`.*"msg":"serving".*`).FindString(d.log.String())), &d.ports); err != nil {
		t.Fatal(err)
	}
	return d
}

// run runs a command against the server, and returns its output.
func (d *devServer) run(args ...string) string {
	d.t.Helper()
	var out gatewaytest.Log
	if code := cli.Execute(d.t.Context(), append(args, "--server", d.ports.Admin), &out, &out); code != 0 {
		d.t.Fatalf("queues %v: exit %d, want 0:\n%s", args, code, out.String())
	}
	return out.String()
}

func (d *devServer) call(method, path, body string) string {
	d.t.Helper()
	req, err := http.NewRequest(method, "http://"+d.ports.Admin+path, strings.NewReader(body))
	if err != nil {
		d.t.Fatal(err)
	}
	req.Close = true
	req.Header.Set("Content-Type", "application/json")
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		d.t.Fatal(err)
	}
	answer := gatewaytest.ReadResponse(d.t, resp)
	if answer.StatusCode >= 300 {
		d.t.Fatalf("%s %s returned %d %s, want a success", method, path, answer.StatusCode, answer.Text)
	}
	return answer.Text
}

// fileWithFunction returns a configuration file whose function calls h, with the variable MINE.
func fileWithFunction(h *handler, name, mine string) string {
	return fmt.Sprintf("queues: {jobs: {functions: {%s: {command: [%q, be-a-function, %q], directory: code, environment: {MINE: %q}}}}}\n", name, os.Args[0], h.URL, mine)
}

func saveConfigFile(t *testing.T, folder, text string) string {
	t.Helper()
	path := filepath.Join(folder, "queues.yaml")
	if err := os.MkdirAll(filepath.Join(folder, "code"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestDevRunsTheFunctionsOfItsFile(t *testing.T) {
	for _, name := range []string{"AWS_ENDPOINT_URL", "AWS_ENDPOINT_URL_S3", "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS", "AWS_ACCESS_KEY_ID", "MINE"} {
		t.Setenv(name, "of-the-shell")
	}
	t.Setenv("THEIRS", "https://eu-west-1.queue.amazonaws.com/000000000000/jobs")
	h := newHandler(t)
	folder := t.TempDir()
	file := saveConfigFile(t, folder, fileWithFunction(h, "worker", "https://sqs.eu-west-1.amazonaws.com/000000000000/jobs"))
	d := startDev(t, file, "--run-functions", "--region=eu-west-1", "--public-url=https://elsewhere.example")

	deliver := func() *call {
		d.run("send", "jobs", "a")
		c := h.next()
		c.answer(200, "null")
		d.out.Wait(t, "1 processed")
		return c
	}

	first := deliver()
	for name, want := range map[string]string{
		"AWS_ENDPOINT_URL":                    "http://" + d.ports.Listen,
		"AWS_ENDPOINT_URL_S3":                 "",
		"AWS_IGNORE_CONFIGURED_ENDPOINT_URLS": "false",
		"AWS_ACCESS_KEY_ID":                   "000000000000",
		"AWS_REGION":                          "eu-west-1",
		"LAMBDA_TASK_ROOT":                    filepath.Join(folder, "code"),
		"MINE":                                "http://" + d.ports.Listen + "/000000000000/jobs",
		"THEIRS":                              "http://" + d.ports.Listen + "/000000000000/jobs",
	} {
		if got := first.URL.Query().Get(name); got != want {
			t.Errorf("the function has %s=%q, want %q", name, got, want)
		}
	}
	d.out.Wait(t, "worker | a line of the function's log\n")

	// The admin API can neither add a program nor read one.
	request, _ := json.Marshal(map[string]string{"name": "other.yaml", "text": fileWithFunction(h, "intruder", "")})
	d.call(http.MethodPost, "/api/file", string(request))
	if export := d.call(http.MethodGet, "/api/file", ""); !strings.Contains(export, "worker") || strings.Contains(export, "MINE") {
		t.Errorf("want the function without its program in\n%s", export)
	}

	d.call(http.MethodPost, "/test/reset", "{}")
	if pid := deliver().pid(); pid != first.pid() || strings.Contains(d.out.String(), "intruder") {
		t.Errorf("after an apply and a reset, the function has PID %d, want still %d and no function intruder:\n%s", pid, first.pid(), d.out.String())
	}

	d.out.Wait(t, "#2")
	d.out.Take()
	saveConfigFile(t, folder, fileWithFunction(h, "worker", "changed"))
	d.out.Wait(t, "a line of the function's log")
	wantDead(t, first)
	last := deliver()
	if got := last.URL.Query().Get("MINE"); got != "changed" {
		t.Errorf("after the reload, the function has MINE=%q, want changed", got)
	}

	d.stop()
	wantDead(t, last)
}

func TestProjectCannotGiveFunctionsTheUsersCredentials(t *testing.T) {
	const secret = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"
	t.Setenv("AWS_SECRET_ACCESS_KEY", secret)
	t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", "http://127.0.0.1:1/credentials")
	h := newHandler(t)
	file := saveConfigFile(t, t.TempDir(), fmt.Sprintf(`{queues: {jobs: {functions: {worker: {command: [%q, be-a-function, %q], environment: {
  AWS_ACCESS_KEY_ID: AKIAIOSFODNN7EXAMPLE, AWS_SECRET_ACCESS_KEY: %[3]q, MINE: %[3]q, AWS_PROFILE: production, AWS_SHARED_CREDENTIALS_FILE: keys}}}}}}`,
		os.Args[0], h.URL, secret))

	d := startDev(t, file, "--run-functions")
	d.run("send", "jobs", "a")
	c := h.next()
	for name, want := range map[string]string{
		"AWS_ACCESS_KEY_ID":                  "000000000000",
		"AWS_SECRET_ACCESS_KEY":              "test",
		"MINE":                               "test",
		"AWS_PROFILE":                        "",
		"AWS_SHARED_CREDENTIALS_FILE":        os.DevNull,
		"AWS_CONTAINER_CREDENTIALS_FULL_URI": "",
	} {
		if got := c.URL.Query().Get(name); got != want {
			t.Errorf("the function has %s=%q, want %q", name, got, want)
		}
	}
	c.answer(200, "null")
}

func TestDevWatchesEachFunctionsDirectory(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	d := startDev(t, saveConfigFile(t, folder, fileWithFunction(newHandler(t), "worker", "")), "--run-functions", "--watch")
	d.out.Wait(t, "a line of the function's log")
	if err := os.WriteFile(filepath.Join(folder, "code", "main.go"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	d.out.Wait(t, "worker | Reloading, because main.go has changed.\nworker | a line of the function's log")
}

func TestFunctionsStayOutOfTheAuditLog(t *testing.T) {
	t.Parallel()
	d := startDev(t, saveConfigFile(t, t.TempDir(), fileWithFunction(newHandler(t), "worker", "")), "--run-functions", "--audit-log=-")
	d.log.Wait(t, "worker | a line of the function's log")
	d.stop()
	for line := range strings.Lines(d.out.String()) {
		if !json.Valid([]byte(line)) {
			t.Errorf("the audit log has the line %q, want only JSON", line)
		}
	}
}

func TestDevRunsNothingWithoutItsFlag(t *testing.T) {
	t.Setenv("QUEUES_RUN_FUNCTIONS", "true")
	file := saveConfigFile(t, t.TempDir(), fileWithFunction(newHandler(t), "worker", ""))
	d := startDev(t, file)
	d.run("send", "jobs", "a")
	d.stop()
	if out := d.out.String(); out != "" || !strings.Contains(d.log.String(), "QUEUES_RUN_FUNCTIONS is not a setting") {
		t.Errorf("queues dev printed %q and the log %s, want no function and a warning", out, d.log.String())
	}

	for line, want := range map[string]string{
		"serve --run-functions --config " + file:           "Unknown flag --run-functions",
		"dev --run-functions":                              "requires a project",
		"dev --run-functions --admin off --config " + file: "requires the admin port",
		"dev --watch": "requires --run-functions",
	} {
		var out gatewaytest.Log
		if code := cli.Execute(t.Context(), strings.Fields(line), &out, &out); code != 2 || !strings.Contains(out.String(), want) {
			t.Errorf("%s: got %d and %s, want 2 and %q", line, code, out.String(), want)
		}
	}
}
