package awsapi

import (
	"context"
	"encoding/xml"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"
)

const (
	// maxCORSBytes is twice S3's limit for a CORS configuration, to allow for indentation.
	maxCORSBytes = 128 << 10
	corsTimeout  = 10 * time.Second
)

// corsRule is one rule of a bucket's CORS configuration.
//
// https://docs.aws.amazon.com/AmazonS3/latest/API/API_CORSRule.html
type corsRule struct {
	Origins []string `xml:"AllowedOrigin"`
	Methods []string `xml:"AllowedMethod"`
	Headers []string `xml:"AllowedHeader"`
}

// AllowsOrigin reports whether r is an S3 request that a CORS rule of its bucket allows from origin.
// It reads the rules instead of sending a preflight, because moto approves preflights from any origin.
func (f *Forwarder) AllowsOrigin(r *http.Request, origin string) bool {
	if !addressesOneBucket(r) {
		return false
	}
	if f.isBundled("s3") && !f.bundled.Started() { // no bucket exists yet
		return false
	}
	return slices.ContainsFunc(f.corsRules(r), func(rule corsRule) bool { return rule.allows(r, origin) })
}

var s3Authorization = regexp.MustCompile(`^AWS4-HMAC-SHA256 Credential=[\w-]+/[0-9]{8}/[a-z0-9-]+/s3/aws4_request,`)

// addressesOneBucket reports whether r is an S3 request that the S3 emulator cannot route to another
// service or bucket. This ensures that a permissive CORS rule exposes only its own bucket.
func addressesOneBucket(r *http.Request) bool {
	if serviceToForward(r) != "s3" || r.Header["X-Amz-Target"] != nil || r.Header["X-Moto-Account-Id"] != nil || isQuery(r) {
		return false
	}
	if authorization := r.Header.Get("Authorization"); authorization != "" && !s3Authorization.MatchString(authorization) {
		return false
	}
	if strings.HasPrefix(strings.TrimLeft(r.URL.Path, "/"), "moto-api") { // moto serves its control API under every host
		return false
	}
	bucket, bucketPath := bucketOf(r)
	// A bucket's settings, such as its notifications, reach queues and other buckets.
	if r.Method == http.MethodPut && strings.Trim(r.URL.Path, "/") == strings.Trim(bucketPath, "/") {
		return false
	}
	source := r.Header.Get("X-Amz-Copy-Source")
	if source != "" && !strings.HasPrefix(strings.TrimPrefix(source, "/"), bucket+"/") {
		return false
	}
	return bucket != "" && !strings.Contains(r.URL.Path+"/"+source+"/", "/../")
}

// bucketHost matches a host that begins with the name of a bucket.
var bucketHost = regexp.MustCompile(`^(.+?)\.(s3|s3-[a-z0-9-]+|localhost)([.:]|$)`)

// bucketOf returns the name of a request's bucket, and the bucket's path under the request's host.
func bucketOf(r *http.Request) (name, path string) {
	if match := bucketHost.FindStringSubmatch(r.Host); match != nil && !strings.HasPrefix(r.Host, "s3.") {
		return match[1], "/"
	}
	name, _, _ = strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
	return name, "/" + name
}

// corsRules returns the rules of the request's bucket, or nil if they cannot be read.
func (f *Forwarder) corsRules(r *http.Request) []corsRule {
	ctx, cancel := context.WithTimeout(r.Context(), corsTimeout)
	defer cancel()
	address := *f.targets.Of("s3")
	_, address.Path = bucketOf(r)
	address.RawQuery = "cors"
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address.String(), nil)
	if err != nil {
		return nil
	}
	request.Host = r.Host
	request.Header.Set("Via", f.via)
	// moto takes the service from the credential and does not verify the signature.
	request.Header.Set("Authorization", "AWS4-HMAC-SHA256 Credential=test/20000101/us-east-1/s3/aws4_request, SignedHeaders=host, Signature=0")
	response, err := f.transport.RoundTrip(request)
	if err != nil {
		return nil
	}
	defer func() { _ = response.Body.Close() }() // it is only read
	var configuration struct {
		Rules []corsRule `xml:"CORSRule"`
	}
	if response.StatusCode != http.StatusOK || xml.NewDecoder(io.LimitReader(response.Body, maxCORSBytes)).Decode(&configuration) != nil {
		return nil
	}
	return configuration.Rules
}

func (rule corsRule) allows(r *http.Request, origin string) bool {
	method := r.Method
	if method == http.MethodOptions {
		method = r.Header.Get("Access-Control-Request-Method")
	}
	for header := range strings.FieldsSeq(strings.ReplaceAll(r.Header.Get("Access-Control-Request-Headers"), ",", " ")) {
		if !matchesAny(rule.Headers, header) {
			return false
		}
	}
	return slices.Contains(rule.Methods, method) && matchesAny(rule.Origins, origin)
}

// matchesAny matches text against patterns that may contain one "*". It ignores case.
func matchesAny(patterns []string, text string) bool {
	text = strings.ToLower(text)
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		prefix, suffix, hasWildcard := strings.Cut(strings.ToLower(pattern), "*")
		if !hasWildcard {
			return text != "" && text == prefix
		}
		rest, hasPrefix := strings.CutPrefix(text, prefix)
		return hasPrefix && strings.HasSuffix(rest, suffix)
	})
}
