package server

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"queues/cmd/queues/internal/servertest"
	"queues/engine"
	"queues/engine/monitor/alarm"
	"queues/gateway/gatewaytest"
)

const publicPolicy = `{"Statement":[{"Effect":"Allow","Principal":"*","Action":"sqs:*"}]}`

// strictConfig has all that --strict requires. The client is an operator.
func strictConfig(t *testing.T) (Config, *principalClient) {
	t.Helper()
	dir := t.TempDir()
	c := onFreePorts(t)
	c.Strict = true
	c.Keys = filepath.Join(dir, "keys.yaml")
	c.EncryptionKeys = filepath.Join(dir, "encryption.yaml")
	c.TLSCert = filepath.Join(dir, "tls.crt")
	c.TLSKey = filepath.Join(dir, "tls.key")

	certificate, key, err := gatewaytest.NewCertificate("app")
	noErrors(t, err, os.WriteFile(c.TLSCert, certificate, 0o600), os.WriteFile(c.TLSKey, key, 0o600))
	wantExit(t, exitOK, "", "admin", "encryption", "create", "--encryption-keys", c.EncryptionKeys)
	return c, newPrincipalClient(t, c.Keys, "admin --role operator")
}

// runOverTLS starts a server whose certificate the client trusts.
func (c *principalClient) runOverTLS(config Config) {
	c.t.Helper()
	certificate, err := os.ReadFile(config.TLSCert)
	noErrors(c.t, err)
	clientTLS := gatewaytest.ClientTLS()
	clientTLS.RootCAs.AppendCertsFromPEM(certificate)
	c.r = run(c.t, config)
	c.r.Client.Transport.(*http.Transport).TLSClientConfig = clientTLS
}

// wantLines checks that an error has one line for each text, in order.
func wantLines(t *testing.T, err error, texts ...string) {
	t.Helper()
	if err == nil {
		t.Fatalf("got no error, want %q", texts)
	}
	lines := strings.Split(err.Error(), "\n")
	for i, text := range texts {
		if len(lines) != len(texts) || !strings.Contains(lines[i], text) {
			t.Fatalf("the error is\n%v\nwant one line for each of %q", err, texts)
		}
	}
}

func TestStrictListsAllThatIsMissing(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	c.Strict = true
	c.Listen = "0.0.0.0:0"
	c.Listener = exposedListener(t)
	c.TrustedProxies = []string{"10.0.0.0/8"}
	_, err := New(c)
	wantLines(t, err, "--tls-cert", "--keys", "--encryption-keys")
	if _, err := os.Stat(c.Data); err == nil {
		t.Error("New failed but created the data directory, want no change")
	}

	c = Config{Strict: true, Dev: true, Insecure: true, TrustedProxies: []string{"127.0.0.1"}, Declare: "functions: {resize: {}}"}
	c.Database.Store = "postgres://queues@db.invalid/queues?sslmode=require"
	missing := []string{"--keys", "--encryption-keys", "sslmode=verify-full", "--insecure", "queues dev", "the function resize"}
	wantLines(t, DryRun(t.Context(), c, io.Discard), missing...)
	_, err = New(c)
	wantLines(t, err, append(missing, "checked once the database is verified")...)
}

func TestStrictVerifiesTheDatabase(t *testing.T) {
	for _, test := range []struct {
		url      string
		variable string
		want     bool
	}{
		{"db/q?sslmode=verify-full", "disable", true},
		{"db/q", "verify-full", true},
		{"/q?host=/run/postgresql", "", true},
		{"/q?host=/run/postgresql,db&sslmode=verify-full", "", true},
		{"/q?host=/run/postgresql,db", "", true},
		{"/q?host=/run/postgresql,db&sslmode=prefer", "", false},
		{"db/q", "", true},
		{"db/q?sslmode=verify-ca", "", false},
		{"db/q?sslmode=require", "verify-full", false},
		{"127.0.0.1/q", "", false},
	} {
		t.Setenv("PGSSLMODE", test.variable)
		if got := (Database{Store: "postgres://" + test.url}).isVerified(); got != test.want {
			t.Errorf("isVerified() for %s with PGSSLMODE=%s = %t, want %t", test.url, test.variable, got, test.want)
		}
	}
}

func TestStrictRejectsInsecureQueuesUntilFixed(t *testing.T) {
	t.Parallel()
	c, admin := strictConfig(t)
	lax := c
	lax.Strict = false
	lax.Declare = "queues: {fine: {}, both: {attributes: {SqsManagedSseEnabled: false}, policy: " + publicPolicy + "}}\n" +
		"topics: {orders: {policy: " + publicPolicy + "}}"
	admin.runOverTLS(lax)
	noErrors(t, admin.r.End(t))

	stored := []string{ordersARN + ": statement 1 of its policy is public", ":both: its messages are not encrypted", ":both: statement 1", "fix these settings"}
	withoutKeys := c
	withoutKeys.Keys = ""
	_, err := New(withoutKeys)
	wantLines(t, err, append([]string{"--keys"}, stored...)...)
	c.Declare = "queues: {both: {attributes: {SqsManagedSseEnabled: true}}}" // one hazard at a time
	_, err = New(c)
	wantLines(t, err, stored[0], stored[2], stored[3])

	narrow := strings.Replace(publicPolicy, `"*"`, `{"AWS":"111122223333"}`, 1)
	c.Declare = "queues: {both: {policy: " + narrow + "}}\ntopics: {orders: {policy: " + narrow + "}}"
	admin.runOverTLS(c)
	admin.r.AwaitOutput(t, "(strict mode)")
}

func TestStrictServer(t *testing.T) {
	t.Parallel()
	c, admin := strictConfig(t)
	c.TrustedProxies = []string{"127.0.0.1", "192.0.2.1"}
	c.ConfigFile = filepath.Join(t.TempDir(), "queues.yaml")
	admitsTopic := strings.Replace(publicPolicy, "}]", `,"Condition":{"ArnEquals":{"aws:SourceArn":"`+ordersARN+`"}}}]`, 1)
	noErrors(t, servertest.SaveText(c.ConfigFile, "queues: {jobs: {policy: "+admitsTopic+"}}\ntopics: {orders: {subscriptions: [{queue: jobs}]}}\n"))
	admin.runOverTLS(c)
	r := admin.r

	// No API makes a queue or a topic plain or public.
	const refused = "The server runs with --strict"
	const plain = "&Attribute.1.Name=SqsManagedSseEnabled&Attribute.1.Value=false"
	public := url.QueryEscape(publicPolicy)

	admin.wantAWS("sqs", "CreateQueue&QueueName=new"+plain, 400, "<Code>InvalidAttributeValue</Code><Message>"+refused)
	admin.wantAWS("sqs", "SetQueueAttributes"+plain+onQueue("jobs"), 400, refused)
	admin.wantAWS("sqs", "SetQueueAttributes&Attribute.1.Name=Policy&Attribute.1.Value="+public+onQueue("jobs"), 400, refused)
	admin.wantAWS("sns", "CreateTopic&Name=new&Attributes.entry.1.key=Policy&Attributes.entry.1.value="+public, 400, refused)
	admin.wantAWS("sns", "SetTopicAttributes&AttributeName=Policy&AttributeValue="+public+onOrders, 400, refused)
	admin.wantAdmin("PATCH /api/queues/jobs", `{"attributes":{"SqsManagedSseEnabled":"false"}}`, 400, refused)
	admin.wantAdmin("PATCH /api/queues/jobs", `{"attributes":{"SqsManagedSseEnabled":"false"},"dryRun":true}`, 400, refused)

	noErrors(t, servertest.SaveText(c.ConfigFile, "queues: {a: {attributes: {SqsManagedSseEnabled: false}}}\ntopics: {b: {policy: "+publicPolicy+"}}\n"))
	r.wantLine(t, "the configuration file could not be applied", "a: "+refused, "b: "+refused)
	noErrors(t, servertest.SaveText(c.ConfigFile, "queues: {jobs: {functions: {resize: {}}}}\n"))
	r.AwaitOutput(t, "the port of the function resize")

	// What names its callers is fine, and so are the server's own hidden queues.
	admin.wantAWS("sqs", "AddPermission&Label=l&AWSAccountId.1=111122223333&ActionName.1=SendMessage"+onQueue("jobs"), 200, "")
	admin.wantAWS("sns", "AddPermission&Label=l&AWSAccountId.member.1=111122223333&ActionName.member.1=Publish"+onOrders, 200, "")
	admin.wantAWS("sns", "Subscribe&Protocol=lambda&Endpoint=arn:aws:lambda:us-east-1:000000000000:function:f"+onOrders, 200, "")
	admin.wantAdmin("PUT /api/channels/c", `{"url":"https://example.com/hook"}`, 200, "")
	admin.wantAWS("sns", "Publish&Message=m"+onOrders, 200, "")
	admin.wantAWS("sqs", "ReceiveMessage"+onQueue("jobs"), 200, "Notification")

	all, err := r.store.Stats(t.Context(), engine.StatsParams{})
	noErrors(t, err)
	for _, stats := range all.Queues {
		if encrypted, err := r.engine.Encrypts(stats.Queue); !encrypted && !alarm.IsOutbox(stats.Queue) {
			t.Errorf("Encrypts(%v) = false, %v; want true", stats.Queue.Name, err)
		}
	}

	// Loopback needs a token and TLS, but for health checks.
	local := &principalClient{snsCaller: admin.snsCaller}
	plainPort := "http://" + r.AdminAddr()
	wantExit(t, 1, "Pass --server https://"+r.AdminAddr(), "list", "--server", r.AdminAddr())
	for _, route := range []string{"GET /api/queues", "GET /metrics", "GET /api/policy?arn=" + queueARNs + "jobs", "POST /api/backup"} {
		local.wantAdmin(route, "", 401, "every caller needs a token")
		local.wantAt(plainPort, route, "", 403, "")
		admin.wantAt(plainPort, route, "", 403, "")
		admin.wantAdmin(route, "", 200, "")
	}
	local.wantAdmin("GET /health/live", "", 200, "ok")
	wantExit(t, exitOK, "ready", "status", "--server", r.AdminAddr())

	// Only a proxy on loopback may speak plain HTTP.
	for _, port := range []http.Handler{r.gateway, r.admin} {
		for from, want := range map[string]int{"127.0.0.1:1": 200, "192.0.2.1:1": 403} {
			path := map[http.Handler]string{r.gateway: "/v1/openapi.yaml", r.admin: "/api/queues"}[port]
			req := httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, nil)
			req.RemoteAddr = from
			req.Header = http.Header{"X-Forwarded-Proto": {"https"}, "Authorization": {"Bearer " + admin.token}}
			got := httptest.NewRecorder()
			port.ServeHTTP(got, req)
			if got.Code != want {
				t.Errorf("%s from a proxy at %s: got %d %s, want %d", path, from, got.Code, got.Body, want)
			}
		}
	}
}

func TestStrictStartsOnceTheFileLacksThePublicStatement(t *testing.T) {
	t.Parallel()
	const (
		partner = `{Effect: Allow, Principal: {AWS: "111122223333"}, Action: "sqs:SendMessage"}`
		anyone  = `{Effect: Allow, Principal: "*", Action: "sqs:SendMessage"}`
	)
	c, admin := strictConfig(t)
	lax := c
	lax.Strict = false
	lax.Declare = "queues: {a: {policy: {Statement: [" + partner + ", " + anyone + "]}}}"
	admin.runOverTLS(lax)
	noErrors(t, admin.r.End(t))

	c.Declare = "queues: {a: {policy: {Statement: [" + partner + "]}}}"
	admin.runOverTLS(c)
	admin.r.AwaitOutput(t, "(strict mode)")
}
