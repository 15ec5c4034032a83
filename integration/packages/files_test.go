//go:build external

package packages

import (
	"crypto/sha256"
	"debug/buildinfo"
	"debug/elf"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"go.yaml.in/yaml/v4"
)

// platforms gives each platform's name in our files, in npm's and in Python's.
var platforms = []struct {
	name  string
	npm   string
	wheel string
}{
	{"linux-amd64", "linux-x64", "manylinux2014_x86_64.manylinux_2_17_x86_64.musllinux_1_1_x86_64"},
	{"linux-arm64", "linux-arm64", "manylinux2014_aarch64.manylinux_2_17_aarch64.musllinux_1_1_aarch64"},
	{"darwin-amd64", "darwin-x64", "macosx_13_0_x86_64"},
	{"darwin-arm64", "darwin-arm64", "macosx_13_0_arm64"},
	{"windows-amd64", "win32-x64", "win_amd64"},
}

func digest(t *testing.T, path string) string {
	t.Helper()
	return fmt.Sprintf("%x", sha256.Sum256([]byte(read(t, path))))
}

// unpack returns the program in a package of any kind. The package must have the notices too.
func unpack(t *testing.T, file string) string {
	t.Helper()
	folder := t.TempDir()
	script := map[string]string{
		".gz":  `tar -xf "$0"`,
		".tgz": `tar -xf "$0"`,
		".zip": `unzip -q "$0"`,
		".whl": `unzip -q "$0"`,
		".deb": `dpkg-deb -x "$0" .`,
		".rpm": `rpm --root "$PWD" --install --ignorearch --noscripts --nodeps "$0"`,
		".tar": `tar -xOf "$0" layer.tar | tar -x`,
	}[filepath.Ext(file)]
	succeed(t, commandIn(folder, "sh", "-c", script, file))

	find := func(args ...string) string {
		return strings.TrimSpace(run(t, "find", slices.Concat([]string{folder, "-type", "f"}, args)...))
	}
	if read(t, find("-name", "NOTICES")) != read(t, dist+"NOTICES") {
		t.Errorf("NOTICES in %s differs from dist/NOTICES, want identical files", file)
	}
	wantContains(t, read(t, find("-name", "LICENSE")), "Apache License")
	if odd := find("!", "-perm", "644", "!", "-perm", "755", "!", "-path", "*/var/lib/rpm/*", "!", "-path", "*/.rpmdb/*"); odd != "" {
		t.Errorf("%s has files whose mode is neither 644 nor 755:\n%s", file, odd)
	}

	return find("-name", "queues*", "-perm", "755", "-size", "+1M")
}

// So a test of a platform's archive is a test of the program in all its packages.
func TestPackagesOfAPlatformContainTheSameBinary(t *testing.T) {
	for _, p := range platforms {
		t.Run(p.name, func(t *testing.T) {
			system, processor, _ := strings.Cut(p.name, "-")
			archive := archiveOf(t, p.name)
			program := unpack(t, archive)
			others := []string{"*-npm-" + p.npm + ".tgz", "*-py3-none-" + p.wheel + ".whl"}
			sboms := []string{read(t, archive+".sbom.json")}
			if system == "linux" {
				sboms = append(sboms, read(t, built(t, "*-image-"+processor+".tar.sbom.json")))
				others = append(others, "*-"+p.name+".deb", "*-"+p.name+".rpm", "*-image-"+processor+".tar")
			}

			for _, pattern := range others {
				if digest(t, unpack(t, built(t, pattern))) != digest(t, program) {
					t.Errorf("the binaries in %s and %s differ, want identical files", pattern, archive)
				}
			}

			info, err := buildinfo.ReadFile(program)
			check(t, err)
			wantContains(t, info.String(), "GOOS="+system, "GOARCH="+processor, "CGO_ENABLED=1")
			if got := strings.Contains(info.String(), "netgo"); got != (system == "linux") {
				t.Errorf("the build information for %s contains netgo: %v, want %v", system, got, system == "linux")
			}

			notices := read(t, dist+"NOTICES")
			for _, module := range info.Deps {
				wantContains(t, notices, "\n==== "+module.Path+" "+module.Version+"\n")
				for _, sbom := range sboms {
					wantContains(t, sbom, `"spdxVersion"`, `"name":"`+module.Path+`"`)
				}
			}
		})
	}
}

func archiveOf(t *testing.T, platform string) string {
	t.Helper()
	if strings.HasPrefix(platform, "windows") {
		return built(t, "*-"+platform+".zip")
	}
	return built(t, "*-"+platform+".tar.gz")
}

func TestBinaryForOtherArchitectureRuns(t *testing.T) {
	other := map[string][]string{"amd64": {"arm64", "qemu-aarch64"}, "arm64": {"amd64", "qemu-x86_64"}}[runtime.GOARCH]
	wantContains(t, run(t, other[1], unpack(t, built(t, "*-image-"+other[0]+".tar")), "version"), version(t))
}

// NOTICES offers no source for glibc, and musl takes the size of threads' stacks from the ELF header.
func TestLinuxBinariesAreStaticWithoutGlibcAndHaveLargeStacks(t *testing.T) {
	const wantStack = 8 << 20
	for _, platform := range []string{"linux-amd64", "linux-arm64"} {
		t.Run(platform, func(t *testing.T) {
			binary := read(t, unpack(t, archiveOf(t, platform)))
			if strings.Contains(binary, "GLIBC_") {
				t.Error(`the binary contains "GLIBC_", want no part of glibc`)
			}

			file, err := elf.NewFile(strings.NewReader(binary))
			check(t, err)
			sizes := map[elf.ProgType]uint64{}
			for _, segment := range file.Progs {
				sizes[segment.Type] = segment.Memsz
			}

			if _, dynamic := sizes[elf.PT_INTERP]; dynamic {
				t.Error("the binary names a dynamic linker, want a static binary")
			}
			if got := sizes[elf.PT_GNU_STACK]; got != wantStack {
				t.Errorf("stack size = %d bytes, want %d", got, wantStack)
			}
		})
	}
}

func TestNoticesBeyondModules(t *testing.T) {
	wantContains(t, read(t, dist+"NOTICES"), "==== Go\n", "The Go Authors", "SQLite is in the public domain",
		"==== Preact", "Jason Miller", "==== uPlot", "Leon Sorokin", "==== IBM Plex Sans", "SIL OPEN FONT LICENSE",
		"==== The musl C library", "Rich Felker", "==== The MinGW-w64 runtime", "Zig contributors")
}

func TestChecksums(t *testing.T) {
	checked := succeed(t, commandIn(dist, "sha256sum", "--check", "--strict", "SHA256SUMS"))
	files, err := os.ReadDir(dist)
	check(t, err)
	for _, file := range files {
		if !slices.Contains([]string{"SHA256SUMS", "TRIAL", "NOTES.md"}, file.Name()) {
			wantContains(t, checked, file.Name()+": OK")
		}
	}
}

func TestOnlyATrialIsPrivate(t *testing.T) {
	_, err := os.Stat(dist + "TRIAL")
	trial := err == nil
	if trial {
		wantContains(t, read(t, dist+"TRIAL"), "It skipped the checks", "govulncheck")
	}

	for _, tarball := range allBuilt(t, "*-npm*.tgz", 6) {
		if got := manifestOf(t, tarball)["private"]; got != trial {
			t.Errorf("%s: private is %v, want %v", tarball, got, trial)
		}
	}
	for _, wheel := range allBuilt(t, "*.whl", 5) {
		if got := strings.Contains(run(t, "unzip", "-p", wheel, "*/METADATA"), "Private ::"); got != trial {
			t.Errorf("%s: private is %v, want %v", wheel, got, trial)
		}
	}
}

// Homebrew itself does not run here.
func TestFormula(t *testing.T) {
	wantContains(t, run(t, "ruby", "-c", dist+"queues.rb"), "Syntax OK")
	formula := strings.Join(strings.Fields(read(t, dist+"queues.rb")), " ")
	for _, archive := range allBuilt(t, "*.tar.gz", 4) {
		wantContains(t, formula, fmt.Sprintf(`/releases/download/%s/%s" sha256 "%s"`, version(t), filepath.Base(archive), digest(t, archive)))
		wantContains(t, run(t, "tar", "-tf", archive), "/bin/queues\n", "/share/man/man1/queues.1\n")
	}
}

func TestWorkflows(t *testing.T) {
	files, err := filepath.Glob("../../.github/workflows/*.yml")
	check(t, err)
	run(t, "actionlint", files...)

	localOrPinned := regexp.MustCompile(`uses: (\./|\S+@[0-9a-f]{40} # v)`)
	for _, file := range append(files, "../../.github/actions/setup/action.yml") {
		for line := range strings.Lines(read(t, file)) {
			if strings.Contains(line, " uses: ") && !localOrPinned.MatchString(line) {
				t.Errorf("%s has an action that is not pinned to a commit: %s", file, line)
			}

			_, command, runs := strings.Cut(line, " run: ")
			onlyMake := strings.HasPrefix(command, "make ") && !strings.ContainsAny(command, ";&|$`")
			if runs && !onlyMake {
				t.Errorf("%s runs more than make: %s", file, command)
			}
		}
	}
}

// A rehearsal is any run of the release workflow that no pushed tag has started.
func TestRehearsalCannotPublish(t *testing.T) {
	var workflow struct {
		On          map[string]map[string][]string
		Permissions map[string]string
		Jobs        map[string]yaml.Node
	}
	text := read(t, "../../.github/workflows/release.yml")
	check(t, yaml.Unmarshal([]byte(text), &workflow))

	wantEvents := map[string]map[string][]string{"push": {"tags": {"v*"}}, "workflow_dispatch": nil}
	if diff := cmp.Diff(wantEvents, workflow.On); diff != "" {
		t.Errorf("the workflow's events (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff(map[string]string{"contents": "read"}, workflow.Permissions); diff != "" {
		t.Errorf("the jobs' default permissions (-want +got):\n%s", diff)
	}

	// Only a rehearsal may do without the tag. TestRelease covers the variable.
	wantContains(t, text, "REHEARSAL: ${{ github.event_name != 'push' }}\n")
	if got := strings.Count(text, "REHEARSAL"); got != 1 {
		t.Errorf("the workflow names REHEARSAL %d times, want once", got)
	}

	mayPublish := regexp.MustCompile(`make publish|permissions:|environment:|secrets`)
	for name, node := range workflow.Jobs {
		definition, err := yaml.Marshal(&node)
		check(t, err)
		var job struct{ If string }
		check(t, node.Decode(&job))

		want := "" // the rehearsal must run every other job
		if mayPublish.Match(definition) {
			want = "github.event_name == 'push'"
		}
		if job.If != want {
			t.Errorf("the condition of the job %s = %q, want %q", name, job.If, want)
		}
	}
}
