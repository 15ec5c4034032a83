// Command pack writes the files of a release that goreleaser cannot. Run it at the top of the
// repository:
//
//	pack notices linux/amd64 windows/amd64 >NOTICES
//	pack packages -repository OWNER/NAME -version v1.2.3 -notices NOTICES -out dist linux/amd64=PROGRAM
//
// The first prints the licenses of all that is linked for those platforms. The second writes
// the npm packages and the Python wheels. It needs neither Node nor Python, and the same
// files always give the same packages.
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

// platform has the names that npm and Python give to one of ours.
type platform struct {
	npmOS, npmCPU string
	wheelTags     []string
	program       string
}

// The Linux programs are static, so they run with either C library.
var platforms = map[string]platform{
	"linux/amd64": {
		npmOS: "linux", npmCPU: "x64", program: "queues",
		wheelTags: []string{"manylinux2014_x86_64", "manylinux_2_17_x86_64", "musllinux_1_1_x86_64"},
	},
	"linux/arm64": {
		npmOS: "linux", npmCPU: "arm64", program: "queues",
		wheelTags: []string{"manylinux2014_aarch64", "manylinux_2_17_aarch64", "musllinux_1_1_aarch64"},
	},
	"darwin/amd64":  {npmOS: "darwin", npmCPU: "x64", program: "queues", wheelTags: []string{"macosx_13_0_x86_64"}},
	"darwin/arm64":  {npmOS: "darwin", npmCPU: "arm64", program: "queues", wheelTags: []string{"macosx_13_0_arm64"}},
	"windows/amd64": {npmOS: "win32", npmCPU: "x64", program: "queues.exe", wheelTags: []string{"win_amd64"}},
}

// release is what all packages share.
type release struct {
	repository string // OWNER/NAME, from which every name and address follows
	tag        string // v1.2.3 or v1.2.3-rc.1
	trial      bool
	notices    string // the file's path
	out        string // the folder of the packages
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
	flags.StringVar(&r.out, "out", "", "the folder to write to")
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
		if err := errors.Join(r.writeNPMProgram(p, program), r.writeWheel(p, program)); err != nil {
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

// contents collects the files of a package. Its writer reports those that could not be read.
type contents struct {
	files []file
	err   error
}

func (c *contents) add(name string, data []byte) {
	c.files = append(c.files, file{name: name, mode: 0o644, data: data})
}

func (c *contents) copy(name string, mode os.FileMode, from string) {
	data, err := os.ReadFile(from)
	c.err = errors.Join(c.err, err)
	c.files = append(c.files, file{name: name, mode: mode, data: data})
}
