package cli_test

import (
	"testing"

	"queues/cmd/queues/server"
)

func TestFunctionEndpointsAndCredentials(t *testing.T) {
	const (
		ours   = "http://sqs.example.com"
		theirs = "http://other.invalid"
		all    = "AWS_ENDPOINT_URL"
		sqs    = all + "_SQS"
		sns    = all + "_SNS"
		s3     = all + "_S3"
		key    = "AWS_ACCESS_KEY_ID"
		ignore = "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS"
	)
	type variables map[string]string
	for name, test := range map[string]struct {
		isDev bool
		shell variables
		want  variables
	}{
		"Serve":           {false, variables{s3: theirs, sqs: "", key: "real"}, variables{all: "", sqs: ours, sns: ours, s3: theirs, key: "real"}},
		"ServeOwnDefault": {false, variables{all: theirs}, variables{all: theirs, sqs: theirs, sns: theirs}},
		"ServeIgnoring":   {false, variables{ignore: "true"}, variables{sqs: ours, ignore: "false"}},
		"Dev":             {true, variables{all: theirs, s3: theirs, key: "real"}, variables{all: ours, sqs: ours, sns: ours, s3: "", key: "000000000000"}},
		"DevOwnSNS":       {true, variables{sns: theirs}, variables{all: ours, sqs: ours, sns: theirs}},
	} {
		t.Run(name, func(t *testing.T) {
			for name, value := range test.shell {
				t.Setenv(name, value)
			}
			w := startFixture(t, server.Config{Dev: test.isDev, TestBench: test.isDev}, "jobs")
			h := newHandler(t)
			w.send("jobs", "a")

			p := w.function(h, "jobs --grace 0s")
			env := h.next().URL.Query()
			for name, want := range test.want {
				if got := env.Get(name); got != want {
					t.Errorf("the function has %s=%q, want %q", name, got, want)
				}
			}
			p.stop()
		})
	}
}
