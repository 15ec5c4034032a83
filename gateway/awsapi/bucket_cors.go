package awsapi

import (
	"context"
	"encoding/xml"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"
)

const (
	// maxSettingBytes is twice S3's limit for a CORS configuration, to allow for indentation.
	maxSettingBytes = 128 << 10
	settingTimeout  = 10 * time.Second
)

// bucketSetting is S3's response to GetBucketCors or GetBucketWebsite, or its error.
type bucketSetting struct {
	XMLName   xml.Name
	ErrorCode string     `xml:"Code"`
	Rules     []corsRule `xml:"CORSRule"`
	Index     string     `xml:"IndexDocument>Suffix"`
}

// corsRule is one rule of a bucket's CORS configuration.
//
// https://docs.aws.amazon.com/AmazonS3/latest/API/API_CORSRule.html
type corsRule struct {
	Origins []string `xml:"AllowedOrigin"`
	Methods []string `xml:"AllowedMethod"`
	Headers []string `xml:"AllowedHeader"`
}

// readSetting returns the "cors" or "website" setting of the bucket of r, or the zero value if the target does not
// answer in XML. The request is unsigned, so that it suits a bucket in any region, and so that the target must choose
// the service from the host and the bucket's name, as it does for a page's request.
func (f *Forwarder) readSetting(r *http.Request, name string) bucketSetting {
	if f.isUnused("s3") {
		return bucketSetting{}
	}

	ctx, cancel := context.WithTimeout(r.Context(), settingTimeout)
	defer cancel()

	address := *f.targets.Of("s3")
	_, address.Path = bucketOf(r)
	address.RawQuery = name
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address.String(), nil)
	if err != nil {
		return bucketSetting{}
	}
	request.Host = r.Host
	request.Header.Set("Via", f.via)

	response, err := f.transport.RoundTrip(request)
	if err != nil {
		return bucketSetting{}
	}
	defer func() { _ = response.Body.Close() }() // it is only read

	var setting bucketSetting
	if xml.NewDecoder(io.LimitReader(response.Body, maxSettingBytes)).Decode(&setting) != nil {
		return bucketSetting{}
	}
	return setting
}

// isFromBucket reports whether a response to GetBucketCors comes from an existing bucket, or from a server that has
// only S3 and that requires a signature or lacks the call.
func (s bucketSetting) isFromBucket() bool {
	if s.XMLName.Local == "Error" {
		return slices.Contains([]string{"NoSuchCORSConfiguration", "AccessDenied", "NotImplemented"}, s.ErrorCode)
	}
	return s.XMLName.Local == "CORSConfiguration" || s.XMLName.Local == "ListBucketResult"
}

// allows reports whether a CORS rule allows r from origin. We evaluate the rules instead of sending a preflight,
// because moto and MiniStack approve preflights from any origin.
func (s bucketSetting) allows(r *http.Request, origin string) bool {
	return slices.ContainsFunc(s.Rules, func(rule corsRule) bool { return rule.allows(r, origin) })
}

func (rule corsRule) allows(r *http.Request, origin string) bool {
	requested := strings.ReplaceAll(r.Header.Get("Access-Control-Request-Headers"), ",", " ")
	for header := range strings.FieldsSeq(requested) {
		if !matchesAny(rule.Headers, header) {
			return false
		}
	}
	return slices.Contains(rule.Methods, intendedMethod(r)) && matchesAny(rule.Origins, origin)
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
