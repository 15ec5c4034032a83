package api

import (
	_ "embed"
	"io"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"

	"go.yaml.in/yaml/v4"

	"queues/gateway/internal/jsonapi"
)

// handler implements an operation. It returns the value to send as JSON, or nil for status 204.
type handler func(*request) (any, error)

// forOperators wraps a handler or a planner so that it requires queue:Operate.
func forOperators[T any](serve func(*request) (T, error)) func(*request) (T, error) {
	return func(r *request) (none T, _ error) {
		if err := r.requireOperator(); err != nil {
			return none, err
		}
		return serve(r)
	}
}

// actions has the planner of each write that has a dry run, by operationId.
var actions = map[string]planner{
	// The server.
	"rotateHandles": forOperators(rotateHandles),

	// Queues.
	"createQueue":         createQueue,
	"updateQueue":         updateQueue,
	"deleteQueue":         deleteQueue,
	"purgeQueue":          purgeQueue,
	"dismissNotice":       dismissNotice,
	"dismissServerNotice": forOperators(dismissServerNotice),

	// Messages and tasks.
	"redriveMessages":   redriveMessages,
	"deleteMessages":    deleteMessages,
	"cancelTask":        cancelTask,
	"deleteMessage":     deleteMessage,
	"releaseMessage":    releaseMessage,
	"deadLetterMessage": deadLetterMessage,
	"redriveMessage":    redriveMessage,

	// Push subscriptions and functions.

	// Topics.
	"createTopic":             createTopic,
	"updateTopic":             updateTopic,
	"deleteTopic":             deleteTopic,
	"dismissTopicNotice":      dismissTopicNotice,
	"subscribeQueue":          subscribeQueue,
	"updateTopicSubscription": updateTopicSubscription,
	"unsubscribeFromTopic":    unsubscribeFromTopic,

	// Configuration files.

	// Migrations.

	// Alarms and their channels.
	"createAlarm":    forOperators(createAlarm),
	"updateAlarm":    forOperators(updateAlarm),
	"deleteAlarm":    forOperators(deleteAlarm),
	"silenceAlarm":   silenceAlarm,
	"unsilenceAlarm": unsilenceAlarm,
	"createChannel":  forOperators(createChannel),
	"updateChannel":  forOperators(updateChannel),
	"deleteChannel":  forOperators(deleteChannel),
}

// handlers has a handler for each other operationId except sessions, createBackup and getPolicy,
// which the admin port serves.
var handlers = map[string]handler{
	// The server and its queues.
	"getOpenAPI":      getOpenAPI,
	"getServer":       getServer,
	"getChanges":      getChanges,
	"listQueues":      listQueues,
	"getQueue":        getQueue,
	"getHistory":      getHistory,
	"listDeadLetters": listDeadLetters,
	"getTopology":     getTopology,
	"applyFile":       applyFile,
	"exportFile":      exportFile,
	"rewrap":          forOperators(rewrap),
	"listKeys":        forOperators(listKeys),

	// One message, sends and receives.
	"getMessage":     getMessage,
	"getMessageBody": getMessageBody,
	"sendMessages":   sendMessages,
	"sendBytes":      sendBytes,
	"loadMessages":   loadMessages,
	"receiveMessage": receiveMessage,
	"acknowledge":    acknowledge,
	"tailMessages":   tailMessages,

	// Push subscriptions and functions.
	"listConsumers":      listConsumers,
	"getConsumer":        getConsumer,
	"pauseConsumer":      pauseConsumer,
	"resumeConsumer":     resumeConsumer,
	"resumeRestored":     forOperators(resumeRestored),
	"testConsumer":       testConsumer,
	"createSubscription": createSubscription,
	"updateSubscription": updateSubscription,
	"deleteSubscription": deleteSubscription,
	"rotateSecret":       rotateSecret,

	// Topics.
	"listTopics":         listTopics,
	"getTopic":           getTopic,
	"publish":            publish,
	"explainMessage":     explainMessage,
	"listRecentMessages": listRecentMessages,

	// Policies.
	"explainQueuePolicy": explainQueuePolicy,
	"explainTopicPolicy": explainTopicPolicy,

	// Migrations.
	"getMigration":   getMigration,
	"attachAccount":  forOperators(attachAccount),
	"detachAccount":  forOperators(detachAccount),
	"resumeAccount":  forOperators(withDenialRemedy(resumeAccount)),
	"checkAccount":   forOperators(checkAccount),
	"switchTopic":    forOperators(withDenialRemedy(switchTopic)),
	"getUpstream":    withDenialRemedy(getUpstream),
	"putUpstream":    putUpstream,
	"deleteUpstream": withDenialRemedy(deleteUpstream),
	"switchUpstream": withDenialRemedy(switchUpstream),
	"checkUpstream":  withDenialRemedy(checkUpstream),
	"resumeUpstream": withDenialRemedy(resumeUpstream),
	"returnMessages": withDenialRemedy(returnMessages),

	// Alarms and their channels.
	"listAlarms":  listAlarms,
	"testChannel": forOperators(testChannel),

	// Workers.
	"putWorker":    putWorker,
	"deleteWorker": deleteWorker,
	"nextBatch":    nextBatch,
	"answerBatch":  answerBatch,

	// Many messages, and tasks.
	"listMessages":   listMessages,
	"exportMessages": exportMessages,
	"searchQueues":   searchQueues,
	"exportQueues":   exportQueues,
	"getShared":      getShared,
	"listTasks":      listTasks,
	"getTask":        getTask,

	// Recent messages.
	"listRecent":        listRecent,
	"listRecentOfQueue": listRecentOfQueue,

	// Recent calls.
	"listCalls": forOperators(listCalls),
}

// OpenAPI is the OpenAPI document of the admin API, in YAML.
//
//go:embed openapi.yaml
var OpenAPI string

func getOpenAPI(r *request) (any, error) {
	_, err := io.WriteString(r.stream("application/yaml", "openapi.yaml"), OpenAPI)
	return nil, err
}

// pathItem, operation and parameter are the parts of the OpenAPI document that routing needs.
type (
	pathItem struct {
		Parameters []parameter
		Methods    map[string]operation `yaml:",inline"`
	}
	operation struct {
		ID         string `yaml:"operationId"`
		Parameters []parameter
		Body       *struct{} `yaml:"requestBody"`
	}
	parameter struct {
		Ref    string `yaml:"$ref"`
		Name   string
		In     string
		Schema struct{ Type string }
	}
)

// route is one operation.
type route struct {
	// id is the operationId, and the name in the log.
	id      string
	params  jsonapi.Params
	hasBody bool
}

// router builds the routes from the OpenAPI document on first use, to keep startup fast.
var router = sync.OnceValue(func() *jsonapi.Router[route] {
	var contract struct {
		Paths      map[string]pathItem
		Components struct{ Parameters map[string]parameter }
	}
	if err := yaml.Unmarshal([]byte(OpenAPI), &contract); err != nil {
		panic(err)
	}

	r := jsonapi.NewRouter[route]("/api/openapi.yaml")
	for _, pattern := range slices.Sorted(maps.Keys(contract.Paths)) {
		item := contract.Paths[pattern]
		for _, method := range slices.Sorted(maps.Keys(item.Methods)) {
			op := item.Methods[method]
			if handlers[op.ID] == nil && actions[op.ID] == nil {
				continue
			}
			params := queryParams(slices.Concat(item.Parameters, op.Parameters), contract.Components.Parameters)
			r.Add(strings.ToUpper(method), pattern, route{id: op.ID, params: params, hasBody: op.Body != nil})
		}
	}
	return r
})

// queryParams returns the names of the query parameters in a list of OpenAPI parameters, split into single
// and repeatable parameters. It looks up $ref entries in shared.
func queryParams(all []parameter, shared map[string]parameter) (params jsonapi.Params) {
	for _, p := range all {
		if p.Ref != "" {
			p = shared[path.Base(p.Ref)]
		}
		if p.In != "query" {
			continue
		}

		if p.Schema.Type == "array" {
			params.Repeated = append(params.Repeated, p.Name)
		} else {
			params.Single = append(params.Single, p.Name)
		}
	}
	return params
}
