package server

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	awscredentials "github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"queues/engine/auth/keyring"
	"queues/gateway"
	"queues/gateway/gatewaytest"
	"queues/gateway/openid/openidtest"
)

const (
	podSubject = "system:serviceaccount:shop:worker"
	rolePrefix = "arn:aws:iam::000000000000:role/"
	// trustingKeys has no key and no token.
	trustingKeys = `session_secret_file: session-secret
issuers: [{name: company, url: "ISSUER", client_id: console, client_secret_file: client-secret}]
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
	f := &federated{provider: openidtest.Start(t, httptest.NewServer), settings: onFreePorts(t)}
	f.settings.Keys = filepath.Join(t.TempDir(), "keys.yaml")
	f.write(t, "keys.yaml", strings.Replace(trustingKeys, "ISSUER", f.provider.URL, 1))
	f.write(t, "session-secret", strings.Repeat("s", 32))
	f.write(t, "client-secret", openidtest.ClientSecret)
	f.running = run(t, f.settings)
	return f
}

// write puts a file beside the keys file, and returns its path.
func (f *federated) write(t *testing.T, name, text string) string {
	t.Helper()
	path := filepath.Join(filepath.Dir(f.settings.Keys), name)
	noErrors(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func (f *federated) podToken() string {
	return f.provider.Token(openidtest.Claims{"sub": podSubject, "aud": []string{"queues"}})
}

// sdk returns the settings of a client that does not retry.
func (f *federated) sdk(keys aws.Credentials) aws.Config {
	return aws.Config{
		Region: "us-east-1", BaseEndpoint: new("http://" + f.Addr()), HTTPClient: f.client, RetryMaxAttempts: 1,
		Credentials: awscredentials.StaticCredentialsProvider{Value: keys},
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
	return aws.Credentials{AccessKeyID: *c.AccessKeyId, SecretAccessKey: *c.SecretAccessKey, SessionToken: *c.SessionToken, Expires: *c.Expiration}
}

// wantList lists queues, and expects an error with that text, or "<nil>".
func (f *federated) wantList(t *testing.T, when string, keys aws.Credentials, want string) {
	t.Helper()
	if _, err := sqs.NewFromConfig(f.sdk(keys)).ListQueues(t.Context(), nil); !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("%s: got %v, want %s", when, err, want)
	}
}

func TestPodNeedsOnlyItsTokenAndTheEndpoints(t *testing.T) {
	f := federate(t)
	for name, value := range map[string]string{
		"AWS_ROLE_ARN": rolePrefix + "worker", "AWS_WEB_IDENTITY_TOKEN_FILE": f.write(t, "token", f.podToken()), "AWS_REGION": "us-east-1",
		"AWS_ENDPOINT_URL_STS": "http://" + f.Addr(), "AWS_ENDPOINT_URL_SQS": "http://" + f.Addr(),
		"AWS_ACCESS_KEY_ID": "", "AWS_CA_BUNDLE": "",
	} {
		t.Setenv(name, value)
	}
	ctx := t.Context()
	settings, err := config.LoadDefaultConfig(ctx, config.WithHTTPClient(f.client))
	noErrors(t, err)
	client := sqs.NewFromConfig(settings)
	queue, err := client.CreateQueue(ctx, &sqs.CreateQueueInput{QueueName: new("jobs")})
	noErrors(t, err)
	_, err = client.SendMessage(ctx, &sqs.SendMessageInput{QueueUrl: queue.QueueUrl, MessageBody: new("hello")})
	noErrors(t, err)
	received, err := client.ReceiveMessage(ctx, &sqs.ReceiveMessageInput{QueueUrl: queue.QueueUrl})
	if err != nil || len(received.Messages) != 1 {
		t.Fatalf("got %+v, %v, want the message", received, err)
	}
	who, err := sts.NewFromConfig(settings).GetCallerIdentity(ctx, nil)
	noErrors(t, err)
	if !strings.HasPrefix(*who.Arn, "arn:aws:sts::000000000000:assumed-role/worker/") || !strings.HasPrefix(*who.UserId, "WORKER:") {
		t.Errorf("got %s and %s, want a session of worker", *who.Arn, *who.UserId)
	}
}

func TestTemporaryCredentials(t *testing.T) {
	t.Parallel()
	f := federate(t)
	keys := f.assume(t, "worker", "pod")
	left := time.Until(keys.Expires)
	if !strings.HasPrefix(keys.AccessKeyID, "ASIA") || left < 55*time.Minute || left > time.Hour {
		t.Errorf("got %s for %v, want ASIA… for an hour", keys.AccessKeyID, left)
	}
	f.wantList(t, "at first", keys, "<nil>")
	id := f.credentials.sessionKey(keys.AccessKeyID, keys.SessionToken).Holder.(*gateway.Identity)
	if id.Subject != podSubject || id.KeyID != keys.AccessKeyID {
		t.Errorf("got the subject %q and the key %q", id.Subject, id.KeyID)
	}
	stolen := keys
	stolen.SecretAccessKey = strings.Repeat("a", 40)
	f.wantList(t, "without the secret", stolen, "SignatureDoesNotMatch")
	stolen = keys
	stolen.SessionToken = f.assume(t, "worker", "other").SessionToken
	f.wantList(t, "with another session token", stolen, "InvalidClientTokenId")
	stolen.SessionToken = ""
	f.wantList(t, "without a session token", stolen, "InvalidClientTokenId")

	claims := keyring.Claims{Issuer: f.provider.URL, Subject: podSubject, Audiences: []string{"queues"}}
	request := keyring.SessionRequest{Claims: claims, Name: "old", Now: time.Now().Add(-time.Hour), Duration: time.Hour}
	old, err := f.credentials.openID.Federation.Assume(rolePrefix+"worker", request)
	noErrors(t, err)
	expired := aws.Credentials{AccessKeyID: old.ID, SecretAccessKey: old.Secret.Reveal(), SessionToken: old.SessionToken.Reveal()}
	f.wantList(t, "after an hour", expired, "The security token included in the request is expired")
	if log := f.output.String(); strings.Contains(log, keys.SessionToken) || strings.Contains(log, keys.SecretAccessKey) {
		t.Errorf("the log has a secret:\n%s", log)
	}

	f.provider.Close()
	noErrors(t, f.end(t))
	f.running = run(t, f.settings)
	f.wantList(t, "after a restart without the provider", keys, "<nil>")
	if _, body := f.postSTS(t, nil); !strings.Contains(body, "<Code>IDPCommunicationError</Code>") {
		t.Errorf("without the provider: got %s", body)
	}
	noErrors(t, keyring.Remove(f.settings.Keys, "worker"), f.credentials.keys.Reload())
	f.wantList(t, "without the principal", keys, "InvalidClientTokenId")
}

func TestPoliciesAndLimitsOfARole(t *testing.T) {
	t.Parallel()
	f := federate(t)
	guest := sqs.NewFromConfig(f.sdk(f.assume(t, "guest", "pod")))
	worker := sqs.NewFromConfig(f.sdk(f.assume(t, "worker", "pod")))
	const allow = `{"Effect":"Allow","Principal":{"AWS":"` + rolePrefix + `guest"},"Action":"sqs:SendMessage","Resource":"*"}`
	revokes := func(before time.Time) string {
		return `,{"Effect":"Deny","Principal":"*","Action":"sqs:SendMessage","Resource":"*",` +
			`"Condition":{"DateLessThan":{"aws:TokenIssueTime":"` + before.UTC().Format(time.RFC3339) + `"}}}`
	}
	for name, test := range map[string]struct{ statements, want string }{
		"Role":          {allow, "<nil>"},
		"User":          {strings.Replace(allow, "role/", "user/", 1), "User: arn:aws:sts::000000000000:assumed-role/guest/pod is not authorized"},
		"Revoked":       {allow + revokes(time.Now().Add(time.Hour)), "explicit deny"},
		"RevokedBefore": {allow + revokes(time.Now().Add(-time.Hour)), "<nil>"},
	} {
		policy := map[string]string{"Policy": `{"Version":"2012-10-17","Statement":[` + test.statements + `]}`}
		queue, err := worker.CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: &name, Attributes: policy})
		noErrors(t, err)
		_, err = guest.SendMessage(t.Context(), &sqs.SendMessageInput{QueueUrl: queue.QueueUrl, MessageBody: new("m")})
		if !strings.Contains(fmt.Sprint(err), test.want) {
			t.Errorf("%s: got %v, want %s", name, err, test.want)
		}
	}
	wantExit(t, exitOK, "allowed", "policy", "explain", "guest", "SendMessage", "Role", "--keys", f.settings.Keys, "--admin", f.AdminAddr())
	wantExit(t, exitOK, "company: subject system:*, audience queues", "keys", "list", "--keys", f.settings.Keys)

	var err error
	for i := 0; i < 20 && !strings.Contains(fmt.Sprint(err), "The role "+rolePrefix+"slow is over its limit"); i++ {
		_, err = sqs.NewFromConfig(f.sdk(f.assume(t, "slow", fmt.Sprint("pod", i)))).ListQueues(t.Context(), nil)
	}
	if !strings.Contains(fmt.Sprint(err), "over its limit") {
		t.Errorf("with a new session for each call: got %v, want the role's limit", err)
	}
}

// postSTS assumes the role worker, with some parameters changed. A nil value removes one.
func (f *federated) postSTS(t *testing.T, changes url.Values) (int, string) {
	t.Helper()
	form := url.Values{
		"Action": {"AssumeRoleWithWebIdentity"}, "Version": {"2011-06-15"},
		"RoleArn": {rolePrefix + "worker"}, "RoleSessionName": {"pod"}, "WebIdentityToken": {f.podToken()},
	}
	maps.Copy(form, changes)
	resp, body := f.post(t, "http://"+f.Addr(), form.Encode(), "Content-Type", "application/x-www-form-urlencoded")
	return resp.StatusCode, body
}

// post sends a body. headers alternates names and values.
func (f *federated) post(t *testing.T, address, body string, headers ...string) (*http.Response, string) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, address, strings.NewReader(body))
	noErrors(t, err)
	for i := 0; i < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}
	resp, err := f.client.Do(req)
	noErrors(t, err)
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	noErrors(t, err)
	return resp, string(text)
}

func TestResponsesOfAssumeRole(t *testing.T) {
	t.Parallel()
	f := federate(t)
	status, body := f.postSTS(t, url.Values{"PolicyArns": {""}, "DurationSeconds": {"900"}})
	want := `^<AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><AssumeRoleWithWebIdentityResult>` +
		`<SubjectFromWebIdentityToken>` + podSubject + `</SubjectFromWebIdentityToken><Audience>queues</Audience>` +
		`<AssumedRoleUser><Arn>arn:aws:sts::000000000000:assumed-role/worker/pod</Arn><AssumedRoleId>WORKER:pod</AssumedRoleId></AssumedRoleUser>` +
		`<Credentials><AccessKeyId>ASIA\w{16}</AccessKeyId><SecretAccessKey>[\w-]{40}</SecretAccessKey><SessionToken>[\w.-]+</SessionToken>` +
		`<Expiration>[0-9T:-]{19}Z</Expiration></Credentials><Provider>` + f.provider.URL + `</Provider></AssumeRoleWithWebIdentityResult>`
	if status != http.StatusOK || !regexp.MustCompile(want).MatchString(body) {
		t.Errorf("got %d %s, want %s", status, body, want)
	}
	token := func(name string, value any) string {
		return f.provider.Token(openidtest.Claims{"sub": podSubject, "aud": "queues", name: value})
	}
	const param = "WebIdentityToken"
	for name, test := range map[string]struct{ param, value, code, text string }{
		"NotAToken":     {param, "SECRET", "InvalidIdentityToken", "The ID Token provided is not a valid JWT."},
		"Forged":        {param, f.podToken() + "AA", "InvalidIdentityToken", "could not be validated"},
		"Audience":      {param, token("aud", "vault"), "InvalidIdentityToken", "Incorrect token audience"},
		"Issuer":        {param, token("iss", "https://a"), "InvalidIdentityToken", "No OpenIDConnect provider found in your account for https://a"},
		"Expired":       {param, token("exp", 7), "ExpiredTokenException", "must be before the expiration date/time 7<"},
		"Subject":       {param, token("sub", "system:node"), "AccessDenied", "Not authorized to perform sts:AssumeRoleWithWebIdentity<"},
		"LongToken":     {param, strings.Repeat("SECRET", 3334), "ValidationError", "length less than or equal to 20000"},
		"NoSuchRole":    {"RoleArn", rolePrefix + "none", "AccessDenied", "Not authorized to perform sts:AssumeRoleWithWebIdentity<"},
		"OtherAccount":  {"RoleArn", "arn:aws:iam::111111111111:role/worker", "AccessDenied", "Not authorized"},
		"NotARole":      {"RoleArn", "arn:aws:iam::000000000000:user/worker", "ValidationError", "Request ARN is invalid"},
		"NoName":        {"RoleSessionName", "", "ValidationError", "'roleSessionName' failed to satisfy constraint: Member must not be null"},
		"PathInName":    {"RoleSessionName", "a/b", "ValidationError", "must satisfy regular expression pattern"},
		"TooShort":      {"DurationSeconds", "899", "ValidationError", "greater than or equal to 900"},
		"OverTheRole":   {"DurationSeconds", "3601", "ValidationError", "exceeds the MaxSessionDuration set for this role"},
		"OverAnyRole":   {"DurationSeconds", "43201", "ValidationError", "less than or equal to 43200"},
		"Policy":        {"Policy", "{}", "ValidationError", "cannot enforce Policy"},
		"PolicyArns":    {"PolicyArns.member.1.arn", "arn:aws:iam::aws:policy/A", "ValidationError", "cannot enforce Policy"},
		"OAuthProvider": {"ProviderId", "www.amazon.com", "ValidationError", "ProviderId"},
	} {
		status, body := f.postSTS(t, url.Values{test.param: strings.Fields(test.value)})
		want := cmp.Or(map[string]int{"AccessDenied": http.StatusForbidden}[test.code], http.StatusBadRequest)
		if status != want || !strings.Contains(body, "<Code>"+test.code+"</Code>") || !strings.Contains(body, test.text) {
			t.Errorf("%s: got %d %s, want %d %s: %s", name, status, body, want, test.code, test.text)
		}
	}
	f.waitOutput(t, "subject system:node")
	if log := f.output.String(); strings.Contains(log, "SECRET") || strings.Contains(log, "eyJ") {
		t.Errorf("the log has a token:\n%s", log)
	}
}

func TestSignInThroughAProvider(t *testing.T) {
	t.Parallel()
	f := federate(t)
	origin := "http://" + f.AdminAddr()
	step := func(name, body string, headers ...string) (*http.Response, string) {
		return f.post(t, origin+"/api/session/"+name, body, append([]string{"Origin", origin}, headers...)...)
	}
	visit := func(group string) (callback, cookie string) {
		resp, body := step("start", `{"issuer":"company"}`)
		var started struct{ URL string }
		noErrors(t, json.Unmarshal([]byte(body), &started))
		cookie, attributes, _ := strings.Cut(resp.Header.Get("Set-Cookie"), "; ")
		if attributes != "Path=/api; Max-Age=600; HttpOnly; SameSite=Strict" || !strings.Contains(started.URL, url.QueryEscape(origin+"/signin/company")) {
			t.Fatalf("got %s with a cookie of %s", body, attributes)
		}
		code, state := f.provider.Authorize(started.URL, openidtest.Claims{"sub": "u-1", "email": "ada@example.com", "groups": group})
		return fmt.Sprintf(`{"issuer":"company","code":%q,"state":%q}`, code, state), cookie
	}
	callback, cookie := visit("sre")
	stranger, strangersCookie := visit("sales")
	for name, test := range map[string]struct {
		step, body string
		headers    []string
		want       int
	}{
		"StartFromOtherSite":  {"start", `{"issuer":"company"}`, []string{"Origin", "https://evil.example"}, 403},
		"StartWithRedirect":   {"start", `{"issuer":"company","redirect":"https://evil.example"}`, nil, 400},
		"FinishFromOtherPort": {"finish", callback, []string{"Cookie", cookie, "Sec-Fetch-Site", "same-site"}, 403},
		"FinishWithoutCookie": {"finish", callback, nil, 401},
		"NoGroup":             {"finish", stranger, []string{"Cookie", strangersCookie}, 403},
	} {
		if resp, body := step(test.step, test.body, test.headers...); resp.StatusCode != test.want {
			t.Errorf("%s: got %s %s, want %d", name, resp.Status, body, test.want)
		}
	}

	resp, body := step("finish", callback, "Cookie", cookie)
	cookies := resp.Header.Values("Set-Cookie")
	if len(cookies) != 2 || !strings.Contains(cookies[0], "_attempt=; Path=/api; Max-Age=0") {
		t.Fatalf("got %s %s with %q, want the attempt's cookie removed and a new one", resp.Status, body, cookies)
	}
	session, attributes, _ := strings.Cut(cookies[1], "; ")
	if want := "Path=/api; Max-Age=43200; HttpOnly; SameSite=Strict"; attributes != want {
		t.Errorf("got %s, want %s", attributes, want)
	}
	if resp, body := f.post(t, origin+"/api/queues", `{"name":"jobs"}`, "Origin", origin, "Cookie", session); resp.StatusCode >= 300 {
		t.Errorf("a change with the session: got %s %s", resp.Status, body)
	}
	if line := f.waitOutput(t, "signed in"); !strings.Contains(line, "assumed-role/worker/ada@example.com issuer=company subject=u-1") {
		t.Errorf("the log has %q", line)
	}
}

// Local callers may read without TLS, but get no session that way.
func TestSignInKeepsToRequiredTLS(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	c.Keys, _, _ = keysFor(t)
	c.RequireTLS = true
	c.TrustedProxies = []string{"127.0.0.1"}
	f := &federated{running: run(t, c)}
	if resp, body := f.post(t, "http://"+f.AdminAddr()+"/api/session/finish", "{}"); !strings.Contains(body, "over TLS only") {
		t.Errorf("got %s %s, want a refusal", resp.Status, body)
	}
}

func TestFederationIsAudited(t *testing.T) {
	t.Parallel()
	f := federate(t)
	noErrors(t, f.end(t))
	var log *auditLines
	f.running, log = runAudited(t, f.settings)

	keys := f.assume(t, "worker", "pod")
	_, err := sqs.NewFromConfig(f.sdk(keys)).CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: new("jobs")})
	noErrors(t, err)
	f.postSTS(t, url.Values{"RoleArn": {rolePrefix + "none"}})

	origin := "http://" + f.AdminAddr()
	resp, body := f.post(t, origin+"/api/session/start", `{"issuer":"company"}`, "Origin", origin)
	var started struct{ URL string }
	noErrors(t, json.Unmarshal([]byte(body), &started))
	cookie, _, _ := strings.Cut(resp.Header.Get("Set-Cookie"), "; ")
	code, state := f.provider.Authorize(started.URL, openidtest.Claims{"sub": "u-1", "groups": "sre"})
	callback := fmt.Sprintf(`{"issuer":"company","code":%q,"state":%q}`, code, state)
	f.post(t, origin+"/api/session/finish", callback, "Origin", origin, "Cookie", cookie)
	f.post(t, origin+"/api/session/finish", callback, "Origin", origin)

	f.write(t, "keys.yaml", strings.NewReplacer("ISSUER", f.provider.URL, "group: sre", "group: sales").Replace(trustingKeys))
	noErrors(t, f.credentials.keys.Reload(), f.end(t))
	pod := `"subject":"` + podSubject + `","key_id":"` + keys.AccessKeyID + `"`
	log.want(t, `"action":"AssumeRoleWithWebIdentity"`, pod, `"result":"ok"`)
	log.want(t, `"action":"AssumeRoleWithWebIdentity"`, `"result":"denied"`, podSubject)
	log.want(t, `"event":"created","queue":"jobs"`, pod)
	log.want(t, `"action":"signIn"`, `"subject":"u-1"`, `"result":"ok"`)
	log.want(t, `"action":"signIn"`, `"result":"denied"`)
	log.want(t, `"setting":"trust"`, "sre", "sales")
	log.wantNone(t, keys.SessionToken, keys.SecretAccessKey, code, "eyJ")
}

func TestStrangersHoldNoConnectionsWhileAnIssuerHangs(t *testing.T) {
	t.Parallel()
	f := federate(t)
	noErrors(t, f.end(t))
	f.settings.MaxConnections = 2
	f.running = run(t, f.settings)
	hangs := make(chan struct{})
	defer close(hangs)
	f.provider.Intercept(func(http.ResponseWriter, *http.Request) bool {
		<-hangs
		return false
	})
	form := url.Values{
		"Action": {"AssumeRoleWithWebIdentity"}, "RoleArn": {rolePrefix + "worker"}, "RoleSessionName": {"pod"}, "WebIdentityToken": {f.podToken()},
	}
	for i := range int64(2) {
		conn, err := net.Dial("tcp", f.Addr())
		noErrors(t, err)
		defer conn.Close()
		fmt.Fprintf(conn, "GET /?%s HTTP/1.1\r\nHost: localhost\r\n\r\n", form.Encode())
		gatewaytest.WaitFor(t, "a stranger to wait", func() bool {
			return f.gateway.Running() == i+1 && f.provider.Calls("/.well-known/openid-configuration") == 1
		})
	}
	f.want(t, "ListQueues", "{}", http.StatusForbidden, "")
}
