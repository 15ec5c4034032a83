package awsapi

import (
	"cmp"
	"net"
	"net/http"
	"net/url"
	"regexp"
	"strings"

	"queues/gateway"
)

var (
	// apiHost matches the host of an API Gateway API or a function URL.
	apiHost = regexp.MustCompile(`^([\w-]+)\.(execute-api|lambda-url)\.`)
	// apiPath matches the paths under which LocalStack and MiniStack serve APIs and function URLs on any host.
	// The ID has no escapes, because MiniStack would pass a request with an empty ID to any other service.
	apiPath = regexp.MustCompile(`^/_aws/(execute-api/[\w-]+/|lambda-url/[\w-]+(/|$))`)
	// oldAPIPath matches LocalStack's earlier form, with the API's ID and stage.
	oldAPIPath = regexp.MustCompile(`^/restapis/([\w-]+/[^/]+)/_user_request_(/|$)`)
	// websiteHost matches the website endpoint of a bucket.
	websiteHost = regexp.MustCompile(`^([a-z0-9][a-z0-9.-]*?)\.s3-website[.-]`)
)

// apiRoute returns the route of a call to an API Gateway API or a function URL, or nil. Any page may make such a
// call, as on AWS.
func (f *Forwarder) apiRoute(r *http.Request) *gateway.Route {
	host := apiHost.FindStringSubmatch(gateway.HostName(r.Host))
	path := r.URL.EscapedPath()
	switch {
	case host != nil:
		path = "/_aws/" + host[2] + "/" + host[1] + path
	case oldAPIPath.MatchString(path) && !isBucketHost(r):
		path = oldAPIPath.ReplaceAllString(path, "/_aws/execute-api/$1/")
	case !apiPath.MatchString(path) || isBucketHost(r):
		return nil
	}

	service := "apigateway"
	if strings.HasPrefix(path, "/_aws/lambda-url/") {
		service = "lambda"
	}
	if f.targets.Of(service) == nil {
		return nil
	}

	return &gateway.Route{
		OwnsHost: host != nil,
		OwnsCORS: true,
		Open: func(page *gateway.Page) (http.Handler, *gateway.Rejection) {
			// A target that does not run APIs, such as moto, would obey X-Amz-Target.
			mayLeaveAPI := r.Header["X-Amz-Target"] != nil || hasParentSegment(r.URL.Path)
			switch {
			case page != nil && mayLeaveAPI:
				return nil, closedToPages
			case page != nil && f.isUnused(service):
				return nil, noAPI
			case host != nil: // it serves nothing else, so its pages need no sandbox
				return f.handler(service, withPathStyle(r, path)), nil
			}
			return f.handler(service, withPathStyle(r, path), sandboxPage), nil
		},
	}
}

// websiteRoute returns the route of a request to a bucket's website, or nil. The website's host serves only the
// bucket's objects, so its pages need no sandbox. That must hold for every sender, because a script can hide from its
// own origin that it runs in a browser.
func (f *Forwarder) websiteRoute(r *http.Request) *gateway.Route {
	host := websiteHost.FindStringSubmatch(gateway.HostName(r.Host))
	if host == nil || f.targets.Of("s3") == nil {
		return nil
	}

	return &gateway.Route{
		OwnsHost: true,
		Open: func(page *gateway.Page) (http.Handler, *gateway.Rejection) {
			if !isRead(intendedMethod(r)) {
				return nil, websiteMethod
			}

			read := withPathStyle(r, "/"+host[1]+r.URL.EscapedPath())
			read.URL.RawQuery = ""
			read.Header.Del("Authorization")
			if !isPlainS3(read) {
				return nil, closedToPages
			}

			cors := f.readSetting(read, "cors")
			if !cors.isFromBucket() {
				return nil, noBucket
			}
			origin := r.Header.Get("Origin")
			isOwnPage := origin == "http://"+r.Host || origin == "https://"+r.Host
			if origin != "" && !isOwnPage && !page.Allowed && !cors.allows(r, origin) {
				return nil, foreignPage
			}

			website := f.readSetting(read, "website")
			if strings.HasSuffix(read.URL.Path, "/") {
				read.URL.Path += cmp.Or(website.Index, "index.html")
			}
			// Only its owner can make a bucket public to its own pages, some of which a foreign page may have uploaded.
			if website.XMLName.Local != "WebsiteConfiguration" {
				return f.handler("s3", read, hideCORS, sandboxPage, forbidSniffing), nil
			}
			return f.handler("s3", read, hideCORS), nil
		},
	}
}

// withPathStyle returns a copy of r that is addressed to localhost, with the given escaped path. Emulators choose a
// service from both the host and the path, and they disagree on the precedence. A plain host and a fixed prefix leave
// the sender no influence on that choice. The original host stays in URL.Host.
func withPathStyle(r *http.Request, path string) *http.Request {
	moved := r.Clone(r.Context())
	moved.URL = &url.URL{Host: r.Host, RawPath: path, RawQuery: r.URL.RawQuery}
	moved.URL.Path, _ = url.PathUnescape(path) // it comes from EscapedPath
	moved.Host = "localhost"
	if _, port, err := net.SplitHostPort(r.Host); err == nil {
		moved.Host += ":" + port
	}
	return moved
}
