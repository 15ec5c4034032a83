package cli

import (
	"cmp"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"queues/cmd/queues/cli/internal/terminal"
	"queues/compat/queuefile/importer/aws"
	"queues/engine/consumer"
	"queues/gateway/admin/relay"
	"queues/gateway/lambda"
)

// functionCommand is "queues function".
type functionCommand struct {
	Flags
	Name       string   `arg:"" queue:"" help:"A function of the server (--lambda), or else a queue. The command waits until it exists."`
	Command    []string `arg:"" sep:"none" help:"After --, what starts the function, such as ./bootstrap or npx aws-lambda-ric@3 index.handler."`
	Copies     int      `default:"1" placeholder:"N" help:"How many processes to run, each with one batch at a time (${default})."`
	RetryDelay *Seconds `placeholder:"TIME" help:"Delay before a failed message is retried (the queue's visibility timeout)."`
	workerFlags
}

// Help returns the text printed below the usage.
func (*functionCommand) Help() string {
	return "It starts the command with Lambda's environment and a Runtime API of its own, kills it at its request timeout, and starts it again when it exits. " +
		"The function does not notice when the server restarts. A function of the server has the server's batch size, batch timeout, request timeout and retry delay."
}

func (c *functionCommand) Run(ctx context.Context, s *session) error {
	if c.Copies < 1 || c.Copies > relay.MaxConcurrency {
		return usage("--copies: use 1 to %d, and run the command several times for more", relay.MaxConcurrency)
	}
	if _, err := exec.LookPath(c.Command[0]); err != nil {
		return usage("the function cannot be started: %w", err)
	}
	// Its arguments may hold secrets.
	f := &deliveryLog{s: s, bodies: c.Bodies}
	program := filepath.Base(c.Command[0])
	w, err := startWorker(ctx, s, f, &c.workerFlags, relay.Join{Name: c.Name, Format: relay.Function, Target: program, MaxConcurrency: c.Copies, Options: c.options(c.RetryDelay)})
	if err != nil {
		return unlessStopped(ctx, err)
	}
	w.printIntro(ctx, "running "+count(int64(c.Copies), "copy", "copies")+" of "+program)
	credentials := missingCredentials(ctx, s, f)

	var running sync.WaitGroup
	defer running.Wait()
	alive, stop := context.WithCancel(context.WithoutCancel(ctx)) // let running batches finish first
	defer stop()
	var targets []consumer.Target
	for range c.Copies {
		i, err := c.newProcess(alive, w.joined, credentials, f)
		if err != nil {
			w.leave(ctx)
			return err
		}
		running.Go(func() { i.run(alive) })
		targets = append(targets, i)
	}
	return w.run(ctx, targets)
}

// environment returns a function's environment. The user's variables override Lambda's,
// except the address and the region. The token is withheld: it may allow more than the function needs.
func (c *functionCommand) environment(j relay.Joined, address string, credentials []string) []string {
	env := lambda.DefaultEnvironment(c.Name)
	if dir, err := os.Getwd(); err == nil {
		env = append(env, "LAMBDA_TASK_ROOT="+dir)
	}
	if os.Getenv("AWS_ENDPOINT_URL") == "" {
		env = append(env, "AWS_ENDPOINT_URL_SQS="+j.Endpoint) // where the event's handles work
	}
	env = append(env, "PYTHONUNBUFFERED=1") // its output is a pipe
	env = append(env, slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, tokenVariable+"=") })...)
	direct := cmp.Or(os.Getenv("no_proxy"), os.Getenv("NO_PROXY"))
	if direct != "*" {
		direct = strings.TrimPrefix(direct+",127.0.0.1", ",")
	}
	env = append(env, "NO_PROXY="+direct, "no_proxy="+direct)
	return slices.Concat(env, credentials, lambda.FixedEnvironment(address, j.Region))
}

// missingCredentials returns the variables for a function whose user has no AWS credentials,
// because on Lambda it always has some. Only a server without keys accepts made-up ones.
func missingCredentials(ctx context.Context, s *session, f *deliveryLog) []string {
	if aws.HasCredentials(ctx) {
		return nil
	}
	at := s.describe(ctx)
	if at.Keys || at.Account == "" {
		f.say(terminal.Dim, "The function has no AWS credentials. To let it call SQS, set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.")
		return nil
	}
	f.say(terminal.Dim, "The function gets dummy AWS credentials, which only this server accepts.")
	// A key of 12 digits selects that account.
	return []string{"AWS_ACCESS_KEY_ID=" + at.Account, "AWS_SECRET_ACCESS_KEY=test", "AWS_SESSION_TOKEN=test"}
}
