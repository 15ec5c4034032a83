// Package cli has the commands that work on the queues of a running server: ls,
// show, tail, send, redrive and purge, and those that manage or run consumers.
//
// They use the admin API and nothing else, and say what the console says. Results go
// to standard output: as tables on a terminal, else as the API's own JSON, one object
// a line. Questions and progress go to standard error. All text from the server is
// hostile, and is escaped before it reaches either.
package cli

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"queues/compat/queuefile/importer/aws"
)

// Commands are the commands, with their command lines in the tags.
type Commands struct {
	Ls      List    `cmd:"" help:"List the queues of a running server, worst first."`
	Show    Show    `cmd:"" help:"Show a queue with its messages, or one message. Nothing is received."`
	Tail    Tail    `cmd:"" help:"Print messages as they are sent to a queue. Nothing is received."`
	Send    Send    `cmd:"" help:"Send a message, or one for each line of the input."`
	Redrive Redrive `cmd:"" help:"Resend dead letters, after a dry run."`
	Purge   Purge   `cmd:"" help:"Delete all messages of a queue."`

	Listen      Listen      `cmd:"" help:"Post the messages of a queue to a URL until Ctrl-C, and show the answers."`
	Function    Function    `cmd:"" help:"Run a Lambda function on the messages of a queue."`
	Consumers   Consumers   `cmd:"" help:"List subscriptions and functions, or show one with its last deliveries."`
	Subscribe   Subscribe   `cmd:"" help:"Let the server push the messages of a queue to a URL, or change how it does."`
	Unsubscribe Unsubscribe `cmd:"" help:"Delete the subscription of a queue. Its messages stay."`
	Pause       Pause       `cmd:"" help:"Stop the deliveries to a subscription or function."`
	Resume      Resume      `cmd:"" help:"Go on with the deliveries, and retry groups that have stopped."`
	Test        Test        `cmd:"" help:"Deliver a made-up message to a subscription or function."`

	Plan  Plan  `cmd:"" help:"Show what a queues file would change on a running server."`
	Apply Apply `cmd:"" help:"Apply a queues file to a running server. It deletes nothing without --prune."`

	Rewrap Rewrap `cmd:"" help:"Wrap a running server's data keys under the newest versions of the encryption keys, so that older ones can go."`

	RotateHandles RotateHandles `cmd:"" help:"Replace the secret that signs a running server's receipt handles. Old handles work for 12 more hours, plus 15 minutes on PostgreSQL."`
}

// Command is a pointer to one of the [Commands].
type Command interface {
	flags() *Flags
	run(context.Context, *session) error
}

// Flags are those that all commands have.
type Flags struct {
	Admin   string `group:"Server and output" env:"QUEUES_ADMIN" default:"127.0.0.1:9325" placeholder:"HOST:PORT" help:"Admin port of the server, with https:// before it for TLS (${default}). A token is taken from the variable QUEUES_TOKEN."`
	Region  string `group:"Server and output" env:"QUEUES_REGION" placeholder:"NAME" help:"Region of the queues (AWS_REGION, AWS_DEFAULT_REGION, the AWS profile's, or the server's)."`
	Account string `group:"Server and output" env:"QUEUES_ACCOUNT" placeholder:"DIGITS" help:"Account of the queues (the token's, or the server's)."`
	JSON    bool   `group:"Server and output" xor:"form" help:"Print JSON, one object a line (the default in a pipe or file)."`
	Table   bool   `group:"Server and output" xor:"form" help:"Print tables and sentences (the default on a terminal)."`
}

func (f *Flags) flags() *Flags { return f }

// UsageError is a command line that is wrong or lacks something. Nothing was changed.
type UsageError struct{ error }

func usage(format string, args ...any) error { return UsageError{fmt.Errorf(format, args...)} }

// Env holds a command's streams and environment.
type Env struct {
	In       io.Reader
	Out, Err io.Writer
	// OutWidth and ErrWidth are the columns of a terminal; zero for a pipe or file.
	OutWidth, ErrWidth int
	// Interactive is true when somebody can answer questions.
	Interactive bool
	// Color allows colours on a terminal.
	Color bool
	Token string
	Zone  *time.Location
}

// ProcessEnv returns the Env of this process.
func ProcessEnv(stdout, stderr io.Writer) Env {
	return Env{
		In: os.Stdin, Out: stdout, Err: stderr, OutWidth: widthOf(stdout), ErrWidth: widthOf(stderr),
		Interactive: widthOf(os.Stdin) > 0 && widthOf(stderr) > 0,
		Color:       os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb",
		Token:       os.Getenv(TokenVariable), Zone: time.Local,
	}
}

// widthOf returns the columns of a terminal, and zero for anything else.
func widthOf(stream any) int {
	if file, ok := stream.(*os.File); ok {
		if size, err := unix.IoctlGetWinsize(int(file.Fd()), unix.TIOCGWINSZ); err == nil {
			return cmp.Or(int(size.Col), 80)
		}
	}
	return 0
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

// Run runs a command. The text of its error is safe to print.
func Run(ctx context.Context, c Command, env Env) error {
	f := c.flags()
	region, err := aws.Region(ctx, f.Region)
	if err != nil {
		return usage("%s; or give --region", escape(err.Error()))
	}
	port, err := Dial(f.Admin, env.Token)
	if err != nil {
		return UsageError{err}
	}
	defer port.Close()
	s := &session{
		client: &client{Port: port, space: region}, words: words{env.Zone, time.Now}, in: bufio.NewReaderSize(interruptible{ctx, env.In}, 64<<10),
		out:  &screen{w: env.Out, width: env.OutWidth, color: env.Color && env.OutWidth > 0},
		talk: &screen{w: env.Err, width: env.ErrWidth, color: env.Color && env.ErrWidth > 0},
		json: f.JSON || !f.Table && env.OutWidth == 0, interactive: env.Interactive, inBytes: sizeOf(env.In),
	}
	if err = s.useAccount(ctx, f.Account); err == nil {
		err = c.run(ctx, s)
	}
	s.talk.endProgress()
	if _, wrong := errors.AsType[UsageError](err); wrong || err == nil {
		return cmp.Or(err, s.out.err)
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
