package importer

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"queues/compat/queuefile"
	"queues/compat/queuefile/importer/cloudformation"
	"queues/compat/queuefile/importer/draft"
	"queues/compat/queuefile/importer/elasticmq"
	"queues/compat/queuefile/importer/localstack"
	"queues/engine/configfile"
)

// The kinds of file.
const (
	Own            = "queues"
	ElasticMQ      = "elasticmq"
	CloudFormation = "cloudformation"
	LocalStack     = "localstack"
	compose        = "compose"
)

const maxFileBytes = queuefile.MaxBytes

// Options supply the values that a file leaves open.
type Options struct {
	// Account and Region are the server's. ARNs are built from them.
	Account, Region string
	// Parameters override the defaults of a template.
	Parameters map[string]string
	// LookupEnv defaults to os.LookupEnv.
	LookupEnv func(string) (string, bool)
	// Confined is for a source that may be a stranger's, when the result is printed. The
	// source then reads no environment variable but the region and PWD, no hidden file, and no
	// file outside its folder. A note names each. It may not be a link to such a file.
	Confined bool
}

// Result is the content of a file.
type Result struct {
	Kind string
	File *queuefile.File
	// Notes name the parts that were left out or changed.
	Notes []configfile.Problem
	// Scripts are the names of the init scripts that were read.
	Scripts []string
	// Server is set for ElasticMQ only.
	Server *elasticmq.Server
}

// Load is Read for callers that need only the queues and notes.
func Load(path string, o Options) (*queuefile.File, []configfile.Problem, error) {
	r, err := Read(path, o)
	return r.File, r.Notes, err
}

// Read reads a file of any kind, or a folder of init scripts. Mistakes in the content
// are returned as configfile.Problems.
func Read(path string, o Options) (r Result, err error) {
	d := o.draft()
	if o.Confined {
		if err := confine(d, path); err != nil {
			return r, err
		}
	}
	if isFolder(path) {
		readScripts(d, path)
		r.Kind = LocalStack
		r.Scripts = d.Scripts
		r.File, r.Notes, err = d.Finish()
		return r, err
	}
	data, err := readFile(path)
	if err != nil {
		return r, err
	}
	return convert(d, path, data, o.Parameters)
}

func (o Options) draft() *draft.Draft {
	if o.LookupEnv == nil {
		o.LookupEnv = os.LookupEnv
	}
	return &draft.Draft{
		Account: cmp.Or(o.Account, "000000000000"), Region: cmp.Or(o.Region, "us-east-1"),
		LookupEnv: o.LookupEnv, ReadFile: readFile, CheckPath: func(string) error { return nil },
	}
}

func convert(d *draft.Draft, path string, data []byte, parameters map[string]string) (r Result, err error) {
	r.Kind = kindOf(path, data)
	if len(parameters) > 0 && r.Kind != CloudFormation {
		return r, fmt.Errorf("%s: only templates have parameters: set environment variables instead", path)
	}
	switch r.Kind {
	case Own:
		r.File, err = queuefile.Parse(path, data)
		return r, err
	case ElasticMQ:
		r.Server = elasticmq.Read(d, path, data)
	case CloudFormation:
		cloudformation.Read(d, path, data, parameters)
	case LocalStack:
		readScript(d, path, data)
	case compose:
		r.Kind = LocalStack
		for _, mounted := range localstack.ReadCompose(d, path, data) {
			readScripts(d, mounted)
		}
	}
	r.Scripts = d.Scripts
	r.File, r.Notes, err = d.Finish()
	return r, err
}

var (
	templateMark = regexp.MustCompile(`(?m)^Resources\s*:|^AWSTemplateFormatVersion|(?s:"Resources"\s*:\s*\{.*"AWS::)`)
	composeMark  = regexp.MustCompile(`(?m)^services\s*:`)
	hoconMark    = regexp.MustCompile(`(?m)^include classpath|^queues\s*[{=]`)
)

func kindOf(path string, data []byte) string {
	ext := filepath.Ext(path)
	switch {
	case ext == ".sh" || ext == ".bash" || bytes.HasPrefix(data, []byte("#!")):
		return LocalStack
	case ext == ".conf" || ext == ".hocon" || hoconMark.Match(data):
		return ElasticMQ
	case templateMark.Match(data):
		return CloudFormation
	case composeMark.Match(data):
		return compose
	}
	return Own
}

// readScripts reads one script, or a folder's scripts by name and then its subfolders.
func readScripts(d *draft.Draft, path string) {
	at := draft.Place{File: path}
	if !d.Spend(at, 1024) {
		return
	}
	if err := d.CheckPath(path); err != nil {
		d.Fail(at, "%v", err)
		return
	}
	info, err := os.Stat(path)
	switch {
	case err != nil:
	case info.IsDir():
		err = readFolder(d, path)
	case filepath.Ext(path) == ".sh":
		var data []byte
		if data, err = d.ReadFile(path); err == nil {
			readScript(d, path, data)
		}
	default:
		d.Note(at, "not read as a script: its name does not end in .sh")
	}
	if err != nil {
		d.Fail(at, "%v", err)
	}
}

func readScript(d *draft.Draft, path string, data []byte) {
	d.Scripts = append(d.Scripts, filepath.Base(path))
	localstack.Read(d, path, data)
}

func readFolder(d *draft.Draft, path string) error {
	entries, err := os.ReadDir(path)
	for _, kind := range []fs.FileMode{0, fs.ModeDir} {
		for _, e := range entries {
			// Kubernetes keeps second copies of mounted files in hidden folders.
			if e.Type()&fs.ModeDir == kind && !strings.HasPrefix(e.Name(), ".") {
				readScripts(d, filepath.Join(path, e.Name()))
			}
		}
	}
	return err
}

func isFolder(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

func readFile(path string) ([]byte, error) {
	// Opening a pipe would block until somebody writes to it.
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is not a regular file", path)
	}
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }() // only read
	data, err := io.ReadAll(io.LimitReader(f, maxFileBytes+1))
	if len(data) > maxFileBytes {
		return nil, fmt.Errorf("%s is larger than %d MiB", path, maxFileBytes>>20)
	}
	return bytes.TrimPrefix(data, []byte("\uFEFF")), err
}
