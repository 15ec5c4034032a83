package api_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"queues/engine"
	"queues/engine/monitor/diagnose"
)

const manageActions = "sqs:GetQueueAttributes@pushed sqs:SetQueueAttributes@pushed sqs:ReceiveMessage@pushed sqs:DeleteMessage@pushed"

const seeing = "sns:GetTopicAttributes@t sns:ListSubscriptionsByTopic@t"

const moving = "queue:Operate sqs:GetQueueAttributes@moved sqs:SetQueueAttributes@moved"

// matrix has a request for each operation and the least that it needs. In the request
// ID is a visible message of q, HELD one in flight, HANDLE its receipt handle, TASK a running task, and
// SUB a subscription of the topic t.
var matrix = map[string]struct {
	request string
	needs   string
}{
	"getOpenAPI":         {"GET /openapi.yaml", ""},
	"createSession":      {"POST /session", ""},
	"deleteSession":      {"DELETE /session", ""},
	"listIssuers":        {"GET /session/issuers", ""},
	"startSignIn":        {`POST /session/start {"issuer":"none"}`, ""},
	"finishSignIn":       {`POST /session/finish {"issuer":"none","code":"c","state":"s"}`, ""},
	"getServer":          {"GET /server", ""},
	"getChanges":         {"GET /changes", "sqs:ListQueues"},
	"listQueues":         {"GET /queues", "sqs:ListQueues"},
	"listDeadLetters":    {"GET /dead-letters", "sqs:ListQueues"},
	"getTopology":        {"GET /topology", "sqs:ListQueues"},
	"createQueue":        {`POST /queues {"name":"new","tags":{"a":"b"}}`, "sqs:CreateQueue@new sqs:TagQueue@new"},
	"getQueue":           {"GET /queues/q", "sqs:GetQueueAttributes@q"},
	"updateQueue":        {`PATCH /queues/q {"paused":true,"tags":{"a":"b","c":null}}`, "sqs:GetQueueAttributes@q queue:Pause@q sqs:TagQueue@q sqs:UntagQueue@q"},
	"deleteQueue":        {"DELETE /queues/q?confirm=q&accept=messages", "sqs:DeleteQueue@q"},
	"purgeQueue":         {`POST /queues/q/purge {"confirm":"q","accept":["messages"]}`, "sqs:PurgeQueue@q sqs:GetQueueAttributes@q"},
	"dismissNotice":      {`POST /queues/unread/dismiss {"code":"no_consumer"}`, "queue:Pause@unread sqs:GetQueueAttributes@unread"},
	"sendMessages":       {`POST /queues/q/messages {"messages":[{"body":"m"}]}`, "sqs:SendMessage@q"},
	"receiveMessage":     {"POST /queues/q/receive", "sqs:ReceiveMessage@q"},
	"acknowledge":        {`POST /queues/q/acknowledge {"receiptHandles":["HANDLE"]}`, "sqs:DeleteMessage@q"},
	"listMessages":       {"GET /queues/q/messages", "sqs:GetQueueAttributes@q"},
	"tailMessages":       {"GET /queues/q/tail", "sqs:GetQueueAttributes@q"},
	"getMessage":         {"GET /queues/q/messages/ID", "sqs:GetQueueAttributes@q"},
	"listRecent":         {"GET /recent", "sqs:ListQueues"},
	"searchQueues":       {"GET /messages?find=private", "sqs:ListQueues"},
	"exportQueues":       {"GET /messages.jsonl", "sqs:ListQueues"},
	"listRecentOfQueue":  {"GET /queues/q/recent", "queue:Peek@q"},
	"getShared":          {"GET /queues/q/shared?find=s", "queue:Peek@q"},
	"sendBytes":          {"POST /queues/q/messages.bytes m", "sqs:SendMessage@q"},
	"loadMessages":       {`POST /load?queue=q {"body":"private"}`, "sqs:SendMessage@q"},
	"getMessageBody":     {"GET /queues/q/messages/ID/body", "queue:Peek@q"},
	"exportMessages":     {"GET /queues/q/messages.jsonl", "queue:Peek@q"},
	"deleteMessage":      {"DELETE /queues/q/messages/ID", "queue:Edit@q"},
	"releaseMessage":     {"POST /queues/q/messages/HELD/release", "queue:Edit@q"},
	"deadLetterMessage":  {"POST /queues/q/messages/ID/dead-letter", "queue:Edit@q sqs:SendMessage@dlq"},
	"redriveMessage":     {`POST /queues/q/messages/ID/redrive {"destination":"dlq","message":{"body":"m"}}`, "queue:Edit@q sqs:SendMessage@dlq"},
	"redriveMessages":    {`POST /queues/q/redrive {"sequences":["ID"],"destination":"dlq"}`, "queue:Edit@q queue:Peek@q sqs:SendMessage@dlq"},
	"deleteMessages":     {`POST /queues/q/delete {"sequences":["ID"],"confirm":"q","accept":["messages"]}`, "queue:Edit@q sqs:GetQueueAttributes@q"},
	"eraseMessages":      {`POST /erase {"queues":"q","where":["a=b"],"dryRun":true}`, "sqs:GetQueueAttributes@q"},
	"listConsumers":      {"GET /consumers", "sqs:ListQueues"},
	"getConsumer":        {"GET /queues/pushed/consumers/subscription", "sqs:GetQueueAttributes@pushed"},
	"pauseConsumer":      {"POST /queues/pushed/consumers/subscription/pause", "sqs:GetQueueAttributes@pushed queue:Pause@pushed"},
	"resumeRestored":     {"POST /consumers/resume-restored {}", "queue:Operate"},
	"resumeConsumer":     {"POST /queues/pushed/consumers/subscription/resume", "sqs:GetQueueAttributes@pushed queue:Pause@pushed sqs:ReceiveMessage@pushed sqs:DeleteMessage@pushed"},
	"testConsumer":       {"POST /queues/pushed/consumers/subscription/test", manageActions},
	"createSubscription": {`POST /queues/pushed/subscription {"endpoint":"https://example.com/answered"}`, manageActions},
	"updateSubscription": {`PATCH /queues/pushed/subscription {"batchSize":1}`, manageActions},
	"deleteSubscription": {"DELETE /queues/pushed/subscription", "sqs:SetQueueAttributes@pushed"},
	"rotateSecret":       {"POST /queues/pushed/subscription/rotate-secret", manageActions},
	"putWorker":          {"PUT /workers/new " + joinQ, working},
	"nextBatch":          {"POST /workers/w/next", working},
	"answerBatch":        {`POST /workers/w/answer {"batch":"lost","result":"answered"}`, working},
	"deleteWorker":       {"DELETE /workers/w", ""},
	"listTasks":          {"GET /tasks", ""},
	"getTask":            {"GET /tasks/TASK", "sqs:GetQueueAttributes@long"},
	"cancelTask":         {"POST /tasks/TASK/cancel", "queue:Edit@long"},
	"exportFile":         {"GET /file", "sqs:ListQueues sqs:GetQueueAttributes sqs:ListQueueTags"},
	"applyFile":          {`POST /file {"name":"f","text":"{\"queues\":{\"q\":{\"tags\":{\"a\":1}}}}"}`, "sqs:GetQueueAttributes@q sqs:ListQueueTags@q sqs:SetQueueAttributes@q sqs:TagQueue@q"},
	"rewrap":             {"POST /rewrap {}", "queue:Operate"},
	"listKeys":           {"GET /keys", "queue:Operate"},
	"rotateHandles":      {"POST /rotate-handles {}", "queue:Operate"},
	"listCalls":          {"GET /calls", "queue:Operate"},

	"listTopics":           {"GET /topics", "sns:ListTopics"},
	"createTopic":          {`POST /topics {"name":"t"}`, "sns:CreateTopic@t " + seeing},
	"getTopic":             {"GET /topics/t", seeing},
	"deleteTopic":          {"DELETE /topics/t?confirm=t&accept=hidden", "sns:DeleteTopic@t"},
	"publish":              {`POST /topics/t/messages {"body":"private"}`, "sns:Publish@t"},
	"explainMessage":       {`POST /topics/t/explain {"body":"m"}`, seeing},
	"listRecentMessages":   {"GET /topics/t/messages", "queue:Peek@t " + seeing},
	"dismissServerNotice":  {`POST /server/dismiss {"code":"replication"}`, "queue:Operate"},
	"dismissTopicNotice":   {"POST /topics/t/dismiss {}", "queue:Pause@t " + seeing},
	"subscribeQueue":       {`POST /topics/t/subscriptions {"queue":"q"}`, "sns:Subscribe@t sqs:SetQueueAttributes@q " + seeing},
	"unsubscribeFromTopic": {"DELETE /topics/t/subscriptions/SUB", "sns:Unsubscribe@t " + seeing},

	"getHistory":              {"GET /queues/q/history", "sqs:GetQueueAttributes@q"},
	"listAlarms":              {"GET /alarms", "sqs:ListQueues"},
	"createAlarm":             {`PUT /alarms/b {"notices":"all"}`, "queue:Operate"},
	"updateAlarm":             {`PATCH /alarms/a {"forSeconds":60}`, "queue:Operate"},
	"deleteAlarm":             {"DELETE /alarms/a", "queue:Operate"},
	"silenceAlarm":            {`PUT /alarms/a/silence {"forSeconds":60}`, "queue:Pause"},
	"unsilenceAlarm":          {"DELETE /alarms/a/silence", "queue:Pause"},
	"createChannel":           {`PUT /channels/d {"url":"https://example.com/private"}`, "queue:Operate"},
	"updateChannel":           {`PATCH /channels/c {"url":"https://example.com/private"}`, "queue:Operate"},
	"deleteChannel":           {"DELETE /channels/c", "queue:Operate"},
	"testChannel":             {"POST /channels/c/test", "queue:Operate"},
	"updateTopic":             {`PATCH /topics/t {"attributes":{"DisplayName":"d"},"tags":{"a":"b","c":null}}`, "sns:SetTopicAttributes@t sns:TagResource@t sns:UntagResource@t " + seeing},
	"updateTopicSubscription": {`PATCH /topics/t/subscriptions/SUB {"raw":true}`, "sns:SetSubscriptionAttributes@t " + seeing},
	"explainQueuePolicy":      {`POST /queues/q/policy/explain {"who":"anonymous","action":"SendMessage"}`, "queue:Operate sqs:GetQueueAttributes@q"},
	"explainTopicPolicy":      {`POST /topics/t/policy/explain {"who":"anonymous","action":"Publish"}`, "queue:Operate sns:GetTopicAttributes@t"},

	"createBackup": {"POST /backup", "queue:Operate"},
	"getPolicy":    {"GET /policy?arn=a", "queue:Operate"},

	"getMigration":   {"GET /migration", "sqs:ListQueues"},
	"attachAccount":  {"PUT /migration/account?" + inAttachable + " {}", "queue:Operate sqs:ListQueues"},
	"detachAccount":  {"DELETE /migration/account?force=true&accept=topic:news&accept=queues_in_proxy", "queue:Operate"},
	"checkAccount":   {"POST /migration/account/check {}", "queue:Operate"},
	"resumeAccount":  {"POST /migration/account/resume {}", "queue:Operate"},
	"switchTopic":    {"POST /topics/news/upstream/switch?" + inAttachable + ` {"to":"local"}`, "queue:Operate sns:SetTopicAttributes@news"},
	"getUpstream":    {"GET /queues/moved/upstream", "sqs:GetQueueAttributes@moved"},
	"putUpstream":    {`PUT /queues/moved/upstream {"url":"` + upstreamURL + `moved","profile":"other"}`, moving},
	"deleteUpstream": {"DELETE /queues/moved/upstream?force=true&accept=upstream_messages", "queue:Operate sqs:SetQueueAttributes@moved"},
	"switchUpstream": {`POST /queues/moved/upstream/switch {"to":"local","accept":["consumers"]}`, moving},
	"checkUpstream":  {"POST /queues/moved/upstream/check {}", moving},
	"returnMessages": {"POST /queues/moved/upstream/return {}", moving + " queue:Peek@moved queue:Edit@moved"},
	"resumeUpstream": {"POST /queues/moved/upstream/resume {}", moving},
}

func TestPermissionMatrix(t *testing.T) {
	t.Parallel()
	if diff := cmp.Diff(contract.Operations(), slices.Sorted(maps.Keys(matrix))); diff != "" {
		t.Fatalf("each operation needs a row (-want +got):\n%s", diff)
	}
	for id, row := range matrix {
		t.Run(id, func(t *testing.T) {
			t.Parallel()
			options := withFiles
			if id == "dismissServerNotice" {
				options = withDurability(&engine.Durability{Asynchronous: true}, new([]diagnose.Code))
			}
			e := setup{keys: true, api: options}.start(t)
			if id == "dismissNotice" {
				e.create("unread")
				e.send("unread", "m")
				e.clock.Advance(time.Hour)
			}

			e.create("dlq")
			e.create("q", redrive("dlq", 5))
			sent := e.send("q", `{"a":"private"}`, `{"a":"private"}`)
			task := ""
			held := e.receive("q", 1)[0]
			if strings.Contains(row.request, "TASK") {
				e.create("long")
				e.sendMany("long", 101)
				task = e.as("*").do("POST", "/api/queues/long/redrive", `{"all":true,"destination":"dlq","maxMessagesPerSecond":1}`).wantStatus(200).at("task.id")
			}

			e.create("pushed")
			if id != "createSubscription" {
				e.subscribe("pushed", "answered")
			}
			if strings.Contains(row.request, "/workers/w") { // its window keeps the messages where they are
				e.as("*").do("PUT", "/api/workers/w", `{"name":"q","format":"queues","batchTimeoutSeconds":300}`).wantStatus(200)
			}
			if strings.Contains(row.request, "/upstream") {
				e.as("*", "queue:Operate").createWithUpstream("moved")
			}
			if strings.HasSuffix(id, "Account") || id == "switchTopic" {
				e.as("*", "queue:Operate").attachAccount()
			}
			if strings.Contains(id, "Alarm") || strings.Contains(id, "Channel") {
				e.as("queue:Operate").do("PUT", "/api/alarms/a", `{"notices":"all"}`).wantStatus(200)
				e.as("queue:Operate").do("PUT", "/api/channels/c", `{"url":"https://example.com/private"}`).wantStatus(200)
			}
			sub := ""
			if strings.Contains(row.request, "/topics/t") {
				sub = e.as("*").topic("t", `"queue":"missing"`).at("subscriptions.0.id")
				e.as("*").publish("t", `"body":"private"`)
			}

			filled := strings.NewReplacer("SUB", sub, "HANDLE", held.Handle, "HELD", fmt.Sprint(sent[0].Sequence), "ID", fmt.Sprint(sent[1].Sequence), "TASK", task).Replace(row.request)
			parts := append(strings.Fields(filled), "")
			needs := strings.Fields(row.needs)
			method := parts[0]
			path := "/api" + parts[1]
			body := parts[2]

			e.do(method, path, body, "Authorization", "Bearer wrong").wantError(401, "unauthenticated")
			e.as("*", "queue:Operate").do(method, path, body, "Sec-Fetch-Site", "same-site").wantError(403, "access_denied")
			if strings.HasSuffix(id, "SignIn") { // no permission replaces a provider
				e.as("*", "queue:Operate").do(method, path, body).wantError(400, "invalid_request")
				return
			}

			if !strings.HasPrefix(path, "/api/session") {
				remote := e.request(method, path, body)
				remote.RemoteAddr = "10.0.0.7:50000"
				e.serve(remote).wantError(401, "unauthenticated")
				e.do(method, path, body).wantError(401, "unauthenticated")
			}

			refusal := 403
			if id == "getTask" { // a denial would name the task's queue
				refusal = 404
			}
			for i := range needs {
				e.as(slices.Concat(needs[:i], needs[i+1:], []string{"*@other"})...).do(method, path, body).wantStatus(refusal)
			}
			e.asOperator().get("/api/queues/q").wantFields("visible", 1, "inFlight", 1, "paused", false, "tags", "map[]")

			got := e.as(needs...).do(method, path, body)
			if id == "answerBatch" { // an unknown batch is looked up only after the permissions are checked
				got.wantError(404, "batch_not_found")
			} else if got.Code/100 != 2 {
				t.Errorf("%s with the permissions %v = %d %s, want success", got.call, needs, got.Code, got.Body)
			}
			shown := got.Body.String()
			mayRead := strings.Contains(row.needs, "Peek") || id == "receiveMessage"
			if strings.Contains(e.log.String(), "private") || strings.Contains(shown, "private") && !mayRead {
				t.Errorf("%s = %.500s, want a message body only with permission to read, and none in the log:\n%s", got.call, shown, e.log)
			}
		})
	}
}

func TestListsShowOnlyWhatTheCallerMaySee(t *testing.T) {
	t.Parallel()
	e := setup{keys: true}.start(t)
	e.create("dlq")
	e.create("mine", redrive("dlq", 1))
	e.create("theirs", redrive("dlq", 1))
	e.sendDeadLetters("theirs", 2)
	e.as("*").do("PATCH", "/api/queues/mine", `{"tags":{"a":"b"}}`).wantStatus(200)

	mine := e.as("sqs:ListQueues", "sqs:GetQueueAttributes@mine", "sqs:SendMessage@mine")
	mine.get("/api/queues").wantFields("queues.*.name", "[mine]", "summary.all", 1, "summary.deadLetters", 0, "queues.0.deadLetters.count", nil, "can.send", true)
	mine.get("/api/queues/mine").wantFields("tags", "map[]", "history.dead", nil, "can.bodies", false, "can.hint",
		"To do more, you need a policy that allows queue:Peek, queue:Edit, sqs:CreateQueue, sqs:SetQueueAttributes, sqs:PurgeQueue, sqs:DeleteQueue, queue:Pause.")
	mine.get("/api/topology").wantFields("queues.*.name", "[mine]", "faults", "[]")
	for _, path := range []string{"/api/queues/theirs", "/api/queues/none", "/api/changes?queue=theirs"} {
		mine.do("GET", path, nil).wantError(403, "access_denied")
	}
	e.as("sqs:ListQueues", "sqs:*@mine", "sqs:*@dlq").get("/api/dead-letters").wantFields("queues.0.sources", "[mine]")
	e.as("sqs:GetQueueAttributes").get("/api/changes?view=summary").wantFields("summary.all", 0)
	e.as("queue:Peek").get("/api/server").wantFields("keys", true, "can.bodies", true, "can.send", false, "can.edit", false)
}

func TestOtherAccountsAreForOperators(t *testing.T) {
	t.Parallel()
	e := setup{keys: true}.start(t)
	const theirs = "/api/queues?in=us-east-1,111111111111"
	e.as("*").do("GET", theirs, nil).wantError(403, "access_denied")
	e.as("queue:Operate", "sqs:ListQueues").do("POST", theirs, `{"name":"q"}`).wantError(403, "access_denied")
	operator := e.as("queue:Operate", "sqs:*")
	operator.do("POST", theirs, `{"name":"q"}`).wantStatus(201)
	operator.get(theirs).wantFields("total", 1)
	operator.get("/api/server").wantFields("namespaces.*.account", "[000000000000 111111111111]", "can.operate", true)
	e.as("*").get("/api/server").wantFields("namespaces.#", 1, "can.operate", false, "who", "arn:aws:iam::000000000000:user/jordan")
}
