package cli

import (
	"bufio"
	"context"
	"errors"
	"strings"
	"time"

	"github.com/alecthomas/kong"

	"queues/compat/queuefile/importer/aws"
)

// Flags are those of every command that runs in a session.
type Flags struct {
	Admin   string `group:"Server and output" env:"QUEUES_ADMIN" default:"127.0.0.1:9325" placeholder:"HOST:PORT" help:"Admin port of the server, with https:// before it for TLS (${default}). A token is taken from the variable QUEUES_TOKEN."`
	Region  string `group:"Server and output" env:"QUEUES_REGION" placeholder:"NAME" help:"Region of the queues (AWS_REGION, AWS_DEFAULT_REGION, the AWS profile's, or the server's)."`
	Account string `group:"Server and output" env:"QUEUES_ACCOUNT" placeholder:"DIGITS" help:"Account of the queues (the token's, or the server's)."`
	JSON    bool   `group:"Server and output" xor:"form" help:"Print JSON, one object a line (the default in a pipe or file)."`
	Table   bool   `group:"Server and output" xor:"form" help:"Print tables and sentences (the default on a terminal)."`
}

func (f *Flags) flags() *Flags { return f }

// clientFlagsOf returns the Flags of the chosen command, or nil if it needs no session.
func clientFlagsOf(line *kong.Context) *Flags {
	command := line.Selected().Target.Addr().Interface()
	if c, ok := command.(interface{ flags() *Flags }); ok {
		return c.flags()
	}
	return nil
}

// session is one run of a command.
type session struct {
	*client
	words
	in *bufio.Reader
	// inBytes is the size of the input, if that is a file.
	inBytes int64
	// out receives results. talk receives prompts and progress.
	out, talk         *screen
	json, interactive bool
}

// withSession calls run with a session for the flags. The text of its error is safe to print.
func withSession(ctx context.Context, f *Flags, env Env, run func(*session) error) error {
	region, err := aws.Region(ctx, f.Region)
	if err != nil {
		return usage("%s; or give --region", escape(err.Error()))
	}
	api, err := newClient(f.Admin, env.Token)
	if err != nil {
		return usage("%w", err)
	}
	defer api.close()
	api.space = region
	s := &session{
		client:      api,
		words:       words{zone: env.Zone, now: time.Now},
		in:          bufio.NewReaderSize(interruptible{ctx: ctx, r: env.In}, 64<<10),
		inBytes:     sizeOf(env.In),
		out:         newScreen(env.Out, env.OutWidth, env.Color),
		talk:        newScreen(env.Err, env.ErrWidth, env.Color),
		json:        f.JSON || !f.Table && env.OutWidth == 0,
		interactive: env.Interactive,
	}
	err = s.useAccount(ctx, f.Account)
	if err == nil {
		err = run(s)
	}
	s.talk.endProgress()
	switch exitCode(err) {
	case exitOK:
		return s.out.err
	case exitUsage:
		return err
	}
	return errors.New(strings.TrimSpace(escape(err.Error()) + "\n" + escape(s.advice(ctx, err))))
}

// story returns the screen that narrates a change. That is standard output, unless it
// carries JSON or is redirected away from a user who must answer prompts.
func (s *session) story() *screen {
	if s.json || s.interactive && s.out.width == 0 {
		return s.talk
	}
	return s.out
}
