package main

import (
	"archive/zip"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestLicensesOfAPackage(t *testing.T) {
	for name, c := range map[string]struct {
		files []string
		want  []string
	}{
		"at the root":      {[]string{"m/LICENSE", "m/NOTICE.txt", "m/license.go"}, []string{"m/LICENSE", "m/NOTICE.txt"}},
		"borrowed code":    {[]string{"m/COPYING", "m/a/LICENSE.md", "m/other/LICENSE"}, []string{"m/a/LICENSE.md", "m/COPYING"}},
		"only a notice":    {[]string{"m/NOTICE"}, nil},
		"above the module": {[]string{"LICENSE"}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			top := t.TempDir()
			for _, file := range append(c.files, "m/a/b/b.go") {
				path := filepath.Join(top, file)
				if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(path, nil, 0o600); err != nil {
					t.Fatal(err)
				}
			}

			n := notices{}
			err := n.addPackage("m", filepath.Join(top, "m"), filepath.Join(top, "m/a/b"))
			if c.want == nil {
				if err == nil || !strings.Contains(err.Error(), "m has no license file") {
					t.Fatalf("addPackage() = %v, want an error about the missing license file", err)
				}
				return
			}

			var want []string
			for _, file := range c.want {
				want = append(want, filepath.Join(top, file))
			}
			if err != nil || !slices.Equal(n["m"], want) {
				t.Errorf("addPackage() = %v and found %v, want nil and %v", err, n["m"], want)
			}
		})
	}
}

func TestNamesFollowTheRepository(t *testing.T) {
	r := release{repository: "Some-Owner/my.queues", tag: "v1.2.3"}
	if got := r.npmName(); got != "@some-owner/my.queues" {
		t.Errorf("npmName() = %q, want @some-owner/my.queues", got)
	}
	metadata := string(r.wheelMetadata())
	if !strings.Contains(metadata, "Name: some-owner-my-queues\nVersion: 1.2.3\n") || strings.Contains(metadata, "Private") {
		t.Errorf("wheelMetadata() =\n%s\nwant the name some-owner-my-queues, the version 1.2.3 and no Private classifier", metadata)
	}
}

func TestVersionsOfAReleaseCandidate(t *testing.T) {
	t.Chdir("../..")
	r := release{repository: "owner/name", tag: "v1.2.3-rc.10", notices: "LICENSE", out: t.TempDir()}
	if got := r.version(); got != "1.2.3-rc.10" {
		t.Errorf("got npm's version %s, want 1.2.3-rc.10", got)
	}

	if err := r.writeWheel(platforms["windows/amd64"], "LICENSE"); err != nil {
		t.Fatal(err)
	}

	wheel, err := zip.OpenReader(filepath.Join(r.out, "owner_name-1.2.3rc10-py3-none-win_amd64.whl"))
	if err != nil {
		t.Fatal(err)
	}
	defer wheel.Close()
	metadata, err := fs.ReadFile(wheel, "owner_name-1.2.3rc10.dist-info/METADATA")
	if err != nil || !strings.Contains(string(metadata), "\nVersion: 1.2.3rc10\n") {
		t.Errorf("reading the wheel's METADATA returned %q, %v; want the version 1.2.3rc10", metadata, err)
	}
}
