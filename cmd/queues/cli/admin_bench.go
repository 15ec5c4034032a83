package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"os"
	"time"

	"queues/cmd/queues/bench"
	"queues/cmd/queues/cli/internal/terminal"
	"queues/cmd/queues/dev/project/aws"
	"queues/cmd/queues/loadgen"
	"queues/cmd/queues/server"
)

// benchCommand is "queues admin bench".
type benchCommand struct {
	Endpoint    string        `default:"http://127.0.0.1:9324" placeholder:"URL" help:"SQS endpoint to test (default: ${default})."`
	Protocol    string        `default:"json" enum:"json,query" placeholder:"NAME" help:"AWS protocol: json or query (default: ${default})."`
	Action      string        `group:"Load" default:"cycle" placeholder:"NAME" help:"Operation to measure: send, receive, delete, visibility, attributes, or cycle to send, receive and delete (default: ${default})."`
	Batch       int           `group:"Load" default:"1" placeholder:"N" help:"Messages per request, from 1 to 10 (default: ${default})."`
	Body        server.Size   `group:"Load" default:"1KiB" placeholder:"SIZE" help:"Size of each message body (default: ${default})."`
	FIFO        bool          `group:"Load" name:"fifo" help:"Use a FIFO queue."`
	Groups      int           `group:"Load" default:"0" placeholder:"N" help:"Number of message groups (default: none, or 16 per connection for a FIFO queue)."`
	Connections int           `group:"Load" default:"64" placeholder:"N" help:"Number of connections, each making one request at a time (default: ${default})."`
	Duration    time.Duration `group:"Load" default:"10s" placeholder:"DURATION" help:"How long to measure (default: ${default})."`
	Sign        bool          `help:"Sign requests with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN."`
	Region      string        `placeholder:"NAME" help:"Region for signing (default: AWS_REGION, AWS_DEFAULT_REGION, the AWS profile's region, or us-east-1)."`
	PID         int           `name:"pid" placeholder:"PID" help:"Process ID of a local server, for measuring its CPU time and memory (default: detected automatically)."`
	JSON        bool          `name:"json" help:"Print the result as JSON."`
}

func (benchCommand) Help() string {
	return "The command creates a temporary queue, puts load on it, and deletes it." +
		examples("queues admin bench --connections 16 --duration 5s")
}

// options converts the flags to benchmark options. The signer is nil unless --sign and credentials are
// set.
func (c benchCommand) options() bench.Options {
	o := bench.Options{
		Endpoint: c.Endpoint, FIFO: c.FIFO, Groups: c.Groups, Action: c.Action, Batch: c.Batch, Body: int(c.Body),
		Connections: c.Connections, Duration: c.Duration, PID: c.PID,
		Region: cmp.Or(c.Region, "us-east-1"),
	}
	if c.Protocol == "query" {
		o.Protocol = loadgen.Query
	}
	id := os.Getenv("AWS_ACCESS_KEY_ID")
	secret := os.Getenv("AWS_SECRET_ACCESS_KEY")
	if c.Sign && id != "" && secret != "" {
		o.Signer = &loadgen.Signer{KeyID: id, Secret: secret, Token: os.Getenv("AWS_SESSION_TOKEN"), Region: o.Region}
	}
	return o
}

func (c benchCommand) AfterApply() error {
	o := c.options()
	return errors.Join(o.Validate(),
		require(!c.Sign || o.Signer != nil, "--sign requires credentials; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"))
}

func (c benchCommand) Run(ctx context.Context, env Env) error {
	region, err := aws.Region(ctx, c.Region)
	if err != nil {
		return err
	}
	c.Region = region
	o := c.options()
	display := terminal.New(env.Err, env.ErrWidth, false)
	o.Progress = func(line string) { display.Progress(0, 0, "%s", line) }
	result, failed := bench.Run(ctx, o)
	display.EndProgress()
	if !result.Measured() {
		return failed
	}
	if c.JSON {
		e := json.NewEncoder(env.Out)
		e.SetIndent("", "  ")
		err = e.Encode(result)
	} else {
		err = result.Write(env.Out)
	}
	return errors.Join(err, result.Err(), failed)
}
