package sigv4

import (
	"bufio"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"
)

const (
	exampleSecret = "wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY"
	exampleToken  = "FwoGZXIvYXdzEXAMPLE//token+with/odd==characters"
)

// noon is when the examples were signed.
var noon = time.Date(2026, 11, 20, 12, 0, 0, 0, time.UTC)

// sqs returns a verifier that knows the keys of the examples.
func sqs() *Verifier {
	keys := map[string]*Key{
		"AKIAIOSFODNN7EXAMPLE": NewKey(exampleSecret, nil),
		"ASIAIOSFODNN7EXAMPLE": NewSessionKey(exampleSecret, exampleToken, noon.Add(time.Hour), nil),
		"ASIAEXPIREDEXAMPLE00": NewSessionKey(exampleSecret, exampleToken, noon, nil),
	}
	return &Verifier{
		Services: []string{"sqs", "sts"},
		IsRegion: func(region string) bool { return region == "us-east-1" },
		Key:      func(id string) *Key { return keys[id] },
	}
}

// check verifies a request by calling Claim and then Verify.
func (v *Verifier) check(r *http.Request, body string, now time.Time, hosts ...string) *Error {
	c, err := v.Claim(r, now)
	if err != nil {
		return err
	}
	return c.Verify([]byte(body), hosts...)
}

// codeOf returns the code of an error, or 0 if there is none.
func codeOf(err *Error) Code {
	if err == nil {
		return 0
	}
	return err.Code
}

// header is a name and a value.
type header [2]string

// read lets net/http parse a request, as it does for a server. The target may be
// one that it would reject.
func read(t testing.TB, method, target string, headers []header) *http.Request {
	t.Helper()
	var text strings.Builder
	fmt.Fprintf(&text, "%s / HTTP/1.1\r\n", method)
	for _, h := range headers {
		fmt.Fprintf(&text, "%s: %s\r\n", h[0], strings.ReplaceAll(h[1], "\n", "\r\n"))
	}
	r, err := http.ReadRequest(bufio.NewReader(strings.NewReader(text.String() + "\r\n")))
	if err != nil {
		t.Fatal(err)
	}
	r.RequestURI = target
	return r
}

// load reads a file of testdata.
func load(t testing.TB, name string, into any) {
	t.Helper()
	data, err := os.ReadFile("testdata/" + name)
	if err == nil {
		err = json.Unmarshal(data, into)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// AWS's own suite, in the header and in the query string.
func TestAWSVectors(t *testing.T) {
	t.Parallel()
	type form struct {
		Target          string
		SignedHeaders   string `json:"signed_headers"`
		CanonicalSHA256 string `json:"canonical_sha256"`
		Signature       string
		Refused         bool
	}
	var vectors []struct {
		Name        string
		Method      string
		Target      string
		Body        string
		Headers     []header
		Token       string `json:"session_token"`
		TokenSigned bool   `json:"token_signed"`
		PayloadHash bool   `json:"payload_hash_header"`
		HeaderForm  form   `json:"header_form"`
		QueryForm   form   `json:"query_form"`
	}
	load(t, "aws.json", &vectors)
	now := time.Date(2015, 8, 30, 12, 36, 0, 0, time.UTC)

	for _, vector := range vectors {
		verify := func(t *testing.T, r *http.Request, token string, want form) {
			key := NewKey("wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY", nil)
			if token != "" {
				key = NewSessionKey("wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY", token, now.Add(time.Hour), nil)
			}
			v := Verifier{
				Services: []string{"service"},
				IsRegion: func(region string) bool { return region == "us-east-1" },
				Key:      func(string) *Key { return key },
			}
			c, err := v.Claim(r, now)
			if err != nil {
				t.Fatal(err)
			}

			matches := false
			sent, query := splitTarget(r.RequestURI)
			for _, signedPath := range signedPaths(sent) {
				text, at := c.canonical(nil, signedPath, appendQuery(nil, query), payloadOf([]byte(vector.Body)))
				matches = matches || hashOf(string(slices.Insert(text, at, []byte(r.Host)...))) == want.CanonicalSHA256
			}
			if matches == want.Refused {
				t.Errorf("the canonical request matches: %t, want %t:\n%s", matches, !want.Refused, c.Explain([]byte(vector.Body)))
			}
			if err := c.Verify([]byte(vector.Body)); want.Refused != (codeOf(err) == Invalid) {
				t.Errorf("Verify() = %v, want it refused: %t", err, want.Refused)
			}
		}

		t.Run(vector.Name+"/Header", func(t *testing.T) {
			t.Parallel()
			headers := append(slices.Clone(vector.Headers),
				header{"X-Amz-Date", "20150830T123600Z"},
				header{"Authorization", "AWS4-HMAC-SHA256 Credential=AKIDEXAMPLE/20150830/us-east-1/service/aws4_request, " +
					"SignedHeaders=" + vector.HeaderForm.SignedHeaders + ", Signature=" + vector.HeaderForm.Signature})
			token := ""
			if vector.TokenSigned {
				token = vector.Token
				headers = append(headers, header{"X-Amz-Security-Token", token})
			}
			if vector.PayloadHash {
				headers = append(headers, header{"X-Amz-Content-Sha256", hashOf(vector.Body)})
			}
			verify(t, read(t, vector.Method, vector.Target, headers), token, vector.HeaderForm)
		})

		t.Run(vector.Name+"/Query", func(t *testing.T) {
			t.Parallel()
			verify(t, read(t, vector.Method, vector.QueryForm.Target, vector.Headers), vector.Token, vector.QueryForm)
		})
	}
}

// Requests from SQS clients verify, and each modification gets AWS's error.
func TestSQSVectors(t *testing.T) {
	t.Parallel()
	var vectors []struct {
		Name    string
		Method  string
		Target  string
		Body    string
		Headers []header
		Changes []struct {
			Name   string
			Expect string
			Now    time.Time
			Target *string
			Body   *string
			Set    map[string]string `json:"set_headers"`
			Remove []string          `json:"remove_headers"`
		}
	}
	load(t, "sqs.json", &vectors)
	codes := map[string]Code{
		"ok":                    0,
		"IncompleteSignature":   Incomplete,
		"SignatureDoesNotMatch": Invalid,
		"InvalidClientTokenId":  UnknownKey,
		"ExpiredToken":          ExpiredToken,
	}

	for _, vector := range vectors {
		t.Run(vector.Name, func(t *testing.T) {
			t.Parallel()
			v := sqs()
			if err := v.check(read(t, vector.Method, vector.Target, vector.Headers), vector.Body, noon); err != nil {
				t.Fatalf("check() of the unchanged request = %v, want nil", err)
			}

			for _, change := range vector.Changes {
				r := read(t, vector.Method, vector.Target, vector.Headers)
				body := vector.Body
				now := noon
				if change.Target != nil {
					r.RequestURI = *change.Target
				}
				if change.Body != nil {
					body = *change.Body
				}
				if !change.Now.IsZero() {
					now = change.Now
				}
				for name, value := range change.Set {
					r.Header.Set(name, value)
					if name == "Host" {
						r.Host = value
						r.Header.Del(name)
					}
				}
				for _, name := range change.Remove {
					r.Header.Del(name)
				}

				if change.Expect == "AccessDenied" {
					if c, err := v.Claim(r, now); err != nil || c.Key != nil {
						t.Errorf("%s: got key %v and %v, want an anonymous request", change.Name, c.Key, err)
					}
					continue
				}
				want, known := codes[change.Expect]
				err := v.check(r, body, now)
				if !known || codeOf(err) != want {
					t.Errorf("%s: got %v, want %s", change.Name, err, change.Expect)
				}
			}
		})
	}
}
