package draft

import (
	"fmt"
	"strings"
	"testing"
)

func readDotEnv(text string) (variables map[string]string, notes string) {
	d := &Draft{
		ReadFile:  func(string) ([]byte, error) { return []byte(text), nil },
		LookupEnv: func(string) (string, bool) { return "", false },
	}
	variables = map[string]string{}
	d.ReadVariables(".env", variables)
	return variables, fmt.Sprint(d.notes)
}

// The expected values were recorded from dotenv 16 and dotenv-expand 10, called as Serverless 3 calls them.
func TestDotEnvHasTheValuesOfServerless(t *testing.T) {
	for text, want := range map[string]string{
		"A=plain":                 "plain",
		"A=\"a\\nb\"":             "a\nb",
		"A='a\\nb'":               "a\\nb",
		"A=a\\nb":                 "a\\nb",
		"A=\"{\"retries\":3}\"":   "{\"retries\":3}",
		"A={\"a\": \"b\"}":        "{\"a\": \"b\"}",
		"A=`it's \"x\"`":          "it's \"x\"",
		"A=a#b":                   "a",
		"A=a # c":                 "a",
		"A=\"a # b\" # c":         "a # b",
		"A=  spaced  ":            "spaced",
		"export A=1":              "1",
		"A: 1":                    "1",
		"A=\"l1\nl2\"":            "l1\nl2",
		"A='l1\nl2'":              "l1\nl2",
		"A=\"a\\tb\"":             "a\\tb",
		"A=\"a\\\"b\"":            "a\\\"b",
		"A=\"C:\\dir\\x\"":        "C:\\dir\\x",
		"B=1\nA=$B":               "1",
		"B=1\nA='${B}'":           "1",
		"A=${B}\nB=2":             "2",
		"A=${N:-d}":               "d",
		"B=1\nA=${B:-d}":          "1",
		"A=\\$B":                  "$B",
		"A=pa$$word":              "pa$",
		"A=5$":                    "5$",
		"junk line\nA=1":          "1",
		"A=\nB=2":                 "",
		"A=\"open\nB=2":           "\"open",
		"A=1\r\nB=\"x\r\ny\"\r\n": "1",
		"A=1\nA=2":                "2",
		"B=x\nA=${N:-${B}y}":      "xy",
		"b=1\nA=$b":               "1",
		"A=a=b":                   "a=b",
	} {
		variables, _ := readDotEnv(text)
		if got, isSet := variables["A"]; !isSet || got != want {
			t.Errorf("the file %q gives %q, want A to be %q", text, variables, want)
		}
	}
}

func TestDotEnvReportsWhatItCannotUse(t *testing.T) {
	for text, want := range map[string]string{
		"A='1\n2'\n\n# comment\nsecret": ".env:5: skipped this line",
		"A=$B\nB=$A":                    "A is empty, because its references form a cycle",
	} {
		if _, notes := readDotEnv(text); !strings.Contains(notes, want) || strings.Contains(notes, "secret") {
			t.Errorf("the file %q has the notes %s, want %q without the line's text", text, notes, want)
		}
	}
}
