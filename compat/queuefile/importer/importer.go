package importer

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"queues/compat/queuefile"
	"queues/compat/queuefile/importer/cloudformation"
	"queues/compat/queuefile/importer/compose"
	"queues/compat/queuefile/importer/draft"
	"queues/compat/queuefile/importer/elasticmq"
	"queues/compat/queuefile/importer/serverless"
	"queues/engine/base/configfile"
)

type kind int

const (
	ownFile kind = iota
	script
	elasticMQConfiguration
	template
	serverlessService
	composeFile
)

// Options supply the values that a file leaves open.
type Options struct {
	// Account and Region are the server's. ARNs are built from them.
	Account, Region string
	// Parameters override the defaults of a template. For a Serverless service they are its
	// options and parameters.
	Parameters map[string]string
	// Text, unless it is empty, is the content of the file, which then need not exist.
	Text string
	// LookupEnv defaults to os.LookupEnv.
	LookupEnv func(string) (string, bool)
	// Scope limits the files and environment variables that the source may read.
	Scope Scope
}

// Result is the content of a file.
type Result struct {
	// File lacks what the scripts of Containers make.
	File *queuefile.File
	// Notes name the parts that were left out or changed.
	Notes []configfile.Problem
	// Containers have scripts, which the caller must run. Access says what those may read.
	Containers []compose.Container
	Access     *Access
	// Server is set for ElasticMQ only.
	Server *elasticmq.Server
}

// Read reads a file of any kind, or a folder of init scripts. Mistakes in the content
// are returned as configfile.Problems.
func Read(path string, o Options) (r Result, err error) {
	data := []byte(o.Text)
	k := script
	switch {
	case o.Text != "":
		k = kindOf(path, data)
	case !draft.IsFolder(path):
		data, err = readFile(path)
		k = kindOf(path, data)
	}
	if err := cmp.Or(err, checkFormat(path, data, k, o)); err != nil {
		return r, err
	}
	if k == ownFile && o.Scope == Project {
		o.Scope = Trusted // our format names the secrets that it reads, with {env:} and {file:}
	}
	access := newAccess(path, o)
	if err := access.checkSourceLink(); err != nil {
		return r, err
	}
	s := source{path: path, data: data, kind: k, options: o}
	if o.Scope == Project {
		return s.parseProject()
	}
	r, err = s.parse(access)
	r.Notes = slices.Concat(access.Notes(), r.Notes)
	return r, err
}

// source is a file that has been read but not parsed.
type source struct {
	path    string
	data    []byte
	kind    kind
	options Options
}

// parse has no side effects, except that access records what it withholds.
func (s source) parse(access *Access) (r Result, err error) {
	r.Access = access
	d := s.options.draft()
	d.LookupEnv = r.Access.LookupEnv
	d.ReadFile = r.Access.readFile
	switch s.kind {
	case ownFile:
		r.File, err = queuefile.Parse(s.path, s.data)
		return r, err
	case script:
		r.Containers = []compose.Container{containerOf(s.path, s.options.Text)}
	case elasticMQConfiguration:
		r.Server = elasticmq.Read(d, s.path, s.data)
	case template:
		cloudformation.Read(d, s.path, s.data, s.options.Parameters)
	case serverlessService:
		serverless.Read(d, s.path, s.data, s.options.Parameters)
	case composeFile:
		project := compose.Read(d, s.path, s.data)
		r.Containers = project.Containers
		if project.ConfigurationPath != "" {
			r.Server = elasticmq.Read(d, project.ConfigurationPath, project.Configuration)
		}
	}
	r.File, r.Notes, err = d.Finish()
	return r, err
}

// ReadTemplate reads a text as a CloudFormation or SAM template. That needs no file and no variable,
// so it is safe for a text from a script.
func ReadTemplate(name, text string, o Options) (r Result, err error) {
	d := o.draft()
	cloudformation.Read(d, name, []byte(text), o.Parameters)
	r.File, r.Notes, err = d.Finish()
	return r, err
}

func (o Options) draft() *draft.Draft {
	return &draft.Draft{Account: cmp.Or(o.Account, "000000000000"), Region: cmp.Or(o.Region, "us-east-1")}
}

var (
	templateMark = regexp.MustCompile(`(?m)^Resources\s*:|^AWSTemplateFormatVersion|(?s:"Resources"\s*:\s*\{.*"AWS::)`)
	serviceMark  = regexp.MustCompile(`(?m)^(service|frameworkVersion)\s*:`)
	composeMark  = regexp.MustCompile(`(?m)^services\s*:`)
	scriptMark   = regexp.MustCompile(`(?m)^(aws|awslocal) `)
	hoconMark    = regexp.MustCompile(`(?m)^include classpath|^queues\s*[{=]`)

	composeName  = regexp.MustCompile(`^(docker-)?compose[.-]`)
	templateName = regexp.MustCompile(`^template\.|\.template\.json$`)
)

func kindOf(path string, data []byte) kind {
	ext := filepath.Ext(path)
	switch {
	case ext == ".sh" || ext == ".bash" || bytes.HasPrefix(data, []byte("#!")):
		return script
	case ext == ".conf" || ext == ".hocon" || hoconMark.Match(data):
		return elasticMQConfiguration
	case serviceMark.Match(data) || filepath.Base(path) == "serverless.json":
		return serverlessService
	case templateMark.Match(data):
		return template
	case composeMark.Match(data):
		return composeFile
	case scriptMark.Match(data):
		return script
	}
	// Our own format may read any secret, so it must not hide under the name of another tool's file.
	name := strings.ToLower(filepath.Base(path))
	switch {
	case composeName.MatchString(name):
		return composeFile
	case strings.HasPrefix(name, "serverless."):
		return serverlessService
	case templateName.MatchString(name):
		return template
	}
	return ownFile
}

func checkFormat(path string, data []byte, k kind, o Options) error {
	if k != ownFile && !bytes.HasPrefix(data, []byte("#!")) {
		data = nil // it may quote another format
	}
	err := Unread(path, data)
	if len(o.Parameters) > 0 && k != template && k != serverlessService && err == nil {
		err = errors.New("only templates and serverless.yml have parameters: set environment variables instead")
	}
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}

// containerOf mounts a script or a folder where LocalStack has it.
func containerOf(path, text string) compose.Container {
	const ready = compose.HooksFolder + "/ready.d"
	c := compose.Container{At: draft.Place{File: path}, Name: filepath.Base(path)}
	if text == "" && draft.IsFolder(path) {
		c.Mounts = []compose.Mount{{Target: ready, Source: path}}
		isStage := func(name string) bool { return draft.IsFolder(filepath.Join(path, name)) }
		if slices.ContainsFunc([]string{"boot.d", "start.d", "ready.d", "shutdown.d"}, isStage) {
			c.Mounts[0].Target = compose.HooksFolder
		}
		return c
	}
	c.Command = []string{ready + "/" + c.Name}
	if text != "" {
		c.Mounts = []compose.Mount{{Target: c.Command[0], Content: text}}
		return c
	}
	c.Mounts = []compose.Mount{{Target: c.Command[0], Source: path}}
	// A script at the root of an image must not see the whole disk.
	if folder, err := filepath.Abs(filepath.Dir(path)); err == nil && filepath.Dir(folder) != folder {
		c.Mounts = append(c.Mounts, compose.Mount{Target: ready, Source: filepath.Dir(path)})
	}
	return c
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
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	// The files of /proc have the size 0, so our own environment stays unread.
	data, err := io.ReadAll(io.LimitReader(f, min(info.Size(), queuefile.MaxBytes+1)))
	if len(data) > queuefile.MaxBytes {
		return nil, fmt.Errorf("%s is larger than %d MiB", path, queuefile.MaxBytes>>20)
	}
	return bytes.TrimPrefix(data, []byte("\uFEFF")), err
}
