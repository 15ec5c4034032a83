package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestStableNamesAreKeptAndListed(t *testing.T) {
	t.Chdir("../..")
	names, err := stableNames()
	if err != nil {
		t.Fatal(err)
	}

	listed, err := os.ReadFile("reference/" + namesFile)
	if err != nil {
		t.Fatal(err)
	}
	if err := names.checkKeeps(string(listed)); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(names.String(), string(listed)); diff != "" {
		t.Errorf("%s is out of date; run \"make generate\" (-want +got):\n%s", namesFile, diff)
	}
}

func TestRegeneratingAddsNamesButDropsNone(t *testing.T) {
	file := filepath.Join(t.TempDir(), namesFile)
	names := nameSet{}
	for _, name := range []string{"first", "second"} {
		names.add("tag", name)
		if err := updateNames(file, names); err != nil {
			t.Fatal(err)
		}
	}

	delete(names, "tag first")
	if err := updateNames(file, names); err == nil || !strings.Contains(err.Error(), "tag first") {
		t.Errorf("updateNames without the first tag = %v, want an error that names the tag", err)
	}

	got, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(namesHeader+"tag first\ntag second\n", string(got)); diff != "" {
		t.Errorf("the file differs (-want +got):\n%s", diff)
	}
}
