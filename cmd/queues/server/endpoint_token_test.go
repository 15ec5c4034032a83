package server

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awscredentials "github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/sns"
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"queues/cmd/queues/internal/servertest"
	"queues/engine/auth/keyring"
)

// issueToken adds a token to a keys file. With source networks, it is an endpoint token.
func issueToken(t *testing.T, file, name, roles string, from ...string) string {
	t.Helper()
	issued, err := keyring.Issue(file, keyring.Request{
		Account:       "000000000000",
		Name:          name,
		Roles:         keyring.Roles{Names: strings.Fields(roles)},
		Token:         from == nil,
		EndpointToken: from != nil,
		From:          from,
		Now:           time.Now(),
	})
	noErrors(t, err)
	return issued.Secret.Reveal()
}

func TestEndpointTokenIdentifiesAnIAMRole(t *testing.T) {
	t.Parallel()
	c, h := strictConfig(t)
	c.PublicURL = "https://queues.example.com/base"
	c.AllowRegion = []string{"eu-west-1"}
	owner := issueToken(t, c.Keys, "owner", "operator", "127.0.0.0/8")
	shop := issueToken(t, c.Keys, "shop", "", "127.0.0.0/8")
	h.runOverTLS(c)
	as := func(token string) aws.Config {
		return aws.Config{
			Region:           "eu-west-1",
			BaseEndpoint:     new("https://" + h.r.Addr() + "/base/t/" + token),
			HTTPClient:       h.r.Client,
			RetryMaxAttempts: 1,
			Credentials:      awscredentials.NewStaticCredentialsProvider("ASIAONLYKNOWNTOAWS00", "secret", "session"),
		}
	}
	wantError := func(err error, text string) {
		t.Helper()
		if !strings.Contains(fmt.Sprint(err), text) {
			t.Errorf("got %v, want an error with %q", err, text)
		}
	}

	const policy = `{"Statement":[{"Effect":"Allow","Principal":{"AWS":"` + rolePrefix + `shop"},"Action":"sqs:SendMessage","Resource":"arn:aws:sqs:eu-west-1:000000000000:jobs"}]}`
	queue, err := sqs.NewFromConfig(as(owner)).CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: new("jobs"), Attributes: map[string]string{"Policy": policy}})
	noErrors(t, err)
	_, err = sqs.NewFromConfig(as(shop)).SendMessage(t.Context(), &sqs.SendMessageInput{QueueUrl: queue.QueueUrl, MessageBody: new("a")})
	noErrors(t, err)
	_, err = sqs.NewFromConfig(as(shop)).PurgeQueue(t.Context(), &sqs.PurgeQueueInput{QueueUrl: queue.QueueUrl})
	wantError(err, "assumed-role/shop/endpoint is not authorized")

	topics := sns.NewFromConfig(as(owner))
	topic, err := topics.CreateTopic(t.Context(), &sns.CreateTopicInput{Name: new("news")})
	noErrors(t, err)
	_, err = topics.Subscribe(t.Context(), &sns.SubscribeInput{TopicArn: topic.TopicArn, Protocol: new("https"), Endpoint: new("https://127.0.0.1:1/")})
	wantError(err, "Not authorized to subscribe internal endpoints") // which needs queue:Operate
}

func TestEndpointTokenIsRestrictedAndNeverRevealed(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	c.Keys = filepath.Join(t.TempDir(), "keys.yaml")
	c.AuditLog = filepath.Join(t.TempDir(), "audit.log")
	c.AuditMessages = true
	c.TrustedProxies = []string{"127.0.0.1/32"}

	token := issueToken(t, c.Keys, "shop", "operator", "127.0.0.1/32", "10.1.0.0/16")
	bearer := issueToken(t, c.Keys, "shop", "")
	disabled := issueToken(t, c.Keys, "shop", "", "127.0.0.1/32")
	noErrors(t, keyring.SetDisabled(c.Keys, keyring.TokenID(disabled), true))

	r := run(t, c)

	api := "http://" + r.Addr()
	admin := "http://" + r.AdminAddr()
	endpoint := api + "/t/" + token
	from := func(address, scheme string) []string {
		return []string{"X-Forwarded-For", address, "X-Forwarded-Proto", scheme}
	}
	signed := func(service string) []string { return strings.SplitN(servertest.SignedFor(service), ": ", 2) }
	asBearer := []string{"Authorization", "Bearer " + token}
	const list = "Action=ListQueues"
	const send = "Action=SendMessage&MessageBody=a"
	field := "EndpointToken=" + token + "&"

	outputs := map[string]string{}
	for _, call := range []struct {
		name    string
		url     string
		form    string
		headers []string
		want    string
	}{
		{"create", endpoint, "Action=CreateQueue&QueueName=jobs", nil, api + "/000000000000/jobs"},
		{"topic", endpoint + "/", "Action=CreateTopic&Name=news", signed("sns"), "<TopicArn>"},
		{"queue in the path", endpoint + "/000000000000/jobs", send, nil, "<MessageId>"},
		{"token in the queue URL", endpoint, send + "&QueueUrl=" + endpoint + "/000000000000/jobs", nil, "<MessageId>"},
		{"endpoint as the queue URL", endpoint, send + "&QueueUrl=" + endpoint, nil, "<Error>"},
		{"no queue URL", endpoint, send, nil, "<Error>"},
		{"no action", endpoint, "", nil, "UnknownOperation"},
		{"source network", endpoint, list, from("10.1.2.3", "https"), "<QueueUrl>"},
		{"other network", endpoint, list, from("10.2.2.3", "https"), "source networks"},
		{"unencrypted", endpoint, list, from("10.1.2.3", "http"), "unencrypted"},
		{"truncated", endpoint[:len(endpoint)-1], list, nil, "unknown"},
		{"disabled", api + "/t/" + disabled, list, nil, "disabled"},
		{"misplaced", api + "/token/" + token, list, nil, "<Error>"},
		{"bearer token in the path", api + "/t/" + bearer, list, nil, "does not work in a URL"},
		{"S3", endpoint + "/bucket", "", append(signed("s3"), "Content-Type", "text/plain"), "AWS_ENDPOINT_URL, so that other clients keep their endpoints.<"},
		{"STS", endpoint, "Action=GetCallerIdentity", signed("sts"), "UnsupportedService"},
		{"Queues API", endpoint + "/v1/projects/default/queues", "", nil, "UnknownOperation"},
		{"bearer of the Queues API", api + "/v1/projects/default/queues", "", asBearer, "works only in the endpoint URL"},
		{"sign-in", admin + "/api/session", "", asBearer, "works only in the endpoint URL"},
		{"form", api, field + "Action=ListTopics", signed("sns"), "<TopicArn>"},
		{"long form", api + "/000000000000/jobs", field + send + strings.Repeat("a", 20000), nil, "<MessageId>"},
		{"form without an action", api, field, nil, "UnknownOperation"},
		{"form from another network", api, field + list, from("10.2.2.3", "https"), "source networks"},
		{"unencrypted form", api, field + list, from("10.1.2.3", "http"), "unencrypted"},
		{"later field", api, "Action=ListTopics&" + field, signed("sns"), "<Error>"},
		{"bearer token in the form", api, "EndpointToken=" + bearer + "&" + list, nil, "does not work in a URL"},
		{"form for STS", api, field + "Action=GetCallerIdentity", signed("sts"), "UnsupportedService"},
		{"form for the Queues API", api + "/v1/projects/default/queues", field, nil, "UnknownOperation"},
		{"query", api + "/?" + field + list, "", nil, "<QueueUrl>"},
		{"admin port", admin + "/t/" + token, list, nil, "admin port"},
	} {
		headers := append([]string{"Content-Type", "application/x-www-form-urlencoded"}, call.headers...)
		response, body := r.Send(t, "POST", call.url, call.form, headers...)
		if !strings.Contains(body, call.want) {
			t.Errorf("%s: got %s, want %q in it", call.name, body, call.want)
		}
		outputs["response to "+call.name] = fmt.Sprint(response.Header, body)
	}

	_, outputs["welcome page"] = r.Send(t, "GET", endpoint, "", "Accept", "text/html")
	_, outputs["request log"] = r.Send(t, "GET", admin+"/api/calls", "", "Authorization", "Bearer "+bearer)
	outputs["metrics"] = r.WantAdmin(t, "GET /metrics", "", 200, "jobs")
	noErrors(t, r.End(t))
	audit, err := os.ReadFile(c.AuditLog)
	noErrors(t, err)
	outputs["audit log"] = string(audit)
	outputs["log"] = r.Output.String()

	for name, want := range map[string]string{"request log": "SendMessage", "audit log": keyring.TokenID(token), "log": "assumed-role/shop"} {
		if !strings.Contains(outputs[name], want) {
			t.Errorf("the %s lacks %q:\n%s", name, want, outputs[name])
		}
	}
	for name, output := range outputs {
		for _, secret := range []string{token, bearer, disabled} {
			if strings.Contains(output, keyring.TokenID(secret)+"_") || strings.Contains(output, secret[30:50]) {
				t.Errorf("the %s reveals a token:\n%s", name, output)
			}
		}
	}
}
