package api

import (
	_ "embed"
	"io"
	"maps"
	"net/http"
	"path"
	"slices"
	"strings"
	"sync"

	"go.yaml.in/yaml/v4"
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
	"listDeadLetters": (*API).listDeadLetters,
	"getWiring":       (*API).getWiring,
	"applyFile":       (*API).applyFile,
	"exportFile":      (*API).exportFile,
	"rewrap":          (*API).rewrap,
	"rotateHandles":   (*API).rotateHandles,

	// One message, and sends.
	"getMessage":        (*API).getMessage,
	"getMessageBody":    (*API).getMessageBody,
	"deleteMessage":     (*API).deleteMessage,
	"releaseMessage":    (*API).releaseMessage,
	"deadLetterMessage": (*API).deadLetterMessage,
	"resendMessage":     (*API).resendMessage,
	"sendMessages":      (*API).sendMessages,
	"sendBytes":         (*API).sendBytes,
	"tailMessages":      (*API).tailMessages,

	// Subscriptions and functions.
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

// paths reads the contract at the first request, so that a start does not pay for it.
var paths = sync.OnceValue(func() map[string]pathItem {
	var doc struct {
		Paths      map[string]pathItem
		Components struct{ Parameters map[string]parameter }
	}
	if err := yaml.Unmarshal([]byte(OpenAPI), &doc); err != nil {
		panic(err)
	}
	for _, item := range doc.Paths {
		for method, op := range item.Methods {
			op.Parameters = slices.Concat(item.Parameters, op.Parameters)
			for i, p := range op.Parameters {
				if p.Ref != "" {
					op.Parameters[i] = doc.Components.Parameters[path.Base(p.Ref)]
				}
			}
			item.Methods[method] = op
		}
	}
	return doc.Paths
})

// route finds the request's operation and sets its path variables.
func (r *request) route() (operation, error) {
	for pattern, item := range paths() {
		if r.vars = match(pattern, r.x.Request.URL.Path); r.vars == nil {
			continue
		}
		for method, op := range item.Methods {
			if strings.ToUpper(method) == r.x.Request.Method && handlers[op.ID] != nil {
				return op, nil
			}
		}
		allowed := strings.ToUpper(strings.Join(slices.Sorted(maps.Keys(item.Methods)), ", "))
		r.x.SetHeader("Allow", allowed)
		return operation{}, errorf(http.StatusMethodNotAllowed, "method_not_allowed", "This path takes %s.", allowed)
	}
	return operation{}, errorf(http.StatusNotFound, "not_found", "There is no such path. /api/openapi.yaml lists them all.")
}

// match returns the variables of a path that fits the pattern, else nil.
func match(pattern, path string) map[string]string {
	if strings.Count(pattern, "/") != strings.Count(path, "/") {
		return nil
	}
	vars, got := map[string]string{}, strings.Split(path, "/")
	for i, want := range strings.Split(pattern, "/") {
		if strings.HasPrefix(want, "{") && got[i] != "" {
			vars[strings.Trim(want, "{}")] = got[i]
		} else if want != got[i] {
			return nil
		}
	}
	return vars
}

// check rejects parameters that the operation would ignore: a misspelled filter must
// not choose everything, and a dry run that is not offered must not be run for real.
func (r *request) check(op operation) error {
	for name, values := range r.query {
		i := slices.IndexFunc(op.Parameters, func(p parameter) bool { return p.In == "query" && p.Name == name })
		if i < 0 {
			return invalid("This call has no parameter %.80q.", name)
		}
		if len(values) > 1 && op.Parameters[i].Schema.Type != "array" {
			return invalid("The parameter %s is given more than once.", name)
		}
	}
	if op.Body == nil && r.x.Request.ContentLength != 0 {
		return r.decode(&struct{}{})
	}
	return nil
}
