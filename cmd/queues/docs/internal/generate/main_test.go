package main

import (
	"os"
	"testing"

	"github.com/google/go-cmp/cmp"

	"queues/cmd/queues/docs/markdown"
)

func TestReferenceIsCurrent(t *testing.T) {
	pages, err := generate()
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range pages {
		got, err := os.ReadFile("../../reference/" + name)
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(want, string(got)); diff != "" {
			t.Errorf("%s is out of date; run \"make generate\" (-want +got):\n%s", name, diff)
		}
	}
}

func TestHelpTextSurvivesInATable(t *testing.T) {
	const help = `Use --queue *a* or <name>, on|off, [x](y) and \.`
	parsed := markdown.Parse(table([][]string{{prose(help)}}, ""))
	if got := parsed[0].PlainText(); got != help {
		t.Errorf("the generated table cell reads %q, want %q", got, help)
	}
}
