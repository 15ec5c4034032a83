package project

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/text/encoding/unicode"
)

// importDirectory writes files to a new directory, and imports it as a project.
func importDirectory(t *testing.T, files map[string]string) (Result, error) {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	found, err := Detect(dir, Options{})
	if err != nil {
		t.Fatal(err)
	}
	return Read(found.Chosen.Path, Options{Directory: found.Directory})
}

func wantImportedQueues(t *testing.T, files map[string]string, want ...string) Result {
	t.Helper()
	r, err := importDirectory(t, files)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, slices.Sorted(maps.Keys(r.File.Queues))); diff != "" {
		t.Errorf("the imported queues differ (-want +got):\n%s", diff)
	}
	return r
}

func templateWithQueue(properties string) string {
	return "Resources: {Q: {Type: 'AWS::SQS::Queue', Properties: {" + properties + "}}}\n"
}

func TestTemplatesAreFoundHoweverTheyWereSaved(t *testing.T) {
	utf16, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(templateWithQueue("QueueName: utf16"))
	if err != nil {
		t.Fatal(err)
	}

	wantImportedQueues(t, map[string]string{
		"a.yaml": templateWithQueue("QueueName: plain"),
		"b.yaml": utf16,
		"c.yaml": "  " + templateWithQueue("QueueName: indented"),
		"d.yaml": "{" + templateWithQueue("QueueName: flow") + "}",
		"e.yaml": "# comment\n%YAML 1.2\n---\n" + templateWithQueue("QueueName: directive"),
		"f.json": "\uFEFF" + `{"Resources":{"Q":{"Type":"AWS::SQS::Queue","Properties":{"QueueName":"no"}}}}`,
	}, "directive", "flow", "indented", "no", "plain", "utf16")
}

func TestUnreadableTemplateIsReported(t *testing.T) {
	r := wantImportedQueues(t, map[string]string{"a.yaml": templateWithQueue("QueueName: a"), "b.yaml": "R\x00e\x00"}, "a")
	if notes := fmt.Sprint(r.Notes); !strings.Contains(notes, "b.yaml is not text") {
		t.Errorf("the notes are %s, want a note that b.yaml is not text", notes)
	}
}

func TestBrokenTemplateIsReported(t *testing.T) {
	_, err := importDirectory(t, map[string]string{
		"a.yaml": templateWithQueue("QueueName: a"),
		"b.yaml": "  " + templateWithQueue("QueueName: [b"),
	})
	if err == nil || !strings.Contains(err.Error(), "b.yaml") {
		t.Errorf("the import returned %v, want an error about b.yaml", err)
	}
}

func TestTemplatesHaveTheBooleansOfYAML11(t *testing.T) {
	wantImportedQueues(t, map[string]string{
		"a.yaml": templateWithQueue("QueueName: a.fifo, FifoQueue: Yes, ContentBasedDeduplication: on, SqsManagedSseEnabled: no"),
		"b.yaml": templateWithQueue("QueueName: 'no'"),
		"c.yaml": "Mappings: {Names: {off: {name: mapped}}}\n" + templateWithQueue("QueueName: !FindInMap [Names, off, name]"),
	}, "a.fifo", "mapped", "no")
}

func TestStageFileReplacesDotEnvOnlyInServerless3(t *testing.T) {
	for version, want := range map[string]string{
		"^3.38.0":    "unset-stage",
		"2 || 3":     "unset-stage",
		">=2 <4.0.0": "unset-stage",
		"3 || 4":     "base-stage",
		"4":          "base-stage",
	} {
		wantImportedQueues(t, map[string]string{
			"serverless.yml": "service: a\nprovider: {name: aws}\nframeworkVersion: '" + version + "'\n" +
				"resources:\n  " + templateWithQueue(`QueueName: "${env:FIRST, 'unset'}-${env:SECOND}"`),
			".env":     "FIRST=base\nSECOND=base",
			".env.dev": "SECOND=stage",
		}, want)
	}
}

func TestOnlyServerless3ExpandsDotEnv(t *testing.T) {
	for setting, want := range map[string]string{
		"frameworkVersion: '3'": "expanded",
		"frameworkVersion: '4'": "literal",
		"useDotenv: true":       "literal",
		"useDotenv: false":      "unread",
	} {
		wantImportedQueues(t, map[string]string{
			"serverless.yml": "service: a\nprovider: {name: aws}\n" + setting + "\n" +
				"custom: {pa: expanded, pa$sword1: literal, none: unread}\n" +
				"resources:\n  " + templateWithQueue(`QueueName: "${self:custom.${env:PASSWORD, 'none'}}"`),
			".env": "PASSWORD='pa$sword1'",
		}, want)
	}
}
