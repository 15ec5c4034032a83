package jsonapi

import (
	"encoding/json"
	"regexp"
	"strings"
	"testing"
)

// escapes maps JSON escape sequences to whether they are valid Unicode.
var escapes = map[string]bool{
	`\ud83d\ude00`:       true,
	`\\ud83d`:            true,
	`\ufffd`:             true,
	`\u0000\n\\`:         true,
	`\ud83d`:             false,
	`\ude00`:             false,
	`\ud83d\n`:           false,
	`\ude00\ud83d`:       false,
	`\ud83d\ude00\ude00`: false,
	`\\\ud83d`:           false,
}

func TestUnpairedSurrogatesAreRejected(t *testing.T) {
	t.Parallel()
	for text, good := range escapes {
		if fault := Decode([]byte(`{"a":"`+text+`"}`), &struct{ A string }{}); (fault == nil) != good {
			t.Errorf("Decode(%s) = %v, want it accepted: %t", text, fault, good)
		}
	}
}

func TestFieldIsNotGivenTwiceInDifferentCase(t *testing.T) {
	t.Parallel()
	for text, good := range map[string]bool{
		`{"messages":[],"Messages":[]}`:                           false,
		`{"messages":[{"body":"a","Body":"b"}]}`:                  false,
		`{"one":{"groupId":"a","GROUPID":"b"}}`:                   false,
		`{"named":{"x":{"body":"a","Body":"b"}}}`:                 false,
		`{"messages":[{"attributes":{"a":"1","a":"2"}}]}`:         false,
		`{"messages":[{"body":"a"},{"Body":"b"}]}`:                true,
		`{"messages":[{"attributes":{"a":"1","A":"2"}}]}`:         true,
		`{"one":{"attributes":{"a":"1","A":"2"}}}`:                true,
		`{"named":{"x":{},"X":{}},"filters":[{"a":[1],"A":[2]}]}`: true,
	} {
		var into struct {
			SendRequest
			One     Optional[NewMessage] `json:"one"`
			Named   map[string]*NewMessage
			Filters []json.RawMessage
		}
		if err := Decode([]byte(text), &into); (err == nil) != good {
			t.Errorf("Decode(%s) = %v, want it accepted: %t", text, err, good)
		}
	}
}

func TestTypeErrorNamesTheExpectedType(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		`{"count":"7"}`:        "count: expected an integer, but got a string.",
		`{"count":4294967296}`: "count: expected an integer of at most 32 bits, but got 4294967296.",
		`{"names":{}}`:         "names: expected an array, but got an object.",
		`{"names":[true]}`:     "names: expected a string, but got a boolean.",
		`{"paused":1}`:         "paused: expected true or false, but got a number.",
	} {
		var into struct {
			Count  *int32         `json:"count"`
			Names  []string       `json:"names"`
			Paused Optional[bool] `json:"paused"`
		}
		if err := Decode([]byte(text), &into); err == nil || !strings.HasSuffix(err.Error(), want) {
			t.Errorf("Decode(%s) = %v, want an error that ends in %q", text, err, want)
		}
	}
}

// Decode never makes up a replacement character.
func FuzzDecode(f *testing.F) {
	for text := range escapes {
		f.Add(`{"a":"` + text + `"}`)
	}
	replacement := regexp.MustCompile(`(?i)\\ufffd`)
	f.Fuzz(func(t *testing.T, text string) {
		var got struct{ A string }
		if Decode([]byte(text), &got) != nil {
			return
		}
		if !json.Valid([]byte(text)) || strings.Contains(got.A, "\ufffd") && !strings.Contains(text, "\ufffd") && !replacement.MatchString(text) {
			t.Errorf("Decode(%q) accepted the value %q, want an error for invalid JSON or Unicode", text, got.A)
		}
	})
}
