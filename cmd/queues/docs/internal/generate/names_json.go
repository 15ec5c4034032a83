package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"queues/cmd/queues/cli"
	"queues/engine"
	"queues/engine/monitor/alarm"
)

var firstCell = regexp.MustCompile(`(?m)^\| ([^|]+)`)

// addJSONFields adds the fields of payloads, and the fields that json.md documents. It fails if the code lacks a
// documented field.
func (s nameSet) addJSONFields() error {
	s.add("json alarm notifications", typeFields("", reflect.TypeFor[alarm.Notification]())...)
	s.add("json queuesLargeBody", typeFields("", reflect.TypeFor[engine.Pointer]())...)

	push, err := pushFields()
	if err != nil {
		return err
	}
	existing := map[string][]string{"Push requests": push}
	for heading, output := range cli.JSONTypes() {
		existing[heading] = typeFields("", output)
	}

	page, err := os.ReadFile("reference/json.md")
	if err != nil {
		return err
	}
	for heading, text := range sections(string(page)) {
		firstColumn := strings.Join(captures(firstCell, text), " ")
		for _, field := range captures(codeSpan, firstColumn) {
			if !slices.Contains(existing[heading], field) {
				return fmt.Errorf("json.md promises the field %s under %q, but the code has no such field", field, heading)
			}
			s.add("json "+strings.ToLower(heading), field)
		}
	}
	return nil
}

// typeFields returns the paths of the tagged JSON fields of a type, such as "problems[].code".
func typeFields(parent string, t reflect.Type) (paths []string) {
	switch t.Kind() {
	case reflect.Pointer:
		return typeFields(parent, t.Elem())
	case reflect.Slice:
		return typeFields(parent+"[]", t.Elem())
	case reflect.Struct:
		for _, field := range reflect.VisibleFields(t) {
			name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
			if name != "" && name != "-" {
				path := strings.TrimPrefix(parent+"."+name, ".")
				paths = append(paths, path)
				paths = append(paths, typeFields(path, field.Type)...)
			}
		}
	}
	return paths
}

// pushFields reads the fields of a push request from its golden file, because the request has no Go type.
func pushFields() ([]string, error) {
	request, err := fs.ReadFile(repository, "gateway/push/testdata/queues.http")
	if err != nil {
		return nil, err
	}

	var body map[string]any
	if err := json.Unmarshal(request[bytes.Index(request, []byte("\n{"))+1:], &body); err != nil {
		return nil, err
	}

	var paths []string
	for name, value := range body {
		paths = append(paths, name)
		object, _ := value.(map[string]any)
		for member := range object {
			paths = append(paths, name+"."+member)
		}
	}
	return paths, nil
}
