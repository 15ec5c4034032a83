package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
)

type object = map[string]any

const npmReadme = "# Queues\n\n" + summary + ". `npx %[1]s dev` runs it. In a test:\n\n" +
	"```js\nimport { start } from '%[1]s'\n\nconst queues = await start()\n" +
	"const client = new SQSClient(queues.config)\nawait queues.stop()\n```\n\n" +
	"`npx %[1]s help test-controls` explains the calls.\n"

func (r release) npmName() string { return "@" + strings.ToLower(r.repository) }

// npmSuffix returns the suffix of the platform's package name. It must match
// queuestest/node/queues-binary.cjs.
func (p platform) npmSuffix() string { return "-" + p.npmOS + "-" + p.npmCPU }

// writeNPMLauncher writes the main npm package. The binaries are optional dependencies, of which npm
// installs only the one for the user's platform, so no install script is needed.
func (r release) writeNPMLauncher(built []platform) error {
	programs := object{}
	for _, p := range built {
		programs[r.npmName()+p.npmSuffix()] = r.version()
	}

	var c contents
	c.add("README.md", fmt.Appendf(nil, npmReadme, r.npmName()))
	c.copy("launcher.cjs", 0o755, librariesDir+"node/launcher.cjs")
	for _, name := range []string{"queues.cjs", "queues.d.cts", "queues-binary.cjs"} {
		c.copy(name, 0o644, librariesDir+"node/"+name)
	}

	return r.writeNPM("", c, object{
		"bin":                  object{"queues": "launcher.cjs"},
		"main":                 "queues.cjs",
		"types":                "queues.d.cts",
		"engines":              object{"node": ">=18"},
		"optionalDependencies": programs,
	})
}

func (r release) writeNPMProgram(p platform, program string) error {
	var c contents
	c.copy("bin/"+p.program, 0o755, program)
	c.copy("NOTICES", 0o644, r.notices)
	return r.writeNPM(p.npmSuffix(), c, object{
		"os":              []string{p.npmOS},
		"cpu":             []string{p.npmCPU},
		"preferUnplugged": true, // Yarn cannot run a program inside a zip file
	})
}

func (r release) writeNPM(suffix string, c contents, manifest object) error {
	manifest["name"] = r.npmName() + suffix
	manifest["version"] = r.version()
	manifest["description"] = summary
	manifest["license"] = license
	manifest["repository"] = object{"type": "git", "url": "git+" + r.homepage() + ".git"}
	manifest["private"] = r.trial
	text, err := json.MarshalIndent(manifest, "", "  ")
	if err != nil {
		return err
	}

	c.add("package.json", text)
	c.copy("LICENSE", 0o644, "LICENSE")
	return c.writeTarball(filepath.Join(r.out, "queues-"+r.tag+"-npm"+suffix+".tgz"))
}

func (c *contents) writeTarball(path string) error {
	if c.err != nil {
		return c.err
	}

	var out bytes.Buffer
	compressed := gzip.NewWriter(&out)
	archive := tar.NewWriter(compressed)
	for _, f := range c.files {
		header := &tar.Header{
			Name:    "package/" + f.name,
			Mode:    int64(f.mode),
			Size:    int64(len(f.data)),
			ModTime: zipEpoch,
		}
		if err := archive.WriteHeader(header); err != nil {
			return err
		}
		if _, err := archive.Write(f.data); err != nil {
			return err
		}
	}
	archiveErr := archive.Close()
	compressErr := compressed.Close()
	if err := errors.Join(archiveErr, compressErr); err != nil {
		return err
	}

	return os.WriteFile(path, out.Bytes(), 0o644)
}

// zipEpoch is the modification time of every file. Users zip their node_modules, and the zip format cannot
// represent dates before 1980.
var zipEpoch = time.Date(1980, time.January, 2, 0, 0, 0, 0, time.UTC)
