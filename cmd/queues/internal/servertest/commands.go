package servertest

import (
	"bytes"
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"queues/gateway/gatewaytest"
)

// Main runs a command line. TestMain must set it to cli.Execute.
var Main func(ctx context.Context, args []string, stdout, stderr io.Writer) int

// Execute runs the program as a command line would, and returns its exit code and what
// it wrote.
func Execute(t *testing.T, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	var out, errs bytes.Buffer
	code = Main(t.Context(), args, &out, &errs)
	return code, out.String(), errs.String()
}

// WantExit runs the program and checks its exit code and output.
func WantExit(t *testing.T, want int, text string, args ...string) {
	t.Helper()
	if code, stdout, stderr := Execute(t, args...); code != want || !gatewaytest.Mentions(stdout+stderr, text) {
		t.Errorf("queues %v: exit %d, want %d and %q:\n%s%s", args, code, want, text, stdout, stderr)
	}
}

// CreateKeys creates a keys file with a root key, an operator's token and a non-operator's
// token.
func CreateKeys(t *testing.T) (file, operator, other string) {
	t.Helper()
	dir := t.TempDir()
	file = filepath.Join(dir, "keys.yaml")
	issue := func(name, statement string) string {
		args := []string{"key", "create", name, "--keys", file}
		if statement != "" {
			policy := filepath.Join(dir, name+".json")
			if err := os.WriteFile(policy, []byte(`{"Version":"2012-10-17","Statement":{"Effect":"Allow",`+statement+`,"Resource":"*"}}`), 0o600); err != nil {
				t.Fatal(err)
			}
			args = append(args, "--token", "--policy", policy)
		}
		code, stdout, stderr := Execute(t, args...)
		if code != 0 {
			t.Fatalf("queues key create %s: exit %d, want 0:\n%s", name, code, stderr)
		}
		return strings.TrimSpace(stdout)
	}
	issue("root", "")
	return file, issue("operator", `"Action":"queue:Operate"`), issue("other", `"Action":"*"`)
}
