package server

import (
	"cmp"
	"slices"
	"sync/atomic"

	"queues/cmd/queues/dev/project"
	"queues/cmd/queues/dev/project/draft"
	"queues/compat/queuefile"
	"queues/compat/queuefile/reconcile"
	"queues/engine/base/configfile"
)

// source is the configuration file or project of a server.
type source struct {
	reconcile.Source
	// first is the result of reading the source at startup. It is zero if there is no source.
	first project.Result
	// ofHooks has the queues and topics that the image's init hooks have created. Once it is set, it
	// replaces the source.
	ofHooks atomic.Pointer[queuefile.File]
}

// load returns the resource definitions from --config and --declare, with any warnings. It calls watch for
// each file that the result depends on, and implements [reconcile.Source.Read].
func (s *source) load(c *Config, watch func(path string)) (*queuefile.File, []configfile.Problem, error) {
	var r project.Result
	var err error
	// The files are known only after they have been read. The second round catches a change that
	// came before they were watched.
	for range 2 {
		r, err = s.current(c)
		if r.Access == nil {
			break
		}
		for _, path := range r.Access.Paths() {
			watch(path)
		}
		if !r.Access.Changed() {
			break
		}
	}
	if err == nil {
		r.File, err = c.addDeclared(r.File)
	}
	return r.File, r.Notes, err
}

// current returns the resources that the configuration file or project currently defines.
func (s *source) current(c *Config) (project.Result, error) {
	if file := s.ofHooks.Load(); file != nil {
		return project.Result{File: file}, nil
	}
	r, err := c.readSource()
	if err == nil {
		r.Notes = slices.Concat(r.Notes, s.warnings(c, r), c.project.WarnIfEmpty(r))
	}
	return r, err
}

// warnings returns the differences between what a source asks for and what this server does.
func (s *source) warnings(c *Config, r project.Result) (notes []configfile.Problem) {
	at := draft.Place{File: s.Path}
	for _, what := range r.Undelivered {
		notes = append(notes, at.Problem("skipped %s, because a project delivers to URLs only with --trust", what))
	}
	if r.Server != nil && c.Like == "" && !c.keepsData() { // with --like, applyEmulatorSettings has already warned
		notes = append(notes, r.Server.Storage...)
	}
	if c.Dev && cmp.Or(r.File.Region, c.Region) != c.Region {
		const text = "its queues are in %s, but the commands and the console default to %s: pass --region %[1]s, and set that region in your clients"
		notes = append(notes, at.Problem(text, r.File.Region, c.Region))
	}
	return notes
}
