//go:build external

package packages

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
)

// newRelease returns a checkout whose dist has the files of a release, with a tiny stub as the binary.
func newRelease(t *testing.T, version string) checkout {
	t.Helper()
	c := newCheckout(t)
	c.build(version, "first build")
	return c
}

func (c checkout) build(version, binary string) {
	c.Helper()
	c.setVersion(version)
	succeed(c.T, commandIn("../..", "bash", "integration/packages/testdata/small-release.sh", c.root, version, binary))
}

func (c checkout) publish(destination string) string {
	c.Helper()
	return succeed(c.T, c.script("publish", destination))
}

func TestPublishChecksTheFiles(t *testing.T) {
	c := newRelease(t, "v2.0.0")
	for _, program := range []string{"gh", "crane"} {
		c.fake(program, "exit 0")
	}

	wantFailure(t, c.script("publish"), "Name the destinations")
	write(t, c.root+"/dist/dev-image/arm64.tar", "changed")
	wantFailure(t, c.script("publish", "dev-image"), "on amd64 and on arm64")
	wantFailure(t, c.script("publish", "github"), "on amd64 and on arm64")

	write(t, c.root+"/dist/queues.rb", "changed")
	wantFailure(t, c.script("publish", "homebrew"), "not those that were built")

	write(t, c.root+"/dist/TRIAL", "")
	wantFailure(t, c.script("publish", "homebrew"), "a trial build")
}

func TestPublishToGitHub(t *testing.T) {
	c := newRelease(t, "v2.0.0-rc.1")
	c.fake("gh", read(t, "testdata/gh.sh"))
	write(t, c.root+"/interrupt", "")
	wantFailure(t, c.script("publish", "github"), "interrupted")
	wantContains(t, c.publish("github"), "release edit v2.0.0-rc.1", "--prerelease=true")
	succeed(t, commandIn(c.root+"/github/assets", "sha256sum", "--check", "SHA256SUMS"))
	wantContains(t, run(t, "ls", c.root+"/github/assets"), "dev-image-amd64.sbom.json", "dev-image-arm64.sbom.json")
	wantContains(t, c.publish("github"), "GitHub already has")

	c.build("v2.0.0-rc.1", "second build")
	wantFailure(t, c.script("publish", "github"), "Release a new version")

	check(t, os.RemoveAll(c.root+"/github"))
	c.setVersion("v2.0.0")
	wantContains(t, c.publish("github"), "release create v2.0.0 ", "--prerelease=false")
}

func TestPublishToHomebrew(t *testing.T) {
	c := newRelease(t, "v2.0.0-rc.1")
	c.fake("gh", read(t, "testdata/gh.sh"))
	wantContains(t, c.publish("homebrew"), "only stable versions")
	c.setVersion("v2.0.0")
	wantContains(t, c.publish("homebrew"), "PUT repos/Some-Owner/homebrew-tap/")
	wantContains(t, c.publish("homebrew"), "The tap already has")
	c.build("v2.0.1", "next version")
	wantContains(t, c.publish("homebrew"), "-f sha=")
}

func TestPublishToPyPI(t *testing.T) {
	c := newRelease(t, "v2.0.0")
	c.fake("twine", `echo "$*"`)
	write(t, c.root+"/dist/stray.whl", "")
	if out := c.publish("pypi"); strings.Count(out, ".whl") != 2 || strings.Contains(out, "stray") {
		t.Errorf("got twine %s, want the two wheels that were built", out)
	}
}

func TestPublishImages(t *testing.T) {
	c := newRelease(t, "v2.0.0-rc.1")
	registry, _ := freeAddresses(t)
	server := exec.Command("crane", "registry", "serve", "--address", registry)
	check(t, server.Start())
	t.Cleanup(func() {
		server.Process.Kill()
		server.Wait()
	})
	awaitSuccess(t, func() *exec.Cmd { return exec.Command("crane", "catalog", registry) })

	t.Setenv("IMAGE_REGISTRY", registry)
	t.Setenv("GH_TOKEN", "made-up")
	t.Setenv("GITHUB_OUTPUT", c.root+"/output")
	image := registry + "/some-owner/name"
	wantTags := func(name string, want ...string) {
		t.Helper()
		if got := strings.Fields(run(t, "crane", "ls", name)); !slices.Equal(got, want) {
			t.Errorf("%s has the tags %q, want %q", name, got, want)
		}
	}

	c.fake("crane", `case $2 in *arm64.tar) echo interrupted >&2; exit 1;; esac; PATH=${PATH#*:}; exec crane "$@"`)
	wantFailure(t, c.script("publish", "image"), "interrupted")
	wantTags(image, "v2.0.0-rc.1-amd64")

	check(t, os.Remove(filepath.Join(c.programs, "crane")))
	c.publish("image")
	c.publish("image")
	wantTags(image, "v2.0.0-rc.1", "v2.0.0-rc.1-amd64", "v2.0.0-rc.1-arm64")
	want := "image=" + image + "\ndigest=" + run(t, "crane", "digest", image+":v2.0.0-rc.1")
	if got := read(t, c.root+"/output"); got != want+want {
		t.Errorf("got the outputs %q, want %q from both runs", got, want)
	}

	c.setVersion("v2.0.0")
	c.publish("dev-image")
	wantTags(image+"-dev", "2.0.0", "2.0.0-amd64", "2.0.0-arm64", "latest")
	for _, processor := range []string{"amd64", "arm64"} {
		wantContains(t, run(t, "crane", "config", "--platform", "linux/"+processor, image+"-dev:latest"), `"architecture": "`+processor+`"`)
	}
}

// trustedRegistry imitates GitHub's OIDC endpoint, and an npm registry that allows only trusted
// publishing. It rejects the second upload.
type trustedRegistry struct {
	mu        sync.Mutex
	documents map[string]object
	uploads   int
	published []string // NAME@TAG, in order
}

func (tr *trustedRegistry) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	tr.mu.Lock()
	defer tr.mu.Unlock()
	name := r.URL.Path[1:]
	token := strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")

	switch {
	case name == "oidc" && token == "job":
		json.NewEncoder(w).Encode(object{"value": "identity"})
	case strings.HasPrefix(name, "-/npm/v1/oidc/token/exchange/") && token == "identity":
		json.NewEncoder(w).Encode(object{"token": "publisher"})
	case r.Method == http.MethodPut && token == "publisher":
		tr.uploads++
		var document object
		if err := json.NewDecoder(r.Body).Decode(&document); err != nil || tr.uploads == 2 {
			http.Error(w, `{"error": "interrupted"}`, http.StatusBadRequest)
			return
		}

		tags := document["dist-tags"].(object)
		for tag := range tags {
			tr.published = append(tr.published, name+"@"+tag)
		}
		tr.documents[name] = document
	case r.Method == http.MethodGet && tr.documents[name] != nil:
		json.NewEncoder(w).Encode(tr.documents[name])
	default:
		http.NotFound(w, r)
	}
}

// This test needs npm 11.5.1 or later.
func TestPublishToNPM(t *testing.T) {
	c := newRelease(t, "v2.0.0-rc.1")
	registry := &trustedRegistry{documents: map[string]object{}}
	server := httptest.NewServer(registry)
	defer server.Close()
	// npm reads its environment variables in either case, so only flags reliably override them.
	c.fake("npm", `PATH=${PATH#*:}; exec npm "$@" --userconfig=none --cache=cache --noproxy=127.0.0.1 --registry=`+server.URL)
	t.Setenv("GITHUB_ACTIONS", "true")
	t.Setenv("ACTIONS_ID_TOKEN_REQUEST_URL", server.URL+"/oidc")
	t.Setenv("ACTIONS_ID_TOKEN_REQUEST_TOKEN", "job")

	wantFailure(t, c.script("publish", "npm"), "interrupted")
	c.publish("npm")
	c.publish("npm")
	c.build("v2.0.0", "first build")
	c.publish("npm")
	c.build("v2.0.0", "second build")
	wantFailure(t, c.script("publish", "npm"), "cannot publish over")

	server.Close()
	want := []string{
		"@some-owner/name-linux-arm64@next", "@some-owner/name-linux-x64@next", "@some-owner/name@next",
		"@some-owner/name-linux-arm64@latest", "@some-owner/name-linux-x64@latest", "@some-owner/name@latest",
	}
	if !slices.Equal(registry.published, want) {
		t.Errorf("published %q, want %q", registry.published, want)
	}
}
