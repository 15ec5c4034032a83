package project

import (
	"cmp"
	"errors"
	"path/filepath"
	"slices"

	"queues/cmd/queues/dev/project/cloudformation"
	"queues/cmd/queues/dev/project/draft"
	"queues/cmd/queues/dev/project/elasticmq"
	"queues/cmd/queues/dev/project/serverless"
	"queues/compat/queuefile"
	"queues/engine/base/configfile"
)

// Options configures an import.
type Options struct {
	// Account and Region are the server's. ARNs are built from them.
	Account string
	Region  string
	// Parameters override the defaults of a template. For a Serverless service they are its
	// options and parameters.
	Parameters map[string]string
	// Properties override settings of an ElasticMQ configuration, like the -D options of a JVM.
	Properties map[string]string
	// Text, unless it is empty, is the content of the file, which then need not exist.
	Text string
	// LookupEnv defaults to os.LookupEnv.
	LookupEnv func(string) (string, bool)
	// Scope limits the files and environment variables that the source may read.
	Scope Scope
	// Directory is the project directory in which [Detect] has found the source. It is empty if the
	// user has named the source itself.
	Directory string
	// ConfineOwnFormat applies the scope [Project] to a file in our own format that the user has named.
	// Otherwise such a file is trusted, like the configuration of a production server.
	ConfineOwnFormat bool
	// SkipInvalidPolicies omits the invalid policies in another tool's file, with a warning. Set it only for a
	// server that enforces no policies.
	SkipInvalidPolicies bool
	// ReadTablesAndBuckets adds the project's DynamoDB tables and S3 buckets to [Result.File], for a caller
	// that creates them. Only then does a table without a name get a name.
	ReadTablesAndBuckets bool
}

// Result is the outcome of an import.
type Result struct {
	// File holds the declared resources.
	File *queuefile.File
	// Notes are warnings about parts that were skipped or changed.
	Notes []configfile.Problem
	// Skipped counts the resources and events of other services. A note lists their types.
	Skipped int
	// Undelivered describes the deliveries to URLs that the scope [Project] has removed from File, such as
	// "the consumer of the queue jobs".
	Undelivered []string
	// Access knows the files that were read.
	Access *Access
	// Server is set for ElasticMQ only.
	Server *elasticmq.Server
}

// Read reads a file of any supported format. Pass a path from the user through
// [Detect] first. Mistakes in the content are returned as configfile.Problems. [Result.Access] is
// set even after an error.
func Read(path string, o Options) (r Result, err error) {
	access := newAccess(path, o)
	r.Access = access
	s, err := openSource(path, o, access)
	if err != nil {
		return r, err
	}

	if s.kind == ownFile && o.Scope == Project && o.Directory == "" && !o.ConfineOwnFormat {
		access.scope = Trusted // the user has chosen a file that names its secrets, with {env:} and {file:}
	}
	if err := access.checkSourceLink(); err != nil {
		return r, err
	}

	if access.scope == Project {
		return s.parseProject(access)
	}
	r, err = s.parse(access)
	r.Notes = slices.Concat(access.Notes(), r.Notes) // the notes may explain an error
	return r, err
}

// IsOwnFormat reports whether the file at path is in our own format, without parsing it. It returns an
// error if the file cannot be read, or has a format that [Read] rejects.
func IsOwnFormat(path string) (bool, error) {
	s, err := openSource(path, Options{}, newAccess(path, Options{}))
	if err != nil {
		return false, err
	}
	return s.kind == ownFile, nil
}

func openSource(path string, o Options, access *Access) (source, error) {
	s := source{path: path, options: o}
	// A project can refer to any path, for example in cdk.json.
	if o.Directory != "" && errors.Is(access.checkPath(path), draft.ErrWithheld) {
		return source{}, configfile.Problems(access.Notes())
	}

	switch {
	case o.Text != "":
		s.load([]byte(o.Text))
	case filepath.Base(path) == cdkManifest:
		s.kind = cloudAssembly
	case slices.Contains(hookStages, filepath.Base(path)):
		s.kind = script
	default:
		access.recordInput(path)
		data, err := queuefile.ReadFile(path, queuefile.MaxBytes)
		if err != nil {
			return source{}, err
		}
		s.load(data)
	}

	return s, checkFormat(path, s.data, s.kind, o)
}

// source is a file that has been read but not interpreted.
type source struct {
	path     string
	data     []byte
	document queuefile.Document
	kind     kind
	options  Options
}

// load sets the source's content, and detects its format.
func (s *source) load(data []byte) {
	s.data = data
	s.document = queuefile.Load(s.path, data)
	s.kind = kindOf(s.path, data, s.document)
}

// parse runs the importer for the source's format. It has no side effects, except that access records its
// inputs.
func (s source) parse(access *Access) (r Result, err error) {
	r.Access = access
	d := s.options.confinedDraft(access)

	switch s.kind {
	case ownFile:
		r.File, err = s.document.Parse()
		return r, err
	case elasticMQConfiguration:
		r.Server = elasticmq.Read(d, s.path, s.data, s.options.Properties)
	case template:
		if stacks := s.siblingTemplates(d, access); stacks != nil {
			cloudformation.ReadStacks(d, stacks, s.options.Parameters)
		} else {
			cloudformation.Read(d, s.path, s.data, s.options.Parameters)
		}
	case cloudAssembly:
		cloudformation.ReadAssembly(d, s.path, s.options.Parameters)
	case serverlessService:
		serverless.Read(d, s.path, s.data, s.options.Parameters)
	}

	r.Skipped = d.Skipped
	if r.File, r.Notes, err = d.Finish(); r.File != nil {
		r.File.Imported = true
	}
	return r, err
}

// siblingTemplates returns all templates of a project that is a directory of templates, or else nil.
func (s source) siblingTemplates(d *draft.Draft, access *Access) []string {
	if s.options.Directory == "" || slices.Contains(templateNames, filepath.Base(s.path)) {
		return nil
	}

	dir, err := openDirectory(s.options.Directory, s.options)
	if err != nil {
		return nil
	}

	// Tables and buckets often have a stack of their own.
	mark := queueResourceMark
	if s.options.ReadTablesAndBuckets {
		mark = queueOrTableMark
	}

	dir.noteUnread(d)
	access.recordInput(dir.path) // to notice a new template
	// The source stays first even if it has become invalid, so that its error is reported.
	return append([]string{s.path}, slices.DeleteFunc(dir.otherTemplates(mark), func(path string) bool { return path == s.path })...)
}

// confinedDraft returns a draft that reads files and environment variables through access.
func (o Options) confinedDraft(access *Access) *draft.Draft {
	d := &draft.Draft{Account: cmp.Or(o.Account, "000000000000"), Region: cmp.Or(o.Region, "us-east-1")}
	d.SkipsInvalidPolicies = o.SkipInvalidPolicies
	d.ReadsTablesAndBuckets = o.ReadTablesAndBuckets
	d.LookupEnv = access.LookupEnv
	d.ReadFile = access.readFile
	d.ReadManifest = access.readManifest
	return d
}
