package cli

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"time"

	"queues/cmd/queues/cli/internal/terminal"
	"queues/engine/upstream"
	"queues/gateway/admin/apitypes"
)

// migrateCommand is "queues migrate".
type migrateCommand struct {
	Status migrateStatusCommand `cmd:"" default:"withargs" suggest:"list" help:"Show the stages of the queues and topics, their problems and the next commands."`
	Check  migrateCheckCommand  `cmd:"" help:"Look for problems that the application would have through this server, without changing anything."`
	Attach migrateAttachCommand `cmd:"" suggest:"create" help:"Attach an AWS account, or a single SQS queue."`
	Switch migrateSwitchCommand `cmd:"" suggest:"cutover" help:"Switch a queue or a topic from AWS to this server, or back."`
	Return migrateReturnCommand `cmd:"" suggest:"rollback" help:"Move the local messages and dead letters of rolled-back queues to AWS."`
	Resume migrateResumeCommand `cmd:"" help:"Resume a migration that was paused because the data was restored or copied."`
	Detach migrateDetachCommand `cmd:"" suggest:"delete" help:"Detach the AWS account or queues, leaving AWS unchanged."`
}

func (migrateCommand) Help() string {
	return `The migration is a preview, because it has never run against AWS, only against moto and a simulation. ` +
		`Attach your AWS account, point your application at this server, and then switch one queue or topic at a time. ` +
		`A queue's upstream is the SQS queue that it replaces. See "queues help from-aws".` +
		examples("queues migrate attach --profile prod", "queues migrate status")
}

const (
	// upstreamID is the ID of every message that is not stored locally.
	upstreamID = "0"

	migrationPath = "/migration"
	accountPath   = migrationPath + "/account"
)

func upstreamPath(name string) string { return queuePath(name) + "/upstream" }

type migrateAttachCommand struct {
	Flags
	confirmation
	Name           string `arg:"" optional:"" queue:"" name:"queue" help:"Empty local queue to attach on its own (default: the whole account)."`
	URL            string `arg:"" optional:"" help:"URL of the SQS queue that the local queue replaces."`
	Profile        string `placeholder:"NAME" help:"Profile in the server's AWS configuration (default: the SDK's credential chain)."`
	Endpoint       string `placeholder:"URL" help:"SQS and SNS server that has the account (default: AWS)."`
	UpstreamRegion string `placeholder:"NAME" help:"Region of a single queue whose URL names no region."`
}

func (*migrateAttachCommand) Help() string {
	return "Without arguments, the command attaches the server's account and region, which must be empty on the server, and imports their queues and topics. " +
		"It changes nothing on AWS. From then on, authorized SQS and SNS calls are forwarded with the server's AWS credentials, including purges and deletions. " +
		"Run it again to sync immediately or to change the profile. It fails if a local queue or topic cannot be imported again, or keeps its previous policy.\n\n" +
		"A single attached queue takes the timeouts, delay, retention period and size limit of the queue on AWS, except those that a file declares or that differ from the default, and forwards only message calls. Its policy on AWS does not apply to this server's callers, so with access keys the command asks for confirmation." +
		examples("queues migrate attach --profile prod", "queues migrate attach orders https://sqs.eu-west-1.amazonaws.com/123456789012/orders")
}

// Validate requires an SQS queue URL when a single queue is attached. It rejects --endpoint for a single queue,
// and --upstream-region for a whole account.
func (c *migrateAttachCommand) Validate() error {
	if c.Name == "" {
		return require(c.UpstreamRegion == "", "--upstream-region applies only to a single queue")
	}
	return errors.Join(
		require(c.URL != "", "a single queue needs the URL of the SQS queue that it replaces"),
		require(c.Endpoint == "", "--endpoint applies only to a whole account, because a queue's URL includes its endpoint"))
}

func (c *migrateAttachCommand) Run(ctx context.Context, s *session) error {
	if c.Name == "" {
		return c.attachAccount(ctx, s)
	}

	attach := action{
		method: http.MethodPut,
		path:   upstreamPath(c.Name),
		body:   &apitypes.NewUpstream{Address: upstream.Address{URL: c.URL, Profile: c.Profile, Region: c.UpstreamRegion}},
	}
	preview, err := s.dryRun(ctx, attach)
	if err != nil {
		return err
	}
	if len(warningsOf(preview)) > 0 {
		attach.question = "Attach " + c.Name + "?"
	}

	var got apitypes.Upstream
	if err := s.actOn(ctx, attach, preview, &got); err != nil {
		return err
	}

	if !s.interactive || attach.question == "" { // a question has shown them already
		for _, effect := range preview.Effects {
			if strings.HasPrefix(effect.Code, "setting:") {
				printEffect(s.narration(), effect)
			}
		}
	}
	s.done(got, "Attached %s, in stage %s. Messages upstream: %s.", c.Name, stageOf(&got), upstreamCount(&got))
	if got.Error != "" {
		s.errOut.Say(terminal.Warn, "Calls to the upstream fail: %s.", got.Error)
	}
	return nil
}

func (c *migrateAttachCommand) attachAccount(ctx context.Context, s *session) error {
	attach := action{
		method: http.MethodPut,
		path:   accountPath,
		body:   &apitypes.AttachAccount{Profile: c.Profile, Endpoint: c.Endpoint},
		long:   true,
	}
	m := &apitypes.Migration{}
	if err := s.awaitSync(func() error { return s.act(ctx, attach, m) }); err != nil {
		return err
	}

	account := valueOf(m.Account)
	s.done(m, "Attached account %s in %s, with %s and %s. Nothing was changed on AWS.",
		account.ID, account.Region, count(int64(len(m.Queues)), "queue", "queues"), count(int64(len(m.Topics)), "topic", "topics"))
	printImportProblems(s.narration(), m)

	for _, text := range account.Outdated {
		s.narration().Say(terminal.Warn, "%s", text)
	}
	if len(account.Outdated) > 0 {
		return errors.New(`some queues or topics may differ from AWS; resolve the problems that "queues migrate status" shows, and repeat this command`)
	}

	s.narration().Say(terminal.Plain, `Point AWS_ENDPOINT_URL_SQS and AWS_ENDPOINT_URL_SNS at this server, and then run "queues migrate status".`)
	return nil
}

// awaitSync runs a call that syncs or checks the whole account, and shows for how long it has been running.
func (s *session) awaitSync(call func() error) error {
	done := make(chan error, 1)
	go func() { done <- call() }()

	defer s.errOut.EndProgress()
	began := time.Now()
	for ticks := time.Tick(time.Second); ; {
		select {
		case err := <-done:
			return err
		case <-ticks:
			s.errOut.Progress(0, 0, "Reading the queues and topics from AWS, which can take minutes (%s so far).", time.Since(began).Round(time.Second))
		}
	}
}

type migrateResumeCommand struct {
	Flags
	Name string `arg:"" optional:"" queue:"" name:"queue" help:"Local queue to resume (default: every queue, and the attached account)."`
}

func (*migrateResumeCommand) Help() string {
	return "Resume only if this server replaces the original. A copy would take production messages from AWS." +
		examples("queues migrate resume", "queues migrate resume orders")
}

func (c *migrateResumeCommand) Run(ctx context.Context, s *session) error {
	if c.Name != "" {
		return s.resumeUpstream(ctx, c.Name)
	}

	m, err := s.readMigration(ctx, refreshNone)
	if err != nil {
		return err
	}

	if m.Account == nil {
		for _, u := range m.Queues {
			if err := s.resumeUpstream(ctx, u.Queue); err != nil {
				return err
			}
		}
		return require(len(m.Queues) > 0, "nothing in this account and region is being migrated")
	}

	if err := s.act(ctx, action{method: http.MethodPost, path: accountPath + "/resume", long: true}, nil); err != nil {
		return err
	}
	s.done(map[string]any{"resumed": true}, "Resumed the attached AWS account and its queues.")
	return nil
}

func (s *session) resumeUpstream(ctx context.Context, queue string) error {
	var got apitypes.Upstream
	if err := s.act(ctx, action{method: http.MethodPost, path: upstreamPath(queue) + "/resume"}, &got); err != nil {
		return err
	}
	s.done(got, "Resumed the upstream of %s, in stage %s.", queue, stageOf(&got))
	return nil
}
