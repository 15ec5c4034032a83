package conformance

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/arn"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	"queues/cmd/queues/server"
	"queues/engine/store/sqlite/sqlitetest"
	"queues/integration/internal/tempname"
	"queues/integration/internal/testserver"
)

// These are flags and not environment variables, so that no inherited setting can send a test to AWS.
var (
	remoteFlag    = flag.Bool("remote", false, "run the portable cases against the endpoint that the AWS SDK is configured for")
	waitFlag      = flag.Duration("wait", 90*time.Second, "with -remote, how long to wait for an expected state")
	codesOnlyFlag = flag.Bool("codes-only", false, "with -remote, compare neither the text nor the HTTP status of an error")
	awsTestsFlag  = flag.Bool("aws-tests", false, "run only the cases that cite one of AWS's own tests")
)

// endpoint is a server under test.
type endpoint struct {
	sqsURL    string
	snsURL    string
	partition string
	region    string
	// transport is cloned for each client.
	transport *http.Transport

	// Only a remote endpoint has a fixed account and credentials.
	account     string
	credentials aws.CredentialsProvider

	// Only a server in this process has these.
	pipe          *testserver.PipeListener
	adminURL      string
	simulatedTime bool
}

func localEndpoint(url string, dial func(context.Context, string, string) (net.Conn, error)) *endpoint {
	// The clients do not retry, so they must drop an idle connection before the server does.
	transport := &http.Transport{DialContext: dial, MaxIdleConnsPerHost: 64, IdleConnTimeout: 4 * time.Second}
	return &endpoint{sqsURL: url, snsURL: url, partition: "aws", region: "us-east-1", transport: transport}
}

func pipeEndpoint(pipe *testserver.PipeListener) *endpoint {
	at := localEndpoint("http://"+pipe.Addr().String(), pipe.Dial)
	at.pipe = pipe
	return at
}

func binaryEndpoint(t *testing.T) *endpoint {
	url := testserver.SharedBinary(t)
	return localEndpoint(url, func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, strings.TrimPrefix(url, "http://"))
	})
}

func startServer(t *testing.T, config server.Config) *endpoint {
	t.Helper()

	pipe := testserver.NewPipeListener()
	config.Listener = pipe
	if config.Keys != "" {
		config.Listener = LoopbackListener{pipe}
	}
	config.Sync = "off"
	config.Admin = cmp.Or(config.Admin, "off")
	if config.Data == "" {
		config.Data = sqlitetest.Dir(t)
	}
	if config.PushDial == nil {
		config.PushDial = testserver.DialTestHost
	}
	running, _ := testserver.Run(t, config)

	at := pipeEndpoint(pipe)
	if config.Admin != "off" {
		at.adminURL = "http://" + running.AdminAddr()
	}
	return at
}

func remoteEndpoint(t *testing.T) *endpoint {
	t.Helper()
	at, err := findRemoteEndpoint()
	if err != nil {
		t.Fatalf("connecting to the remote endpoint: %v", err)
	}
	return at
}

var findRemoteEndpoint = sync.OnceValues(func() (*endpoint, error) {
	ctx := context.Background()

	// Connections that stay open would look like leaked goroutines.
	client := awshttp.NewBuildableClient().WithTransportOptions(func(t *http.Transport) { t.DisableKeepAlives = true })
	settings, err := config.LoadDefaultConfig(ctx, config.WithHTTPClient(client))
	if err != nil {
		return nil, err
	}
	transport := settings.HTTPClient.(*awshttp.BuildableClient).GetTransport() // now with AWS_CA_BUNDLE
	transport.DisableKeepAlives = false
	transport.IdleConnTimeout = 4 * time.Second

	sqsURL, snsURL, err := resolveURLs(ctx, settings)
	if err != nil {
		return nil, err
	}
	probe, err := probeQueueARN(ctx, sqs.NewFromConfig(settings))
	if err != nil {
		return nil, err
	}
	fmt.Printf("Testing %s in account %s. The names of this run's queues and topics start with %s.\n", sqsURL, probe.AccountID, tempname.Conformance)

	return &endpoint{
		sqsURL:      sqsURL,
		snsURL:      snsURL,
		transport:   transport,
		partition:   probe.Partition,
		region:      settings.Region,
		account:     probe.AccountID,
		credentials: settings.Credentials,
	}, nil
})

// resolveURLs returns the endpoints that the SDK would call, so that raw requests can use them too.
func resolveURLs(ctx context.Context, settings aws.Config) (sqsURL, snsURL string, err error) {
	sqsBase := sqs.NewFromConfig(settings).Options().BaseEndpoint
	snsBase := sns.NewFromConfig(settings).Options().BaseEndpoint
	if (sqsBase == nil) != (snsBase == nil) {
		return "", "", errors.New("only one of SQS and SNS has a custom endpoint, so the other would be AWS; set AWS_ENDPOINT_URL")
	}
	if sqsBase == nil && cmp.Or(os.Getenv("AWS_ENDPOINT_URL"), os.Getenv("AWS_ENDPOINT_URL_SQS"), os.Getenv("AWS_ENDPOINT_URL_SNS")) != "" {
		return "", "", errors.New("the SDK ignores the custom endpoint, and would call AWS; set AWS_IGNORE_CONFIGURED_ENDPOINT_URLS=false")
	}

	forSQS, err := sqs.NewDefaultEndpointResolverV2().ResolveEndpoint(ctx, sqs.EndpointParameters{Region: &settings.Region, Endpoint: sqsBase})
	if err != nil {
		return "", "", err
	}
	forSNS, err := sns.NewDefaultEndpointResolverV2().ResolveEndpoint(ctx, sns.EndpointParameters{Region: &settings.Region, Endpoint: snsBase})
	if err != nil {
		return "", "", err
	}

	return strings.TrimSuffix(forSQS.URI.String(), "/"), strings.TrimSuffix(forSNS.URI.String(), "/"), nil
}

// probeQueueARN learns the account from a temporary queue, because not every endpoint has STS.
func probeQueueARN(ctx context.Context, client *sqs.Client) (_ arn.ARN, err error) {
	created, err := client.CreateQueue(ctx, &sqs.CreateQueueInput{QueueName: new(tempname.Conformance + "0-probe")})
	if err != nil {
		return arn.ARN{}, err
	}
	defer func() {
		if _, deleteErr := client.DeleteQueue(ctx, &sqs.DeleteQueueInput{QueueUrl: created.QueueUrl}); deleteErr != nil {
			err = errors.Join(err, tempname.LeftBehind(aws.ToString(created.QueueUrl), deleteErr))
		}
	}()

	out, err := client.GetQueueAttributes(ctx, &sqs.GetQueueAttributesInput{QueueUrl: created.QueueUrl, AttributeNames: []types.QueueAttributeName{"QueueArn"}})
	if err != nil {
		return arn.ARN{}, err
	}
	return arn.Parse(out.Attributes["QueueArn"])
}
