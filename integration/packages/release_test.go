//go:build external

package packages

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

// checkout is a small repository for our scripts. Its programs stand in for those on the PATH.
type checkout struct {
	*testing.T
	root     string
	programs string
}

func newCheckout(t *testing.T) checkout {
	t.Helper()
	c := checkout{T: t, root: t.TempDir(), programs: t.TempDir()}
	c.setVersion("v2.0.0")
	t.Setenv("PATH", c.programs+":"+os.Getenv("PATH"))
	t.Setenv("REPOSITORY", "Some-Owner/name")
	return c
}

func (c checkout) setVersion(version string) {
	write(c.T, c.root+"/cmd/queues/server/VERSION", version+"\n")
}

func (c checkout) fake(program, script string) {
	write(c.T, c.programs+"/"+program, "#!/bin/sh\n"+script+"\n")
}

func (c checkout) script(name string, args ...string) *exec.Cmd {
	path, err := filepath.Abs(scriptsDir + name)
	check(c.T, err)
	return commandIn(c.root, path, args...)
}

func (c checkout) git(args ...string) {
	run(c.T, "git", append([]string{"-C", c.root, "-c", "user.name=Test", "-c", "user.email=test@example.com"}, args...)...)
}

func (c checkout) commit(path, text string) {
	write(c.T, c.root+"/"+path, text)
	c.git("add", ".")
	c.git("commit", "-m", "Test")
}

// toolchains makes a module proxy that lists these versions of Go, and asks no other.
func (c checkout) toolchains(versions ...string) {
	proxy := c.TempDir()
	folder := proxy + "/golang.org/toolchain/@v/"
	list := ""
	for _, version := range versions {
		name := "v0.0.1-" + version + ".linux-amd64"
		list += name + "\n"
		write(c.T, folder+name+".info", `{"Version": "`+name+`"}`)
		write(c.T, folder+name+".mod", "module golang.org/toolchain\n")
	}

	write(c.T, folder+"list", list)
	c.Setenv("GOPROXY", "file://"+proxy)
	c.Setenv("GOSUMDB", "off")
	c.Setenv("GOMODCACHE", c.TempDir())
}

func TestRelease(t *testing.T) {
	c := newCheckout(t)
	refuses := func(reason string) {
		t.Helper()
		wantFailure(t, c.script("release"), reason)
		if _, err := os.Stat(c.root + "/dist"); err == nil {
			t.Fatalf("the release script created dist, want nothing built after the error %q", reason)
		}
	}

	c.git("init")
	c.commit("Makefile", "packages:\n\tmkdir dist; echo \"$$RELEASE_CHECKED [$$CGO_CFLAGS]\" >dist/SHA256SUMS\n")
	c.commit("CHANGELOG.md", "## Unreleased\n\nnew\n")

	for _, repository := range []string{"", "owner.invalid/queues", "name"} {
		t.Setenv("REPOSITORY", repository)
		refuses("Say REPOSITORY=")
	}
	t.Setenv("REPOSITORY", "owner/name")

	for _, version := range []string{"2.0.0", "v2.0.0-rc1", "v2.0.0-rc.01", "v2.0.0-beta.1"} {
		c.setVersion(version)
		refuses("Write it like")
	}
	for _, version := range []string{"v2.0.0-rc.1", "v2.0.0"} {
		c.setVersion(version)
		refuses("no notes for " + version)
	}

	write(t, c.root+"/CHANGELOG.md", "## v2.0.0 - 2026-02-02\n\n### Added\n\nnew\n\n## v1.0.0 - 2026-01-01\n\nold\n")
	refuses("Commit your changes")
	c.commit("README.md", "")
	c.git("tag", "v2.0.1")
	for _, rehearsal := range []string{"", "false"} {
		t.Setenv("REHEARSAL", rehearsal)
		refuses("no such tag")
	}
	c.git("tag", "v2.0.0", "HEAD~")
	refuses("another commit")

	// A rehearsal needs no tag, but must pass every other check.
	t.Setenv("REHEARSAL", "true")
	refuses("another commit")
	c.git("tag", "--delete", "v2.0.0")

	ours := runtime.Version()
	series := ours[:strings.LastIndex(ours, ".")]
	t.Setenv("GOPROXY", "off")
	refuses("Cannot ask the module proxy")
	c.toolchains("go1.99.0")
	refuses("Cannot ask the module proxy")
	c.toolchains(ours, series+".100")
	refuses("the newest patch is " + series + ".100")
	c.toolchains(series+".0", ours, "go1.99.0")

	c.fake("govulncheck", `[ "$GOOS" != windows ] || { echo "Vulnerability #1"; exit 3; }`)
	refuses("Vulnerability #1\ngovulncheck has a finding for windows/amd64")
	c.fake("govulncheck", "echo no database; exit 1")
	refuses("or could not run")
	c.fake("govulncheck", `command -v ${CC%% *} || [ -z "$CC" ]`) // the real one needs each C compiler

	succeed(t, c.script("release"))
	check(t, os.RemoveAll(c.root+"/dist"))

	t.Setenv("REHEARSAL", "false")
	c.git("tag", "v2.0.0")
	t.Setenv("CGO_CFLAGS", "-O0")
	succeed(t, c.script("release"))
	if got, want := read(t, c.root+"/dist/NOTES.md"), "### Added\n\nnew\n\n### Checksums\n\n```\nyes []\n```\n"; got != want {
		t.Errorf("dist/NOTES.md = %q, want %q", got, want)
	}
}
