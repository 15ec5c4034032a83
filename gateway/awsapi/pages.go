package awsapi

import (
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"queues/gateway"
)

// This file lists what web pages may reach on other servers, besides the routes in application.go. An emulator serves
// every service on one port, including services that run code, and guesses the service from the host, path, query,
// headers and body. A page's request is therefore forwarded only if none of those can lead to another service.

var (
	foreignPage = forbidden("The request comes from a web page of another site. Allow its origin with a CORS rule of the bucket, " +
		"--allow-origin or EXTRA_CORS_ALLOWED_ORIGINS.")
	closedToPages = forbidden("Web pages may not send this request, because it could reach a service that runs code or controls the emulator. " +
		"Use the AWS CLI or an SDK outside the browser.")
	noBucket      = forbidden("The bucket does not exist, its server is down, or the emulator takes its name for another service.")
	noAPI         = &gateway.Rejection{Status: http.StatusNotFound, Text: "No API or function URL has been deployed."}
	websiteMethod = &gateway.Rejection{Status: http.StatusMethodNotAllowed, Text: "A bucket's website accepts only GET and HEAD."}
)

func forbidden(text string) *gateway.Rejection {
	return &gateway.Rejection{Reason: gateway.CrossSite, Status: http.StatusForbidden, Text: text}
}

// pageServices are the services besides S3 that pages of an allowed origin may call, with the prefixes of their
// X-Amz-Target. None of them can deploy code.
var pageServices = map[string][]string{
	"cognito-identity": {"AWSCognitoIdentityService"},
	"cognito-idp":      {"AWSCognitoIdentityProviderService"},
	"dynamodb":         {"DynamoDB_20120810", "DynamoDBStreams_20120810"},
	"kinesis":          {"Kinesis_20131202"},
	"kms":              {"TrentService"},
	"logs":             {"Logs_20140328"},
	"secretsmanager":   {"secretsmanager"},
	"ses":              nil,
	"ssm":              {"AmazonSSM"},
	"sts":              nil,
}

var (
	// plainAuthorization matches a signature whose scope every emulator reads in the same way.
	plainAuthorization = regexp.MustCompile(`^AWS4-HMAC-SHA256 Credential=[\w-]+/[0-9]{8}/[a-z0-9-]+/([a-z0-9-]+)/aws4_request,`)
	// reservedHost matches the hosts that MiniStack gives to another service, whatever the signature says.
	reservedHost = regexp.MustCompile(`\.(alb|aoss|appsync-[a-z-]+|cloudfront|elb|execute-api|lambda-url|lambda-web)\.`)
	// reservedPath matches the paths that MiniStack or moto can give to another service although they are under an
	// existing bucket.
	reservedPath = regexp.MustCompile(`(?is)^/+(` + strings.Join([]string{
		`_(alb|aws|localstack|ministack)/|moto-api|health$|latest/meta-data/`,
		`restapis/|v20180820/|WriteGetObjectResponse$|iceberg|key-value-stores/`,
		`v2/?$|v2/(_catalog|email)|v2/(.*/)?(blobs/|manifests/|tags/list$)`,          // ECR and SES
		`oauth2/|log(in|out)$|[^/]+_[^/]+/\.well-known/`,                             // Cognito
		`(Batch)?Execute$|(Begin|Commit|Rollback)Transaction$`,                       // the RDS Data API
		`environments(/|$)|(webtoken|clitoken|restapi|metrics/environments)/`,        // Airflow
		`(.*/)?operation/.*(granite|cloudwatch)|.*(granite|cloudwatch).*/operation/`, // CloudWatch
	}, "|") + `)`)
	// reservedBucket matches the bucket names under which MiniStack serves other services in path style.
	reservedBucket = regexp.MustCompile(`(?i)^([0-9]{4}-[0-9]{2}-[0-9]{2}|latest|oidc|saml2|signing-(jobs|profiles)|v[0-9])$`)
	// bucketHost matches a host that begins with the name of a bucket.
	bucketHost = regexp.MustCompile(`^(.+?)\.(s3|s3-[a-z0-9-]+|localhost)([.:]|$)`)
	// codeType matches the content types that a page can load as its own script or stylesheet.
	codeType = regexp.MustCompile(`(?i)script|css`)
	// scriptlessType matches the content types that browsers show with a viewer, which fails in a sandbox.
	scriptlessType = regexp.MustCompile(`^(application/pdf|(audio|video)/[\w.-]+)$`)
)

// isOpenToPages reports whether r can reach only the given service, and pages of an allowed origin may call it.
func isOpenToPages(r *http.Request, service string) bool {
	if strings.TrimSuffix(r.URL.Path, "/") == "/_aws/ses" {
		return hasPlainEnvelope(r, "") && r.Header["X-Amz-Target"] == nil && r.ContentLength == 0
	}

	prefixes, listed := pageServices[service]
	if !listed || r.URL.Path != "/" || !hasPlainEnvelope(r, service) {
		return false
	}

	if r.Header["X-Amz-Target"] == nil {
		return r.Header["Authorization"] != nil
	}
	prefix, _, _ := strings.Cut(r.Header.Get("X-Amz-Target"), ".")
	return slices.Contains(prefixes, prefix)
}

// hasPlainEnvelope reports whether r is unsigned or signed for service, and names no other service in its host or query.
func hasPlainEnvelope(r *http.Request, service string) bool {
	if authorization := r.Header["Authorization"]; authorization != nil {
		match := plainAuthorization.FindStringSubmatch(authorization[0])
		if match == nil || match[1] != service {
			return false
		}
	}
	return !reservedHost.MatchString(gateway.HostName(r.Host)) && r.Header["Upgrade"] == nil && queryValues(r, "Action") == nil
}

// isPlainS3 reports whether r can reach only S3, provided that r is signed or that its bucket exists.
func isPlainS3(r *http.Request) bool {
	if !hasPlainEnvelope(r, "s3") || r.Header["X-Amz-Target"] != nil || r.Header["X-Moto-Account-Id"] != nil {
		return false
	}
	bucket, _ := bucketOf(r)
	if isBucketHost(r) && strings.Contains(bucket, ".") { // MiniStack would take only the first label
		return false
	}
	return !reservedPath.MatchString(r.URL.Path) && !reservedBucket.MatchString(bucket) && !hasParentSegment(r.URL.Path)
}

// openBucket returns the handler for a page's request to S3. A page of an allowed origin may use all of S3. Other
// pages may do what a CORS rule of the bucket allows, and may show an object without being able to read it.
func (f *Forwarder) openBucket(r *http.Request, page *gateway.Page) (http.Handler, *gateway.Rejection) {
	if !isPlainS3(r) {
		return nil, closedToPages
	}

	isSigned := r.Header["Authorization"] != nil
	if page.Allowed && isSigned {
		return f.handler("s3", r, hideCORS, sandboxPage), nil
	}
	if !page.Allowed && !staysInBucket(r) {
		return nil, foreignPage
	}

	cors := f.readSetting(r, "cors")
	switch {
	case !cors.isFromBucket():
		return nil, noBucket
	case page.Allowed, cors.allows(r, page.Origin):
		// MiniStack would look for an Action in the body. Some HTTP libraries give this type to every upload.
		if !isSigned && strings.Contains(strings.ToLower(r.Header.Get("Content-Type")), "x-www-form-urlencoded") {
			r = r.Clone(r.Context())
			r.Header.Set("Content-Type", "application/octet-stream")
		}
		return f.handler("s3", r, hideCORS, sandboxPage), nil
	case onlyShowsObject(r):
		return f.handler("s3", r, hideCORS, sandboxPage, forbidSniffing), nil
	}
	return nil, foreignPage
}

// staysInBucket reports whether an S3 request affects only the objects of one bucket, so that a permissive CORS rule
// exposes nothing else.
func staysInBucket(r *http.Request) bool {
	bucket, _ := bucketOf(r)
	// A bucket's settings, such as its notifications, reach queues and other buckets.
	changesBucket := !namesObject(r) && (r.Method == http.MethodPut || r.Method == http.MethodDelete)
	sources := append(queryValues(r, "X-Amz-Copy-Source"), r.Header["X-Amz-Copy-Source"]...)
	copiesFromElsewhere := slices.ContainsFunc(sources, func(source string) bool {
		decoded, err := url.PathUnescape(source)
		return err != nil || !strings.HasPrefix(strings.TrimPrefix(decoded, "/"), bucket+"/") || hasParentSegment(decoded)
	})
	return bucket != "" && !changesBucket && !copiesFromElsewhere
}

// onlyShowsObject reports whether r loads an object for an element or a link. The browser hides such a response from
// scripts, unless it runs the object as a script or stylesheet.
func onlyShowsObject(r *http.Request) bool {
	relabels := slices.ContainsFunc(queryValues(r, "response-content-type"), codeType.MatchString)
	return isRead(r.Method) && r.Header["Origin"] == nil && namesObject(r) && !relabels
}

// queryValues returns the values of a query parameter, ignoring the case of its name. Unlike [url.URL.Query] it
// decodes malformed pairs too, as the emulators do.
func queryValues(r *http.Request, name string) (values []string) {
	for pair := range strings.SplitSeq(r.URL.RawQuery, "&") {
		key, value, _ := strings.Cut(pair, "=")
		if strings.EqualFold(unescapeLeniently(key), name) {
			values = append(values, unescapeLeniently(value))
		}
	}
	return values
}

var percentEscape = regexp.MustCompile(`%[[:xdigit:]]{2}`)

func unescapeLeniently(text string) string {
	return percentEscape.ReplaceAllStringFunc(text, func(escape string) string {
		decoded, _ := url.PathUnescape(escape) // the pattern admits only valid escapes
		return decoded
	})
}

func isBucketHost(r *http.Request) bool {
	return bucketHost.MatchString(r.Host) && !strings.HasPrefix(r.Host, "s3.")
}

// bucketOf returns the name of a request's bucket, and the bucket's path under the request's host.
func bucketOf(r *http.Request) (name, path string) {
	if isBucketHost(r) {
		return bucketHost.FindStringSubmatch(r.Host)[1], "/"
	}
	name, _, _ = strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
	return name, "/" + name
}

func namesObject(r *http.Request) bool {
	_, bucketPath := bucketOf(r)
	return strings.Trim(r.URL.Path, "/") != strings.Trim(bucketPath, "/")
}

func hasParentSegment(path string) bool { return strings.Contains(path+"/", "/../") }

func isRead(method string) bool { return method == http.MethodGet || method == http.MethodHead }

// intendedMethod returns the method that a preflight asks about, or else the request's own method.
func intendedMethod(r *http.Request) string {
	if gateway.IsPreflight(r) {
		return r.Header.Get("Access-Control-Request-Method")
	}
	return r.Method
}

// hideCORS removes the CORS headers of an emulator, which allows every origin. The gateway adds its own for the
// pages that are admitted, so the response depends on the origin.
func hideCORS(h http.Header) {
	for name := range h {
		if strings.HasPrefix(name, "Access-Control-") {
			delete(h, name)
		}
	}
	h.Add("Vary", "Origin")
}

// sandboxPage gives a response its own origin if a browser opens it as a page. Otherwise a website that
// may upload to one bucket could upload a page and open it, and that page could call every API of this server.
func sandboxPage(h http.Header) {
	if !scriptlessType.MatchString(strings.Join(h.Values("Content-Type"), ",")) {
		h.Add("Content-Security-Policy", "sandbox allow-scripts allow-forms allow-downloads")
	}
}

// forbidSniffing keeps a page from running an object of another type as a script, which would reveal the
// variables in a file such as .env.
func forbidSniffing(h http.Header) { h.Set("X-Content-Type-Options", "nosniff") }
