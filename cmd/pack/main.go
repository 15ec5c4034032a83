// Command pack writes the release files that goreleaser cannot produce. Run it in the repository's root:
//
//	pack notices linux/amd64 windows/amd64 >NOTICES
//	pack packages -repository OWNER/NAME -version v1.2.3 -notices NOTICES -out dist linux/amd64=PROGRAM
//
// "notices" prints the licenses of all software linked into the binaries for those platforms. "packages"
// writes the npm packages and the Python wheels. It needs neither Node nor Python, and its output is
// reproducible.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"strings"
)

const (
	crossDir     = ".ci/release/cross/"
	librariesDir = "cmd/queues/queuestest/"

	summary = "A message queue server that speaks Amazon SQS and SNS"
	license = "Apache-2.0"
)

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "pack:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	switch {
	case len(args) > 1 && args[0] == "notices":
		return writeNotices(os.Stdout, args[1:])
	case len(args) > 1 && args[0] == "packages":
		return writePackages(args[1:])
	}
	return errors.New("usage: pack notices OS/ARCH..., or pack packages FLAGS OS/ARCH=PROGRAM")
}

// platform holds the names that npm and Python use for a GOOS/GOARCH pair.
type platform struct {
	npmOS     string
	npmCPU    string
	wheelTags []string
	program   string
}

// The Linux binaries are statically linked, so they run on both glibc and musl systems.
var platforms = map[string]platform{
	"linux/amd64": {
		npmOS:     "linux",
		npmCPU:    "x64",
		program:   "queues",
		wheelTags: []string{"manylinux2014_x86_64", "manylinux_2_17_x86_64", "musllinux_1_1_x86_64"},
	},
	"linux/arm64": {
		npmOS:     "linux",
		npmCPU:    "arm64",
		program:   "queues",
		wheelTags: []string{"manylinux2014_aarch64", "manylinux_2_17_aarch64", "musllinux_1_1_aarch64"},
	},
	"darwin/amd64":  {npmOS: "darwin", npmCPU: "x64", program: "queues", wheelTags: []string{"macosx_13_0_x86_64"}},
	"darwin/arm64":  {npmOS: "darwin", npmCPU: "arm64", program: "queues", wheelTags: []string{"macosx_13_0_arm64"}},
	"windows/amd64": {npmOS: "win32", npmCPU: "x64", program: "queues.exe", wheelTags: []string{"win_amd64"}},
}

// release holds the settings shared by all packages of a release.
type release struct {
	repository string // OWNER/NAME, from which package names and URLs are derived
	tag        string // v1.2.3 or v1.2.3-rc.1
	trial      bool
	notices    string // the path of the NOTICES file
	out        string // the output directory
}

func (r release) version() string { return strings.TrimPrefix(r.tag, "v") }

func (r release) homepage() string { return "https://github.com/" + r.repository }

func writePackages(args []string) error {
	var r release
	flags := flag.NewFlagSet("packages", flag.ContinueOnError)
	flags.StringVar(&r.repository, "repository", "", "OWNER/NAME")
	flags.StringVar(&r.tag, "version", "", "such as v1.2.3")
	flags.BoolVar(&r.trial, "trial", false, "mark the packages so that no registry takes them")
	flags.StringVar(&r.notices, "notices", "", `the output of "pack notices"`)
	flags.StringVar(&r.out, "out", "", "the directory to write to")
	if err := flags.Parse(args); err != nil {
		return err
	}

	var built []platform
	for _, arg := range flags.Args() {
		name, program, _ := strings.Cut(arg, "=")
		p, known := platforms[name]
		if !known {
			return fmt.Errorf("there is no package for %s", name)
		}
		npmErr := r.writeNPMProgram(p, program)
		wheelErr := r.writeWheel(p, program)
		if err := errors.Join(npmErr, wheelErr); err != nil {
			return err
		}
		built = append(built, p)
	}

	return r.writeNPMLauncher(built)
}

// file is a member of a package.
type file struct {
	name string
	mode os.FileMode
	data []byte
}

// contents collects the files of a package. Read errors are deferred until the archive is written.
type contents struct {
	files []file
	err   error
}

func (c *contents) add(name string, data []byte) {
	c.files = append(c.files, file{name: name, mode: 0o644, data: data})
}

func (c *contents) copy(name string, mode os.FileMode, from string) {
	data, err := os.ReadFile(from)
	if err != nil {
		c.err = errors.Join(c.err, err)
		return
	}
	c.files = append(c.files, file{name: name, mode: mode, data: data})
}
