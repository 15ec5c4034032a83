package upstream

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"regexp"

	"github.com/aws/aws-sdk-go-v2/aws"
	awssns "github.com/aws/aws-sdk-go-v2/service/sns"
	awssqs "github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"queues/compat/attached"
	"queues/engine"
	"queues/engine/upstream"
	"queues/gateway"
	"queues/protocol"
	"queues/protocol/sqs"
)

// AccountConnector returns a function that creates the SQS and SNS client for an AWS account that is being
// migrated.
func AccountConnector(transports Transports, profiles *Profiles) attached.Connect {
	return func(a upstream.AccountAddress) (attached.Client, error) {
		return connectAccount(a, transports, profiles)
	}
}

// accountClient implements [attached.Client] with the AWS SDK. The SDK's clients get an explicit
// endpoint, so they ignore AWS_ENDPOINT_URL, which often names this server.
type accountClient struct {
	sqsEndpoint string
	isAWS       bool
	credentials *credentials
	sts         *sts.Client
	operations  map[*protocol.Service]map[protocol.Operation]operation
}

func connectAccount(a upstream.AccountAddress, transports Transports, profiles *Profiles) (*accountClient, error) {
	c := &accountClient{sqsEndpoint: a.Endpoint, isAWS: a.Endpoint == "", credentials: profiles.credentials(a.Profile, a.Region)}
	var endpoint *string
	if c.isAWS {
		resolved, err := awssqs.NewDefaultEndpointResolverV2().ResolveEndpoint(context.Background(), awssqs.EndpointParameters{Region: &a.Region})
		if err != nil {
			return nil, err
		}
		c.sqsEndpoint = resolved.URI.String()
	} else {
		if err := checkAccountEndpoint(a.Endpoint); err != nil {
			return nil, err
		}
		endpoint = &a.Endpoint
	}

	transport, err := transports(c.sqsEndpoint)
	if err != nil {
		return nil, err
	}

	settings := aws.Config{
		Region:       a.Region,
		Credentials:  c.credentials,
		BaseEndpoint: endpoint,
		HTTPClient:   sdkTransport{transport},
		Retryer:      func() aws.Retryer { return aws.NopRetryer{} },
	}
	c.sts = sts.NewFromConfig(settings, func(o *sts.Options) { o.BaseEndpoint = endpoint })
	c.operations = operationsOf(
		awssqs.NewFromConfig(settings, func(o *awssqs.Options) { o.BaseEndpoint = endpoint }),
		awssns.NewFromConfig(settings, func(o *awssns.Options) { o.BaseEndpoint = endpoint }))
	return c, nil
}

func checkAccountEndpoint(endpoint string) error {
	u, err := url.Parse(endpoint)
	if err != nil || u.Host == "" || u.User != nil || u.RawQuery != "" || u.Fragment != "" {
		return errors.New("the endpoint must be a URL such as https://queues.example.com, without a password or a query")
	}
	if awsHost.MatchString(u.Hostname()) {
		return errors.New("that endpoint serves only SQS: omit the endpoint to use AWS")
	}
	return nil
}

type traceKey struct{}

// sdkTransport sends the SDK's requests without following redirects.
type sdkTransport struct{ transport http.RoundTripper }

func (t sdkTransport) Do(r *http.Request) (*http.Response, error) {
	r.Header.Set(gateway.DownstreamHeader, "true")
	if trace, _ := r.Context().Value(traceKey{}).(string); trace != "" {
		r.Header.Set("X-Amzn-Trace-Id", trace)
	}
	response, err := t.transport.RoundTrip(r)
	if err != nil {
		return nil, unreachable(err)
	}
	response.Body = http.MaxBytesReader(nil, response.Body, maxResponseBytes)
	return response, nil
}

func (c *accountClient) SQSEndpoint() string { return c.sqsEndpoint }

func (c *accountClient) AccountID(ctx context.Context) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	out, err := c.sts.GetCallerIdentity(ctx, &sts.GetCallerIdentityInput{})
	if err != nil {
		err = c.convertError(sqs.Service, err)
		if !c.isAWS && attached.IsPermanent(err) { // other servers may lack STS
			return "", nil
		}
		return "", err
	}

	return aws.ToString(out.Account), nil
}

func (c *accountClient) Do(ctx context.Context, service *protocol.Service, call protocol.Call, trace string) (any, error) {
	do := c.operations[service][call.Operation]
	if do == nil {
		return nil, fmt.Errorf("%s:%s cannot be forwarded", service.Name, call.Operation)
	}

	ctx, cancel := context.WithTimeout(context.WithValue(ctx, traceKey{}, trace), callTimeout)
	defer cancel()
	output, err := do(ctx, call.Input)
	if err != nil {
		return nil, c.convertError(service, err)
	}
	return output, nil
}

// convertError converts an AWS SDK error to an error of [attached.Client]: UpstreamFailed for network,
// credential and KMS failures, a DeniedError for a missing permission, and otherwise a protocol error. It
// marks rejected credentials for renewal.
func (c *accountClient) convertError(service *protocol.Service, err error) error {
	// The credentials provider and the transport return engine errors, which need no conversion.
	if engineErr, ok := errors.AsType[*engine.Error](err); ok {
		return engineErr
	}
	if invalid, ok := errors.AsType[smithy.InvalidParamsError](err); ok {
		return protocol.InvalidParameterValue.New(invalid.Error())
	}

	response, ok := errors.AsType[*smithyhttp.ResponseError](err)
	if !ok || response.HTTPStatusCode() < http.StatusBadRequest {
		return unreachable(err)
	}

	status := response.HTTPStatusCode()
	code := attached.UnknownErrorCode
	message := fmt.Sprintf("The upstream responded with status %d.", status)
	if api, ok := errors.AsType[smithy.APIError](err); ok && api.ErrorCode() != code {
		code = protocol.Clip(api.ErrorCode(), 80)
		message = cmp.Or(protocol.Clip(api.ErrorMessage(), 2000), message)
	}

	// The messages of these errors are omitted, because they name the server's role.
	switch {
	case credentialCode.MatchString(code):
		c.credentials.markRejected()
		return upstreamFailed("AWS rejected the server's credentials with "+code, nil)
	case keyCode.MatchString(code):
		return upstreamFailed("AWS cannot use its KMS key for this server: "+code, nil)
	case code == "AccessDenied", code == "AccessDeniedException", code == "AuthorizationError":
		return &attached.DeniedError{Permission: deniedPermission(message)}
	}
	return kindOf(service, code, status).New(message)
}

// deniedPermission returns the permission that AWS's denial names, or "". It can differ from the
// action: for example, CreateQueue with tags also needs sqs:TagQueue.
func deniedPermission(message string) string {
	if match := notAuthorized.FindStringSubmatch(message); match != nil {
		return match[1]
	}
	return ""
}

var notAuthorized = regexp.MustCompile(`not authorized to perform: (\w{1,20}:\w{1,60})`)

// kindOf returns the error kind for an upstream's error code and status. It prefers a kind from the
// service's catalog, which has the error's names in both protocols.
func kindOf(service *protocol.Service, code string, status int) *protocol.Kind {
	for _, kind := range service.Kinds() {
		if kind.QueryCode != code && kind.Shape != code {
			continue
		}
		if kind.Status != status {
			return kind.WithStatus(status)
		}
		return kind
	}

	unknown := protocol.Kind{Shape: code, Namespace: protocol.InternalFailure.Namespace, QueryCode: code}
	return unknown.WithStatus(status)
}
