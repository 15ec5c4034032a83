package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"path/filepath"
	"slices"
	"time"

	"queues/cmd/queues/internal/awscli"
	"queues/cmd/queues/internal/initscript"
	"queues/compat/queuefile"
	"queues/compat/queuefile/importer"
	"queues/compat/queuefile/importer/draft"
	"queues/compat/queuefile/reconcile"
	"queues/engine"
	"queues/engine/base/configfile"
	"queues/gateway"
	"queues/gateway/awsapi"
)

// targetsWait is how long to wait for the --forward targets before running init scripts. The scripts
// cannot wait by themselves, because the built-in "sleep" returns immediately.
const targetsWait = time.Minute

// runInitScripts waits for any --forward targets, runs the project's init scripts against this server,
// logs their results and starts watching the configuration. If the data is temporary, it records the
// resources that the scripts created, so that a test reset restores them.
func (s *Server) runInitScripts(ctx context.Context) error {
	if s.forwarder != nil {
		s.log.Info("waiting for the --forward targets before running init scripts", slog.Duration("at_most", targetsWait))
		waiting, cancel := context.WithTimeout(ctx, targetsWait)
		defer cancel()
		if err := s.forwarder.Await(waiting); err != nil && ctx.Err() == nil {
			s.log.Warn("a --forward target is not responding", slog.Any("error", err))
		}
	}
	defer s.terminal.beginLoading()()
	report := s.runScripts(ctx, s.source.first, s.config.Stdout)
	if err := s.source.first.Access.Err(); err != nil {
		return fmt.Errorf("%s: %w", s.config.sourceFlag(), err)
	}
	s.probes.Scripts = report.Scripts
	logConfigWarnings(s.log, report.Notes)
	for _, script := range report.Scripts {
		if script.State == "SUCCESSFUL" {
			s.log.Info("an init script has finished", slog.String("script", script.Name))
		} else {
			s.log.Info("some commands of an init script failed or were skipped; see the warnings above", slog.String("script", script.Name))
		}
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	left := s.source.first
	left.Notes = nil // they have been logged
	existing, notes, err := s.reconciler().Definitions(ctx, s.Home())
	if err == nil {
		logConfigWarnings(s.log, s.config.project.WarnIfEmpty(importer.Result{File: existing}))
	}
	if s.tempDir != "" {
		if err != nil {
			return err
		}
		// The scripts created everything on this server. Record it as a file, so that a reset restores it.
		left.File = existing
		logConfigWarnings(s.log, notesAt(s.source.Path, notes))
	}
	s.source.scriptsResult.Store(&left)
	if err := s.watchConfigFile(ctx); err != nil && ctx.Err() == nil {
		logConfigWarnings(s.log, notesAt(s.source.Path, []string{"a reset will delete what the scripts have made: " + err.Error()}))
	}
	return ctx.Err()
}

func logConfigWarnings(log *slog.Logger, notes []configfile.Problem) {
	for _, note := range notes {
		log.Warn("warning about the configuration file", slog.String("note", note.String()))
	}
}

func notesAt(path string, texts []string) (notes []configfile.Problem) {
	for _, text := range texts {
		notes = append(notes, draft.Place{File: path}.Problem("%s", text))
	}
	return notes
}

// runScripts runs the init scripts in r against this server. Their calls go through a separate in-process
// gateway, without TLS or injected faults.
func (s *Server) runScripts(ctx context.Context, r importer.Result, output io.Writer) initscript.Report {
	c := &s.config
	o := s.sqsOptions()
	o.Like = cmp.Or(c.Like, awsapi.LocalStack)
	router := awsapi.Router{SQS: awsapi.NewSQS(o), SNS: &awsapi.SNS{Service: s.sns, Certificate: s.topics.Certificate, SQS: o}, Probes: &awsapi.Probes{}, CanForward: true}
	quiet := slog.New(slog.DiscardHandler) // failures become notes
	handler := gateway.New(gateway.Options{
		API: gateway.APISelector(router.Choose), Log: quiet, Account: c.Account, Region: c.Region, PublicURL: c.PublicURL, Forward: forwarderOrNil(s.forwarder),
	})
	defer func() { _ = handler.Close() }()       // it has no connections
	targets, _ := awsapi.ParseTargets(c.Forward) // they are validated
	cli := &awscli.CLI{
		Server: handler, Host: Reachable(s.Addr(), "localhost"), Region: cmp.Or(r.File.Region, c.Region),
		Forwards: func(service string) bool { return targets.Of(service) != nil },
		Deploy: func(ctx context.Context, stack awscli.Stack) ([]string, error) {
			home := engine.Namespace{Account: c.Account, Region: stack.Region}
			return deploy(ctx, s.reconciler(), filepath.Base(s.source.Path), home, stack)
		},
	}
	return initscript.Run(ctx, initscript.Options{Containers: r.Containers, Access: r.Access, CLI: cli, Output: output})
}

// deploy applies a CloudFormation stack for an init script, and returns its warnings. The resources belong
// to owner, and the stack's functions are not started.
func deploy(ctx context.Context, files *reconcile.Service, owner string, home engine.Namespace, stack awscli.Stack) (notes []string, err error) {
	r, err := importer.ReadTemplate(stack.File, stack.Template, importer.Options{Account: home.Account, Region: home.Region, Parameters: stack.Parameters})
	for _, note := range r.Notes {
		notes = append(notes, note.String())
	}
	if err != nil {
		return notes, err
	}
	for _, function := range r.File.FunctionEntries(home) {
		notes = append(notes, `the function `+function.Name+` does not run: start it with "queues run"`)
	}
	r.File.DropPrograms()
	return notes, applyFile(ctx, files, owner, home, r.File)
}

func applyFile(ctx context.Context, files *reconcile.Service, owner string, home engine.Namespace, f *queuefile.File) error {
	text, err := queuefile.Marshal(f)
	if err == nil {
		_, err = files.Apply(ctx, reconcile.ServerCaller(home), reconcile.Request{Name: owner, Text: string(text)})
	}
	return err
}

// Evaluate runs the init scripts in r against a temporary server, which serves no clients and forwards
// nothing. It returns r with the queues and topics that the scripts created, and each script's status.
// Empty fields of home take the server's defaults. If r has no scripts, it is returned unchanged.
func Evaluate(ctx context.Context, r importer.Result, home engine.Namespace) (_ importer.Result, _ []awsapi.Script, err error) {
	if r.Containers == nil {
		return r, nil, nil
	}
	c := Config{
		Dev: true, Listen: "127.0.0.1:0", Admin: off, LogLevel: "error", TopicSignatures: off,
		Account: cmp.Or(r.File.Account, home.Account), Region: cmp.Or(r.File.Region, home.Region),
	}
	s, err := open(ctx, c, true)
	if err != nil {
		return r, nil, err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	path := r.Containers[0].At.File
	if err := applyFile(ctx, s.reconciler(), "scripts", s.Home(), r.File); err != nil {
		return r, nil, err
	}
	s.source.Path = "scripts"
	report := s.runScripts(ctx, r, nil)
	if err := r.Access.Err(); err != nil {
		return r, nil, err
	}
	left, notes, err := s.reconciler().Definitions(ctx, s.Home())
	if err := cmp.Or(ctx.Err(), err); err != nil {
		return r, nil, err
	}
	if report.Sends > 0 {
		notes = append(notes, `the messages that the scripts send are left out: only "queues dev" without access keys has them`)
	}
	withheld := slices.DeleteFunc(r.Access.Notes(), func(note configfile.Problem) bool { return slices.Contains(r.Notes, note) })
	r.Notes = slices.Concat(r.Notes, withheld, report.Notes, notesAt(path, notes))
	r.File = withHomeOf(r.File, left, s.Home())
	return r, report.Scripts, nil
}

// withHomeOf removes the temporary server's default account and region, home, from the exported file left,
// and returns left. The file's top level gets the account and region of source, or the only namespace that
// the scripts used.
func withHomeOf(source, left *queuefile.File, home engine.Namespace) *queuefile.File {
	left.Account = source.Account
	left.Region = source.Region
	if left.Queues == nil && len(left.Namespaces) == 1 {
		left.Namespace = left.Namespaces[0]
		left.Namespaces = nil
	}
	if left.Account == home.Account {
		left.Account = source.Account
	}
	for i := range left.Namespaces {
		if left.Namespaces[i].Account == home.Account {
			left.Namespaces[i].Account = ""
		}
	}
	return left
}
