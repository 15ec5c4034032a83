package elasticmq

import (
	"errors"
	"io/fs"
	"strings"
	"testing"
	"time"

	"queues/cmd/queues/dev/project/draft"
	"queues/engine/base/configfile"
)

func newDraft() *draft.Draft {
	return &draft.Draft{
		Account:   "000000000000",
		Region:    "us-east-1",
		LookupEnv: func(string) (string, bool) { return "", false },
		ReadFile:  func(string) ([]byte, error) { return nil, fs.ErrNotExist },
	}
}

// spellings holds the tags of a queue, and the one tag that they mean as KEY=VALUE.
var spellings = map[string]string{
	`a: b c  // d`:                       "a=b c",
	"a = 1+2/3 # d\r":                    "a=1+2/3",
	"a\n=\n\"\\u00e4\\\"#\"\n,":          `a=ä"#`,
	"a =\u00a0" + `"""\n""""`:            `a=\n"`,
	`a b = "null"`:                       "a b=null",
	`"a.b"c = x"y"`:                      "a.bc=xy",
	`include = 1, b = null`:              "include=1",
	`a = ${?absent}x${ queues.q.delay }`: "a=x1s",
}

func TestSyntax(t *testing.T) {
	for tags, want := range spellings {
		r := &reader{Draft: newDraft(), root: &node{kind: object, fields: map[string]*node{}}, used: map[string]bool{}}
		text := "{ l = [1, [], {}\n2,], l += 3\n\"queues\".q { delay = 1s, tags {\n" + tags + "\n} } }"
		if !parse(r.Draft, "f", []byte(text), r.root) {
			_, _, err := r.Finish()
			t.Errorf("parsing the tags %q reported %v, want no error", tags, err)
			continue
		}

		got := map[string]string{}
		for key, value := range r.each(r.root.fields["queues"].fields["q"].fields["tags"]) {
			got[key] = r.text(value)
		}
		key, value, _ := strings.Cut(want, "=")
		if len(got) != 1 || got[key] != value {
			t.Errorf("the tags %q were parsed as %q, want %s", tags, got, want)
		}
	}
}

var syntaxErrors = map[string]string{
	"a = \"\"\"\n\"\"\"\nb = \"\"\"\n\n": `3: a closing """`,
	"\na = \"SECRET\\":                   "2: a closing quote",
	`a = "SECRET\q"`:                     "1: the escapes of JSON",
	"a = http://SECRET":                  "1: a comma or a new line",
	"a = *":                              "1: a value",
	"a..b = 1":                           "1: a key",
	"a = 1,,b = 2":                       "1: a key",
	"SECRET\nb = 1":                      "2: =, : or {",
	"a = [1\n":                           "1: ]",
	"a = ${b":                            "1: }",
	"a = 1\n}":                           "2: the end of the file",
	strings.Repeat("a.", 200) + "a = 1":  "1: a shorter key",
}

func TestSyntaxErrors(t *testing.T) {
	for text, want := range syntaxErrors {
		want = "f:" + strings.Replace(want, ": ", ": not valid HOCON: expected ", 1)
		d := newDraft()
		Read(d, "f", []byte(text), nil)
		_, _, err := d.Finish()
		if err == nil || !strings.HasPrefix(err.Error(), want) || strings.Contains(err.Error(), "SECRET") {
			t.Errorf("Read(%q) reported %v, want the prefix %q and no secret", text, err, want)
		}
	}
}

func TestUnits(t *testing.T) {
	const invalid = -1
	check := func(text string, units []unit, want int64) {
		got, ok := quantity(text, units)
		if !ok {
			got = invalid
		}
		if got != want {
			t.Errorf("quantity(%q) = %d, want %d", text, got, want)
		}
	}
	for text, want := range map[string]time.Duration{
		"250":         250 * time.Millisecond,
		"1.1s":        1100 * time.Millisecond,
		"2 m":         2 * time.Minute,
		"1 day":       24 * time.Hour,
		"":            invalid,
		"-1s":         invalid,
		"1 S":         invalid,
		"1m 5s":       invalid,
		"999999 days": invalid,
	} {
		check(text, durationUnits, int64(want))
	}
	for text, want := range map[string]int64{"2048": 2048, "2kB": 2000, "2k": 2048, "0.5 MiB": 1 << 19, "2 s": invalid} {
		check(text, sizeUnits, want)
	}
}

// FuzzHOCON checks that the parser ends, and that a syntax error names a line of the file.
func FuzzHOCON(f *testing.F) {
	for text := range spellings {
		f.Add(text)
	}
	for text := range syntaxErrors {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		d := newDraft()
		if parse(d, "f", []byte(text), &node{kind: object, fields: map[string]*node{}}) {
			return
		}
		_, _, err := d.Finish()
		problems, _ := errors.AsType[configfile.Problems](err)
		if len(problems) == 0 {
			t.Fatalf("parse failed and Finish returned %v, want at least one problem", err)
		}
		for _, p := range problems {
			if p.Line < 1 || p.Line > 1+strings.Count(text, "\n") {
				t.Errorf("%v names no line of the file", p)
			}
		}
	})
}
