package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"os"
	"strings"
	"time"

	"queues/cmd/queues/bench"
	"queues/cmd/queues/cli/internal/terminal"
	"queues/cmd/queues/dev/project/aws"
	"queues/cmd/queues/server"
)

// benchCommand is "queues admin bench".
type benchCommand struct {
	Endpoint    string        `default:"http://127.0.0.1:9324" placeholder:"URL" help:"SQS endpoint to test (default: ${default})."`
	Batch       int           `group:"Load" default:"1" placeholder:"N" help:"Messages per request, from 1 to 10 (default: ${default})."`
	Body        server.Size   `group:"Load" default:"1KiB" placeholder:"SIZE" help:"Size of each message body (default: ${default})."`
	FIFO        bool          `group:"Load" name:"fifo" help:"Use a FIFO queue with 1,024 message groups."`
	Connections int           `group:"Load" default:"64" placeholder:"N" help:"Number of connections, each making one request at a time (default: ${default})."`
	Duration    time.Duration `group:"Load" default:"10s" placeholder:"DURATION" help:"How long to measure (default: ${default})."`
	Sign        bool          `help:"Sign requests with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN instead of a dummy key."`
	Region      string        `placeholder:"NAME" help:"Region for signing (default: AWS_REGION, AWS_DEFAULT_REGION, the AWS profile's region, or us-east-1; the server's region if it does not allow that region)."`
	JSON        bool          `name:"json" help:"Print the result as JSON."`
}

func (benchCommand) Help() string {
	return "The command creates a temporary queue, sends, receives and deletes messages with the AWS SDK for Go, and deletes the queue. " +
		"It stops at the first failed request. The SDK can need more CPU time than the server, so run the command on another machine " +
		"to find the server's limit. Amazon SQS charges for the requests." +
		examples("queues admin bench --connections 16 --duration 5s")
}

func (c benchCommand) AfterApply() error {
	u, err := url.Parse(c.Endpoint)
	isURL := err == nil && (u.Scheme == "http" || u.Scheme == "https") && u.Host != ""
	hasKey := os.Getenv("AWS_ACCESS_KEY_ID") != "" && os.Getenv("AWS_SECRET_ACCESS_KEY") != ""
	return errors.Join(
		require(isURL, "--endpoint must be a URL such as http://127.0.0.1:9324"),
		require(c.Batch >= 1 && c.Batch <= 10, "--batch must be from 1 to 10"),
		require(c.Body >= 1 && c.Body <= 16<<20, "--body must be from 1 byte to 16MiB"),
		require(c.Connections >= 1 && c.Connections <= 60_000, "--connections must be from 1 to 60000"),
		require(c.Duration > 0, "--duration must be positive, such as 10s"),
		require(!c.Sign || hasKey, "--sign requires credentials; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"))
}

func (c benchCommand) Run(ctx context.Context, env Env) error {
	region, err := aws.Region(ctx, c.Region)
	if err != nil {
		return err
	}

	o := bench.Options{
		Endpoint:    c.Endpoint,
		Region:      cmp.Or(region, "us-east-1"),
		KeyID:       "bench",
		Secret:      "bench",
		FIFO:        c.FIFO,
		Batch:       c.Batch,
		Body:        int(c.Body),
		Connections: c.Connections,
		Duration:    c.Duration,
	}
	if c.Sign {
		o.KeyID, o.Secret, o.Token = os.Getenv("AWS_ACCESS_KEY_ID"), os.Getenv("AWS_SECRET_ACCESS_KEY"), os.Getenv("AWS_SESSION_TOKEN")
	}

	display := terminal.New(env.Err, env.ErrWidth, noColor)
	display.Progress(0, 0, "Measuring for %v", c.Duration)
	result, failed := bench.Run(ctx, o)
	if c.Region == "" && failed != nil && strings.Contains(failed.Error(), "--allow-region") {
		o.Region = "default" // the server takes a name that is not an AWS region for its own region
		result, failed = bench.Run(ctx, o)
	}
	display.EndProgress()
	if result.Messages == 0 { // otherwise only the deletion of the queue can have failed
		return failed
	}

	if c.JSON {
		e := json.NewEncoder(env.Out)
		e.SetIndent("", "  ")
		err = e.Encode(result)
	} else {
		_, err = fmt.Fprint(env.Out, result)
	}
	return errors.Join(err, failed)
}
