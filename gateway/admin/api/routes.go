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

// handlers has a handler for each operationId but those of sessions, which the admin
// port serves. A handler returns what is sent as JSON, or nil for 204.
var handlers = map[string]func(*API, *request) (any, error){
	// The server and its queues.
	"getOpenAPI":      (*API).getOpenAPI,
	"getServer":       (*API).getServer,
	"getChanges":      (*API).getChanges,
	"listQueues":      (*API).listQueues,
	"createQueue":     (*API).createQueue,
	"getQueue":        (*API).getQueue,
	"updateQueue":     (*API).updateQueue,
	"deleteQueue":     (*API).deleteQueue,
	"purgeQueue":      (*API).purgeQueue,
	"dismissNotice":   (*API).dismissNotice,
	"getHistory":      getHistory,
	"listDeadLetters": (*API).listDeadLetters,
	"getWiring":       (*API).getWiring,
	"applyFile":       (*API).applyFile,
	"exportFile":      (*API).exportFile,
	"rewrap":          (*API).rewrap,
	"listKeys":        listKeys,
	"rotateHandles":   (*API).rotateHandles,

	// One message, sends and receives.
	"getMessage":        (*API).getMessage,
	"getMessageBody":    (*API).getMessageBody,
	"deleteMessage":     (*API).deleteMessage,
	"releaseMessage":    (*API).releaseMessage,
	"deadLetterMessage": (*API).deadLetterMessage,
	"resendMessage":     (*API).resendMessage,
	"sendMessages":      (*API).sendMessages,
	"sendBytes":         (*API).sendBytes,
	"receiveMessage":    (*API).receiveMessage,
	"acknowledge":       (*API).acknowledge,
	"tailMessages":      (*API).tailMessages,

	// Push subscriptions and functions.
	"listConsumers":      (*API).listConsumers,
	"getConsumer":        (*API).getConsumer,
	"pauseConsumer":      (*API).pauseConsumer,
	"resumeConsumer":     (*API).resumeConsumer,
	"resumeRestored":     (*API).resumeRestored,
	"testConsumer":       (*API).testConsumer,
	"createSubscription": (*API).createSubscription,
	"updateSubscription": (*API).updateSubscription,
	"deleteSubscription": (*API).deleteSubscription,
	"rotateSecret":       (*API).rotateSecret,

	// Topics.
	"listTopics":           listTopics,
	"createTopic":          createTopic,
	"getTopic":             getTopic,
	"deleteTopic":          deleteTopic,
	"publish":              publish,
	"explainMessage":       explainMessage,
	"listRecentMessages":   listRecentMessages,
	"dismissTopicNotice":   dismissTopicNotice,
	"subscribeQueue":       subscribeQueue,
	"unsubscribeFromTopic": unsubscribeFromTopic,

	// Changes of topics, and policies.
	"updateTopic":             updateTopic,
	"updateTopicSubscription": updateTopicSubscription,
	"explainQueuePolicy":      explainQueuePolicy,
	"explainTopicPolicy":      explainTopicPolicy,

	// Upstreams.
	"listUpstreams":  listUpstreams,
	"getUpstream":    getUpstream,
	"putUpstream":    putUpstream,
	"deleteUpstream": deleteUpstream,
	"switchUpstream": switchUpstream,
	"checkUpstream":  checkUpstream,
	"resumeUpstream": resumeUpstream,

	// Alarms and their channels.
	"listAlarms":     operating(listAlarms),
	"putAlarm":       operating(putAlarm),
	"deleteAlarm":    operating(deleteAlarm),
	"silenceAlarm":   operating(silenceAlarm),
	"unsilenceAlarm": operating(unsilenceAlarm),
	"putChannel":     operating(putChannel),
	"deleteChannel":  operating(deleteChannel),
	"testChannel":    operating(testChannel),

	// Workers.
	"putWorker":    (*API).putWorker,
	"deleteWorker": (*API).deleteWorker,
	"nextBatch":    (*API).nextBatch,
	"answerBatch":  (*API).answerBatch,

	// Many messages, and tasks.
	"listMessages":   (*API).listMessages,
	"exportMessages": (*API).exportMessages,
	"getShared":      (*API).getShared,
	"resendMessages": (*API).resendMessages,
	"deleteMessages": (*API).deleteMessages,
	"listTasks":      (*API).listTasks,
	"getTask":        (*API).getTask,
	"cancelTask":     (*API).cancelTask,

	// Recent messages.
	"listRecent":        listRecent,
	"listRecentOfQueue": listRecentOfQueue,

	// Recent calls.
	"listCalls": (*API).listCalls,
}

// OpenAPI is the contract, in YAML.
//
//go:embed openapi.yaml
var OpenAPI string

func (a *API) getOpenAPI(r *request) (any, error) {
	_, err := io.WriteString(r.stream("application/yaml", "openapi.yaml"), OpenAPI)
	return nil, err
}

// pathItem, operation and parameter are what routing needs of the contract.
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
		Ref      string `yaml:"$ref"`
		Name, In string
		Schema   struct{ Type string }
	}
)

// route is one operation.
type route struct {
	// id is the operationId, and the name in the log.
	id      string
	params  jsonapi.Params
	hasBody bool
}

// router reads the contract at the first request, so that a start does not pay for it.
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
			if handlers[op.ID] == nil {
				continue
			}
			params := queryParams(slices.Concat(item.Parameters, op.Parameters), contract.Components.Parameters)
			r.Add(strings.ToUpper(method), pattern, route{id: op.ID, params: params, hasBody: op.Body != nil})
		}
	}
	return r
})

// queryParams picks the query parameters. shared holds those that a reference can name.
func queryParams(all []parameter, shared map[string]parameter) (params jsonapi.Params) {
	for _, p := range all {
		if p.Ref != "" {
			p = shared[path.Base(p.Ref)]
		}
		switch {
		case p.In != "query":
		case p.Schema.Type == "array":
			params.Repeated = append(params.Repeated, p.Name)
		default:
			params.Single = append(params.Single, p.Name)
		}
	}
	return params
}
