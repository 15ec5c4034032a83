// Package jsontest lets a test read and check the values in a JSON document.
//
// A path is a list of member names and array indexes, such as "queues.0.name". In an array, "*" selects every
// element and "#" is the number of elements.
package jsontest

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strconv"
	"strings"
	"testing"
)

// At returns the value at path, or nil if there is none. A number is a [json.Number].
// At fails the test if document is not JSON.
func At(t testing.TB, document []byte, path string) any {
	t.Helper()
	root, err := decode(document)
	if err != nil {
		t.Fatalf("reading %s: %v", path, err)
	}
	return walk(root, strings.Split(path, "."))
}

// Text is like [At], but formats the value with [fmt.Sprint].
func Text(t testing.TB, document []byte, path string) string {
	t.Helper()
	return fmt.Sprint(At(t, document, path))
}

// Check returns an error that lists the values that differ. pairs alternates paths and expected values.
//
// A value must equal the JSON encoding of the expected value, so 1 does not match "1". There are two additions:
//   - nil also matches a member that is absent, provided that its object exists.
//   - A string also matches an array or object that [Text] formats that way, such as "[a b]".
func Check(document []byte, pairs ...any) error {
	if len(pairs)%2 != 0 {
		return fmt.Errorf("the path %v has no expected value", pairs[len(pairs)-1])
	}

	root, err := decode(document)
	if err != nil {
		return err
	}

	var differences []error
	for i := 0; i < len(pairs); i += 2 {
		differences = append(differences, checkPath(root, pairs[i].(string), pairs[i+1]))
	}
	return errors.Join(differences...)
}

func checkPath(root any, path string, expected any) error {
	wantJSON, err := json.Marshal(expected)
	if err != nil {
		return err
	}
	want, err := decode(wantJSON)
	if err != nil {
		return err
	}

	steps := strings.Split(path, ".")
	if want == nil {
		// Otherwise a check of "messages.0.groupId" would pass without any message.
		parent := walk(root, steps[:len(steps)-1])
		if _, ok := parent.(map[string]any); !ok {
			return fmt.Errorf("the parent of %s = %.500s, want an object", path, fmt.Sprint(parent))
		}
	}

	got := walk(root, steps)
	if matches(got, want) {
		return nil
	}

	gotJSON, err := json.Marshal(got)
	if err != nil {
		return err
	}
	return fmt.Errorf("%s = %.500s, want %.500s", path, gotJSON, wantJSON)
}

func matches(got, want any) bool {
	switch got.(type) {
	case []any, map[string]any:
		if text, ok := want.(string); ok {
			return fmt.Sprint(got) == text
		}
	}
	return reflect.DeepEqual(got, want)
}

func decode(document []byte) (any, error) {
	if !json.Valid(document) {
		return nil, fmt.Errorf("got %.500q, want JSON", document)
	}

	decoder := json.NewDecoder(bytes.NewReader(document))
	decoder.UseNumber()

	var value any
	if err := decoder.Decode(&value); err != nil {
		return nil, err
	}
	return value, nil
}

func walk(value any, steps []string) any {
	if len(steps) == 0 {
		return value
	}
	step, rest := steps[0], steps[1:]

	switch value := value.(type) {
	case map[string]any:
		return walk(value[step], rest)
	case []any:
		switch step {
		case "#":
			return walk(json.Number(strconv.Itoa(len(value))), rest)
		case "*":
			selected := make([]any, len(value))
			for i, element := range value {
				selected[i] = walk(element, rest)
			}
			return selected
		}
		if i, err := strconv.Atoi(step); err == nil && i >= 0 && i < len(value) {
			return walk(value[i], rest)
		}
	}
	return nil
}
