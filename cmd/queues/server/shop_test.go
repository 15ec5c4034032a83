package server

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"

	"queues/cmd/queues/internal/servertest"
	"queues/engine"
	"queues/engine/base/polltest"
	"queues/engine/monitor/alarm"
	"queues/engine/monitor/diagnose"
	"queues/engine/testbench/clock"
	"queues/gateway/admin/apitypes"
)

// shop is a server with access keys, the queue jobs, the topic news, an application and an alarm.
type shop struct {
	*running
	t     *testing.T
	clock *clock.Clock
	// settings is the configuration with which the server was started.
	settings Config
	// console reaches the admin port as an operator.
	console string
	// secret is the secret of the application's key APP, and token and endpointToken are its tokens.
	secret        string
	token         string
	endpointToken string
	notified      chan alarm.Notification
	// session is the session token that accompanies the key, or is empty.
	session string
	// upstreamIsDown makes the upstream of jobs fail.
	upstreamIsDown atomic.Bool
	// sendError, if set, makes the store fail sends and publishes.
	sendError atomic.Pointer[engine.Error]
	// upstreamFailsSends makes only the sends of the upstream fail.
	upstreamFailsSends atomic.Bool
	// corruptQueue and hasCorruptMessage make the store report corrupt data.
	corruptQueue      atomic.Pointer[engine.QueueID]
	hasCorruptMessage atomic.Bool
	// scheme is the scheme of the application's endpoint, and clockError is how far its clock is ahead.
	scheme     string
	clockError time.Duration
}

type faultyStore struct {
	engine.Store
	shop *shop
}

func (s faultyStore) Stats(ctx context.Context, p engine.StatsParams) (engine.StatsResult, error) {
	res, err := s.Store.Stats(ctx, p)
	for i, q := range res.Queues {
		if id := s.shop.corruptQueue.Load(); id != nil && *id == q.Queue.ID {
			res.Queues[i] = engine.QueueStats{Queue: q.Queue, Corrupt: true}
		}
	}
	return res, err
}

func (s faultyStore) Receive(ctx context.Context, p engine.ReceiveParams) (engine.ReceiveResult, error) {
	res, err := s.Store.Receive(ctx, p)
	if s.shop.hasCorruptMessage.Swap(false) {
		res.Corrupt = []engine.CorruptMessage{{Sequence: 1}}
	}
	return res, err
}

func (s faultyStore) Send(ctx context.Context, p engine.SendParams) ([]engine.Sent, error) {
	if err := s.shop.sendError.Load(); err != nil && p.Messages[0].Body == "job" {
		return nil, err
	}
	return s.Store.Send(ctx, p)
}

func (s faultyStore) Publish(ctx context.Context, p engine.PublishParams) ([]engine.Published, error) {
	if err := s.shop.sendError.Load(); err != nil {
		return nil, err
	}
	return s.Store.Publish(ctx, p)
}

func newShop(t *testing.T, configure func(*Config)) *shop {
	s := &shop{
		t:        t,
		secret:   "first",
		scheme:   "http",
		clock:    clock.NewFrozen(time.Now()),
		notified: make(chan alarm.Notification, 100),
	}
	c := onFreePorts(t)
	c.LogLevel = "info"
	c.Clock = s.clock
	c.Keys = filepath.Join(t.TempDir(), "keys.yaml")
	c.Declare = "{queues: {jobs: {}}, topics: {news: {subscriptions: [{queue: jobs}]}}}"
	c.Hooks.WrapStore = func(store engine.Store, _ *engine.Options) (engine.Store, error) {
		return faultyStore{Store: store, shop: s}, nil
	}

	noErrors(t, servertest.SaveText(c.Keys, `principals:
- {name: app, id: AIDAZBFWX4MC4SHCBV5XW, account: "000000000000", role: [producer, consumer], keys: [{id: APP, secret: first}]}
- {name: stranger, id: AIDAECCPTEXJLOLFQG4IA, account: "000000000000", role: [consumer], queues: [other], keys: [{id: STRANGER, secret: first}]}
`))
	issue := func(args string) string {
		return strings.TrimSpace(s.must(strings.Fields("key create " + args + " --keys " + c.Keys)...))
	}
	operator := issue("operator --token --role operator")
	s.token = issue("app --token")
	s.endpointToken = issue("app --endpoint-token --from 127.0.0.1/32")

	if configure != nil {
		configure(&c)
	}
	s.settings = c
	s.running = run(t, c)
	if c.TLSCert != "" {
		s.scheme = "https"
		s.Client.Transport.(*http.Transport).TLSClientConfig = &tls.Config{InsecureSkipVerify: true}
	}
	s.console = s.consoleOf(operator)

	webhook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var n alarm.Notification
		json.NewDecoder(r.Body).Decode(&n)
		s.notified <- n
	}))
	t.Cleanup(webhook.Close)
	s.command("alarm channel create team --url " + webhook.URL)
	s.command("alarm create problems --notices --notify team")

	// Otherwise the alarm's first evaluation could run while the test has prepared only half of its incident.
	s.advance(0)
	return s
}

// restart starts the server again on the same data, with changed settings.
func (s *shop) restart(change func(*Config)) {
	s.Client.CloseIdleConnections()
	noErrors(s.t, s.End(s.t), s.Close())
	change(&s.settings)
	s.running = run(s.t, s.settings)
}

// consoleOf returns the address of a proxy that adds a token to requests for the admin port.
func (s *shop) consoleOf(token string) string {
	scheme := s.scheme
	proxy := httptest.NewServer(&httputil.ReverseProxy{
		Transport: s.Client.Transport,
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(&url.URL{Scheme: scheme, Host: s.AdminAddr()})
			r.Out.Header.Set("Authorization", "Bearer "+token)
		},
	})
	s.t.Cleanup(proxy.Close)
	return proxy.Listener.Addr().String()
}

func (s *shop) must(args ...string) string {
	s.t.Helper()
	code, stdout, stderr := execute(s.t, args...)
	if code != exitOK {
		s.t.Fatalf("queues %v: exit %d, want 0:\n%s%s", args, code, stdout, stderr)
	}
	return stdout
}

// command runs a command as an operator. The server loads any change to its keys before it returns.
func (s *shop) command(line string) string {
	s.t.Helper()
	if !strings.HasPrefix(line, "key ") {
		return s.must(strings.Fields(line + " --server " + s.console)...)
	}
	defer s.hangUp()
	return s.must(strings.Fields(line + " --keys " + s.config.Keys)...)
}

// editKeys replaces a text in the keys file.
func (s *shop) editKeys(old, replacement string) {
	s.t.Helper()
	text, err := os.ReadFile(s.config.Keys)
	if err != nil || !strings.Contains(string(text), old) {
		s.t.Fatalf("no %q in the keys file: %v\n%s", old, err, text)
	}
	noErrors(s.t, servertest.SaveText(s.config.Keys, strings.Replace(string(text), old, replacement, 1)))
	s.hangUp()
}

// signed makes a signed request to SNS if action is empty, and otherwise to SQS. It returns the response's body.
func (s *shop) signed(key, secret, action, body string) string {
	s.t.Helper()
	r, err := http.NewRequest(http.MethodPost, s.scheme+"://"+s.Addr()+"/", strings.NewReader(body))
	noErrors(s.t, err)
	service := "sns"
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	if action != "" {
		service = "sqs"
		r.Header = http.Header{"Content-Type": {"application/x-amz-json-1.0"}, "X-Amz-Target": {"AmazonSQS." + action}}
	}

	credentials := aws.Credentials{AccessKeyID: key, SecretAccessKey: secret, SessionToken: s.session}
	noErrors(s.t, v4.NewSigner().SignHTTP(s.t.Context(), credentials, r, fmt.Sprintf("%x", sha256.Sum256([]byte(body))), service, "us-east-1", time.Now().Add(s.clockError)))
	resp, err := s.Client.Do(r)
	noErrors(s.t, err)
	defer resp.Body.Close()
	text, _ := io.ReadAll(resp.Body)
	return string(text)
}

const (
	ofJobs  = `{"QueueUrl":"jobs"}`
	sendJob = `{"QueueUrl":"jobs","MessageBody":"job"}`
)

func (s *shop) produce() { s.signed("APP", s.secret, "SendMessage", sendJob) }

func (s *shop) produceBurst() {
	for range 15 {
		s.produce()
	}
}

func (s *shop) publishBurst() {
	for range 15 {
		s.publish()
	}
}

func (s *shop) publish() {
	s.signed("APP", s.secret, "", "Action=Publish&Message=x&TopicArn=arn:aws:sns:us-east-1:000000000000:news")
}

func (s *shop) consume() {
	var got struct {
		Messages []struct{ ReceiptHandle string }
	}
	json.Unmarshal([]byte(s.signed("APP", s.secret, "ReceiveMessage", `{"QueueUrl":"jobs","MaxNumberOfMessages":10}`)), &got)
	for _, m := range got.Messages {
		s.signed("APP", s.secret, "DeleteMessage", fmt.Sprintf(`{"QueueUrl":"jobs","ReceiptHandle":%q}`, m.ReceiptHandle))
	}
}

func (s *shop) work() {
	s.produce()
	s.consume()
}

func (s *shop) pollWithToken() {
	s.Send(s.t, "POST", s.scheme+"://"+s.Addr()+"/v1/projects/default/queues/jobs/messages/receive", "{}", "Authorization", "Bearer "+s.token)
}

// workWithHandles is like work, but deletes under /live/v1, where the receipt handle is the credential.
func (s *shop) workWithHandles() {
	s.produce()
	var got struct {
		Messages []struct{ ReceiptHandle string }
	}
	_, body := s.Send(s.t, "POST", "http://"+s.Addr()+"/v1/projects/default/queues/jobs/messages/receive", "{}", "Authorization", "Bearer "+s.token)
	noErrors(s.t, json.Unmarshal([]byte(body), &got))
	for _, m := range got.Messages {
		s.Send(s.t, "POST", "http://"+s.Addr()+"/live/v1/acknowledge", fmt.Sprintf(`{"receiptHandle":%q}`, m.ReceiptHandle))
	}
}

func (s *shop) pollWithEndpointToken() {
	s.Send(s.t, "POST", s.scheme+"://"+s.Addr()+"/t/"+s.endpointToken, ofJobs, "Content-Type", "application/x-amz-json-1.0", "X-Amz-Target", "AmazonSQS.ReceiveMessage")
}

// sendCommand runs "queues send" or "queues topic publish" with the application's token.
func (s *shop) sendCommand(line string) {
	execute(s.t, strings.Fields(line+" job --server "+s.consoleOf(s.token))...)
}

// joinAsWorker makes the first and the last call of "queues run".
func (s *shop) joinAsWorker() {
	s.callAsWorker("PUT", "w", workForJobs)
	s.callAsWorker("DELETE", "w", "")
}

const (
	workForJobs   = `{"name":"jobs","format":"queues"}`
	workForTopics = `{"name":"resize","format":"function","topics":true}`
)

// joinForTopics is like joinAsWorker, but for the function resize, which has no queue.
func (s *shop) joinForTopics() {
	s.callAsWorker("PUT", "w", workForTopics)
	s.callAsWorker("DELETE", "w", "")
}

func (s *shop) callAsWorker(method, id, body string) {
	s.Send(s.t, method, s.scheme+"://"+s.AdminAddr()+"/api/workers/"+id, body, "Authorization", "Bearer "+s.token)
}

// whileTimePasses advances the clock until the calls have returned, which run concurrently.
func (s *shop) whileTimePasses(calls ...func()) {
	var running atomic.Int64
	running.Store(int64(len(calls)))
	for _, call := range calls {
		go func() {
			defer running.Add(-1)
			call()
		}()
	}
	for running.Load() > 0 {
		_, err := s.clock.Advance(s.t.Context(), 100*time.Millisecond)
		noErrors(s.t, err)
		time.Sleep(5 * time.Millisecond)
	}
}

// subscribe gives jobs a push subscription whose endpoint accepts everything.
func (s *shop) subscribe() { s.command("consumer create jobs --url " + s.endpoint()) }

func (s *shop) endpoint() string {
	endpoint := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	s.t.Cleanup(endpoint.Close)
	return endpoint.URL
}

// deny gives jobs a policy that denies an action to everyone.
func (s *shop) deny(action string) { s.denyOn("jobs", action) }

// denyOn replaces a queue's policy, which then no longer allows the topic that feeds the queue.
func (s *shop) denyOn(queue, action string) {
	policy := `{"Statement":{"Effect":"Deny","Principal":"*","Resource":"*","Action":"sqs:` + action + `"}}`
	path := filepath.Join(s.t.TempDir(), "queues.yaml")
	noErrors(s.t, servertest.SaveText(path, "queues: {"+queue+": {policy: "+policy+"}}"))
	s.command("config apply --force " + path)
}

// advance moves the clock once no request is running. The server records a call only after its response, so it
// could otherwise record an earlier call at the later time.
func (s *shop) advance(d time.Duration) {
	s.t.Helper()
	polltest.Until(s.t, "the end of all requests", func() bool { return s.gateway.Running() == 0 && s.admin.Running() == 0 })

	_, err := s.clock.Advance(s.t.Context(), d)
	noErrors(s.t, err)
}

func (s *shop) firstPage(console string) (page apitypes.Changes) {
	s.t.Helper()
	noErrors(s.t, json.Unmarshal([]byte(s.WantAt(s.t, console, "GET /api/changes?view=queues&find=jobs", "", 200, "")), &page))
	return page
}

// problems returns what the first page of a console shows for jobs, topics and the server. A failing call appears as
// a notice with its advice.
func (s *shop) problems(console string) (all []apitypes.Notice) {
	s.t.Helper()
	page := s.firstPage(console)
	for _, q := range page.Queues {
		for _, n := range q.Problems {
			all = append(all, *n)
		}
	}
	for _, n := range page.TopicNotices {
		all = append(all, n.Notice)
	}
	if page.ServerNotice != nil && !page.ServerNotice.Informational {
		all = append(all, *page.ServerNotice)
	}
	for _, c := range s.failingCalls(console) {
		all = append(all, apitypes.Notice{Code: diagnose.CallFailing, Text: c.Advice})
	}
	return all
}

// notice returns the first of the problems, or zero if there is none.
func (s *shop) notice(console string) apitypes.Notice {
	s.t.Helper()
	return append(s.problems(console), apitypes.Notice{})[0]
}

func (s *shop) failingCalls(console string) []apitypes.FailingCall {
	s.t.Helper()
	if failing := s.firstPage(console).FailingCalls; failing != nil {
		return failing.Calls
	}
	return nil
}

// repeat makes the calls often and long enough that their failures are listed.
func (s *shop) repeat(calls func()) {
	for range 3 {
		calls()
		s.advance(10 * time.Second)
	}
}

// playUntil repeats the application's traffic until pick finds a cause in a notification. The
// cause is the server itself if ofServer is true, and otherwise anything else.
func (s *shop) playUntil(traffic func(*shop), ofServer bool, pick func(alarm.Notification) []alarm.Cause) alarm.Cause {
	s.t.Helper()
	for range 60 {
		traffic(s)
		s.advance(20 * time.Second)
		if ofServer { // the server watches itself in real time
			select {
			case n := <-s.notified:
				s.notified <- n
			case <-time.After(200 * time.Millisecond):
			}
		}
		for len(s.notified) > 0 {
			for _, c := range pick(<-s.notified) {
				if (c.Kind == alarm.KindServer) == ofServer {
					return c
				}
			}
		}
	}
	s.t.Fatalf("no notification in 20 minutes; the problems are %+v", s.problems(s.console))
	return alarm.Cause{}
}
