package server

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"queues/engine/auth/keyring"
	"queues/gateway"
	"queues/gateway/openid/openidtest"
)

func TestPodNeedsOnlyItsTokenAndTheEndpoints(t *testing.T) {
	f := federate(t)
	for name, value := range map[string]string{
		"AWS_ROLE_ARN":                rolePrefix + "worker",
		"AWS_WEB_IDENTITY_TOKEN_FILE": f.write(t, "token", f.podToken()),
		"AWS_REGION":                  "us-east-1",
		"AWS_ENDPOINT_URL_STS":        "http://" + f.Addr(),
		"AWS_ENDPOINT_URL_SQS":        "http://" + f.Addr(),
		"AWS_ACCESS_KEY_ID":           "",
		"AWS_CA_BUNDLE":               "",
	} {
		t.Setenv(name, value)
	}

	ctx := t.Context()
	settings, err := config.LoadDefaultConfig(ctx, config.WithHTTPClient(f.Client))
	noErrors(t, err)
	client := sqs.NewFromConfig(settings)
	queue, err := client.CreateQueue(ctx, &sqs.CreateQueueInput{QueueName: new("jobs")})
	noErrors(t, err)
	_, err = client.SendMessage(ctx, &sqs.SendMessageInput{QueueUrl: queue.QueueUrl, MessageBody: new("hello")})
	noErrors(t, err)
	received, err := client.ReceiveMessage(ctx, &sqs.ReceiveMessageInput{QueueUrl: queue.QueueUrl})
	if err != nil || len(received.Messages) != 1 {
		t.Fatalf("ReceiveMessage() = %+v, %v; want one message", received, err)
	}

	who, err := sts.NewFromConfig(settings).GetCallerIdentity(ctx, nil)
	noErrors(t, err)
	if !strings.HasPrefix(*who.Arn, "arn:aws:sts::000000000000:assumed-role/worker/") || !strings.HasPrefix(*who.UserId, "WORKER:") {
		t.Errorf("GetCallerIdentity returned %s and %s, want a session of worker", *who.Arn, *who.UserId)
	}
}

func TestTemporaryCredentials(t *testing.T) {
	t.Parallel()
	f := federate(t)
	keys := f.assume(t, "worker", "pod")
	left := time.Until(keys.Expires)
	if !strings.HasPrefix(keys.AccessKeyID, "ASIA") || left < 55*time.Minute || left > time.Hour {
		t.Errorf("AssumeRoleWithWebIdentity returned %s for %v, want ASIA… for an hour", keys.AccessKeyID, left)
	}
	f.wantList(t, "at first", keys, "<nil>")
	id := f.credentials.sessionKey(keys.AccessKeyID, keys.SessionToken).Holder.(*gateway.Identity)
	if id.Subject != podSubject || id.KeyID != keys.AccessKeyID {
		t.Errorf("sessionKey() has the subject %q and the key %q, want %q and %q", id.Subject, id.KeyID, podSubject, keys.AccessKeyID)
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
	noErrors(t, f.End(t)) // the log is complete only now
	if log := f.Output.String(); strings.Contains(log, keys.SessionToken) || strings.Contains(log, keys.SecretAccessKey) {
		t.Errorf("the log is\n%s\nwant neither the session token nor the secret key", log)
	}

	f.provider.Close()
	f.running = run(t, f.settings)
	f.wantList(t, "after a restart without the provider", keys, "<nil>")
	if _, body := f.postSTS(t, nil); !strings.Contains(body, "<Code>IDPCommunicationError</Code>") {
		t.Errorf("AssumeRoleWithWebIdentity without the provider returned %s, want IDPCommunicationError", body)
	}
	noErrors(t, keyring.Remove(f.settings.Keys, "worker"), f.credentials.keys.Reload())
	f.wantList(t, "without the principal", keys, "InvalidClientTokenId")
}

func TestPoliciesAndLimitsOfARole(t *testing.T) {
	f := federate(t)
	guest := sqs.NewFromConfig(f.sdk(f.assume(t, "guest", "pod")))
	worker := sqs.NewFromConfig(f.sdk(f.assume(t, "worker", "pod")))
	const allow = `{"Effect":"Allow","Principal":{"AWS":"` + rolePrefix + `guest"},"Action":"sqs:SendMessage","Resource":"*"}`
	revokes := func(before time.Time) string {
		return `,{"Effect":"Deny","Principal":"*","Action":"sqs:SendMessage","Resource":"*",` +
			`"Condition":{"DateLessThan":{"aws:TokenIssueTime":"` + before.UTC().Format(time.RFC3339) + `"}}}`
	}

	for name, test := range map[string]struct {
		statements string
		want       string
	}{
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
			t.Errorf("%s: SendMessage returned %v, want %s", name, err, test.want)
		}
	}

	t.Setenv("QUEUES_TOKEN", f.addOperator(t))
	wantExit(t, exitOK, "allowed", "key", "explain", "guest", "SendMessage", "Role", "--keys", f.settings.Keys, "--server", f.AdminAddr())
	wantExit(t, exitOK, "company: subject system:*, audience queues", "key", "list", "--keys", f.settings.Keys, "--server=127.0.0.1:0")

	var err error
	for i := 0; i < 20 && !strings.Contains(fmt.Sprint(err), "The role "+rolePrefix+"slow is over its limit"); i++ {
		_, err = sqs.NewFromConfig(f.sdk(f.assume(t, "slow", fmt.Sprint("pod", i)))).ListQueues(t.Context(), nil)
	}
	if !strings.Contains(fmt.Sprint(err), "over its limit") {
		t.Errorf("with a new session for each call: got %v, want the role's limit", err)
	}
}

func TestUnreachableIssuerRaisesANotice(t *testing.T) {
	t.Parallel()
	f := federate(t)
	f.provider.Intercept(func(w http.ResponseWriter, _ *http.Request) bool {
		w.WriteHeader(http.StatusBadGateway)
		return true
	})
	f.postSTS(t, url.Values{})

	f.AdminToken = f.addOperator(t)
	f.WantAdmin(t, "GET /api/server", "", 200, `"code":"issuer"`)
}

func TestResponsesOfAssumeRole(t *testing.T) {
	t.Parallel()
	f := federate(t)
	status, body := f.postSTS(t, url.Values{"PolicyArns": {""}, "DurationSeconds": {"900"}})
	want := `^<AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><AssumeRoleWithWebIdentityResult>` +
		`<SubjectFromWebIdentityToken>` + podSubject + `</SubjectFromWebIdentityToken><Audience>queues</Audience>` +
		`<AssumedRoleUser><Arn>arn:aws:sts::000000000000:assumed-role/worker/pod</Arn><AssumedRoleId>WORKER:pod</AssumedRoleId></AssumedRoleUser>` +
		`<Credentials><AccessKeyId>ASIA\w{16}</AccessKeyId><SecretAccessKey>[A-Za-z0-9/+]{40}</SecretAccessKey><SessionToken>[\w.-]+</SessionToken>` +
		`<Expiration>[0-9T:-]{19}Z</Expiration></Credentials><Provider>` + f.provider.URL + `</Provider></AssumeRoleWithWebIdentityResult>`
	if status != http.StatusOK || !regexp.MustCompile(want).MatchString(body) {
		t.Errorf("AssumeRoleWithWebIdentity returned %d %s, want 200 and a match for %s", status, body, want)
	}

	token := func(name string, value any) string {
		return f.provider.Token(openidtest.Claims{"sub": podSubject, "aud": "queues", name: value})
	}
	const param = "WebIdentityToken"
	for name, test := range map[string]struct {
		param string
		value string
		code  string
		text  string
	}{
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

	noErrors(t, f.End(t)) // the log is complete only now
	f.AwaitOutput(t, "subject system:node")
	if log := f.Output.String(); strings.Contains(log, "SECRET") || strings.Contains(log, "eyJ") {
		t.Errorf("the log is\n%s\nwant no web identity token", log)
	}
}
