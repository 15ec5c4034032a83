package server

import (
	"fmt"
	"maps"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	awscredentials "github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"queues/cmd/queues/internal/servertest"
	"queues/gateway/openid/openidtest"
)

const (
	podSubject = "system:serviceaccount:shop:worker"
	rolePrefix = "arn:aws:iam::000000000000:role/"
	// trustingKeys has no key and no token.
	trustingKeys = `sessionSecretFile: session-secret
issuers: [{name: company, url: "ISSUER", clientId: console, clientSecretFile: client-secret}]
principals:
  - name: worker
    account: "000000000000"
    id: WORKER
    trust: [{issuer: company, audience: queues, subject: "system:serviceaccount:shop:*"}, {issuer: company, group: sre}]
    policies: [{Version: "2012-10-17", Statement: [{Effect: Allow, Action: "sqs:*", Resource: "*"}]}]
  - name: guest
    account: "000000000000"
    id: GUEST
    trust: [{issuer: company, audience: queues, subject: "system:*"}]
  - name: slow
    account: "000000000000"
    id: SLOW
    limit: {rate: 1, burst: 1}
    trust: [{issuer: company, audience: queues, subject: "system:*"}]
`
)

// federated is a server that trusts a provider.
type federated struct {
	*running
	provider *openidtest.Provider
	settings Config
}

func federate(t *testing.T) *federated {
	t.Helper()
	f := newFederated(t)
	f.running = run(t, f.settings)
	return f
}

// newFederated starts the provider, and leaves the server to the caller.
func newFederated(t *testing.T) *federated {
	t.Helper()
	f := &federated{provider: openidtest.Start(t, httptest.NewServer), settings: onFreePorts(t)}
	f.settings.Keys = filepath.Join(t.TempDir(), "keys.yaml")
	f.write(t, "keys.yaml", strings.Replace(trustingKeys, "ISSUER", f.provider.URL, 1))
	f.write(t, "session-secret", strings.Repeat("s", 32))
	f.write(t, "client-secret", openidtest.ClientSecret)
	return f
}

// write puts a file beside the keys file, and returns its path.
func (f *federated) write(t *testing.T, name, text string) string {
	t.Helper()
	path := filepath.Join(filepath.Dir(f.settings.Keys), name)
	noErrors(t, servertest.SaveText(path, text))
	return path
}

func (f *federated) podToken() string {
	return f.provider.Token(openidtest.Claims{"sub": podSubject, "aud": []string{"queues"}})
}

// sdk returns the settings of a client that does not retry.
func (f *federated) sdk(keys aws.Credentials) aws.Config {
	return aws.Config{
		Region:           "us-east-1",
		BaseEndpoint:     new("http://" + f.Addr()),
		HTTPClient:       f.Client,
		RetryMaxAttempts: 1,
		Credentials:      awscredentials.StaticCredentialsProvider{Value: keys},
	}
}

func (f *federated) assume(t *testing.T, role, session string) aws.Credentials {
	t.Helper()
	in := &sts.AssumeRoleWithWebIdentityInput{RoleArn: new(rolePrefix + role), RoleSessionName: &session, WebIdentityToken: new(f.podToken())}
	out, err := sts.NewFromConfig(f.sdk(aws.Credentials{})).AssumeRoleWithWebIdentity(t.Context(), in)
	if err != nil {
		t.Fatal(err)
	}
	c := out.Credentials
	return aws.Credentials{
		AccessKeyID:     *c.AccessKeyId,
		SecretAccessKey: *c.SecretAccessKey,
		SessionToken:    *c.SessionToken,
		Expires:         *c.Expiration,
	}
}

// wantList lists queues, and expects an error with that text, or "<nil>".
func (f *federated) wantList(t *testing.T, when string, keys aws.Credentials, want string) {
	t.Helper()
	if _, err := sqs.NewFromConfig(f.sdk(keys)).ListQueues(t.Context(), nil); !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("ListQueues %s returned %v, want %s", when, err, want)
	}
}

// postSTS assumes the role worker, with some parameters changed. A nil value removes one.
func (f *federated) postSTS(t *testing.T, changes url.Values) (int, string) {
	t.Helper()
	form := url.Values{
		"Action":           {"AssumeRoleWithWebIdentity"},
		"Version":          {"2011-06-15"},
		"RoleArn":          {rolePrefix + "worker"},
		"RoleSessionName":  {"pod"},
		"WebIdentityToken": {f.podToken()},
	}
	maps.Copy(form, changes)
	resp, body := f.Send(t, "POST", "http://"+f.Addr(), form.Encode(), "Content-Type", "application/x-www-form-urlencoded")
	return resp.StatusCode, body
}
