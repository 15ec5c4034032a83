package conformance

import (
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/ratelimit"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/schemas"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/aws/smithy-go/middleware"
	"github.com/aws/smithy-go/transport/http/protocol/awsquery"

	"queues/cmd/queues/server"
	"queues/integration/internal/tempname"
)

// Env is a case's view of the server under test.
type Env struct {
	// SQS and SNS are the SDK's clients. They leave it to the server to reject a missing parameter.
	SQS *sqs.Client
	SNS *sns.Client

	// Protocol is the protocol of the service under test.
	Protocol Protocol
	// Account and Region are the caller's.
	Account string
	Region  string
	// URL is the endpoint of the service under test, without a trailing slash.
	URL string
	// Prefix is unique to the case, and must start the name of each resource of a portable case.
	Prefix string

	endpoint    *endpoint
	service     string
	evidence    Evidence
	credentials aws.CredentialsProvider
	client      *httpClient
	// guard is nil in a local case.
	guard *guard
	// transcript is nil in a local run.
	transcript *transcript
}

// lastID makes accounts and names unique within a run.
var lastID atomic.Int64

func newEnv(t *testing.T, at *endpoint, service string, protocol Protocol, c testCase) *Env {
	e := Env{
		Protocol:    protocol,
		Account:     at.account,
		Region:      at.region,
		Prefix:      fmt.Sprintf("%s%d-", tempname.Conformance, lastID.Add(1)),
		endpoint:    at,
		service:     service,
		evidence:    c.evidence,
		credentials: at.credentials,
	}
	if e.Remote() {
		t.Log("evidence:", c.evidence.kind, slices.Concat(c.evidence.sources, c.evidence.awsTests))
		e.transcript = newTranscript(e.Prefix)
	} else {
		e.useAccount(newAccount())
	}
	if c.portable {
		e.guard = &guard{prefix: e.Prefix, account: e.Account}
	}

	connected := e.connect(t)
	if e.Remote() {
		t.Cleanup(func() { connected.deleteCreated(t) })
	}
	return connected
}

func newAccount() string { return strconv.FormatInt(700_000_000_000+lastID.Add(1), 10) }

// useAccount relies on a server without keys taking an access key ID of 12 digits as the account.
func (e *Env) useAccount(account string) {
	e.Account = account
	e.credentials = credentials.NewStaticCredentialsProvider(account, "secret", "")
}

// connect returns a copy of e with new clients.
func (e Env) connect(t *testing.T) *Env {
	e.URL = e.endpoint.sqsURL
	if e.service == "sns" {
		e.URL = e.endpoint.snsURL
	}

	e.client = &httpClient{t: t, transport: e.endpoint.transport.Clone(), guard: e.guard, transcript: e.transcript}
	t.Cleanup(e.client.transport.CloseIdleConnections)

	apiOptions := []func(*middleware.Stack) error{removeValidation}
	e.SNS = sns.New(sns.Options{
		BaseEndpoint: &e.endpoint.snsURL,
		Region:       e.Region,
		Credentials:  e.credentials,
		HTTPClient:   e.client,
		Retryer:      e.retryer(),
		APIOptions:   apiOptions,
	})
	e.SQS = sqs.New(sqs.Options{
		BaseEndpoint: &e.endpoint.sqsURL,
		Region:       e.Region,
		Credentials:  e.credentials,
		HTTPClient:   e.client,
		Retryer:      e.retryer(),
		APIOptions:   apiOptions,
	}, func(o *sqs.Options) {
		if e.service == "sqs" && e.Protocol == Query {
			o.Protocol = awsquery.New(schemas.AmazonSQS)
		}
	})
	return &e
}

func removeValidation(stack *middleware.Stack) error {
	_, _ = stack.Initialize.Remove("OperationInputValidation") // an action without required parameters has none
	return nil
}

// retryer repeats only the calls that a remote endpoint throttles, because any other retry could hide an error or
// duplicate a message.
func (e *Env) retryer() aws.Retryer {
	if !e.Remote() {
		return aws.NopRetryer{}
	}
	return retry.NewStandard(func(o *retry.StandardOptions) {
		o.MaxAttempts = 8
		o.RateLimiter = ratelimit.None
		o.Retryables = []retry.IsErrorRetryable{retry.RetryableErrorCode{Codes: retry.DefaultThrottleErrorCodes}}
	})
}

// STS returns a client for GetCallerIdentity. AWS serves STS on its own host, and other endpoints serve it beside SQS.
func (e *Env) STS() *sts.Client {
	options := sts.Options{Region: e.Region, Credentials: e.credentials, HTTPClient: e.client, Retryer: e.retryer()}
	if !strings.Contains(e.Host(), ".amazonaws.") {
		options.BaseEndpoint = &e.endpoint.sqsURL
	}
	return sts.New(options)
}

// Remote reports whether this is a remote run.
func (e *Env) Remote() bool { return *remoteFlag }

// SimulatedTime reports whether the case runs in a bubble.
func (e *Env) SimulatedTime() bool { return e.endpoint.simulatedTime }

// Host returns the host and port in URL.
func (e *Env) Host() string {
	_, host, _ := strings.Cut(e.URL, "://")
	return host
}

// AdminURL returns the URL of the admin port, if the case has started a server with one.
func (e *Env) AdminURL() string { return e.endpoint.adminURL }

// NewName returns an unused name for a queue or topic.
func (e *Env) NewName() string { return e.Prefix + strconv.FormatInt(lastID.Add(1), 10) }

// NameOfLength returns an unused name of exactly n characters, which must be at least 40.
func (e *Env) NameOfLength(n int) string {
	name := e.NewName()
	return name + strings.Repeat("x", n-len(name))
}

// ARN returns the ARN that a resource of a service such as "sqs" would have in the caller's account and region.
func (e *Env) ARN(service, name string) string {
	return strings.Join([]string{"arn", e.endpoint.partition, service, e.Region, e.Account, name}, ":")
}

// WithProtocol returns the same caller in another protocol.
func (e *Env) WithProtocol(t *testing.T, protocol Protocol) *Env {
	other := *e
	other.Protocol = protocol
	return other.connect(t)
}

// As returns a caller in the given account and region. It is for local cases.
func (e *Env) As(t *testing.T, account, region string) *Env {
	t.Helper()
	e.wantLocalCase(t)

	other := *e
	other.useAccount(account)
	other.Region = region
	return other.connect(t)
}

// OtherAccount returns a caller in a new account. It is for local cases.
func (e *Env) OtherAccount(t *testing.T) *Env {
	t.Helper()
	return e.As(t, newAccount(), e.Region)
}

// WithKey returns a caller whose SDK clients sign with an access key. It is for local cases.
func (e *Env) WithKey(t *testing.T, id, secret string) *Env {
	t.Helper()
	e.wantLocalCase(t)

	other := *e
	other.credentials = credentials.NewStaticCredentialsProvider(id, secret, "")
	return other.connect(t)
}

// StartServer starts another server for the rest of a local case, and returns the same caller on that server. Unless
// config says otherwise, the server has an empty store, no admin port and no network.
func (e *Env) StartServer(t *testing.T, config server.Config) *Env {
	t.Helper()
	e.wantLocalCase(t)

	other := *e
	other.endpoint = startServer(t, config)
	other.endpoint.simulatedTime = e.SimulatedTime()
	return other.connect(t)
}

// Dial opens a connection to the server, for local cases that write HTTP themselves.
func (e *Env) Dial(t *testing.T) net.Conn {
	t.Helper()
	e.wantLocalCase(t)

	conn, err := e.endpoint.transport.DialContext(t.Context(), "tcp", e.Host())
	e.WantSuccess(t, err)
	t.Cleanup(func() { _ = conn.Close() })

	e.WantSuccess(t, conn.SetDeadline(time.Now().Add(localTimeout)))
	return conn
}

// DialVanishing is like Dial, but vanish simulates the client losing power. It needs an in-process server.
func (e *Env) DialVanishing(t *testing.T) (conn net.Conn, vanish func()) {
	t.Helper()
	e.wantLocalCase(t)

	conn, vanish = e.endpoint.pipe.DialVanishing()
	t.Cleanup(func() { _ = conn.Close() })
	return conn, vanish
}

func (e *Env) wantLocalCase(t *testing.T) {
	t.Helper()
	if e.guard != nil {
		t.Fatal("a portable case cannot use another caller, server or connection; make the case local")
	}
}
