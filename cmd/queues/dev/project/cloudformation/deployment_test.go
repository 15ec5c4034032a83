package cloudformation

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"queues/cmd/queues/dev/project/draft"
	"queues/compat/queuefile"
	"queues/engine"
)

const (
	manifest = "testdata/cdk/cdk.out/manifest.json"

	inbox = "Inbox: {Type: AWS::SQS::Queue}"
	news  = "News: {Type: AWS::SNS::Topic}"
)

type files map[string]string

func (f files) read(path string) ([]byte, error) {
	text, ok := f[filepath.ToSlash(path)]
	if !ok {
		return nil, &fs.PathError{Op: "open", Path: path, Err: fs.ErrNotExist}
	}
	return []byte(text), nil
}

func newDraft(read func(string) ([]byte, error)) *draft.Draft {
	return &draft.Draft{Account: "000000000000", Region: "us-east-1", ReadFile: read}
}

// readStacks reads the files that end in .yaml as the templates of a directory.
func readStacks(f files, parameters map[string]string) (file *queuefile.File, notes string, err error) {
	d := newDraft(f.read)
	ReadStacks(d, slices.DeleteFunc(slices.Sorted(maps.Keys(f)), func(name string) bool { return filepath.Ext(name) != ".yaml" }), parameters)
	file, problems, err := d.Finish()
	return file, fmt.Sprint(problems), err
}

// topology lists each queue and topic, followed by its functions or subscribers.
func topology(f *queuefile.File) (lines []string) {
	for _, e := range f.Entries(engine.Namespace{}) {
		lines = append(lines, strings.Join(append([]string{e.Name.Name}, slices.Sorted(maps.Keys(e.Functions))...), " > "))
	}
	for _, e := range f.TopicEntries(engine.Namespace{}) {
		line := e.Name.Name
		for _, s := range e.Subscriptions {
			line += " > " + s.Queue + s.Function
		}
		lines = append(lines, line)
	}
	return lines
}

func resources(entries ...string) string {
	return "Resources:\n  " + strings.Join(entries, "\n  ") + "\n"
}

func feed(topicARN string) string {
	return "Feed: {Type: AWS::SNS::Subscription, Properties: {Protocol: sqs, Endpoint: !GetAtt Inbox.Arn, TopicArn: " + topicARN + "}}"
}

func worker(event string) string {
	return "Worker: {Type: AWS::Serverless::Function, Properties: {Events: {Job: " + event + "}}}"
}

func consumer(queueARN string) string {
	return worker("{Type: SQS, Properties: {Queue: " + queueARN + "}}")
}

func nested(id, path string) string {
	return id + ": {Type: AWS::CloudFormation::Stack, Properties: {TemplateURL: " + path + ", Parameters: {Topic: !Ref News}}}"
}

var exporter = resources(news) + "Outputs: {Arn: {Value: !Ref News, Export: {Name: news-arn}}}"

func TestAssembly(t *testing.T) {
	// Each of the two sources of asset paths must suffice alone.
	for _, removed := range []string{"aws:asset:path", "cdk:asset-manifest"} {
		t.Run("without "+removed, func(t *testing.T) {
			d := newDraft(func(path string) ([]byte, error) {
				data, err := os.ReadFile(path)
				return []byte(strings.ReplaceAll(string(data), removed, "removed")), err
			})
			ReadAssembly(d, manifest, nil)
			file, _, err := d.Finish()
			if err != nil {
				t.Fatal(err)
			}

			want := []string{
				"Dev-Mail-Storage-Inbox > Dev-Mail-Worker",
				"replica-Inbox",
				"Dev-Events-News > arn:aws:lambda:eu-west-1:111111111111:function:Dev-Mail-Worker:live > Dev-Mail-Storage-Inbox > arn:aws:sqs:us-west-2:111111111111:replica-Inbox",
			}
			if diff := cmp.Diff(want, topology(file)); diff != "" {
				t.Errorf("topology from ReadAssembly (-want +got):\n%s", diff)
			}
			if file.Account != "111111111111" {
				t.Errorf("ReadAssembly: Account = %q, want 111111111111", file.Account)
			}
			if file.Region != "eu-west-1" {
				t.Errorf("ReadAssembly: Region = %q, want eu-west-1", file.Region)
			}
			if got := file.Namespaces[0].Region; got != "us-west-2" {
				t.Errorf("ReadAssembly: Namespaces[0].Region = %q, want us-west-2", got)
			}

			functions := file.FunctionEntries(engine.Namespace{})
			if len(functions) != 1 {
				t.Fatalf("FunctionEntries returned the functions %v, want only the worker", functions)
			}
			p := functions[0].Program
			if !strings.HasPrefix(p.Directory, "asset.") || p.Environment["TOPIC"] != "arn:aws:sns:eu-west-1:111111111111:Dev-Events-News" {
				t.Errorf("FunctionEntries returned the program %+v, want the asset's directory and the topic's ARN", p)
			}
		})
	}
}

func TestIncompleteAssemblyIsAnError(t *testing.T) {
	for _, text := range []string{
		`{"artifacts": {`,
		`{"artifacts": {}}`,
		`{"artifacts": {"A": {"type": "aws:cloudformation:stack", "properties": {"templateFile": "absent.json"}}}}`,
		`{"artifacts": {"A": {"type": "cdk:cloud-assembly", "properties": {"directoryName": "absent"}}}}`,
	} {
		d := newDraft(files{"manifest.json": text}.read)
		ReadAssembly(d, "manifest.json", nil)
		if _, _, err := d.Finish(); !strings.Contains(fmt.Sprint(err), "cdk synth") {
			t.Errorf("ReadAssembly(%s) reported %v, want the advice to run cdk synth", text, err)
		}
	}
}

func TestStagesWithTheSameNamesStaySeparate(t *testing.T) {
	const stack = `{"type": "aws:cloudformation:stack", "properties": {"templateFile": "t"}, "environment": "aws://unknown-account/`
	d := newDraft(files{
		"manifest.json": `{"artifacts": {"A": ` + stack + `eu-west-1"}, "B": ` + stack + `eu-west-2"}}}`,
		"t": resources(
			"F: {Type: AWS::Lambda::Function, Properties: {FunctionName: f}}",
			"T: {Type: AWS::SNS::Topic, Properties: {TopicName: t, Subscription: [{Protocol: lambda, Endpoint: !GetAtt F.Arn}]}}",
			"Jobs00000001: {Type: AWS::SQS::Queue}",
			"Jobs00000002: {Type: AWS::SQS::Queue}",
		),
	}.read)

	ReadAssembly(d, "manifest.json", nil)
	file, _, err := d.Finish()
	if err != nil {
		t.Fatal(err)
	}

	want := []string{"A-Jobs00000001", "A-Jobs00000002", "B-Jobs00000001", "B-Jobs00000002", "t > f", "t > f-2"}
	if diff := cmp.Diff(want, topology(file)); diff != "" {
		t.Errorf("topology from ReadAssembly (-want +got):\n%s", diff)
	}
}

func TestLongNamesStayDistinct(t *testing.T) {
	a := fitName(strings.Repeat("x", 90) + "a")
	b := fitName(strings.Repeat("x", 90) + "b")
	if a == b || len(a) != maxNameLength {
		t.Errorf("fitName returned %q and %q, want different names of %d characters", a, b, maxNameLength)
	}
}

func TestReferencesBetweenStacks(t *testing.T) {
	ssm := resources(news, "P: {Type: AWS::SSM::Parameter, Properties: {Name: /us-east-1/news, Value: !Ref News}}")
	for name, c := range map[string]struct {
		files      files
		parameters map[string]string
		want       string
		note       string
	}{
		"export": {files: files{"a.yaml": resources(inbox, feed("!ImportValue news-arn")), "b.yaml": exporter}, want: "Inbox, News > Inbox"},
		"stack output": {
			files: files{"a.yaml": resources(inbox, feed("{Fn::GetStackOutput: {StackName: b, OutputName: Arn}}")), "b.yaml": exporter},
			want:  "Inbox, News > Inbox",
		},
		"dynamic reference": {
			files: files{"a.yaml": resources(inbox, feed("!Sub '{{resolve:ssm:/${AWS::Region}/news}}'")), "b.yaml": ssm},
			want:  "Inbox, News > Inbox",
		},
		"SSM parameter": {
			files: files{"a.yaml": resources(inbox, feed("!Ref P")) + "Parameters: {P: {Type: AWS::SSM::Parameter::Value<String>, Default: /us-east-1/news}}", "b.yaml": ssm},
			want:  "Inbox, News > Inbox",
		},
		"missing export": {
			files: files{"a.yaml": resources(inbox, feed("!ImportValue a:news"))},
			want:  "Inbox, a-news > Inbox",
			note:  "--parameter a:news=VALUE",
		},
		"given export": {
			files:      files{"a.yaml": resources(consumer("!ImportValue jobs-arn"))},
			parameters: map[string]string{"jobs-arn": "arn:aws:sqs:us-east-1:000000000000:jobs"},
			want:       "jobs > Worker",
			note:       `"jobs" is not declared`,
		},
		"missing part of an ARN": {
			files: files{"a.yaml": resources(consumer("!Sub 'arn:aws:sqs:::${Stage}-jobs'")) + "Parameters: {Stage: {Type: String}}"},
			note:  "skipped Job: a parameter has no value",
		},
		"same logical ID": {files: files{"a.yaml": resources(inbox), "b.yaml": resources(inbox)}, want: "a-Inbox, b-Inbox"},
		"template nested twice": {
			files: files{
				"a.yaml": resources(inbox, feed("!Ref Topic")) + "Parameters: {Topic: {Type: String}}\nOutputs: {Arn: {Value: !GetAtt Inbox.Arn}}",
				"b.yaml": resources(news, nested("One", "./a.yaml"), nested("Two", "a.yaml"), consumer("!GetAtt Two.Outputs.Arn")),
			},
			want: "One-Inbox, Two-Inbox > Worker, News > One-Inbox > Two-Inbox",
		},
		"remote nested stack": {
			files: files{"a.yaml": resources(news, nested("One", "https://example.com/a"))},
			want:  "News",
			note:  "may have queues",
		},
		"unknown function property": {
			files: files{"a.yaml": resources("F: {Type: AWS::Serverless::Function, Properties: {Event: {}}}")},
			note:  "skipped Event:",
		},
	} {
		t.Run(name, func(t *testing.T) {
			file, notes, err := readStacks(c.files, c.parameters)
			if err != nil {
				t.Fatal(err)
			}
			if got := strings.Join(topology(file), ", "); got != c.want || !strings.Contains(notes, c.note) {
				t.Errorf("ReadStacks produced %q with the notes %s, want %q with %q", got, notes, c.want, c.note)
			}
		})
	}
}

func TestPolicyUsesThePlaceholder(t *testing.T) {
	file, notes, err := readStacks(files{"a.yaml": resources(worker("{Type: SNS, Properties: {Topic: !ImportValue news, SqsSubscription: true}}"))}, nil)
	if err != nil {
		t.Fatal(err)
	}
	if policy := string(file.Queues["WorkerJobQueue"].Policy); !strings.Contains(policy, "000000000000:news") {
		t.Errorf("got the policy %q with the notes %s, want a policy for the topic news", policy, notes)
	}
}

func TestInvalidTemplatesAreErrors(t *testing.T) {
	for want, text := range map[string]string{
		`no parameter or resource "Inbx"`: resources(inbox, consumer("!GetAtt Inbx.Arn")),
		"no attribute ARN":                resources(inbox, consumer("!GetAtt Inbox.ARN")),
		"instead of Ref":                  resources(inbox, consumer("!Ref Inbox")),
		"Queue is required":               resources(worker("{Type: SQS}")),
		"no event type Sqs":               resources(worker("{Type: Sqs}")),
		"no property RawMessageDelivery":  resources(news, worker("{Type: SNS, Properties: {Topic: !Ref News, RawMessageDelivery: true}}")),
		"BatchSize has the wrong type":    resources(inbox, consumer("!GetAtt Inbox.Arn, BatchSize: many")),
		"Type is required":                resources("Inbox: {Properties: {}}"),
		"no resource type":                resources("Inbox: {Type: AWS::SQS::Queu}"),
		"under Properties":                resources("Inbox: {Type: AWS::SQS::Queue, QueueName: inbox}"),
		"not a condition":                 resources("Inbox: {Type: AWS::SQS::Queue, Condition: Absent}"),
		"cannot read the nested":          resources(news, nested("One", "absent.yml")),
		"nests itself":                    resources(news, nested("One", "loop.yml")),
		"a.yaml also has a topic":         resources("T: {Type: AWS::SNS::Topic, Properties: {TopicName: News}}"),
		"both a.yaml and b.yaml":          resources(inbox, feed("!ImportValue news-arn")) + "Outputs: {A: {Value: a, Export: {Name: news-arn}}}",
		"the input is too complex":        resources(inbox, feed("!ImportValue x")) + "Outputs: {A: {Value: !ImportValue x, Export: {Name: x}}}",
	} {
		t.Run(want, func(t *testing.T) {
			_, _, err := readStacks(files{"a.yaml": exporter, "b.yaml": text, "loop.yml": resources(nested("Again", "loop.yml"))}, nil)
			if !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("ReadStacks reported %v, want an error with %q", err, want)
			}
		})
	}
}

func TestSAMConfig(t *testing.T) {
	text := resources("Q: {Type: AWS::SQS::Queue, Properties: {QueueName: !Sub '${AWS::StackName}-${A}-${B}'}}") +
		"Parameters: {A: {Type: String, Default: default}, B: {Type: String}}"
	const start = "version = 0.1\n[default.global.parameters]\nstack_name = 'shop'\n[default.deploy.parameters]\nparameter_overrides = "
	for _, f := range []files{
		{"samconfig.toml": start + `"A=\"one\" B=two Other=\"x A=y\""`},
		{"samconfig.toml": start + `["ParameterKey=A,ParameterValue=one"]`},
		{"samconfig.yml": "default: {deploy: {parameters: {stack_name: shop, parameter_overrides: [A=one]}}}"},
	} {
		f["template.yaml"] = text
		file, _, err := readStacks(f, map[string]string{"B": "given"})
		if err != nil || file.Queues["shop-one-given"] == nil {
			t.Errorf("readStacks(%v) = %v, %v; want the queue shop-one-given", f, file, err)
		}
	}

	if _, _, err := readStacks(files{"template.yaml": resources(inbox), "samconfig.toml": start}, nil); !strings.Contains(fmt.Sprint(err), "samconfig.toml") {
		t.Errorf("ReadStacks reported %v, want an error that names samconfig.toml", err)
	}
}
