package server

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"queues/gateway/admin/api"
	"queues/gateway/admin/testbench"
)

// canary is in every body of these tests.
const canary = "c4n4ry"

// adminRoutes returns every route of the admin port but profiles and the console's files, such as "GET /api/queues/{name}".
func adminRoutes(t *testing.T) []string {
	routes := []string{"GET /health/live", "GET /health/ready", "GET /metrics"}
	for _, text := range []string{api.OpenAPI, testbench.OpenAPI} {
		var contract struct{ Paths map[string]map[string]any }
		noErrors(t, yaml.Unmarshal([]byte(text), &contract))
		for path, methods := range contract.Paths {
			delete(methods, "parameters")
			for method := range methods {
				routes = append(routes, strings.ToUpper(method)+" "+path)
			}
		}
	}
	slices.Sort(routes)
	return routes
}

// readsBodies has the routes that can show a body, each with the query or the JSON that makes it do so.
var readsBodies = map[string]string{
	"GET /api/queues/{name}/messages":                 "",
	"GET /api/queues/{name}/messages.jsonl":           "",
	"GET /api/queues/{name}/messages/{sequence}":      "",
	"GET /api/queues/{name}/messages/{sequence}/body": "",
	"GET /api/queues/{name}/recent":                   "",
	"GET /api/queues/{name}/shared":                   "",
	"GET /api/queues/{name}/tail":                     "?after=CURSOR",
	"GET /api/messages":                               "",
	"GET /api/messages.jsonl":                         "",
	"GET /api/recent":                                 "",
	"GET /api/topics/{topic}/messages":                "",
	"GET /test/queues/{name}/history":                 "",
	"GET /test/queues/{name}/messages/wait":           "",
	"POST /api/queues/{name}/receive":                 "?visibilityTimeoutSeconds=0",
	"POST /api/queues/{name}/redrive":                 `{"all":true,"dryRun":true,"destination":"other","set":["word=x"]}`,
	"POST /api/backup":                                "",
}

// unaudited has the routes that change nothing and show no body, and those that need a test of their own.
var unaudited = []string{
	"GET /health/live", "GET /health/ready", "GET /metrics", "GET /api/policy",
	"GET /api/openapi.yaml", "GET /api/server", "GET /api/changes", "GET /api/calls", "GET /api/file", "GET /api/topology",
	"GET /api/queues", "GET /api/queues/{name}", "GET /api/queues/{name}/history", "GET /api/dead-letters",
	"GET /api/consumers", "GET /api/queues/{name}/consumers/{consumer}", "GET /api/migration", "GET /api/queues/{name}/upstream",
	"GET /api/topics", "GET /api/topics/{topic}", "GET /api/alarms", "GET /api/tasks", "GET /api/tasks/{task}", "GET /api/keys",
	"POST /api/queues/{name}/policy/explain", "POST /api/topics/{topic}/policy/explain", "POST /api/topics/{topic}/explain",
	"POST /api/queues/{name}/upstream/check", "POST /api/migration/account/check",
	"GET /test/openapi.yaml", "GET /test/clock", "GET /test/faults", "GET /test/queues/{name}/wait",
	// TestWorkersAreAuditedAndSurviveAnAuditFailure covers joins and batches, and TestSignInsAndDenialsAreAudited sessions.
	"PUT /api/workers/{worker}", "POST /api/workers/{worker}/next", "POST /api/workers/{worker}/answer",
	"POST /api/session", "DELETE /api/session",
	// TestFederationIsAudited covers sign-ins through a provider.
	"GET /api/session/issuers", "POST /api/session/start", "POST /api/session/finish",
}

// withoutWaiting has what makes a route end at once, if only with an error.
var withoutWaiting = map[string]string{"GET /test/queues/{name}/wait": "?visible=9&timeout=0s", "POST /test/clock/run": "["}

var pathVariable = regexp.MustCompile(`\{\w+\}`)

// try calls a route with a query or a JSON body. It returns the method and path that it has called, and the response.
func (r *running) try(t *testing.T, route, more string) (called string, status int, response string) {
	t.Helper()
	called = pathVariable.ReplaceAllStringFunc(route, func(name string) string {
		return cmp.Or(map[string]string{"{name}": "jobs", "{topic}": "news"}[name], "1")
	})
	method, path, _ := strings.Cut(called, " ")
	body := more
	if strings.HasPrefix(more, "?") {
		path += more
		body = ""
	}
	resp, response := r.Send(t, method, "http://"+r.AdminAddr()+path, body)
	return called, resp.StatusCode, response
}

// A new route fails this test until it is audited, or listed as one that need not be.
func TestEveryAdminRouteIsAudited(t *testing.T) {
	t.Parallel()
	c := onFreePorts(t)
	c.TestBench = true
	c.Recent = new(true)
	r, log := runAudited(t, c)

	const message = `{"body":"{\"word\":\"` + canary + `\"}"}`
	r.WantAdmin(t, "POST /api/queues", `{"name":"jobs"}`, 201, "")
	r.WantAdmin(t, "POST /api/queues", `{"name":"other"}`, 201, "")
	cursor := regexp.MustCompile(`"next":"([^"]+)"`).FindStringSubmatch(r.WantAdmin(t, "GET /api/queues/jobs/tail", "", 200, ""))[1]
	r.WantAdmin(t, "POST /api/queues/jobs/messages", `{"messages":[`+message+`,`+message+`]}`, 200, "")
	r.WantAdmin(t, "POST /api/topics", `{"name":"news"}`, 201, "")
	r.WantAdmin(t, "POST /api/topics/news/messages", message, 200, "")

	read := func(route string) (string, int, string) {
		return r.try(t, route, strings.Replace(readsBodies[route], "CURSOR", cursor, 1))
	}
	reads := slices.Sorted(maps.Keys(readsBodies))

	for _, route := range reads {
		called, status, response := read(route)
		if status != 200 || !strings.Contains(response, canary) {
			t.Errorf("%s: got %d %.300q, want a body", route, status, response)
		}
		if log.find(`"event":"read"`, fieldsOf(called)) == "" {
			t.Errorf("%s has answered before its read was written", route)
		}
	}

	log.broken.Store(true)
	for _, route := range reads {
		_, status, response := read(route)
		isRefused := status == 503 && strings.Contains(response, "audit log")
		isRepair := route == "POST /api/queues/{name}/redrive" && status == 200
		if !isRefused && !isRepair || strings.Contains(response, canary) {
			t.Errorf("%s without the log: got %d %.300q, want a refusal that names it", route, status, response)
		}
	}

	// The log stays broken. What is neither a read nor listed must be a change, and none of them is refused.
	routes := adminRoutes(t)
	listed := slices.Concat(reads, unaudited)
	for _, route := range listed {
		if !slices.Contains(routes, route) {
			t.Errorf("%s is listed, but is no route", route)
		}
	}
	others := slices.DeleteFunc(routes, func(route string) bool { return slices.Contains(listed, route) })
	var changes []string
	for _, route := range slices.Concat(unaudited, others) {
		called, status, response := r.try(t, route, withoutWaiting[route])
		if strings.Contains(response, canary) || status == 503 {
			t.Errorf("%s: got %d %.300q, want no body and no refusal", route, status, response)
		}
		if slices.Contains(others, route) {
			changes = append(changes, called)
		}
	}

	log.repair(t, r)
	noErrors(t, r.End(t))
	for _, called := range changes {
		if log.find(`"event":"request"`, fieldsOf(called)) == "" {
			t.Errorf("%s is not in the audit log: audit it, or add it to readsBodies or unaudited", called)
		}
	}
	log.wantNone(t, canary)
}

// fieldsOf returns a call such as "GET /api/recent" as a line has it.
func fieldsOf(called string) string {
	method, path, _ := strings.Cut(called, " ")
	return `"method":"` + method + `","path":"` + path + `"`
}

func TestWorkersAreAuditedAndSurviveAnAuditFailure(t *testing.T) {
	t.Parallel()
	r, log := runAudited(t, onFreePorts(t))
	r.WantAdmin(t, "POST /api/queues", `{"name":"jobs"}`, 201, "")
	id := messageIDIn(r.WantAdmin(t, "POST /api/queues/jobs/messages", `{"messages":[{"body":"`+canary+`"}]}`, 200, ""))

	log.broken.Store(true)
	r.WantAdmin(t, "PUT /api/workers/w", `{"name":"jobs","format":"function"}`, 200, "")
	r.WantAdmin(t, "POST /api/workers/w/next?waitSeconds=25", "", 200, id)
	r.WantAdmin(t, "DELETE /api/workers/w", "", 200, "")
	log.repair(t, r)
	noErrors(t, r.End(t))

	log.want(t, `"action":"putWorker"`, `"queue":"jobs"`, "works for")
	log.want(t, `"action":"nextBatch"`, `"queue":"jobs"`, id)
}

func TestProfilesAreAudited(t *testing.T) {
	t.Parallel()
	r, log := runAudited(t, onFreePorts(t))
	called, status, _ := r.try(t, "GET /debug/pprof/heap", "")
	if status != 200 {
		t.Errorf("%s returned %d, want 200", called, status)
	}
	noErrors(t, r.End(t))
	log.want(t, `"event":"read"`, fieldsOf(called))
	log.want(t, `"event":"request"`, `"action":"profile"`)
}
