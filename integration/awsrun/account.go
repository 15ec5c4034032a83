package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/user"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"queues/integration/internal/tempname"
)

// callTimeout bounds each step that calls AWS, because the SDK would wait for ever on a dead connection.
const callTimeout = time.Minute

// account is where the tests run.
type account struct {
	sqs         *sqs.Client
	sns         *sns.Client
	region      string
	profile     string
	credentials aws.Credentials

	// endpoint is set for a server other than AWS. Such a server may lack STS or SNS, so only the tests call it.
	endpoint string
	// id and caller, which is an ARN, are known only for AWS.
	id     string
	caller string
}

// connect finds the account as the tests will, and checks its credentials.
func connect(ctx context.Context) (*account, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()

	settings, err := config.LoadDefaultConfig(ctx)
	if err != nil {
		return nil, fmt.Errorf("the AWS configuration is invalid; check AWS_PROFILE and ~/.aws/config: %w", err)
	}
	key, err := settings.Credentials.Retrieve(ctx)
	if err != nil {
		return nil, fmt.Errorf("the AWS credentials are missing or expired; sign in, and set AWS_PROFILE: %w", err)
	}
	if settings.Region == "" {
		return nil, errors.New("no region is configured; set AWS_REGION to a region without queues")
	}

	a := &account{
		sqs:         sqs.NewFromConfig(settings),
		sns:         sns.NewFromConfig(settings),
		region:      settings.Region,
		profile:     os.Getenv("AWS_PROFILE"),
		credentials: key,
	}

	// The SDK can be told to ignore these variables. The tests then refuse to run, so do not call AWS either.
	variable := cmp.Or(os.Getenv("AWS_ENDPOINT_URL"), os.Getenv("AWS_ENDPOINT_URL_SQS"), os.Getenv("AWS_ENDPOINT_URL_SNS"))
	a.endpoint = cmp.Or(aws.ToString(a.sqs.Options().BaseEndpoint), aws.ToString(a.sns.Options().BaseEndpoint), variable)
	if a.endpoint != "" {
		return a, nil
	}

	identity, err := sts.NewFromConfig(settings).GetCallerIdentity(ctx, nil)
	if err != nil {
		return nil, fmt.Errorf("AWS did not confirm the credentials; sign in again if they have expired, and check that the account can use %s: %w", a.region, err)
	}
	a.id = aws.ToString(identity.Account)
	a.caller = aws.ToString(identity.Arn)
	return a, nil
}

// announce says what the run will do, and what may go wrong. It returns an error if the run must not start.
func (a *account) announce(ctx context.Context, out io.Writer, parts []string) error {
	if a.endpoint != "" {
		printf(out, "The tests use the server at %s, in the region %s, and not AWS.\n", a.endpoint, a.region)
		return nil
	}

	var duration time.Duration
	for _, part := range parts {
		duration += durations[part]
	}
	printf(out, "The tests use the AWS account %s in the region %s, as %s.\n", a.id, a.region, a.caller)
	printf(out, "They take about %.0f minutes, and create temporary queues and topics. AWS charges for the requests.\n", duration.Minutes())
	if err := a.checkExpiration(out, duration); err != nil {
		return err
	}

	queues, topics, err := a.list(ctx)
	if err != nil {
		return fmt.Errorf("the queues and topics cannot be listed; allow sqs:* and sns:*: %w", err)
	}

	earlier := slices.DeleteFunc(slices.Concat(queues, topics), isForeign)
	if len(earlier) > 0 {
		printf(out, "\nAWS lists queues or topics of another run, which this run leaves alone. If that run has ended, delete them:\n")
		a.printDeleteCommands(out, earlier)
	}

	if i := slices.IndexFunc(queues, isForeign); i >= 0 && slices.Contains(parts, migration) {
		printf(out, "\nWARNING: %s will refuse to run, because %s has the queue %s. Set AWS_REGION to a region without queues.\n",
			migration, a.region, path.Base(queues[i]))
	}
	return nil
}

func isForeign(resource string) bool { return tempname.RunOf(resource) == "" }

// checkExpiration looks for temporary keys that the SDK cannot renew, because the cleanup needs them too.
func (a *account) checkExpiration(out io.Writer, duration time.Duration) error {
	if a.credentials.SessionToken == "" || a.credentials.CanExpire {
		return nil
	}
	const advice = "a profile that renews its keys, such as one for SSO or a role, and unset any exported keys"

	// The AWS CLI and aws-vault export this variable together with the keys.
	expiration, err := time.Parse(time.RFC3339, os.Getenv("AWS_CREDENTIAL_EXPIRATION"))
	switch {
	case err != nil:
		printf(out, "\nWARNING: Your temporary keys cannot be renewed, and such keys often expire after an hour. If yours do, use %s.\n", advice)
	case time.Until(expiration) < duration*3/2:
		return fmt.Errorf("your temporary keys expire in %.0f minutes, which may be too soon; use %s", time.Until(expiration).Minutes(), advice)
	}
	return nil
}

// privateWords returns the credentials, and the names of the user on AWS and on this machine. Some may be empty.
func (a *account) privateWords() []string {
	words := []string{a.credentials.AccessKeyID, a.credentials.SecretAccessKey, a.credentials.SessionToken, os.Getenv("USER")}
	if strings.Contains(a.caller, "/") { // unlike the root user's ARN
		words = append(words, path.Base(a.caller))
	}
	if current, err := user.Current(); err == nil {
		words = append(words, current.Username)
	}
	if home, err := os.UserHomeDir(); err == nil {
		words = append(words, filepath.Base(home))
	}
	if host, err := os.Hostname(); err == nil {
		words = append(words, host)
	}
	return words
}
