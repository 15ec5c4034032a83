//go:build external

package openapi

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"queues/integration/internal/harness"
)

// tools is the directory with the generator, the TypeScript compiler and the Python client's dependencies.
var tools = os.Getenv("OPENAPI_GENERATOR")

func TestGoClient(t *testing.T) {
	t.Parallel()
	url := startServer(t)
	dir := generate(t, "go", url, "--additional-properties", "disallowAdditionalPropertiesIfNotPresent=false")

	run(t, dir, "go", "test", ".", "-server", url, "-later", startLaterRelease(t))
}

func TestPythonClient(t *testing.T) {
	t.Parallel()
	url := startServer(t)
	dir := generate(t, "python", url)

	run(t, dir, "/usr/bin/python3", "calls.py", url, startLaterRelease(t))
}

func TestTypeScriptClient(t *testing.T) {
	t.Parallel()
	url := startServer(t)
	dir := generate(t, "typescript-fetch", url)

	run(t, dir, filepath.Join(tools, "node_modules/.bin/tsc"), "--strict", "--skipLibCheck", "--target", "es2022", "--module", "commonjs", "index.ts", "types.ts")
	run(t, dir, "node", "calls.mjs", url, startLaterRelease(t))
}

// startServer runs the built binary until the test ends, and returns its URL.
func startServer(t *testing.T) string {
	t.Helper()
	server := &harness.Process{Args: []string{"../../bin/queues", "serve", "--data=" + t.TempDir(), "--port=0", "--admin=127.0.0.1:0"}}
	if err := server.Serve(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Kill)
	return server.URL()
}

// startLaterRelease returns the URL of a server whose responses have values and fields that the OpenAPI file lacks.
func startLaterRelease(t *testing.T) string {
	t.Helper()
	mux := http.NewServeMux()
	respond := func(pattern string, status int, body string) {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			w.WriteHeader(status)
			io.WriteString(w, body)
		})
	}

	const failure = `"error": {"code": "new_code", "message": "It failed.", "newField": 1}`
	respond("DELETE /", http.StatusConflict, `{`+failure+`}`)
	respond("POST /", http.StatusOK, `{"results": [{"index": 0, "ok": false, `+failure+`}]}`)
	respond("GET /", http.StatusOK, `{
		"id": "09000000-0000-0000-0000-000000000000",
		"slug": "que_000000000009",
		"name": "orders",
		"type": "new_type",
		"sqs": {"url": "", "arn": ""},
		"newField": 1
	}`)

	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	return server.URL
}

// generate returns a directory with the programs of testdata, and a client for the file that the server at url serves.
func generate(t *testing.T, generator, url string, options ...string) string {
	t.Helper()
	if tools == "" {
		t.Fatal(`OPENAPI_GENERATOR is not set; run "make check SUITE=clients/openapi"`)
	}

	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("testdata")); err != nil {
		t.Fatal(err)
	}

	args := []string{
		"-cp", filepath.Join(tools, "jars/*"), "org.openapitools.codegen.OpenAPIGenerator",
		"generate", "--generator-name", generator, "--input-spec", url + "/v1/openapi.yaml",
	}
	run(t, dir, "java", append(args, options...)...)
	return dir
}

func run(t *testing.T, dir, program string, args ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Dir = dir
	cmd.Env = append(harness.Environ(), "PYTHONPATH="+tools)
	if output, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, output)
	}
}
