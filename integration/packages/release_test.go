//go:build packages

package packages

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

func TestChecksums(t *testing.T) {
	contains(t, run(t, "env", "-C", dist, "sha256sum", "--check", "SHA256SUMS"), ".tar.gz: OK", "queues-image.tar: OK")
}

func TestRelease(t *testing.T) {
	script, err := filepath.Abs(sources + "release")
	check(t, err)
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{
		"CHANGELOG.md": "## Unreleased\n\nlater\n\n## v2 - 2026-02-02\n\n### Added\n\nnew\n\n## v1 - 2026-01-01\n\nold\n",
		"Makefile":     "dist:\n\tmkdir dist; echo sums >dist/SHA256SUMS\n",
	} {
		check(t, os.WriteFile(name, []byte(text), 0o600))
	}
	commit := func() {
		run(t, "git", "-c", "user.name=Test", "-c", "user.email=test@example.com", "commit", "--allow-empty", "-m", "Test")
	}
	run(t, "git", "init")
	run(t, "git", "add", ".")
	refuse(t, exec.Command(script, "v2"), "Commit your changes")
	commit()
	run(t, "git", "tag", "v1")
	commit()
	refuse(t, exec.Command(script, "v1"), "another commit")
	refuse(t, exec.Command(script, "v3"), "no notes for v3")
	run(t, script, "v2")
	contains(t, read(t, "dist/NOTES.md"), "# Queues v2\n\n### Added\n\nnew\n\n### Checksums\n\n```\nsums\n```\n")
}
