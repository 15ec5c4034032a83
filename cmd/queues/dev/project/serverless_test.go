package project

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// osls 4 expands these values with dotenv-expand, and Serverless 4 does not.
func TestReferenceThatStaysLiteralInDotEnvIsReported(t *testing.T) {
	for _, test := range []struct {
		version  string
		value    string
		wantNote bool
	}{
		{version: "4", value: "${APP}-secret", wantNote: true},
		{version: "4", value: "${UNSET:-secret}", wantNote: true},
		{version: "4", value: "$APP-secret", wantNote: true},
		{version: "4", value: `pa\$secret`, wantNote: true},
		{version: "4", value: "pa$secret"},
		{version: "3", value: "${APP}-secret"},
		{version: "3", value: `\${APP}-secret`},
	} {
		r := wantImportedQueues(t, map[string]string{
			"serverless.yml": "service: a\nprovider: {name: aws}\nuseDotenv: true\nframeworkVersion: '" + test.version + "'\n" +
				"constructs: {jobs: {type: queue, worker: {handler: a.run, environment: {QUEUE: '${env:QUEUE}'}}}}",
			".env": "APP=shop\nUNUSED=${APP}\nQUEUE=" + test.value,
		}, "a-dev-jobs", "a-dev-jobs-dlq")

		notes := fmt.Sprint(r.Notes)
		hasNote := strings.Contains(notes, "QUEUE stays literal")
		if hasNote != test.wantNote || strings.Contains(notes, "secret") || strings.Contains(notes, "UNUSED") {
			t.Errorf("QUEUE=%s with version %s has the notes %s; want a note on QUEUE alone, without its value: %t", test.value, test.version, notes, test.wantNote)
		}
	}
}

// The expected values follow https://github.com/getlift/lift/blob/master/src/constructs/aws/Queue.ts.
func TestLiftQueueFollowsItsWorker(t *testing.T) {
	const functions = "functions: {slow: {handler: a.run, timeout: 120}, plain: {handler: b.run}}\n"
	for name, test := range map[string]struct {
		construct      string
		wantVisibility string
		wantFunctions  []string
		wantNote       string
	}{
		"Named":                {construct: "worker: slow", wantVisibility: "720", wantFunctions: []string{"a-dev-slow"}},
		"NamedWithAWindow":     {construct: "worker: slow, maxBatchingWindow: 5", wantVisibility: "725", wantFunctions: []string{"a-dev-slow"}},
		"NamedWithoutATimeout": {construct: "worker: plain", wantVisibility: "36", wantFunctions: []string{"a-dev-plain"}},
		"Inline":               {construct: "worker: {handler: c.run, timeout: 20}", wantVisibility: "120", wantFunctions: []string{"a-dev-jobsWorker"}},
		"Missing":              {construct: "worker: other", wantNote: "skipped the worker of the construct jobs"},
	} {
		t.Run(name, func(t *testing.T) {
			r := wantImportedQueues(t, map[string]string{
				"serverless.yml": "service: a\nprovider: {name: aws, timeout: 10}\n" + functions + "constructs: {jobs: {type: queue, " + test.construct + "}}",
			}, "a-dev-jobs", "a-dev-jobs-dlq")

			queue := r.File.Queues["a-dev-jobs"]
			if got := queue.Attributes["VisibilityTimeout"]; got != test.wantVisibility {
				t.Errorf("VisibilityTimeout = %q, want %q", got, test.wantVisibility)
			}
			if diff := cmp.Diff(test.wantFunctions, slices.Sorted(maps.Keys(queue.Functions))); diff != "" {
				t.Errorf("the queue's functions differ (-want +got):\n%s", diff)
			}
			if notes := fmt.Sprint(r.Notes); !strings.Contains(notes, test.wantNote) {
				t.Errorf("the notes are %s, want %q", notes, test.wantNote)
			}
		})
	}
}

func TestLiftWorkerKeepsItsOwnEvents(t *testing.T) {
	r := wantImportedQueues(t, map[string]string{
		"serverless.yml": "service: a\nprovider: {name: aws}\n" +
			"constructs: {jobs: {type: queue, worker: {handler: a.run, events: [{sqs: '${construct:jobs.dlqArn}'}]}}}",
	}, "a-dev-jobs", "a-dev-jobs-dlq")

	for name, queue := range r.File.Queues {
		if len(queue.Functions) != 1 {
			t.Errorf("%s has the functions %v, want the worker", name, queue.Functions)
		}
	}
}

func TestLiftQueueIsNamedAfterTheStack(t *testing.T) {
	wantImportedQueues(t, map[string]string{
		"serverless.yml": "service: a\nprovider: {name: aws, stackName: shop}\nconstructs: {jobs: {type: queue, worker: {handler: a.run}}}",
	}, "shop-jobs", "shop-jobs-dlq")
}
