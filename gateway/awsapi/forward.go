package awsapi

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/google/uuid"

	"queues/gateway"
)

// AnyService is the key in [Targets] of the default server, which gets all services without their own
// entry.
const AnyService = "*"

// Targets maps the signing names of other AWS services, such as "s3", to the servers that provide them.
type Targets map[string]*url.URL

var serviceName = regexp.MustCompile(`^[a-z0-9-]{1,40}$`)

// ParseTargets parses items of the form SERVICE=URL. One item may be a URL without a service name, which
// becomes the default. Errors do not quote URLs, which may contain passwords.
func ParseTargets(items []string) (Targets, error) {
	targets := Targets{}
	for i, item := range items {
		service, address, hasService := strings.Cut(strings.TrimSpace(item), "=")
		if !hasService {
			address = service
			service = AnyService
		}

		target, ok := parseHTTPOrigin(address)
		switch {
		case !ok, hasService && !serviceName.MatchString(service):
			return nil, fmt.Errorf("item %d: write SERVICE=URL or a URL alone, without a path, such as s3=http://localhost:8333", i+1)
		case service == "sqs" || service == "sns":
			return nil, fmt.Errorf("%s cannot be forwarded because this server provides it", service)
		case targets[service] != nil:
			return nil, fmt.Errorf("item %d: an earlier item already forwards the same service", i+1)
		}
		targets[service] = target
	}
	return targets, nil
}

// parseHTTPOrigin parses an HTTP or HTTPS URL that has only a host and an optional port.
func parseHTTPOrigin(address string) (*url.URL, bool) {
	u, err := url.Parse(strings.TrimSuffix(address, "/"))
	if err != nil {
		return nil, false
	}

	isOrigin := gateway.IsHost(u.Host) && u.String() == u.Scheme+"://"+u.Host
	return u, isOrigin && (u.Scheme == "http" || u.Scheme == "https")
}

// Of returns the server to forward a service to, or nil. The default server does not apply to SQS, SNS or
// STS.
func (t Targets) Of(service string) *url.URL {
	if service == "" || service == "sqs" || service == "sns" || service == "sts" {
		return t[service]
	}
	return cmp.Or(t[service], t[AnyService])
}

// Forwarder is a reverse proxy for requests to other AWS services. Create it with [NewForwarder].
type Forwarder struct {
	targets   Targets
	log       *slog.Logger
	transport *http.Transport
	// via is the Via header of forwarded requests, which detects forwarding loops. The image's
	// adapter rejects requests without its prefix.
	via string
	// bundled and bundledURL are nil outside the development image.
	bundled    Emulator
	bundledURL *url.URL
	// warned has the services for which warnOfLostEvents has logged its warning.
	warned sync.Map
}

// Emulator is the development image's server for other services. Unlike other targets, it starts
// on first use and delivers events to our queues and topics.
type Emulator interface {
	URL() *url.URL
	// Start starts the emulator if necessary. It returns an error if the emulator has stopped.
	Start() error
	Started() bool
}

// NewForwarder returns a forwarder to the targets, which it takes ownership of. If bundled is not
// nil, it gets STS, SNS's calls for phones, and all services that have no target.
func NewForwarder(targets Targets, bundled Emulator, log *slog.Logger) *Forwarder {
	transport := &http.Transport{DisableCompression: true, MaxIdleConnsPerHost: 64, IdleConnTimeout: idleTimeout}
	f := &Forwarder{
		targets:   targets,
		bundled:   bundled,
		log:       log,
		transport: transport,
		via:       "1.1 queues-" + uuid.NewString(),
	}
	if bundled != nil {
		f.bundledURL = bundled.URL()
		for _, service := range []string{AnyService, "sts", "sns"} {
			targets[service] = cmp.Or(targets[service], f.bundledURL)
		}
	}
	return f
}

func (f *Forwarder) isBundled(service string) bool {
	return f.bundled != nil && f.targets.Of(service) == f.bundledURL
}

const (
	// idleTimeout is below Node's 5 s, so that a target does not close a connection that is being reused.
	idleTimeout = 4 * time.Second
	dialTimeout = time.Second
)

// Close closes the idle connections.
func (f *Forwarder) Close() { f.transport.CloseIdleConnections() }

// Target returns the URL of the server that provides a service, or nil. The caller must not change it.
func (f *Forwarder) Target(service string) *url.URL { return f.targets.Of(service) }

// Send sends a request of this server's own to the [Forwarder.Target] of a service, which the request's URL
// must name. It follows no redirect and uses no proxy.
func (f *Forwarder) Send(service string, r *http.Request) (*http.Response, error) {
	if err := f.prepare(r, service); err != nil {
		return nil, err
	}
	r.Header.Add("Via", f.via)
	return f.transport.RoundTrip(r)
}

// Route returns the route to the server that is configured for the AWS service of r, or nil if this server
// should handle r itself. The application's own traffic is recognized first, by its host and then by its path,
// because it may have any header, query and body.
func (f *Forwarder) Route(r *http.Request) *gateway.Route {
	if route := f.websiteRoute(r); route != nil {
		return route
	}
	if route := f.apiRoute(r); route != nil {
		return route
	}

	service := serviceToForward(r)
	if service == "" && f.bundled != nil && isForPhone(r) {
		service = "sns"
	}
	if f.targets.Of(service) == nil {
		return nil
	}
	if service == "sts" && f.isBundled(service) && asksForAccount(r) {
		return nil
	}

	return &gateway.Route{Open: func(page *gateway.Page) (http.Handler, *gateway.Rejection) {
		switch {
		case page == nil, page.Allowed && gateway.IsPreflight(r): // the gateway answers the preflight
			return f.handler(service, r, hideCORS, sandboxPage), nil
		case service == "s3":
			return f.openBucket(r, page)
		case !page.Allowed:
			return nil, foreignPage
		case !isOpenToPages(r, service):
			return nil, closedToPages
		}
		return f.handler(service, r, hideCORS, sandboxPage), nil
	}}
}

// handler returns a handler that sends r to the server of a service, and applies edits to the response's header.
func (f *Forwarder) handler(service string, r *http.Request, edits ...func(http.Header)) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if err := f.prepare(r, service); err != nil {
			f.fail(w, r, service, err)
			return
		}
		f.proxy(service, edits).ServeHTTP(w, r)
	})
}

// isUnused reports whether a service belongs to the bundled emulator, which has not started and so has no resources.
func (f *Forwarder) isUnused(service string) bool {
	return f.isBundled(service) && !f.bundled.Started()
}

// prepare detects forwarding loops and starts the bundled emulator if the service needs it. It runs after
// the origin checks, so that other websites cannot start the emulator.
func (f *Forwarder) prepare(r *http.Request, service string) error {
	if slices.Contains(r.Header.Values("Via"), f.via) {
		return fmt.Errorf("%s leads back to this server", f.targets.Of(service))
	}
	if f.isBundled(service) {
		return f.bundled.Start()
	}
	f.warnOfLostEvents(r, service)
	return nil
}

// warnOfLostEvents warns once per service about calls that succeed on the target but cannot affect
// our queues and topics.
func (f *Forwarder) warnOfLostEvents(r *http.Request, service string) {
	var effect string
	switch {
	case service == "s3" && r.Method == http.MethodPut && r.URL.Query().Has("notification"):
		effect = "bucket notifications will not arrive"
	case r.Header.Get("X-Amz-Target") == "AWSEvents.PutTargets":
		effect = "events from EventBridge rules will not arrive"
	case service == "cloudformation":
		effect = "the queues and topics of stacks will be missing"
	default:
		return
	}

	if _, repeated := f.warned.LoadOrStore(service, true); !repeated {
		f.log.Warn("a forwarded service cannot reach this server's queues and topics", slog.String("effect", effect), slog.String("advice", ImageAdvice))
	}
}

func (f *Forwarder) proxy(service string, edits []func(http.Header)) http.Handler {
	target := f.targets.Of(service)
	return &httputil.ReverseProxy{
		Transport:    f.transport,
		ErrorHandler: func(w http.ResponseWriter, r *http.Request, err error) { f.fail(w, r, service, err) },
		ErrorLog:     slog.NewLogLogger(f.log.Handler(), slog.LevelDebug),
		Rewrite: func(p *httputil.ProxyRequest) {
			// SetURL would replace the Host, and the proxy cleans the query. Both are signed.
			p.Out.URL.Scheme = target.Scheme
			p.Out.URL.Host = target.Host
			p.Out.URL.RawQuery = p.In.URL.RawQuery
			p.Out.Header.Add("Via", f.via)
			if p.In.URL.Host != "" { // from withPathStyle
				p.Out.Header.Set("X-Forwarded-Host", p.In.URL.Host)
			}
		},
		ModifyResponse: func(response *http.Response) error {
			for _, edit := range edits {
				edit(response.Header)
			}
			return nil
		},
	}
}

// fail logs a forwarding error and responds with status 502 in the service's error format.
func (f *Forwarder) fail(w http.ResponseWriter, r *http.Request, service string, err error) {
	if r.Context().Err() == nil {
		f.log.Warn("a forwarded request failed", slog.String("service", service), slog.Any("error", err))
	}

	text := fmt.Sprintf("This is Queues. It forwards %s to %s, which failed: %v", service, f.targets.Of(service), err)
	response, headers := serviceError(r, service, "ForwardingFailed", text)
	for name, value := range headers {
		w.Header().Set(name, value)
	}
	w.Header().Set("Content-Type", response.ContentType)
	w.WriteHeader(http.StatusBadGateway)
	_, _ = w.Write(response.Body) // the client may be gone
}

// ownPath matches the paths that we serve without an action: the welcome page, probes, the listing,
// the Queues API, certificates, and queue URLs for their preflights.
var ownPath = regexp.MustCompile(`^/($|favicon\.ico$|health$|_localstack/|_floci/|_ministack/|_aws/sqs/|(live/)?v1/|SimpleNotificationService-|queue/|[0-9]{12}/)`)

// emulatorPaths are the paths of LocalStack and MiniStack that clients call without a signature: the lists of sent
// mail and SMS, the callbacks of custom resources and wait conditions, and the download links of functions and layers.
var emulatorPaths = map[string]string{
	"/_aws/ses":                 "ses",
	"/_aws/sns/sms-messages":    "sns",
	"/_ministack/ses/messages":  "ses",
	"/_ministack/cfn-response":  "cloudformation",
	"/_ministack/cfn-signal":    "cloudformation",
	"/_ministack/lambda-code":   "lambda",
	"/_ministack/lambda-layers": "lambda",
}

// serviceToForward returns the signing name of the service that a request is for, or "" if it is for this
// server. An unrecognized request without a version 4 signature is assumed to be for S3, which has old
// presigned URLs, browser forms and public objects.
func serviceToForward(r *http.Request) string {
	for path, service := range emulatorPaths {
		if strings.HasPrefix(r.URL.Path+"/", path+"/") {
			return service
		}
	}

	signed := signedService(r)
	target := r.Header.Get("X-Amz-Target")
	isS3Host := strings.Contains(r.Host, ".s3.")
	switch {
	case strings.HasPrefix(r.URL.Path, miniStackPrefix): // MiniStack would serve its control API on every host
		return ""
	case signed == "sts":
		return signed
	case signed != "":
		return otherService(r)
	case strings.HasPrefix(target, "DynamoDB"):
		return "dynamodb"
	case strings.HasPrefix(target, "AWSCognitoIdentityProviderService."): // signing in needs no credentials
		return "cognito-idp"
	case strings.HasPrefix(target, "AWSCognitoIdentityService."):
		return "cognito-identity"
	case target != "", isQuery(r), ownPath.MatchString(r.URL.Path) && !isS3Host:
		return ""
	}
	return "s3"
}

// Reachable returns the sorted names of the services whose targets accept connections. It checks the
// services that have their own target, and the services in others.
func (f *Forwarder) Reachable(ctx context.Context, others []string) []string {
	services := slices.AppendSeq(slices.Clone(others), maps.Keys(f.targets))
	slices.Sort(services)
	accepts := map[*url.URL]bool{}
	for _, target := range f.targets {
		accepts[target] = f.dial(ctx, target) == nil
	}
	return slices.DeleteFunc(slices.Compact(services), func(service string) bool {
		return service == AnyService || !accepts[f.targets.Of(service)]
	})
}

// dial checks that a target accepts connections. The bundled emulator counts as reachable before it starts.
func (f *Forwarder) dial(ctx context.Context, target *url.URL) error {
	if target == f.bundledURL {
		return nil
	}
	address := net.JoinHostPort(target.Hostname(), cmp.Or(target.Port(), target.Scheme))
	conn, err := (&net.Dialer{Timeout: dialTimeout}).DialContext(ctx, "tcp", address)
	if err != nil {
		return err
	}
	return conn.Close()
}
