package dev

import (
	"cmp"
	"sync/atomic"

	"queues/cmd/queues/dev/project"
	"queues/cmd/queues/dev/project/draft"
	"queues/compat/queuefile"
	"queues/compat/queuefile/reconcile"
	"queues/engine/base/configfile"
)

// source reads the project or configuration file for the server, at startup and after each change.
type source struct {
	config *Config
	// first is the result of reading the source at startup. It is zero if there is no source.
	first project.Result
	// followsHooks is true if ofHooks gets the queues and topics that the image's init hooks have created.
	// Once ofHooks is set, it replaces the source.
	followsHooks bool
	ofHooks      atomic.Pointer[queuefile.File]
}

// open reads the source for the first time, and makes it the server's [server.Config.Source].
func (s *source) open() (err error) {
	c := s.config
	s.followsHooks = c.resetRestoresHooks()
	if c.hasConfigFile() {
		c.Source = &reconcile.Source{Path: c.SourcePath(), InMemory: c.ConfigFile == "", Read: s.load}
		s.first, err = c.readSource()
	} else if s.followsHooks {
		c.Source = &reconcile.Source{Path: "init-hooks", InMemory: true, Read: s.load}
		s.ofHooks.Store(&queuefile.File{})
	}
	return c.project.Explain(err)
}

// load returns the resource definitions of the source, with any warnings. It calls watch for
// each file that the result depends on, and implements [reconcile.Source.Read].
func (s *source) load(watch func(path string)) (*queuefile.File, []configfile.Problem, error) {
	var r project.Result
	var err error
	// The files are known only after they have been read. The second round catches a change that
	// came before they were watched.
	for range 2 {
		r, err = s.current() // r.Access is set even after an error, so that a repair is noticed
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
	return r.File, r.Notes, err
}

// current returns the resources that the configuration file or project currently defines.
func (s *source) current() (project.Result, error) {
	if file := s.ofHooks.Load(); file != nil {
		return project.Result{File: file}, nil
	}

	r, err := s.config.readSource()
	if err != nil {
		return r, err
	}

	r.Notes = append(r.Notes, s.warnings(r)...)
	return r, nil
}

// warnings returns the differences between what a source asks for and what this server does.
func (s *source) warnings(r project.Result) (notes []configfile.Problem) {
	c := s.config
	at := draft.Place{File: c.SourcePath()}
	for _, what := range r.Undelivered {
		notes = append(notes, at.Problem("skipped %s, because a project delivers to URLs only with --trust", what))
	}

	if r.Server != nil && c.Like == "" && !c.keepsData() { // with --like, applyEmulatorSettings has already warned
		notes = append(notes, r.Server.Storage...)
	}
	if cmp.Or(r.File.Region, c.Region) != c.Region {
		const text = "its queues are in %s, but the commands and the console default to %s: pass --region %[1]s, and set that region in your clients"
		notes = append(notes, at.Problem(text, r.File.Region, c.Region))
	}
	return notes
}
