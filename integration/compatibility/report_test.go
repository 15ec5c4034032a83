package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// aRun is the output of a small run of tests.
const aRun = `{"Action":"start","Package":"p"}
{"Action":"output","Package":"p","Test":"TestConformanceA/SendMessage/One/Bubble/JSON","Output":"x"}
{"Action":"pass","Package":"p","Test":"TestConformanceA/SendMessage/One/Bubble/JSON"}
{"Action":"pass","Package":"p","Test":"TestConformanceA/SendMessage/One/Bubble/Query"}
{"Action":"pass","Package":"p","Test":"TestConformanceA/SendMessage/One/Bubble/Query/Inside"}
{"Action":"pass","Package":"p","Test":"TestConformanceA/SendMessage/One"}
{"Action":"pass","Package":"p","Test":"TestConformanceA/SendMessage/OnlyQuery/Bubble/Query"}
{"Action":"pass","Package":"p","Test":"TestConformanceA/AnyAction/Two/Bubble/JSON"}
{"Action":"pass","Package":"p","Test":"TestConformanceA"}
{"Action":"attr","Package":"p","Test":"TestBugReports/Kind02/Name","Key":"kind","Value":"errors"}
{"Action":"pass","Package":"p","Test":"TestBugReports/Kind02/Name/Bubble/JSON"}
{"Action":"pass","Package":"p","Test":"TestBugReports/Kind02/Name/Binary/JSON"}
{"Action":"attr","Package":"p","Test":"TestConformanceA/SendMessage/OnlyQuery","Key":"report","Value":"Kind11"}
{"Action":"pass","Package":"p","Test":"TestDiff02Policy"}
{"Action":"pass","Package":"p","Test":"TestDiff02Policy/Bubble/JSON"}
{"Action":"pass","Package":"p","Test":"TestDiff14Versions"}
{"Action":"pass","Package":"p","Test":"TestClientRequirements/Name"}
{"Action":"pass","Package":"p","Test":"TestClientRequirements/Name/Bubble"}
{"Action":"pass","Package":"p","Test":"TestClientReplays/KEDA/Scaler"}
{"Action":"pass","Package":"p","Test":"TestClientReplays/KEDA/Scaler/Bubble"}
{"Action":"pass","Package":"p"}
`

const someDifferences = "# Title\n\n| Difference | Actions | Test in `integration/` |\n|---|---|---|\n" +
	"| Policies rest | SendMessage, DeleteMessage | `TestDiff02` |\n" +
	"| Versions are ignored | every action (Query) | `TestDiff14` |\n"

const someClients = `{"clients":[
 {"name":"boto","version":"1.2|3","protocol":"Query","outcome":"passed","steps":[{"name":"a","outcome":"passed"},{"name":"b","outcome":"skipped","reason":"no words"}]},
 {"name":"old","protocol":"JSON","outcome":"passed","refused":"InvalidSecurity"},
 {"name":"perl","version":"","protocol":"Query","outcome":"skipped","reason":"no\nperl","steps":[]}]}`

// files writes the three inputs and returns the arguments that name them.
func files(t *testing.T, events, differences, clients string) (args []string, out string) {
	t.Helper()
	dir := t.TempDir()
	for name, text := range map[string]string{"events": events, "differences": differences, "clients": clients} {
		if text != "" {
			path := filepath.Join(dir, name)
			if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
			args = append(args, "-"+name, path)
		}
	}
	if clients == "" {
		args = append(args, "-without-clients")
	}
	out = filepath.Join(dir, "out")
	return append(args, "-out", out), out
}

func TestReportContents(t *testing.T) {
	t.Parallel()
	args, out := files(t, aRun, someDifferences, someClients)
	var table strings.Builder
	if err := run(t.Context(), args, &table, t.Output()); err != nil {
		t.Fatal(err)
	}
	got, err := os.ReadFile(out)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"| Conformance tests | 2 | 2 | 3 |\n", "| Bug reports of other servers, as tests | 1 | 1 | 2 |\n", "| Known differences | 1 | 2 | 2 |\n",
		"| every action | 1 | 0 | 0 | 0 | 1 | 1 |\n", "| DeleteMessage | 0 | 1 | 0 | 0 | 1 | 0 |\n", "| SendMessage | 1 | 1 | 1 | 2 | 1 | 0 |\n",
		"| 2. errors | 1 | 1 | 0 |\n| 11 | 1 | 0 | 1 |\n", "1 behaviors that clients depend on", "| KEDA | 1 |\n",
		"| old |  | JSON | passed without keys; with keys rejected: InvalidSecurity | 0 | 0 |\n",
		"| boto | 1.2\\|3 | Query | passed | 1 | 1 |\n", "| perl |  | Query | skipped: no perl | 0 | 0 |\n",
	} {
		if !strings.Contains(string(got), want) {
			t.Errorf("%q is not in\n%s", want, got)
		}
	}
	if !strings.Contains(table.String(), "3 conformance tests, 2 bug reports, 2 differences, 1 client requirements, 3 clients") {
		t.Errorf("the table is\n%s", &table)
	}
	if err := run(t.Context(), args, t.Output(), t.Output()); err != nil {
		t.Fatal(err)
	}
	if again, err := os.ReadFile(out); err != nil || cmp.Diff(string(got), string(again)) != "" {
		t.Errorf("the second file is another: %v", err)
	}
}

// Both services have an action AddPermission, and each counts its own.
func TestSNSHasItsOwnSection(t *testing.T) {
	t.Parallel()
	const ofTopics = `{"Action":"pass","Package":"t","Test":"TestSNSPolicies/AddPermission/One"}
{"Action":"pass","Package":"t","Test":"TestSNSPolicies/AddPermission/10.0.0.0/8"}
{"Action":"pass","Package":"t","Test":"TestSNSPolicies"}
{"Action":"pass","Package":"t","Test":"TestRouting/AddPermission/NoFact"}
{"Action":"pass","Package":"t","Test":"TestStartUp/Dapr"}
{"Action":"pass","Package":"t","Test":"TestDiff31Name"}
{"Action":"pass","Package":"t"}
`
	args, out := files(t, aRun+ofTopics, someDifferences+"\n## SNS\n\n| No SMS | AddPermission | `TestDiff31` |\n", "")
	if err := run(t.Context(), args, t.Output(), t.Output()); err != nil {
		t.Fatal(err)
	}
	got, err := os.ReadFile(out)
	if err != nil {
		t.Fatal(err)
	}
	ofSQS, ofSNS, _ := strings.Cut(string(got), "## SNS\n")
	for _, want := range []string{"| AddPermission | 2 | 1 |\n", "twice each: Dapr.\n"} {
		if !strings.Contains(ofSNS, want) {
			t.Errorf("%q is not in\n%s", want, ofSNS)
		}
	}
	if strings.Contains(ofSQS, "AddPermission") || strings.Contains(ofSQS, "No SMS") {
		t.Errorf("the part on SQS counts SNS:\n%s", ofSQS)
	}
}

// A file that is out of date fails the check, other versions of clients do not,
// and neither writes.
func TestCheck(t *testing.T) {
	t.Parallel()
	args, out := files(t, aRun, someDifferences, someClients)
	check := append(args, "-check")
	if err := run(t.Context(), check, t.Output(), t.Output()); err == nil {
		t.Error("a missing file passed")
	}
	if err := run(t.Context(), args, t.Output(), t.Output()); err != nil {
		t.Fatal(err)
	}
	written, err := os.ReadFile(out)
	if err != nil {
		t.Fatal(err)
	}
	for name, tt := range map[string]struct {
		change [2]string
		ok     bool
	}{
		"Same":       {[2]string{"", ""}, true},
		"OldClient":  {[2]string{"1.2\\|3", "1.1"}, true},
		"LessFacts":  {[2]string{"| Conformance tests | 2 | 2 | 3 |", "| Conformance tests | 2 | 1 | 2 |"}, false},
		"Difference": {[2]string{"| Known differences | 1 |", "| Known differences | 0 |"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			changed := strings.Replace(string(written), tt.change[0], tt.change[1], 1)
			if err := os.WriteFile(out, []byte(changed), 0o600); err != nil {
				t.Fatal(err)
			}
			err := run(t.Context(), check, t.Output(), t.Output())
			if tt.ok != (err == nil) || err != nil && !strings.Contains(err.Error(), "out of date") {
				t.Errorf("the error is %v, want ok %v", err, tt.ok)
			}
			if after, err := os.ReadFile(out); err != nil || string(after) != changed {
				t.Errorf("the file was written (%v)", err)
			}
		})
	}
}

func TestReportNotesMissingClients(t *testing.T) {
	t.Parallel()
	args, out := files(t, aRun, someDifferences, "")
	if err := run(t.Context(), args, t.Output(), t.Output()); err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(out); err != nil || !strings.Contains(string(got), "The real clients were left out") {
		t.Errorf("%v\n%s", err, got)
	}
}

// Running only the tests keeps the existing table of clients.
func TestClientsAreKept(t *testing.T) {
	t.Parallel()
	args, out := files(t, aRun, someDifferences, someClients)
	if err := run(t.Context(), args, t.Output(), t.Output()); err != nil {
		t.Fatal(err)
	}
	before, err := os.ReadFile(out)
	if err != nil {
		t.Fatal(err)
	}
	args, _ = files(t, aRun, someDifferences, "")
	args[len(args)-1] = out
	if err := run(t.Context(), args, t.Output(), t.Output()); err != nil {
		t.Fatal(err)
	}
	if after, err := os.ReadFile(out); err != nil || string(after) != string(before) {
		t.Errorf("%v, it was\n%s\nand is\n%s", err, before, after)
	}
}

// Any error fails the command and writes no file.
func TestFailures(t *testing.T) {
	t.Parallel()
	fails := func(name string) string {
		return strings.Replace(aRun, `{"Action":"pass","Package":"p"}`, `{"Action":"fail","Package":"p","Test":"`+name+`"}`+"\n"+`{"Action":"fail","Package":"p"}`, 1)
	}
	for name, tt := range map[string]struct{ events, differences, clients, want string }{
		"FailedFact":          {fails("TestConformanceA/SendMessage/Bad/Bubble/JSON"), someDifferences, "", "fail: TestConformanceA/SendMessage/Bad/Bubble/JSON"},
		"FailedOther":         {fails("TestMain2"), someDifferences, "", "fail: TestMain2"},
		"SkippedFact":         {strings.Replace(aRun, `"pass","Package":"p","Test":"TestConformanceA/AnyAction/Two`, `"skip","Package":"p","Test":"TestConformanceA/AnyAction/Two`, 1), someDifferences, "", "skip: TestConformanceA/AnyAction/Two"},
		"FactTwice":           {aRun + `{"Action":"pass","Test":"TestConformanceB/SendMessage/One/Bubble/JSON"}`, someDifferences, "", "the case SendMessage/One occurs in TestConformanceA and in TestConformanceB"},
		"BrokenOff":           {`{"Action":"pass","Package":"p","Test":"TestConformanceA/SendMessage/One/Bubble/JSON"}`, someDifferences, "", "the tests did not run"},
		"NotBuilt":            {`{"Action":"build-output","Output":"no such type"}` + "\n" + `{"Action":"fail","Package":"p"}`, someDifferences, "", "no such type"},
		"NoEvents":            {"FAIL", someDifferences, "", `the tests said "FAIL"`},
		"FailedInTheEnd":      {strings.Replace(aRun, `{"Action":"pass","Package":"p"}`, `{"Action":"output","Package":"p","Output":"goroutines left"}`+"\n"+`{"Action":"fail","Package":"p"}`, 1), someDifferences, "", "goroutines left"},
		"FirstPackageFailed":  {`{"Action":"output","Package":"t","Output":"no server"}` + "\n" + `{"Action":"fail","Package":"t"}` + "\n" + aRun, someDifferences, "", "no server"},
		"ReportOfNoName":      {aRun + `{"Action":"pass","Test":"TestBugReports/Kind01/JSON"}`, someDifferences, "", "names no report"},
		"ReportOfNoKind":      {aRun + `{"Action":"pass","Test":"TestBugReports/Name/Bubble/JSON"}`, someDifferences, "", "names no report"},
		"DifferenceUntested":  {aRun, someDifferences + "| More | every action | `TestDiff15` |\n", "", "difference 15 has no test that passes"},
		"DifferenceUnlisted":  {aRun, strings.Join(strings.SplitAfter(someDifferences, "\n")[:5], ""), "", "TestDiff14 is about no row"},
		"DifferenceOfTwo":     {aRun, someDifferences + "| More | `TestDiff15` |\n", "", "a row has 2 cells"},
		"DifferenceOfNoFile":  {aRun, someDifferences + "| More | every action | nothing |\n", "", "a row names no test"},
		"DifferenceOfNothing": {aRun, someDifferences + "| More | | `TestDiff15` |\n", "", "a row names no actions"},
		"FailedClient":        {aRun, someDifferences, strings.Replace(someClients, `"Query","outcome":"passed"`, `"Query","outcome":"failed","reason":"lost a message"`, 1), "client boto: failed: lost a message"},
		"NoClients":           {aRun, someDifferences, `{"clients":[]}`, "holds no clients"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			args, out := files(t, tt.events, tt.differences, tt.clients)
			err := run(t.Context(), args, t.Output(), t.Output())
			if err == nil || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("the error is %v, want %q", err, tt.want)
			}
			if _, err := os.Stat(out); err == nil {
				t.Error("there is a file")
			}
		})
	}
}

func TestClientsAreGivenOrLeftOut(t *testing.T) {
	t.Parallel()
	for name, args := range map[string][]string{"Neither": nil, "Both": {"-clients", "x", "-without-clients"}, "Argument": {"-without-clients", "x"}} {
		if err := run(t.Context(), args, t.Output(), t.Output()); err == nil {
			t.Errorf("%s: no error", name)
		}
	}
}
