package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"text/tabwriter"
	"time"

	"queues/cmd/queues/cli/internal/adminclient"
	"queues/cmd/queues/cli/internal/terminal"
	"queues/cmd/queues/dev/project/aws"
	"queues/compat"
	"queues/compat/explain"
	"queues/compat/topics"
	"queues/engine"
	"queues/engine/auth/keyring"
	"queues/engine/auth/policy"
	"queues/engine/base/arn"
	"queues/engine/base/textfile"
	"queues/gateway/admin"
)

type keyExplainCommand struct {
	Who    string `arg:"" help:"Name, ID or ARN of a principal, or \"anonymous\". Use a topic's ARN to check whether the topic may send to a queue."`
	Action string `arg:"" help:"Action, such as SendMessage, sqs:SendMessage, sns:Publish or queue:Operate."`
	Queue  string `arg:"" optional:"" help:"Name, URL or ARN of the queue or topic. Omit it for ListQueues, ListTopics, queue:Operate and queue:ReadMetrics."`
	keysFile
	ResourcePolicy string `placeholder:"FILE" help:"File with the queue's or topic's policy (default: fetched from the server with an operator's QUEUES_TOKEN)."`
	serverFlag
	Region string            `env:"QUEUES_REGION" placeholder:"NAME" help:"AWS region (default: AWS_REGION, AWS_DEFAULT_REGION, the AWS profile's region, or us-east-1)."`
	With   map[string]string `placeholder:"KEY=VALUE" help:"Condition key of the request, such as aws:SourceIp=10.0.0.1. Can be repeated."`
}

func (keyExplainCommand) Help() string {
	return examples("queues key explain worker SendMessage jobs --with aws:SourceIp=10.0.0.1")
}

func (c keyExplainCommand) Run(ctx context.Context, env Env) error {
	region, err := aws.Region(ctx, c.Region)
	if err != nil {
		return err
	}
	c.Region = cmp.Or(region, "us-east-1")

	r, err := c.request(ctx)
	if err != nil {
		return err
	}

	decision := explain.Decide(r)
	verdict := "denied"
	if decision.Allowed {
		verdict = "allowed"
	}

	err = c.report(env.Out, decision, "%s: %s on %s: %s\n", verdict, decision.Action, r.Resource.ARN(), decision.Reason)
	if err != nil {
		return err
	}
	if c.JSON || len(decision.Statements) == 0 {
		return nil
	}

	table := tabwriter.NewWriter(env.Out, 0, 0, 2, ' ', 0)
	_, _ = fmt.Fprintln(table, "\nPOLICY\tSTATEMENT\tEFFECT\tRESULT") // Flush has the error
	for _, s := range decision.Statements {
		_, _ = fmt.Fprintf(table, "%s\t%s\t%s\t%s\n", s.Policy, s.Name, s.Effect, terminal.Escape(s.Judgement))
	}
	return table.Flush()
}

// request builds the policy request to evaluate.
func (c keyExplainCommand) request(ctx context.Context) (*policy.Request, error) {
	principals, _, err := keyring.List(c.File)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}

	r, err := explain.Question{Who: c.Who, Action: c.Action, With: c.With}.Request(principals, time.Now())
	if err != nil {
		return nil, err
	}

	r.Accounts, err = keyring.ListAccounts(c.File)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}

	actions := r.Actions
	service := r.Resource.Service
	r.Resource = policy.Resource{
		Service:   service,
		Partition: arn.Partition(c.Region),
		Region:    c.Region,
		Account:   r.Principal.Account,
	}
	switch {
	case actions&policy.ServerActions != 0:
		r.Resource.Region = ""
		r.Resource.Account = ""
		return r, nil
	case actions == policy.ListQueues, actions == policy.ListTopics, actions == policy.ListSubscriptions:
		return r, nil
	case c.Queue == "":
		return nil, fmt.Errorf("specify the %s after the action", explain.ResourceType(service))
	}

	// If c.Who is not a topic's ARN, from is empty, so the principal's account and the given region apply.
	from, _ := topics.ParseTopicARN(c.Who)
	name, err := c.resourceName(service, engine.Namespace{Account: cmp.Or(from.Account, r.Principal.Account), Region: cmp.Or(from.Region, c.Region)})
	if err != nil {
		return nil, err
	}
	r.Resource = explain.Resource(service, name, nil)

	found, err := c.resourcePolicy(ctx, r.Resource.ARN())
	if err != nil {
		return nil, err
	}

	r.Resource.Tags = found.Tags
	if found.Policy != "" {
		r.Queue, _ = policy.CompileQueue(found.Policy) // a stored policy applies even if it has errors
	}
	return r, nil
}

// resourceName parses the queue or topic argument. A bare name is resolved in home.
func (c keyExplainCommand) resourceName(service policy.ServiceID, home engine.Namespace) (none engine.QueueName, _ error) {
	if service == policy.SNS {
		text := c.Queue
		if topics.ValidName(text) {
			text = arn.New(service.String(), home.Region, home.Account, text).String()
		}
		name, ok := topics.ParseTopicARN(text)
		if !ok {
			return none, fmt.Errorf("%q does not identify a topic and its account; use the topic's ARN", c.Queue)
		}
		return engine.QueueName(name), nil
	}

	name, ok := compat.ParseQueue(c.Queue, home)
	switch {
	case !ok:
		return none, fmt.Errorf("%q is not the name, URL or ARN of a queue", c.Queue)
	case name.Account == "":
		return none, fmt.Errorf("%q does not include an account; use the queue's URL or ARN", c.Queue)
	}
	return name, nil
}

// resourcePolicy reads the file of --resource-policy, or else asks the server for the policy and the tags.
func (c keyExplainCommand) resourcePolicy(ctx context.Context, queueARN string) (q admin.QueuePolicy, _ error) {
	if c.ResourcePolicy != "" {
		data, err := textfile.Read(c.ResourcePolicy, textfile.MaxBytes)
		if err != nil {
			return q, err
		}
		if _, err := policy.CompileQueue(string(data)); err != nil {
			return q, fmt.Errorf("%s: %w", c.ResourcePolicy, err)
		}
		return admin.QueuePolicy{Policy: string(data)}, nil
	}

	resp, err := adminclient.CallOnce(ctx, c.Server, os.Getenv(tokenVariable), http.MethodGet, admin.PolicyPath+"?arn="+url.QueryEscape(queueARN), "did not return the policy")
	if err != nil {
		return q, fmt.Errorf("%w; alternatively, pass a policy file with --resource-policy", err)
	}
	defer func() { _ = resp.Body.Close() }()

	if err := json.NewDecoder(resp.Body).Decode(&q); err != nil {
		return q, fmt.Errorf("unexpected response from %s; check that it is the admin address of a server of this version: %w", c.Server, err)
	}
	return q, nil
}
