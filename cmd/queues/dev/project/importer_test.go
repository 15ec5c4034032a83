package project

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"

	"queues/cmd/queues/dev/project/elasticmq"
	"queues/compat/queuefile"
	"queues/engine/base/configfile"
)

var update = flag.Bool("update", false, "write the golden files")

func options() Options {
	return Options{
		Scope: Trusted,
		LookupEnv: func(name string) (string, bool) {
			value, ok := map[string]string{"API_PORT": "7000", "STAGE": "qa"}[name]
			return value, ok
		},
	}
}

func samples(t testing.TB) []string {
	paths, err := filepath.Glob("testdata/*/*")
	if len(paths) == 0 {
		t.Fatalf("no samples: %v", err)
	}
	return slices.DeleteFunc(paths, func(p string) bool { return filepath.Ext(p) == ".golden" || strings.Contains(p, ".inc") })
}

// inFolder imports a source from an otherwise empty directory.
func inFolder(t *testing.T, name, source string) (Result, error) {
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(source), 0o600); err != nil {
		t.Fatal(err)
	}
	o := options()
	o.Scope = Preview
	return Read(path, o)
}

func TestGolden(t *testing.T) {
	for _, path := range samples(t) {
		t.Run(path, func(t *testing.T) {
			r, err := Read(path, options())

			got := fmt.Sprintf("-- errors\n%v\n", err)
			if err == nil {
				data, _ := queuefile.Marshal(r.File)
				got = string(data)
			}
			if r.Server != nil {
				r.Notes = append(r.Notes, r.Server.Storage...)
			}
			if len(r.Notes) > 0 {
				got += fmt.Sprintf("-- notes\n%v\n", configfile.Problems(r.Notes).Sorted())
			}
			got = strings.ReplaceAll(got, filepath.Dir(path)+"/", "")

			if *update {
				os.WriteFile(path+".golden", []byte(got), 0o644)
			}
			want, _ := os.ReadFile(path + ".golden")
			if diff := cmp.Diff(string(want), got); diff != "" {
				t.Errorf("Read(%q) differs from its golden file (-want +got):\n%s", path, diff)
			}
		})
	}
}

func TestServerlessFindsTheSourceOfAHandler(t *testing.T) {
	const module = "import { a } from './a'\nexport const run = a"
	for _, tc := range []struct {
		settings string
		runtime  string
		handler  string
		file     string
		source   string
		want     string
	}{
		{"", "go1.x", "bin/worker", "worker/main.go", "package main", "directory: worker"},
		{"", "go1.x", "./functions/worker", "functions/worker/main.go", "package main", "directory: functions/worker"},
		{"", "provided.al2", "worker", "cmd/worker/main.go", "package main", "directory: cmd/worker"},
		{"", "provided.al2", "worker/run.go", "worker/run.go", "package main", "directory: worker"},
		{"plugins: [serverless-bundle]", "nodejs20.x", "index.run", "index.js", module, "runtime: esbuild"},
		{"build: {esbuild: {}}", "nodejs20.x", "index.run", "index.js", module, "runtime: esbuild"},
		{"plugins: [serverless-webpack]", "nodejs20.x", "index.run", "index.js", "exports.run = run", "runtime: node"},
		{"", "nodejs20.x", "index.run", "index.js", module, "runtime: node"},
	} {
		dir := t.TempDir()
		service := fmt.Sprintf("service: shop\n%s\nprovider: {name: aws}\nfunctions: {f: {runtime: %s, handler: %s, events: [sns: news]}}", tc.settings, tc.runtime, tc.handler)
		if err := os.CopyFS(dir, fstest.MapFS{"serverless.yml": {Data: []byte(service)}, tc.file: {Data: []byte(tc.source)}}); err != nil {
			t.Fatal(err)
		}

		r, err := Read(filepath.Join(dir, "serverless.yml"), options())
		if err != nil {
			t.Fatal(err)
		}
		if got, _ := queuefile.Marshal(r.File); !strings.Contains(string(got), tc.want) {
			t.Errorf("%s with %q: got\n%s\nwant %q", tc.handler, tc.settings, got, tc.want)
		}
	}
}

func TestFunctionsGetLocalAddresses(t *testing.T) {
	r, err := inFolder(t, "serverless.yml", `service: shop
provider:
  name: aws
  region: eu-west-2
  environment:
    QUEUE: https://sqs.eu-west-1.amazonaws.com/123456789012/jobs
    TOPIC: arn:aws:sns:eu-west-1:123456789012:news
functions: {f: {handler: index.run, events: [sqs: "arn:aws:sqs:eu-west-1:123456789012:jobs"]}}`)
	if err != nil {
		t.Fatal(err)
	}

	got, _ := queuefile.Marshal(r.File)
	for _, want := range []string{"https://sqs.eu-west-2.amazonaws.com/000000000000/jobs", "arn:aws:sns:eu-west-2:000000000000:news"} {
		if !strings.Contains(string(got), want) {
			t.Errorf("Read produced\n%s\nwant %s", got, want)
		}
	}
}

func TestElasticMQServerSettings(t *testing.T) {
	r, err := Read("testdata/elasticmq/shop.conf", options())
	if err != nil {
		t.Fatal(err)
	}
	r.Server.Notes = nil
	r.Server.Storage = nil
	want := &elasticmq.Server{
		Protocol:    "https",
		Host:        "*",
		Port:        7000,
		ContextPath: "mq",
		BindHost:    "0.0.0.0",
		BindPort:    7000,
		StatsPort:   9325,
		Account:     "001122334455",
		Region:      "eu-north-1",
	}
	if diff := cmp.Diff(want, r.Server); diff != "" {
		t.Errorf("server settings from Read (-want +got):\n%s", diff)
	}
}

func TestUnusedParameterOfAServiceIsNamed(t *testing.T) {
	r, err := Read("testdata/serverless/billing.yml", Options{Parameters: map[string]string{"Stage": "a", "retries": "2"}})
	notes := fmt.Sprint(r.Notes)
	if err != nil || !strings.Contains(notes, `"Stage" is not used`) || strings.Contains(notes, `"retries"`) {
		t.Errorf("Read returned the notes %s, %v; want one on Stage", notes, err)
	}
}

func TestUnsetVariablesOfDotEnvAreReported(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"serverless.yml": "service: a\nframeworkVersion: '3'\nprovider: {name: aws}\nresources: {Resources: {Q: {Type: 'AWS::SQS::Queue', Properties: {QueueName: '${env:NAME}'}}}}",
		".env":           "BASE=jobs\nPASSWORD=a$secret\nLITERAL=\\$b\nOPTIONAL=${C:-}\nNAME=${BASE}-${STAGE}${SUFFIX}",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	r, err := Read(filepath.Join(dir, "serverless.yml"), options())
	if err != nil || r.File.Queues["jobs-qa"] == nil {
		t.Fatalf("Read() = %v, %v; want the queue jobs-qa", r.File, err)
	}
	notes := fmt.Sprint(r.Notes)
	if len(r.Notes) != 2 || !strings.Contains(notes, "${SUFFIX} has no value") || !strings.Contains(notes, "PASSWORD is") || strings.Contains(notes, "secret") {
		t.Errorf("Read returned the notes %s, want SUFFIX and PASSWORD without its value", notes)
	}
}

func TestBrokenAndEndlessSources(t *testing.T) {
	const limit = "the input is too complex"
	for _, c := range []struct {
		name   string
		source string
		want   string
	}{
		{"cut.conf", "queues {\n a {", "cut.conf:2: not valid HOCON"},
		{"quote.conf", "a = 1\nb = \"x\nc = 2\nd = 3", "quote.conf:2: not valid HOCON"},
		{"list.conf", "a = [=", "expected a value"},
		{"cycle.conf", "a = ${b}\nb = ${a}\nqueues = ${a}", "has no value"},
		{"self.conf", "include \"self.conf\"\ninclude \"self.conf\"", limit},
		{"deep.conf", strings.Repeat("a {", 1000), limit},
		{"serverless.yml", "service: ${self:a}\na: ${self:service}", limit},
		{"queues", "resource \"aws_sqs_queue\" \"a\" {}", "this is Terraform"},
		{"init", "#!/usr/bin/env python3", "this is Python"},
		{"cut.yaml", "Resources:\n  A: [", "cut.yaml:"},
		{"alias.yaml", "Resources: &a [*a, *a]", limit},
		{"self.yaml", "Resources: {A: {Type: 'AWS::SQS::Queue', Properties: {QueueName: !Ref A}}}", limit},
		{"own.yaml", "queues:\n  a: {tgas: {}}", "own.yaml:2:7:"},
	} {
		if _, err := inFolder(t, c.name, c.source); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("Read(%q) returned %v, want an error with %q", c.name, err, c.want)
		}
	}
}

func TestAdviceLeavesRealDeploymentsAlone(t *testing.T) {
	// Serverless prefers serverless.yml to serverless.ts, and a deployment tool that is pointed at the local
	// server replaces the real queues in its state.
	harmful := []string{"serverless.yml", "terraform apply", "queues env"}

	for name, want := range map[string]string{
		"serverless.ts": `"serverless print --stage dev > printed.yml", and then "queues dev printed.yml"`,
		"main.tf":       "new state",
		"Pulumi.yaml":   "queues help config-file",
		"sst.config.ts": "queues help config-file",
	} {
		_, err := inFolder(t, name, "")
		if err == nil {
			t.Fatalf("Read(%q) succeeded, want an error with advice", name)
		}

		if !strings.Contains(err.Error(), want) {
			t.Errorf("Read(%q) returned %q, want advice with %q", name, err, want)
		}
		for _, text := range harmful {
			if strings.Contains(err.Error(), text) {
				t.Errorf("Read(%q) returned %q, want advice without %q", name, err, text)
			}
		}
	}
}

// FuzzImport checks that each source yields an error or a file that the server accepts.
func FuzzImport(f *testing.F) {
	extensions := []string{".conf", ".yaml", ".json", ".yml"}
	for _, path := range samples(f) {
		if data, err := os.ReadFile(path); err == nil {
			f.Add(uint8(slices.Index(extensions, filepath.Ext(path))), string(data))
		}
	}
	f.Fuzz(func(t *testing.T, kind uint8, source string) {
		name := "a" + extensions[int(kind)%len(extensions)]
		r, err := inFolder(t, name, source)
		if err != nil {
			if err.Error() == "" {
				t.Fatal("Read returned an error without a text, want an explanation")
			}
			return
		}

		data, err := queuefile.Marshal(r.File)
		if err == nil {
			_, err = queuefile.Parse(name, data)
		}
		if err != nil {
			t.Fatalf("marshaling and parsing the imported file returned %v, want no error", err)
		}
	})
}
