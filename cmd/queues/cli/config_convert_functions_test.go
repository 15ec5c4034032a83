package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestConvertPrintsTheCommandsThatReplaceFunctions(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "template.yaml")
	files := map[string]string{
		"index.js": "exports.handler = async () => {}",
		"template.yaml": `
Transform: AWS::Serverless-2016-10-31
Resources:
  Jobs: {Type: AWS::SQS::Queue, Properties: {QueueName: jobs}}
  Worker:
    Type: AWS::Serverless::Function
    Properties:
      Runtime: nodejs22.x
      Handler: index.handler
      CodeUri: .
      Timeout: 20
      Environment: {Variables: {TOKEN: private}}
      Events:
        Job:
          Type: SQS
          Properties:
            Queue: !GetAtt Jobs.Arn
            BatchSize: 5
            FilterCriteria: {Filters: [{Pattern: '{"body":{"type":["paid"]}}'}]}
`,
	}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	code, stdout, stderr := execute(t, "config", "convert", path)
	if code != 0 || !strings.Contains(stdout, "functions:") || strings.Contains(stderr, "private") {
		t.Fatalf("queues config convert: exit %d, stdout %q, stderr %q; want 0, a function, and no variable's value in stderr", code, stdout, stderr)
	}
	for _, want := range []string{
		`"queues serve --strict" refuses`, "queues run jobs ", "--handler index.handler", "--batch-size 5", "--timeout 20s",
		`--filter '{"body":{"type":["paid"]}}'`, "--item-failures off", "# also set ", "TOKEN",
	} {
		if !strings.Contains(stderr, want) {
			t.Errorf("queues config convert printed %q, want %q in it", stderr, want)
		}
	}
}
