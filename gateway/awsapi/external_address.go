package awsapi

import (
	"cmp"
	"strings"
)

// EndpointStrategies are the values of LocalStack's SQS_ENDPOINT_STRATEGY.
var EndpointStrategies = []string{"standard", "domain", "path", "off", "dynamic"}

// ExternalAddress is the address that the replaced server was configured to put into URLs, for
// example by LOCALSTACK_HOST. With the zero value, URLs have the address that the caller used.
type ExternalAddress struct {
	// Scheme is "http" or "https". Empty means the caller's scheme.
	Scheme string
	// Host is a host name without a port.
	Host string
	// Port is empty if the setting has no port. Host then applies only to callers who use
	// ListenPort. Any other caller came through a port mapping, and may be unable to resolve Host.
	Port       string
	ListenPort string
	// Strategy is one of [EndpointStrategies].
	Strategy string
}

// resolve returns the scheme and host:port for a caller who reached the server at callerURL.
// It returns false if the caller's own address applies.
func (a ExternalAddress) resolve(callerURL string) (scheme, host string, ok bool) {
	if a.Host == "" {
		return "", "", false
	}
	scheme, _, _ = strings.Cut(callerURL, "://")
	ok = a.Port != "" || strings.HasSuffix(callerURL, ":"+a.ListenPort)
	return cmp.Or(a.Scheme, scheme), a.Host + ":" + cmp.Or(a.Port, a.ListenPort), ok
}

// BaseURL returns the prefix of links for a caller who reached the server at callerURL, such as
// "http://localhost:4566".
func (a ExternalAddress) BaseURL(callerURL string) string {
	if scheme, host, ok := a.resolve(callerURL); ok {
		return scheme + "://" + host
	}
	return callerURL
}

// queueBaseURL returns the part of a queue URL before /ACCOUNT/NAME. It returns false if the
// caller's own address applies.
//
// https://docs.localstack.cloud/aws/services/sqs/#queue-urls
func (a ExternalAddress) queueBaseURL(callerURL, region string) (string, bool) {
	scheme, host, ok := a.resolve(callerURL)
	if !ok || a.Strategy == "dynamic" {
		return "", false
	}

	switch a.Strategy {
	case "standard":
		host = "sqs." + region + "." + host
	case "domain":
		host = strings.TrimPrefix(region+".queue."+host, "us-east-1.")
	case "path":
		host += "/queue/" + region
	}
	return scheme + "://" + host, true
}
