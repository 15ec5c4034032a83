package sigv4

import (
	"cmp"
	"net/http"
	"strings"
	"testing"
	"time"
)

const scope = "AKIAIOSFODNN7EXAMPLE/20261120/us-east-1/sqs/aws4_request"

// Every header error gets AWS's text. Multiple errors are reported in AWS's order.
func TestRejectionsBeforeTheBodyIsRead(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		auth    string
		target  string
		headers []header
		at      time.Duration
		code    Code
		// want is the detail where there is one, and the message otherwise.
		want string
	}{
		"BothForms": {
			auth:   "Basic x",
			target: "/?X-Amz-Algorithm=",
			code:   Invalid,
			want:   "Found both 'X-Amz-Algorithm' as a query-string param and 'Authorization' as HTTP header.",
		},
		"SpaceInKey": {
			auth: "AWS4-HMAC-SHA256 Credential= AKIA/x, SignedHeaders=host, Signature=0",
			code: Incomplete,
			want: "'AKIA/x' not a valid key=value pair (missing equal-sign) in Authorization header " +
				"(hashed with SHA-256 and encoded with Base64): 'vHrhyBN2JCB8Khax5xpMsz1RvS7kI7smSEtQgKTVE/A='.",
		},
		"NoParts": {
			auth:    "AWS4-HMAC-SHA256",
			headers: []header{{"X-Amz-Date", ""}},
			code:    Incomplete,
			want: "Authorization header requires 'Credential' parameter. Authorization header requires 'Signature' parameter. " +
				"Authorization header requires 'SignedHeaders' parameter. " +
				"Authorization header requires existence of either a 'X-Amz-Date' or a 'Date' header.",
		},
		"NoPartsInQuery": {
			target: "/?X-Amz-Algorithm",
			code:   Incomplete,
			want: "AWS query-string parameters must include 'X-Amz-Algorithm'. AWS query-string parameters must include 'X-Amz-Credential'. " +
				"AWS query-string parameters must include 'X-Amz-Signature'. AWS query-string parameters must include 'X-Amz-SignedHeaders'. " +
				"AWS query-string parameters must include 'X-Amz-Date'. Re-examine the query-string parameters.",
		},
		"DateOfHTTP": {
			auth:    "AWS4-X Credential=x, SignedHeaders=x, Signature=0",
			headers: []header{{"X-Amz-Date", "Fri, 20 Nov 2026 12:00:00 GMT"}},
			code:    Incomplete,
			want:    "Date must be in ISO-8601 'basic format'. Got 'Fri, 20 Nov 2026 12:00:00 GMT'. See http://en.wikipedia.org/wiki/ISO_8601",
		},
		"DateWithFraction": {
			auth:    "AWS4-X Credential=x, SignedHeaders=x, Signature=0",
			headers: []header{{"X-Amz-Date", "20261120T120000.5Z"}},
			code:    Incomplete,
			want:    "Date must be in ISO-8601 'basic format'. Got '20261120T120000.5Z'. See http://en.wikipedia.org/wiki/ISO_8601",
		},
		"Expired": {
			auth: "AWS4-X Credential=x, SignedHeaders=x, Signature=0",
			at:   15*time.Minute + time.Second,
			code: Invalid,
			want: "Signature expired: 20261120T120000Z is now earlier than 20261120T120001Z (20261120T121501Z - 15 min.)",
		},
		"NotYetCurrent": {
			auth: "AWS4-X Credential=x, SignedHeaders=x, Signature=0",
			at:   -15*time.Minute - time.Millisecond,
			code: Invalid,
			want: "Signature not yet current: 20261120T120000Z is still later than 20261120T115959Z (20261120T114459Z + 15 min.)",
		},
		"HostUnsigned": {
			auth: "AWS4-X Credential=x, SignedHeaders=x-host, Signature=0",
			at:   15*time.Minute + 999*time.Millisecond,
			code: Invalid,
			want: "'Host' or ':authority' must be a 'SignedHeader' in the AWS Authorization.",
		},
		"Algorithm": {
			auth: "AWS4-X Credential=x, SignedHeaders=host, Signature=0",
			code: Incomplete,
			want: "Unsupported AWS 'algorithm': 'AWS4-X'. ",
		},
		"ShortScope": {
			auth: "AWS4-HMAC-SHA256 Credential=a/b/c/d, SignedHeaders=host, Signature=0",
			code: Incomplete,
			want: "Credential must have exactly 5 slash-delimited elements, e.g. keyid/date/region/service/term, got 'a/b/c/d'",
		},
		"Scope": {
			auth: "AWS4-HMAC-SHA256 Credential=a/b/c/d/e, SignedHeaders=host, Signature=0",
			code: Invalid,
			want: "Credential should be scoped to a valid region, not 'c'. Credential should be scoped to correct service: 'sqs'. " +
				"Credential should be scoped with a valid terminator: 'aws4_request', not 'e'. " +
				"Date in Credential scope does not match YYYYMMDD from ISO-8601 version of date from HTTP. ",
		},
		"UnknownKey": {
			auth: "AWS4-HMAC-SHA256 Credential=a/20261120/us-east-1/sqs/aws4_request, SignedHeaders=host;a, Signature=0",
			code: UnknownKey,
			want: "The access key is unknown or disabled.",
		},
		"UnsortedHeaders": {
			auth: "AWS4-HMAC-SHA256 Credential=" + scope + ", SignedHeaders=host;a, Signature=0",
			code: Invalid,
			want: "The signed headers are not lower-case names in order.",
		},
		"RepeatedHeaders": {
			auth: "AWS4-HMAC-SHA256 Credential=" + scope + ", SignedHeaders=host;host, Signature=0",
			code: Invalid,
			want: "The signed headers are not lower-case names in order.",
		},
		"HeadersOfManyLines": {
			target: "/?X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential=" + scope +
				"&X-Amz-Date=20261120T120000Z&X-Amz-SignedHeaders=host;x%0Ay&X-Amz-Signature=0",
			code: Invalid,
			want: "The signed headers are not lower-case names in order.",
		},
		"TargetUnsigned": {
			auth:    "AWS4-HMAC-SHA256 Credential=" + scope + ", SignedHeaders=host, Signature=0",
			headers: []header{{"X-Amz-Target", "AmazonSQS.DeleteQueue"}},
			code:    Invalid,
			want:    "X-Amz-Target is not signed.",
		},
		"JSONBecomesForm": {
			auth: "AWS4-HMAC-SHA256 Credential=" + scope + ", SignedHeaders=host;x-amz-target, Signature=0",
			headers: []header{
				{"X-Amz-Target", "AmazonSQS.SendMessage"},
				{"Content-Type", "application/x-www-Form-urlencoded; json"},
			},
			code: Invalid,
			want: "X-Amz-Target is sent with a form whose Content-Type is not signed.",
		},
		"TwoAuthorizations": {
			auth:    "AWS4-HMAC-SHA256 Credential=" + scope + ", SignedHeaders=host, Signature=0",
			headers: []header{{"Authorization", "Basic x"}},
			code:    Incomplete,
			want:    "Authorization header must not be repeated.",
		},
		"TwoCredentials": {
			auth: "AWS4-HMAC-SHA256 Credential=" + scope + ", Credential=" + scope + ", SignedHeaders=host, Signature=0",
			code: Incomplete,
			want: "'Credential' must not be repeated.",
		},
		"TwoSignaturesInQuery": {
			target: "/?X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Signature=0&X%2DAmz-Signature=1",
			code:   Incomplete,
			want:   "'X-Amz-Signature' must not be repeated.",
		},
		"TwoDates": {
			auth:    "AWS4-HMAC-SHA256 Credential=" + scope + ", SignedHeaders=host, Signature=0",
			headers: []header{{"X-Amz-Date", "20261120T120000Z"}, {"X-Amz-Date", "20261120T130000Z"}},
			code:    Incomplete,
			want:    "Date must be in ISO-8601 'basic format'. Got '20261120T120000Z,20261120T130000Z'. See http://en.wikipedia.org/wiki/ISO_8601",
		},
		"Version2": {auth: "AWS AKIA:c2ln", code: Outdated, want: "The request must be signed with Signature Version 4."},
		"Version2InQuery": {
			target: "/?AWSAccessKeyId=AKIA&Signature=0",
			code:   Outdated,
			want:   "The request must be signed with Signature Version 4.",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := read(t, "POST", "/"+strings.TrimPrefix(test.target, "/"), test.headers)
			if test.auth != "" {
				r.Header["Authorization"] = append([]string{test.auth}, r.Header["Authorization"]...)
			}
			if r.Header["X-Amz-Date"] == nil {
				r.Header.Set("X-Amz-Date", "20261120T120000Z")
			}

			c, err := sqs().Claim(r, noon.Add(test.at))
			if codeOf(err) != test.code || c.Key != nil {
				t.Fatalf("Claim() = key %v, %v; want no key and the code %d", c.Key, err, test.code)
			}
			if got := cmp.Or(err.Detail, err.Message); got != test.want {
				t.Errorf("Claim() failed with\n     %q\nwant %q", got, test.want)
			}
		})
	}
}

// A request without an AWS signature is anonymous, not an error.
func TestAnonymous(t *testing.T) {
	t.Parallel()
	for _, auth := range []string{"", "Bearer AWS4-HMAC-SHA256", "Basic x"} {
		r := read(t, "POST", "/?Action=ListQueues", nil)
		if auth != "" {
			r.Header.Set("Authorization", auth)
		}
		c, err := sqs().Claim(r, noon)
		if err != nil || c.Key != nil || c.Verify(nil) != nil || c.Explain(nil) != "" {
			t.Errorf("%q: got %v and key %v, want an anonymous request", auth, err, c.Key)
		}
	}
}

// A date in the header Date counts where there is no X-Amz-Date.
func TestDateHeader(t *testing.T) {
	t.Parallel()
	r := sign(t, request(t, http.MethodPost, "http://localhost/", ""), "", permanent)
	date := r.Header["X-Amz-Date"]
	r.Header["Date"] = []string{"20200101T000000Z"}
	if err := sqs().check(r, "", noon); err != nil {
		t.Errorf("check() with X-Amz-Date and an old Date = %v, want nil", err)
	}

	delete(r.Header, "X-Amz-Date")
	if _, err := sqs().Claim(r, noon); codeOf(err) != Invalid || !strings.HasPrefix(err.Message, "Signature expired: 20200101T000000Z") {
		t.Errorf("Claim() with only an old Date = %v, want Signature expired", err)
	}

	r.Header["Date"] = date
	if _, err := sqs().Claim(r, noon); err != nil {
		t.Errorf("Claim() with only a current Date = %v, want nil", err)
	}
}

// Error texts stay short for any request.
func TestErrorsTruncateLongInput(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("é", 1<<15)
	for _, auth := range []string{
		"AWS4-" + long + " Credential=x, SignedHeaders=host, Signature=0",
		"AWS4-HMAC-SHA256 " + long,
		"AWS4-HMAC-SHA256 Credential=" + long + ", SignedHeaders=host, Signature=0",
		"AWS4-HMAC-SHA256 Credential=a/b/" + long + "/d/" + long + ", SignedHeaders=host, Signature=0",
	} {
		r := read(t, "POST", "/", []header{{"Authorization", auth}, {"X-Amz-Date", "20261120T120000Z"}})
		if _, err := sqs().Claim(r, noon); err == nil || len(err.Error()) > 1024 {
			t.Errorf("Claim(%.60q) = %.2000v, want an error of at most 1024 bytes", auth, err)
		}
	}
}
