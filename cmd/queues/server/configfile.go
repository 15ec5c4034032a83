package server

import (
	"context"
	"fmt"
	"log/slog"
	"regexp"
	"strings"

	"queues/cmd/queues/dev/project"
	"queues/compat/eventsource"
	"queues/compat/queuefile"
	"queues/compat/queuefile/reconcile"
	"queues/engine/base/configfile"
)

func (c Config) hasConfigFile() bool { return c.ConfigFile != "" || c.Declare != "" }

// onlyDeclares reports whether --declare is set and --config is not.
func (c Config) onlyDeclares() bool { return c.Declare != "" && c.ConfigFile == "" }

// sourceFlag returns the name of the flag that the queue definitions come from: "--declare" if only that
// flag is set, and otherwise "--config".
func (c Config) sourceFlag() string {
	if c.onlyDeclares() {
		return "--declare"
	}
	return "--config"
}

// sourcePath returns the path of the configuration file, or a placeholder name if only --declare is set.
func (c Config) sourcePath() string {
	if c.onlyDeclares() {
		return "QUEUES_DECLARE"
	}
	return c.ConfigFile
}

func (c Config) validateSource() error {
	return require(len(c.Parameter) == 0 || c.hasConfigFile(), "--parameter requires a template in --config")
}

// nameList matches queue names separated by commas or line breaks. Any other value of --declare is the
// content of a configuration file.
var nameList = regexp.MustCompile(`^[\s,]*(?:[^\s,:{#]+[ \t]*(?:[,\r\n][\s,]*|$))+$`)

// declaredText returns the value of --declare in configuration file syntax. A list of names is expanded to
// queues with default settings, and any other value is returned unchanged.
func (c Config) declaredText() string {
	if !nameList.MatchString(c.Declare) {
		return c.Declare
	}
	names := strings.FieldsFunc(c.Declare, func(r rune) bool { return strings.ContainsRune(", \t\r\n", r) })
	return `queues: {"` + strings.Join(names, `": {}, "`) + `": {}}`
}

// addDeclared merges the resources from --declare with f, the configuration loaded from --config. It
// returns f unchanged unless both flags are set.
func (c Config) addDeclared(f *queuefile.File) (*queuefile.File, error) {
	if c.Declare == "" || c.ConfigFile == "" {
		return f, nil
	}
	extra, err := queuefile.Parse("QUEUES_DECLARE", []byte(c.declaredText()))
	if err == nil {
		f, err = f.Merge(extra, c.home())
	}
	if err != nil {
		return nil, fmt.Errorf("cannot add --declare to %s: %w", c.ConfigFile, err)
	}
	return f, nil
}

// readSource imports the resource definitions from --config, or from --declare if --config is not set.
func (c Config) readSource() (project.Result, error) {
	return project.Read(c.sourcePath(), c.importOptions())
}

func (c Config) importOptions() project.Options {
	text := ""
	if c.onlyDeclares() {
		text = c.declaredText()
	}
	o := project.Options{Account: c.Account, Region: c.Region, Parameters: c.Parameter, Text: text, Directory: c.project.Directory, Properties: c.emulated.properties, ConfineOwnFormat: c.IsProject}
	// The text of --declare is the user's own, and --run-functions already lets the file run any program.
	if c.Trust || c.onlyDeclares() || c.FunctionRunner != nil {
		o.Scope = project.Trusted
	}
	return o
}

// openSource reads and validates the configuration file or project. It also returns the file's warnings
// and all of the server's functions, whose ports must open together so that each gets its inherited
// socket.
func (c Config) openSource() (s *source, functions []eventsource.Function, notes []configfile.Problem, err error) {
	s = &source{Source: reconcile.Source{Path: c.sourcePath(), InMemory: c.onlyDeclares(), Home: c.home(), OtherFunctions: c.functions()}}
	if !c.hasConfigFile() {
		return s, s.OtherFunctions, nil, nil
	}
	if s.first, err = c.readSource(); err != nil {
		return nil, nil, nil, c.project.Explain(err)
	}
	s.Read = func(watch func(string)) (*queuefile.File, []configfile.Problem, error) { return s.load(&c, watch) }
	functions, notes, err = s.Check()
	return s, functions, notes, err
}

func (s *Server) reconciler() *reconcile.Service {
	return &reconcile.Service{
		Engine: s.engine, Subscriptions: s.subscriptions, Topics: s.topics, Upstreams: s.upstreams, Alarms: s.alarms,
		Functions: s.functions.List, Seeds: s.config.Dev,
	}
}

// watchConfigFile applies the configuration file and watches it for changes. It runs before requests
// are served, so that the first request finds the queues.
func (s *Server) watchConfigFile(ctx context.Context) error {
	if s.source.Read == nil {
		return nil
	}
	defer s.terminal.beginLoading()()
	f := &reconcile.Watcher{Service: s.reconciler(), Source: s.source.Source, SetFunctions: s.functions.Apply, Log: s.log, Audit: s.audit}
	f.Unsubscribes = s.config.Dev
	if s.config.FunctionRunner != nil {
		s.appliedFiles = make(chan *queuefile.File, 1)
		f.Applied = s.announceFile
	}
	if err := f.Start(ctx); err != nil {
		return fmt.Errorf("%s: %w", s.config.sourceFlag(), err)
	}
	s.fileWatcher = f
	return nil
}

func logConfigWarnings(log *slog.Logger, notes []configfile.Problem) {
	for _, note := range notes {
		log.Warn("warning about the configuration file", slog.String("note", note.String()))
	}
}
