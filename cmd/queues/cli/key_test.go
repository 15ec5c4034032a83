package cli

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// noServer keeps "queues key list" from calling a developer's server at the default address.
const noServer = "--server=127.0.0.1:0"

// Keys are made, listed, disabled and removed. A secret is printed when it is
// made, to standard output, and never again.
func TestKeys(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := filepath.Join(dir, "keys.yaml")
	policy := filepath.Join(dir, "policy.json")
	if err := os.WriteFile(policy, []byte(`{"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"s3:*","Resource":"*"}}`), 0o600); err != nil {
		t.Fatal(err)
	}
	keys := func(args ...string) []string { return append([]string{"key", args[0], "--keys", file}, args[1:]...) }

	code, stdout, stderr := execute(t, keys("create", "root")...)
	lines := regexp.MustCompile(`(?s)\n\[root\]\naws_access_key_id = (AKIA[A-Z2-7]{16})\naws_secret_access_key = (\w{40})\n.*\nexport AWS_ACCESS_KEY_ID=(\w+)\nexport AWS_SECRET_ACCESS_KEY=(\w+)\nunset AWS_SESSION_TOKEN\n$`)
	made := lines.FindStringSubmatch(stdout)
	if code != exitOK || !strings.Contains(stderr, file) || made == nil || made[1] != made[3] || made[2] != made[4] {
		t.Fatalf("queues key create: exit %d, want 0, the same key as a profile and as variables, and the file's name:\n%s%s", code, stdout, stderr)
	}
	id := made[1]
	secret := made[2]

	code, token, stderr := execute(t, keys("create", "worker", "--token")...)
	if code != exitOK || !regexp.MustCompile(`^TOKN[A-Z2-7]{16}_[\w-]{43}\n$`).MatchString(token) || !strings.Contains(stderr, "worker has no permissions yet") {
		t.Fatalf("queues key create --token: exit %d, stdout %q, stderr %q; want 0, only a token, and a warning about permissions", code, token, stderr)
	}
	wantExit(t, exitOK, "policy.json:1:1: policy of reader: statement 1: none of its actions applies to queues", keys("create", "reader", "--policy", policy, "--expires", "2999-01-01")...)
	keysText, err := os.ReadFile(file)
	noErrors(t, err)
	noErrors(t, os.WriteFile(file, bytes.ReplaceAll(keysText, []byte("2999-01-01"), []byte("2020-01-01")), 0o600))
	wantExit(t, exitOK, "Disabled "+id+" in ", keys("disable", id)...) // the server may read another file

	code, stdout, stderr = execute(t, keys("list", noServer)...)
	table := regexp.MustCompile(`^ACCOUNT .*\n0{12} +root +- +key +` + id + ` .* disabled\n0{12} +worker +- +token +` + token[:20] + ` .* enabled\n0{12} +reader +- +key .* expired\n$`)
	if code != exitOK || !table.MatchString(stdout) || strings.Contains(stdout+stderr, secret) || strings.Contains(stdout+stderr, token[21:]) {
		t.Errorf("queues key list: exit %d, want 0, no secrets and a match for %s:\n%s%s", code, table, stdout, stderr)
	}
	wantExit(t, exitOK, "", keys("enable", id)...)
	wantExit(t, exitOK, id+"  "+"20", keys("list", noServer)...)
	wantExit(t, exitOK, "", keys("delete", "--yes", id)...)
	wantExit(t, exitOK, "no keys", keys("list", noServer)...)
	wantExit(t, exitFailed, "has no key or token "+id, keys("disable", id)...)

	wantExit(t, exitUsage, "cannot be the name of a principal", keys("create", "two words")...)
	wantExit(t, exitUsage, "--expires: \"soon\": write a date", keys("create", "late", "--expires", "soon")...)
	wantExit(t, exitUsage, "--expires: \"\": write a date", keys("create", "late", "--expires", "")...)
	wantExit(t, exitUsage, "that time has passed", keys("create", "late", "--expires", "2020-01-31")...)
	wantExit(t, exitFailed, "file does not exist", "key", "list", "--keys", filepath.Join(dir, "none.yaml"))
	wantExit(t, exitOK, "create a second one", "key", "--help")
}

// brokenWriter is an output that is gone.
type brokenWriter struct{}

func (brokenWriter) Write([]byte) (int, error) { return 0, errors.New("gone") }

// If the secret cannot be printed, the error names the key to remove.
func TestKeyCreateAdvisesDeletingAKeyThatItCannotPrint(t *testing.T) {
	t.Parallel()
	var stderr strings.Builder
	file := filepath.Join(t.TempDir(), "keys.yaml")
	code := Execute(t.Context(), []string{"key", "create", "root", "--keys", file}, brokenWriter{}, &stderr)
	said := regexp.MustCompile(`queues key delete (AKIA\w+)`).FindStringSubmatch(stderr.String())
	if code != exitFailed || said == nil {
		t.Fatalf("queues key create: exit %d and %q, want 1 and the advice to delete the key", code, stderr.String())
	}
	wantExit(t, exitOK, said[1], "key", "list", "--keys", file, noServer)
}

func TestEndpointTokenRequiresSourceNetworks(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "keys.yaml")
	create := func(args string) []string {
		return append([]string{"key", "create", "--keys", file}, strings.Fields(args)...)
	}
	for args, want := range map[string]string{
		"shop --endpoint-token":                           "needs source networks",
		"shop --endpoint-token --from office":             "is not a network",
		"shop --endpoint-token --from 0.0.0.0/0":          "from anywhere",
		"root --endpoint-token --from 10.0.0.0/8":         "root cannot",
		"shop --token --from 10.0.0.0/8":                  "only an endpoint token",
		"shop --token --endpoint-token --from 10.0.0.0/8": "together",
	} {
		wantExit(t, exitUsage, want, create(args)...)
	}
	wantExit(t, exitOK, "ENDP", create("shop --role producer --endpoint-token --from 10.0.0.0/8")...)
	wantExit(t, exitOK, "endpoint-token", "key", "list", "--keys", file, noServer)
}

// The file may be a copy that no server reads.
func TestRevokingAKeyPromisesOnlyWhatItsFileChanges(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "copy.yaml")
	_, created, _ := execute(t, "key", "create", "--keys", file, "root")
	id := regexp.MustCompile(`AKIA[A-Z2-7]{16}`).FindString(created)

	want := "only a server that reads " + file + " now refuses the clients"
	wantExit(t, exitOK, want, "key", "disable", "--keys", file, id)
	wantExit(t, exitOK, want, "key", "delete", "--keys", file, id, "--yes")
}
