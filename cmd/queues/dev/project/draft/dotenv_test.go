package draft

import (
	"fmt"
	"strings"
	"testing"
)

func readDotEnv(text string, expands bool) (variables map[string]string, notes string) {
	d := &Draft{
		ReadFile:  func(string) ([]byte, error) { return []byte(text), nil },
		LookupEnv: func(string) (string, bool) { return "", false },
	}
	variables = d.ReadVariables(".env", expands)
	return variables, fmt.Sprint(d.notes)
}

// The expected values were recorded from dotenv 16 and dotenv-expand 10, called as Serverless 3 calls them.
func TestDotEnvHasTheValuesOfServerless3(t *testing.T) {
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
		variables, _ := readDotEnv(text, true)
		if got, isSet := variables["A"]; !isSet || got != want {
			t.Errorf("the file %q gives %q, want A to be %q", text, variables, want)
		}
	}
}

// The expected values were recorded from dotenv 18, called as Serverless 4 calls it.
func TestDotEnvHasTheValuesOfServerless4(t *testing.T) {
	for text, want := range map[string]string{
		"A='pa$sword1'": "pa$sword1",
		"A=pa$$word":    "pa$$word",
		"B=1\nA=$B":     "$B",
		"A=${N:-d}":     "${N:-d}",
		"A=\\$B":        "\\$B",
		"A=a#b":         "a",
		"A=1\nA=2":      "2",
	} {
		if variables, notes := readDotEnv(text, false); variables["A"] != want || notes != "" {
			t.Errorf("the file %q gives %q and the notes %s, want A to be %q without notes", text, variables, notes, want)
		}
	}
}

func TestDotEnvReportsWhatItCannotUse(t *testing.T) {
	for text, want := range map[string]string{
		"A='1\n2'\n\n# comment\nsecret": ".env:5: skipped this line",
		"A=$B\nB=$A":                    "A is empty, because its references form a cycle",
	} {
		if _, notes := readDotEnv(text, true); !strings.Contains(notes, want) || strings.Contains(notes, "secret") {
			t.Errorf("the file %q has the notes %s, want %q without the line's text", text, notes, want)
		}
	}
}
