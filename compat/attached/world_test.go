package attached_test

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"queues/compat"
	"queues/compat/attached"
	"queues/compat/attached/attachedtest"
	"queues/compat/topics"
	"queues/engine"
	"queues/engine/auth"
	"queues/engine/auth/keyring"
	"queues/engine/auth/policy"
	"queues/engine/enginetest"
	"queues/engine/store/storetest"
	"queues/engine/topic"
	"queues/engine/upstream"
	"queues/engine/upstream/upstreamtest"
	"queues/protocol"
	"queues/protocol/sns"
	"queues/protocol/sqs"
)

var (
	home     = upstreamtest.Home
	address  = upstream.AccountAddress{ID: home.Account, Region: home.Region}
	operator = engine.Principal{Account: home.Account, ID: "operator", Identity: auth.Server{}}
	errDown  = &engine.Error{Code: engine.UpstreamFailed, Text: "the upstream cannot be reached"}
)

// The JSON of these tests uses single quotes, and
// abbreviations for the start of ARNs.
var expand = strings.NewReplacer("'", `"`, "$Q", "arn:aws:sqs:eu-west-1:111111111111", "$T", "arn:aws:sns:eu-west-1:111111111111").Replace

const (
	admitsTopics = `'Policy':'{\'Statement\':[{\'Sid\':\'sns\',\'Effect\':\'Allow\',\'Principal\':{\'Service\':\'sns.amazonaws.com\'},` +
		`\'Action\':\'sqs:SendMessage\',\'Resource\':\'*\',\'Condition\':{\'StringEquals\':{\'aws:SourceAccount\':\'111111111111\'}}}]}'`
	publicPolicy  = `{\'Statement\':[{\'Effect\':\'Allow\',\'Principal\':\'*\',\'Action\':\'*\',\'Resource\':\'*\'}]}`
	redriveToDead = `'RedrivePolicy':'{\'deadLetterTargetArn\':\'$Q:dead\',\'maxReceiveCount\':3}'`
)

// world is an AWS account and a server with access keys, in the virtual time of a bubble. AWS has
// the queues jobs and dead, and the topic news, to which jobs is subscribed.
type world struct {
	*testing.T
	*node
	messages *upstreamtest.Server
	aws      *attachedtest.AWS
	// direct calls AWS without the server.
	direct client
	// subscription is the ARN of the subscription of jobs.
	subscription string

	model *storetest.Model
	// options, forbidden and hasConsumer apply to new nodes.
	options     engine.Options
	forbidden   string
	hasConsumer func(engine.QueueName) bool
	// principals stand for the keys file in a check.
	principals []*keyring.Principal
}

type node struct {
	*attached.Service
	engine    *engine.Engine
	topics    *topic.Service
	upstreams *upstream.Service
	// app has every permission.
	app client
}

// inWorld runs a test that starts its own nodes.
func inWorld(t *testing.T, test func(*world)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		clock := engine.NewSystemClock()
		w := &world{T: t, messages: upstreamtest.NewServer(t, clock), model: storetest.NewModel(clock, func([]engine.Report) {})}
		w.options = engine.Options{Clock: clock, Authorizer: auth.New(slog.New(slog.DiscardHandler))}
		w.messages.Start()
		w.aws = attachedtest.New(t, w.messages.Engine, home)
		w.direct = client{t: t, do: w.aws.Direct}

		w.direct.must("sqs:CreateQueue {'QueueName':'dead'}")
		w.direct.must("sqs:CreateQueue {'QueueName':'jobs','tags':{'team':'a'},'Attributes':{'VisibilityTimeout':'45'," + admitsTopics + "," + redriveToDead + "}}")
		w.direct.must("sns:CreateTopic {'Name':'news'}")
		w.subscription = w.direct.subscribe("news", "jobs")

		test(w)
	})
}

// withAccount runs a test with one node that has attached the account.
func withAccount(t *testing.T, test func(*world)) {
	inWorld(t, func(w *world) {
		w.attach()
		test(w)
	})
}

func (w *world) attach() {
	w.Helper()
	w.node = w.start()
	w.must(w.Attach(w.Context(), operator, address))
	w.wantOnlyReads()
}

func (w *world) start() *node {
	options := w.options
	if options.Encrypts == nil { // the key file has only the default key
		options.Encrypts = func(q *engine.Queue) (bool, error) { return q.Extra[engine.ExtraKey] == "", nil }
	}
	parts := enginetest.New(w, enginetest.Options{Model: w.model, Engine: options})
	n := &node{engine: parts.Engine, topics: attachedtest.NewTopics(w, parts.Engine)}
	isOperator := func(_ context.Context, who engine.Principal) bool { return who.ID == operator.ID }
	n.upstreams = upstream.New(n.engine, upstream.Options{
		Connect:               w.messages.Connect,
		IsOperator:            isOperator,
		Log:                   parts.Log,
		Topics:                n.topics.DeliveringTo,
		HasConsumer:           w.hasConsumer,
		TopicDeadLetterQueues: n.topics.DeadLetterQueues,
		Home:                  home,
	})
	w.Cleanup(n.upstreams.Close)

	var err error
	n.Service, err = attached.New(w.Context(), attached.Options{
		Engine:     n.engine,
		Topics:     n.topics,
		SNS:        topics.New(n.topics, topics.Options{HasAuthorizer: true}),
		Upstreams:  n.upstreams,
		Connect:    w.aws.Connect,
		IsOperator: isOperator,
		Log:        parts.Log,
		Home:       home,
		Forbidden:  w.forbidden,
		Principals: func() []*keyring.Principal { return w.principals },
		Accounts:   func() policy.Accounts { return nil },
	})
	w.must(err)

	n.app = n.client(w.T, w.user(`{'Effect':'Allow','Action':'*','Resource':'*'}`))
	n.engine.Start()
	n.upstreams.Start()
	return n
}

// user returns a caller whose identity policy has the statements.
func (w *world) user(statements string) compat.Caller {
	who, _ := policy.ParsePrincipal("arn:aws:iam::" + home.Account + ":user/app")
	compiled, err := policy.CompileIdentity(expand(`{'Version':'2012-10-17','Statement':[` + statements + `]}`))
	w.must(err)
	identity := &auth.Identity{Who: who, Policies: []*policy.Policy{compiled}}
	return compat.Caller{Account: home.Account, Region: home.Region, BaseURL: "http://queues", Identity: identity}
}

func (n *node) client(t *testing.T, c compat.Caller) client {
	return client{
		t: t,
		do: func(ctx context.Context, service *protocol.Service, call protocol.Call) (any, error) {
			var result compat.Result
			var err *protocol.Error
			if service == sns.Service {
				result, err = n.SNS().Do(ctx, topics.Caller{Caller: c, Unsigned: c.Identity == nil}, call)
			} else {
				result, err = n.SQS().Do(ctx, c, call)
			}
			if err != nil {
				return nil, err
			}
			return result.Output, nil
		},
	}
}

func (w *world) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

func (w *world) wantText(got any, want string) {
	w.Helper()
	if !strings.Contains(fmt.Sprint(got), want) {
		w.Errorf("got %v, want it to contain %q", got, want)
	}
}

func (w *world) wantNoProblems() {
	w.Helper()
	if problems := w.Problems(); problems != nil {
		w.Errorf("got the problems %q, want none", problems)
	}
}

// wantCalls checks the calls to AWS since the last check, other than message calls.
func (w *world) wantCalls(want ...protocol.Operation) {
	w.Helper()
	var got []protocol.Operation
	for _, call := range w.aws.TakeCalls() {
		got = append(got, call.Operation)
	}
	if !slices.Equal(got, want) {
		w.Errorf("got the calls %v to AWS, want %v", got, want)
	}
}

func (w *world) wantOnlyReads() {
	w.Helper()
	for _, call := range w.aws.TakeCalls() {
		if !isRead(call) {
			w.Errorf("got the call %s to AWS, want only reads", call.Operation)
		}
	}
}

func isRead(call protocol.Call) bool {
	return strings.HasPrefix(string(call.Operation), "Get") || strings.HasPrefix(string(call.Operation), "List")
}

// fail makes AWS reject the operations, or every operation if none is given.
func (w *world) fail(err error, operations ...protocol.Operation) {
	w.aws.SetHook(func(call protocol.Call, _ bool) error {
		if operations == nil || slices.Contains(operations, call.Operation) {
			return err
		}
		return nil
	})
}

// awaitSync waits for a periodic sync that no recent change restricts.
func (w *world) awaitSync() { time.Sleep(150 * time.Second) }

func (w *world) switchQueue(name string, to upstream.Stage) error {
	_, err := w.SwitchQueue(w.Context(), operator, engine.QueueName{Namespace: home, Name: name}, upstream.SwitchParams{To: to})
	return err
}

func (w *world) switchTopic(name string, to upstream.Stage) error {
	_, err := w.SwitchTopic(w.Context(), operator, topic.Name{Namespace: home, Name: name}, upstream.SwitchParams{To: to})
	return err
}

// acceptRemovals repeats the switch of a queue or topic that is in the given stage, and accepts what AWS has removed.
func (w *world) acceptRemovals(kind upstream.ResourceType, name string, stage upstream.Stage) (err error) {
	full := engine.QueueName{Namespace: home, Name: name}
	p := upstream.SwitchParams{To: stage, AcceptRemovals: name}
	if kind == upstream.TopicResource {
		_, err = w.SwitchTopic(w.Context(), operator, topic.Name(full), p)
	} else {
		_, err = w.SwitchQueue(w.Context(), operator, full, p)
	}
	return err
}

// goLocal switches jobs, dead and news to local.
func (w *world) goLocal() {
	w.Helper()
	w.must(w.switchQueue("jobs", upstream.Local))
	w.must(w.switchQueue("dead", upstream.Local))
	w.must(w.switchTopic("news", upstream.Local))
	w.aws.TakeCalls()
}

func (w *world) status() attached.Status {
	w.Helper()
	status, err := w.Status(w.Context(), home)
	w.must(err)
	return status
}

// client makes calls that are written as "sqs:Action {JSON}".
type client struct {
	t  *testing.T
	do func(context.Context, *protocol.Service, protocol.Call) (any, error)
}

// call returns the output as JSON, or the status, code and message of an error.
func (c client) call(text string) (response string, ok bool) {
	c.t.Helper()
	action, input, _ := strings.Cut(text, " ")
	service := sqs.Service
	if strings.HasPrefix(action, "sns:") {
		service = sns.Service
	}
	call := protocol.Call{Operation: protocol.Operation(action[len("sqs:"):])}
	call.Input = service.NewInput(call.Operation)
	if err := json.Unmarshal([]byte(expand(input)), call.Input); err != nil {
		c.t.Fatalf("decoding the input of %s: %v", text, err)
	}

	output, err := c.do(c.t.Context(), service, call)
	if err != nil {
		e := compat.WireError(err)
		return fmt.Sprintf("%d %s %s", e.Kind.Status, e.Kind.Shape, e.Message), false
	}
	data, _ := json.Marshal(output)
	return string(data), true
}

// must makes a call that succeeds, and whose output contains each of want. A leading "!" negates.
func (c client) must(text string, want ...string) string {
	c.t.Helper()
	return c.wantResponse(true, text, want)
}

func (c client) wantError(text string, want ...string) {
	c.t.Helper()
	c.wantResponse(false, text, want)
}

func (c client) wantResponse(wantOK bool, text string, want []string) string {
	c.t.Helper()
	response, ok := c.call(text)
	if wantOK && !ok {
		c.t.Fatalf("%s = %s, want success", text, response)
	}
	if !wantOK && ok {
		c.t.Fatalf("%s = %s, want an error", text, response)
	}
	for _, part := range want {
		positive, isNegated := strings.CutPrefix(expand(part), "!")
		if strings.Contains(response, positive) == isNegated {
			c.t.Errorf("%s: got %s, want %s", text, response, part)
		}
	}
	return response
}

// member returns a string member of a response.
func member(response, name string) string {
	_, rest, _ := strings.Cut(response, `"`+name+`":"`)
	value, _, _ := strings.Cut(rest, `"`)
	return value
}

func (c client) subscribe(topic, queue string) (arn string) {
	c.t.Helper()
	call := "sns:Subscribe {'TopicArn':'$T:" + topic + "','Protocol':'sqs','Endpoint':'$Q:" + queue + "','Attributes':{'RawMessageDelivery':'true'}}"
	return member(c.must(call), "SubscriptionArn")
}

func (c client) wantAttributes(queue string, want ...string) {
	c.t.Helper()
	c.must("sqs:GetQueueAttributes {'QueueUrl':'"+queue+"','AttributeNames':['All']}", want...)
}

// wantMessages consumes a queue until it is empty, and compares the bodies in order.
func (c client) wantMessages(queue string, want ...string) {
	c.t.Helper()
	var got []string
	for {
		response := c.must("sqs:ReceiveMessage {'QueueUrl':'" + queue + "','WaitTimeSeconds':1}")
		if member(response, "Body") == "" {
			break
		}
		got = append(got, member(response, "Body"))
		c.must("sqs:DeleteMessage {'QueueUrl':'" + queue + "','ReceiptHandle':'" + member(response, "ReceiptHandle") + "'}")
	}
	if !slices.Equal(got, want) {
		c.t.Errorf("got the messages %q in %s, want %q", got, queue, want)
	}
}

func send(queue, body string) string {
	return "sqs:SendMessage {'QueueUrl':'" + queue + "','MessageBody':'" + body + "'}"
}

func publish(body string) string {
	return "sns:Publish {'TopicArn':'$T:news','Message':'" + body + "'}"
}

func setOnJobs(attributes string) string {
	return "sqs:SetQueueAttributes {'QueueUrl':'jobs','Attributes':{" + attributes + "}}"
}
