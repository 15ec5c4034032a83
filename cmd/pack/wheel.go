package main

import (
	"archive/zip"
	"bytes"
	"compress/flate"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

const wheelReadme = "# Queues\n\n" + summary + ". `queues dev` runs it. In pytest, take the fixture:\n\n" +
	"```python\ndef test_orders(queues):\n    sqs = boto3.client(\"sqs\", **queues.config)\n```\n\n" +
	"`queues help test-controls` explains the calls.\n"

// The entry point must be named after the module. Otherwise pytest would reject a conftest.py that also
// lists the module in pytest_plugins.
const entryPoints = "[pytest11]\npytest_queues = pytest_queues\n"

var separators = regexp.MustCompile(`[-_./]+`)

// pythonName returns OWNER-NAME in Python's normal form, with separator in place of "-".
func (r release) pythonName(separator string) string {
	return separators.ReplaceAllString(strings.ToLower(r.repository), separator)
}

// pythonVersion returns the version in the normal form of PEP 440: 1.2.3-rc.1 is 1.2.3rc1.
func (r release) pythonVersion() string {
	return strings.Replace(r.version(), "-rc.", "rc", 1)
}

func (r release) writeWheel(p platform, program string) error {
	stem := r.pythonName("_") + "-" + r.pythonVersion()
	info := stem + ".dist-info/"
	wheel := []byte("Wheel-Version: 1.0\nGenerator: queues\nRoot-Is-Purelib: false\n")
	for _, tag := range p.wheelTags {
		wheel = fmt.Appendf(wheel, "Tag: py3-none-%s\n", tag)
	}

	var c contents
	c.copy("pytest_queues.py", 0o644, librariesDir+"python/pytest_queues.py")
	c.copy(stem+".data/scripts/"+p.program, 0o755, program)
	c.copy(info+"licenses/LICENSE", 0o644, "LICENSE")
	c.copy(info+"licenses/NOTICES", 0o644, r.notices)
	c.add(info+"METADATA", r.wheelMetadata())
	c.add(info+"WHEEL", wheel)
	c.add(info+"entry_points.txt", []byte(entryPoints))
	c.addRecord(info + "RECORD")

	return c.writeZip(filepath.Join(r.out, stem+"-py3-none-"+strings.Join(p.wheelTags, ".")+".whl"))
}

func (r release) wheelMetadata() []byte {
	headers := []string{
		"Metadata-Version: 2.4",
		"Name: " + r.pythonName("-"),
		"Version: " + r.pythonVersion(),
		"Summary: " + summary,
		"Project-URL: Source, " + r.homepage(),
		"License-Expression: " + license,
		"License-File: LICENSE",
		"License-File: NOTICES",
		"Requires-Python: >=3.9",
		"Description-Content-Type: text/markdown",
		"Classifier: Framework :: Pytest",
	}
	if r.trial {
		headers = append(headers, "Classifier: Private :: Do Not Upload")
	}

	return []byte(strings.Join(headers, "\n") + "\n\n" + wheelReadme)
}

// addRecord adds a Python wheel's RECORD file under name. It lists the SHA-256 hash and size of every file
// added so far.
func (c *contents) addRecord(name string) {
	var record []byte
	for _, f := range c.files {
		digest := sha256.Sum256(f.data)
		record = fmt.Appendf(record, "%s,sha256=%s,%d\n", f.name, base64.RawURLEncoding.EncodeToString(digest[:]), len(f.data))
	}
	c.add(name, fmt.Appendf(record, "%s,,\n", name))
}

func (c *contents) writeZip(path string) error {
	if c.err != nil {
		return c.err
	}

	var out bytes.Buffer
	archive := zip.NewWriter(&out)
	for _, f := range c.files {
		if err := addToZip(archive, f); err != nil {
			return err
		}
	}
	if err := archive.Close(); err != nil {
		return err
	}

	return os.WriteFile(path, out.Bytes(), 0o644)
}

// addToZip compresses f and adds it to archive with the sizes in its header. zip.Writer.Create would put
// the sizes in a trailing data descriptor, which strict wheel readers reject.
func addToZip(archive *zip.Writer, f file) error {
	var compressed bytes.Buffer
	deflater, _ := flate.NewWriter(&compressed, flate.DefaultCompression) // the level is valid
	_, err := deflater.Write(f.data)
	if err := errors.Join(err, deflater.Close()); err != nil {
		return err
	}

	header := &zip.FileHeader{
		Name:               f.name,
		Method:             zip.Deflate,
		ReaderVersion:      20,
		CRC32:              crc32.ChecksumIEEE(f.data),
		CompressedSize64:   uint64(compressed.Len()),
		UncompressedSize64: uint64(len(f.data)),
	}
	header.SetMode(f.mode)
	header.SetModTime(zipEpoch) //nolint:staticcheck // CreateRaw ignores the field Modified

	member, err := archive.CreateRaw(header)
	if err != nil {
		return err
	}
	_, err = member.Write(compressed.Bytes())
	return err
}
