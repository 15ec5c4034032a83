package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// sampleInputs has the contents of each input file, by its flag.
var sampleInputs = map[string]string{
	"events": `{"Action":"start","Package":"i/sqs"}
{"Action":"attr","Package":"i/sqs","Test":"TestGrant/Observed","Key":"action","Value":"AddPermission"}
{"Action":"attr","Package":"i/sqs","Test":"TestGrant/Observed","Key":"evidence","Value":"observed"}
{"Action":"attr","Package":"i/sqs","Test":"TestGrant/Observed","Key":"aws-test","Value":"sqs/grant"}
{"Action":"attr","Package":"i/sqs","Test":"TestGrant/Observed","Key":"portable","Value":"true"}
{"Action":"attr","Package":"i/sqs","Test":"TestGrant/Observed","Key":"bug-report","Value":"Batches"}
{"Action":"attr","Package":"i/sqs","Test":"TestGrant/Observed","Key":"required-by","Value":"boto3"}
{"Action":"attr","Package":"i/sqs","Test":"TestGrant/Observed/JSON","Key":"error-text","Value":"inferred"}
{"Action":"pass","Package":"i/sqs","Test":"TestGrant/Observed/JSON"}
{"Action":"pass","Package":"i/sqs","Test":"TestGrant/Observed/Query"}
{"Action":"pass","Package":"i/sqs","Test":"TestGrant/Observed"}
{"Action":"attr","Package":"i/sqs","Test":"TestGrant/Guess","Key":"action","Value":"AddPermission"}
{"Action":"attr","Package":"i/sqs","Test":"TestGrant/Guess","Key":"evidence","Value":"inferred"}
{"Action":"pass","Package":"i/sqs","Test":"TestGrant/Guess/Query"}
{"Action":"pass","Package":"i/sqs","Test":"TestGrant/Guess"}
{"Action":"pass","Package":"i/sqs","Test":"TestDifferenceVersion"}
{"Action":"pass","Package":"i/sqs","Test":"TestClientReplays/KEDA/Scaler"}
{"Action":"pass","Package":"i/sqs"}
{"Action":"attr","Package":"i/sns","Test":"TestGrant/Guess","Key":"action","Value":"AddPermission"}
{"Action":"attr","Package":"i/sns","Test":"TestGrant/Guess","Key":"evidence","Value":"documented"}
{"Action":"pass","Package":"i/sns","Test":"TestGrant/Guess/Query"}
{"Action":"pass","Package":"i/sns","Test":"TestGrant/Guess"}
{"Action":"pass","Package":"i/sns","Test":"TestDifferenceSMS"}
{"Action":"pass","Package":"i/sns","Test":"TestStartUp/Dapr"}
{"Action":"pass","Package":"i/sns"}
`,
	"differences": "## SQS\n\n| Difference | Actions | Test |\n|---|---|---|\n" +
		"| Versions are ignored | every action (Query) | `TestDifferenceVersion` |\n" +
		"## SNS\n\n| No SMS | AddPermission, Publish | `TestDifferenceSMS` |\n",
	"aws-tests": "# A comment\nsqs/grant\tagrees\nsqs/version\tdiffers\tTestDifferenceVersion\nsns/key\tout of scope\tKMS\nsns/new\tunread\n",
	"clients": `{"clients":[
 {"name":"boto","version":"1.2|3","protocol":"Query","outcome":"passed","steps":[{"outcome":"passed"},{"outcome":"skipped"}]},
 {"name":"old","protocol":"JSON","outcome":"passed","refused":"InvalidSecurity"},
 {"name":"perl","protocol":"Query","outcome":"skipped","reason":"no\nperl"}]}`,
}

// edit replaces a text in the sample inputs. The zero value changes nothing.
type edit struct {
	from string
	to   string
}

// generate runs the command on the edited sample inputs, and returns the contents of the report in dir.
func generate(t *testing.T, dir string, change edit, flags ...string) (string, error) {
	t.Helper()

	out := filepath.Join(dir, "RESULTS.md")
	args := []string{"-out", out}
	for name, text := range sampleInputs {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(strings.ReplaceAll(text, change.from, change.to)), 0o600); err != nil {
			t.Fatal(err)
		}
		args = append(args, "-"+name, path)
	}

	err := run(t.Context(), append(args, flags...), t.Output(), t.Output())
	report, _ := os.ReadFile(out)
	return string(report), err
}

func mustGenerate(t *testing.T, dir string, flags ...string) string {
	t.Helper()
	report, err := generate(t, dir, edit{}, flags...)
	if err != nil {
		t.Fatalf("compatibility %q: %v", flags, err)
	}
	return report
}

func TestReportContents(t *testing.T) {
	report := mustGenerate(t, t.TempDir())

	for _, want := range []string{
		"| Total | 3 | 1 | 1 | 1 | 1 | 1 | 1 | 3 | 2 |\n",
		"| AddPermission | 2 | 1 | 0 | 1 | 1 | 1 | 1 | 2 | 0 |\n| AnyAction | 0 | 0 | 0 | 0 | 0 | 0 | 0 | 0 | 1 |\n",
		"| AddPermission | 1 | 0 | 1 | 0 | 0 | 0 | 0 | 1 | 1 |\n| Publish |",
		"| Batches | 1 |\n", "1 tests name clients", "| KEDA | 1 |\n", "replayed too: Dapr.\n",
		"| boto | 1.2\\|3 | Query | passed | 1 | 1 |\n",
		"| old |  | JSON | passed without keys; with keys rejected: InvalidSecurity | 0 | 0 |\n",
		"| perl |  | Query | skipped: no perl | 0 | 0 |\n",
		"| total | 1 | 1 | 1 | 0 | 1 |\n", "| `sqs/grant` | agrees |  | 1 |\n", "| `sns/key` | out of scope | KMS | 0 |\n",
	} {
		if !strings.Contains(report, want) {
			t.Errorf("the report lacks %q:\n%s", want, report)
		}
	}
}

func TestWithoutClients(t *testing.T) {
	dir := t.TempDir()
	withoutClients := []string{"-clients=", "-without-clients"}

	if report := mustGenerate(t, dir, withoutClients...); !strings.Contains(report, "The real clients were left out") {
		t.Errorf("a new report does not say that the clients were left out:\n%s", report)
	}

	before := mustGenerate(t, dir)
	if diff := cmp.Diff(before, mustGenerate(t, dir, withoutClients...)); diff != "" {
		t.Errorf("the existing table of clients was not kept (-before +after):\n%s", diff)
	}
}

func TestCheck(t *testing.T) {
	for name, tt := range map[string]struct {
		change  edit
		wantErr bool
	}{
		"AcceptsSameResults":        {},
		"AcceptsOtherClientVersion": {change: edit{from: "1.2|3", to: "1.4"}},
		"RejectsOtherEvidence":      {change: edit{from: "documented", to: "inferred"}, wantErr: true},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			before := mustGenerate(t, dir)

			after, err := generate(t, dir, tt.change, "-check")

			if (err != nil) != tt.wantErr {
				t.Errorf("-check returned %v; want an error: %t", err, tt.wantErr)
			}
			if diff := cmp.Diff(before, after); diff != "" {
				t.Errorf("-check changed the report (-before +after):\n%s", diff)
			}
		})
	}
}

func TestFailureWritesNoReport(t *testing.T) {
	const (
		testEnd    = `","Package":"i/sqs","Test":"TestGrant/Guess/Query"`
		packageEnd = `{"Action":"pass","Package":"i/sqs"}` + "\n"
		buildError = `{"Action":"build-output","Output":"no such type"}` + "\n" + `{"Action":"fail","Package":"i/sqs"}` + "\n"
	)
	for name, tt := range map[string]struct {
		from  string
		to    string
		flags []string
		want  string
	}{
		"FailedCase":               {from: "pass" + testEnd, to: "fail" + testEnd, want: "sqs/TestGrant/Guess/Query did not pass"},
		"SkippedCase":              {from: "pass" + testEnd, to: "skip" + testEnd, want: "sqs/TestGrant/Guess/Query did not pass"},
		"InterruptedRun":           {from: packageEnd, want: "sqs did not pass"},
		"FailedBuild":              {from: packageEnd, to: buildError, want: "no such type"},
		"MalformedEvent":           {from: packageEnd, to: "FAIL\n", want: "not an event"},
		"MissingSuite":             {from: "i/sns", to: "i/other", want: "no conformance case ran in the suite sns"},
		"DifferenceWithoutTest":    {from: `"TestDifferenceSMS"`, to: `"TestSMS"`, want: "TestDifferenceSMS, which did not run"},
		"DifferenceWithoutRow":     {from: "| No SMS", to: "No SMS", want: "TestDifferenceSMS has no row"},
		"DifferenceWithoutActions": {from: "AddPermission, Publish", want: "a row needs"},
		"AgreementWithoutCase":     {from: "\tunread", to: "\tagrees", want: "no case cites it"},
		"CitedButUnread":           {from: "\tagrees", to: "\tunread", want: "TestGrant/Observed cites it"},
		"UnknownAWSTest":           {from: `"sqs/grant"`, to: `"sqs/typo"`, want: "cites sqs/typo, which is not in the list"},
		"UnknownDifference":        {from: "\tTestDifferenceVersion", to: "\tTestTypo", want: "not a known difference"},
		"NoMissingService":         {from: "\tKMS", want: "no missing service"},
		"FailedClient":             {from: `"skipped","reason"`, to: `"failed","reason"`, want: "client perl: failed"},
		"NoClients":                {from: `{"clients"`, to: `{"others"`, want: "holds no clients"},
		"MissingReport":            {flags: []string{"-check"}, want: "out of date"},
		"NeitherClientsFlag":       {flags: []string{"-clients="}, want: "give either"},
		"BothClientsFlags":         {flags: []string{"-without-clients"}, want: "give either"},
		"UnexpectedArgument":       {flags: []string{"extra"}, want: "unexpected argument"},
	} {
		t.Run(name, func(t *testing.T) {
			report, err := generate(t, t.TempDir(), edit{from: tt.from, to: tt.to}, tt.flags...)

			if err == nil || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("compatibility returned %v; want an error with %q", err, tt.want)
			}
			if report != "" {
				t.Errorf("compatibility wrote a report; want none:\n%s", report)
			}
		})
	}
}
