package rest

import (
	_ "embed"
	"net/http"
	"slices"
	"strings"
	"sync"

	"queues/engine"
	"queues/gateway"
	"queues/gateway/internal/jsonapi"
)

const (
	projectPrefix = "/v1/projects/"
	queuesPath    = projectPrefix + "{project}/queues"
	queuePath     = queuesPath + "/{queue}"
)

// route is one operation.
type route struct {
	method string
	path   string
	// action is the operationId, and the name in the log and the metrics.
	action string
	// status is the success status of a response with a body; zero means 200.
	status int
	// query lists the allowed query parameters other than region.
	query jsonapi.Params
	// changes is true if the audit log records the operation.
	changes bool
	// unwatched disables disconnect detection, which saves CPU time for frequent, short calls.
	unwatched bool
	// streams is true if serve reads the body itself.
	streams bool
	// serve returns a value to send as JSON, a complete [gateway.Response], [streamed], or nil
	// for 204.
	serve func(*API, *request) (any, error)
}

// routes are tried in their order, so the frequent ones come first.
var routes = []route{
	{method: "POST", path: queuePath + "/messages", action: "SendMessages", unwatched: true, serve: (*API).sendMessages},
	{method: "POST", path: queuePath + "/messages/receive", action: "ReceiveMessages", serve: (*API).receiveMessages},
	{method: "POST", path: livePrefix + "acknowledge", action: "AcknowledgeMessages", unwatched: true, serve: (*API).acknowledge},
	{method: "POST", path: livePrefix + "visibility", action: "ChangeVisibility", unwatched: true, serve: (*API).changeVisibility},
	{
		method:    "POST",
		path:      queuePath + "/messages/acknowledge",
		action:    "AcknowledgeMessagesInQueue",
		unwatched: true,
		serve:     (*API).acknowledge,
	},
	{
		method:    "POST",
		path:      queuePath + "/messages/visibility",
		action:    "ChangeVisibilityInQueue",
		unwatched: true,
		serve:     (*API).changeVisibility,
	},
	{
		method:  "POST",
		path:    bytesPath,
		action:  "SendBytes",
		query:   params("contentType", "groupId", "dedupId", "delaySeconds", "traceHeader"),
		streams: true,
		serve:   (*API).sendBytes,
	},
	{method: "GET", path: engine.BodyPath, action: "FetchBody", serve: (*API).fetchBody},

	{
		method: "GET",
		path:   queuesPath,
		action: "ListQueues",
		query:  params("prefix", "name", "type", "limit", "cursor", "include"),
		serve:  (*API).listQueues,
	},
	{method: "POST", path: queuesPath, action: "CreateQueue", status: 201, changes: true, serve: (*API).createQueue},
	{method: "GET", path: queuePath, action: "GetQueue", serve: (*API).getQueue},
	{method: "PATCH", path: queuePath, action: "UpdateQueue", changes: true, serve: (*API).updateQueue},
	{method: "DELETE", path: queuePath, action: "DeleteQueue", changes: true, serve: (*API).deleteQueue},
	{method: "POST", path: queuePath + "/purge", action: "PurgeQueue", changes: true, serve: (*API).purgeQueue},
	{method: "GET", path: queuePath + "/counts", action: "GetCounts", serve: (*API).getCounts},
	{
		method: "GET",
		path:   queuePath + "/dead-letter-sources",
		action: "ListDeadLetterSources",
		query:  params("limit", "cursor"),
		serve:  (*API).listSources,
	},

	{method: "PUT", path: queuePath + "/tags", action: "TagQueue", changes: true, serve: (*API).tagQueue},
	{
		method:  "DELETE",
		path:    queuePath + "/tags",
		action:  "UntagQueue",
		query:   jsonapi.Params{Repeated: []string{"key"}},
		changes: true,
		serve:   (*API).untagQueue,
	},
	{method: "GET", path: queuePath + "/policy", action: "GetPolicy", serve: (*API).getPolicy},
	{method: "PUT", path: queuePath + "/policy", action: "PutPolicy", changes: true, serve: (*API).putPolicy},
	{method: "DELETE", path: queuePath + "/policy", action: "DeletePolicy", changes: true, serve: (*API).deletePolicy},

	{method: "GET", path: queuePath + "/redrives", action: "ListRedrives", serve: (*API).listRedrives},
	{method: "POST", path: queuePath + "/redrives", action: "StartRedrive", status: 202, changes: true, serve: (*API).startRedrive},
	{method: "GET", path: queuePath + "/redrives/{redrive}", action: "GetRedrive", serve: (*API).getRedrive},
	{
		method:  "POST",
		path:    queuePath + "/redrives/{redrive}/cancel",
		action:  "CancelRedrive",
		changes: true,
		serve:   (*API).cancelRedrive,
	},

	{
		method:  "POST",
		path:    subscriptionPath,
		action:  "CreateSubscription",
		status:  201,
		changes: true,
		serve:   (*API).createSubscription,
	},
	{method: "GET", path: subscriptionPath, action: "GetSubscription", serve: (*API).getSubscription},
	{method: "PATCH", path: subscriptionPath, action: "UpdateSubscription", changes: true, serve: (*API).updateSubscription},
	{method: "DELETE", path: subscriptionPath, action: "DeleteSubscription", changes: true, serve: (*API).deleteSubscription},
	{method: "POST", path: subscriptionPath + "/pause", action: "PauseSubscription", changes: true, serve: (*API).pauseSubscription},
	{
		method:  "POST",
		path:    subscriptionPath + "/resume",
		action:  "ResumeSubscription",
		changes: true,
		serve:   (*API).resumeSubscription,
	},
	{method: "POST", path: subscriptionPath + "/rotate-secret", action: "RotateSecret", changes: true, serve: (*API).rotateSecret},
	{method: "POST", path: subscriptionPath + "/test", action: "TestSubscription", changes: true, serve: (*API).testSubscription},

	{method: "GET", path: "/v1/openapi.yaml", action: "GetOpenAPI", serve: (*API).getOpenAPI},
}

// OpenAPI is the OpenAPI description of the Queues API, in YAML.
//
//go:embed openapi.yaml
var OpenAPI string

func (*API) getOpenAPI(*request) (any, error) {
	return gateway.Response{Status: http.StatusOK, ContentType: "application/yaml", Body: []byte(OpenAPI)}, nil
}

// router is built on first use, to keep startup fast.
var router = sync.OnceValue(func() *jsonapi.Router[*route] {
	r := jsonapi.NewRouter[*route]("/v1/openapi.yaml")
	for _, to := range routes {
		if strings.HasPrefix(to.path, projectPrefix) {
			to.query.Single = slices.Concat(to.query.Single, []string{"region"})
		}
		r.Add(to.method, to.path, &to)
	}
	return r
})

// variables holds the path variables. Absent ones are empty.
type variables struct {
	project string
	queue   string
	redrive string
}

// findRoute returns the request's operation and sets its path variables.
func (r *request) findRoute() (*route, error) {
	to, vars, err := router().Find(r.exchange)
	if err != nil {
		if err.Status == http.StatusNotFound {
			err.Message += " SQS clients use " + r.exchange.BaseURL() + " as their endpoint."
		}
		return nil, err
	}
	r.vars = variables{project: vars["project"], queue: vars["queue"], redrive: vars["redrive"]}
	return to, nil
}

// params names query parameters that may be given once.
func params(names ...string) jsonapi.Params { return jsonapi.Params{Single: names} }
