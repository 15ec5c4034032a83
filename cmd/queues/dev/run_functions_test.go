package dev

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"queues/cmd/queues/internal/servertest"
	"queues/cmd/queues/server"
	"queues/compat/queuefile"
	"queues/gateway/gatewaytest"
)

const queueAndBucket = "Resources:\n  Jobs: {Type: AWS::SQS::Queue}\n  Files: {Type: AWS::S3::Bucket}\n"

// withBucket returns the configuration of a project with a bucket. events gets a line for each file that
// the function runner receives.
func withBucket(t *testing.T, events *gatewaytest.Log) Config {
	c := devLike(t, "")
	c.ConfigFile = mounted(t, "template.yaml", queueAndBucket)
	c.FunctionRunner = func(ctx context.Context, _ *server.Server, files <-chan *queuefile.File) {
		for {
			select {
			case file := <-files:
				fmt.Fprintf(events, "run with %d buckets\n", len(file.Buckets))
			case <-ctx.Done():
				return
			}
		}
	}
	return c
}

// startS3 returns the URL of an emulator that writes a line to events for each bucket that it creates.
func startS3(t *testing.T, events *gatewaytest.Log) string {
	s3 := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		created := "create " + r.URL.Path + "\n"
		if r.Method == http.MethodPut {
			fmt.Fprint(events, created)
		} else if !strings.Contains(events.String(), created) {
			w.WriteHeader(http.StatusNotFound)
		}
	}))
	t.Cleanup(s3.Close)
	return s3.URL
}

func TestBucketsAreCreatedBeforeTheFunctionsRun(t *testing.T) {
	t.Parallel()
	var events gatewaytest.Log
	c := withBucket(t, &events)
	c.Forward = []string{startS3(t, &events)}
	r := run(t, c)
	events.Wait(t, "run with 1")

	noErrors(t, servertest.SaveText(filepath.Join(c.ConfigFile, "template.yaml"), queueAndBucket+"  Added: {Type: AWS::S3::Bucket}\n"))
	got := events.Wait(t, "run with 2")

	if want := "create /files\nrun with 1 buckets\ncreate /added\nrun with 2 buckets\n"; got != want {
		t.Errorf("got the events %q, want %q", got, want)
	}
	banner := r.Output.String()
	if !regexp.MustCompile(`queue +Jobs .*\n +bucket +files +in the emulator at `+c.Forward[0]).MatchString(banner) || strings.Contains(banner, "Skipped") {
		t.Errorf("want the bucket beside the queue, and nothing skipped:\n%s", banner)
	}
}

func TestFunctionsRunWithoutAnEmulator(t *testing.T) {
	t.Parallel()
	var events gatewaytest.Log
	r := run(t, withBucket(t, &events))

	r.AwaitOutput(t, "to create the project's bucket files, start an emulator and pass --forward")
	events.Wait(t, "run with 1")
}

func TestForwardAloneCreatesNothing(t *testing.T) {
	t.Parallel()
	var events gatewaytest.Log
	c := withBucket(t, &events)
	c.Forward = []string{startS3(t, &events)}
	c.FunctionRunner = nil

	r := run(t, c)
	r.AwaitOutput(t, "Skipped 1 resource")
	noErrors(t, r.End(t))

	if got := events.String(); got != "" {
		t.Errorf("got the events %q, want none", got)
	}
}
