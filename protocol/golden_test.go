package protocol_test

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"queues/protocol"
	"queues/protocol/sqs"
)

var update = flag.Bool("update", false, "rewrite the responses in testdata from what the code gives")

// The tests use SQS as their example of a service.
var (
	jsonCodec      = protocol.Codec{Service: sqs.Service, Format: protocol.JSON}
	queryCodec     = protocol.Codec{Service: sqs.Service, Format: protocol.Query}
	queryJSONCodec = protocol.Codec{Service: sqs.Service, Format: protocol.QueryJSON}
	xmlAsJSONCodec = protocol.Codec{Service: sqs.Service, Format: protocol.XMLAsJSON}
)

// section is one named part of a golden file.
type section struct {
	name string
	text string
}

// mustReadSections reads a golden file: parts headed by "-- name --" lines.
// The line feed before a heading belongs to no part.
func mustReadSections(tb testing.TB, path string) []section {
	tb.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		tb.Fatal(err)
	}
	var sections []section
	for part := range strings.SplitSeq(strings.TrimSuffix("\n"+string(data), "\n"), "\n-- ") {
		if name, text, ok := strings.Cut(part, " --\n"); ok {
			sections = append(sections, section{name, text})
		}
	}
	return sections
}

// mustWriteSections is the inverse of mustReadSections.
func mustWriteSections(tb testing.TB, path string, sections []section) {
	tb.Helper()
	var b strings.Builder
	for _, s := range sections {
		fmt.Fprintf(&b, "-- %s --\n%s\n", s.name, s.text)
	}
	if err := os.WriteFile(path, []byte(b.String()), 0o644); err != nil {
		tb.Fatal(err)
	}
}

// renderResponse writes a response as readable text.
func renderResponse(r protocol.Response) string {
	head := fmt.Sprintf("%d %s\n", r.Status, r.ContentType)
	if r.QueryError != "" {
		head += "x-amzn-query-error: " + r.QueryError + "\n"
	}
	return head + string(r.Body)
}

const testRequestID = "5a3ed0b2-0f9d-5c1c-8d4e-9a0b1c2d3e4f"

// TestActions holds every action's requests and responses to the texts in
// testdata/actions. The requests there are written by hand; both must decode
// to the one input in actionCases.
func TestActions(t *testing.T) {
	t.Parallel()
	cases := actionCases()
	if len(cases) != len(sqs.Service.OperationNames()) {
		t.Fatalf("%d cases for %d operations, want one for each", len(cases), len(sqs.Service.OperationNames()))
	}
	for op, c := range cases {
		t.Run(string(op), func(t *testing.T) {
			t.Parallel()
			path := filepath.Join("testdata", "actions", string(op)+".txt")
			stored := mustReadSections(t, path)
			if len(stored) < 2 {
				t.Fatalf("%s lacks the requests", path)
			}

			for i, codec := range []protocol.Codec{jsonCodec, queryCodec} {
				call, err := codec.Decode(requestOf(codec, op, stored[i].text))
				if err != nil {
					t.Fatalf("%s: %v", stored[i].name, err)
				}
				if diff := cmp.Diff(protocol.Call{Operation: op, Input: c.input}, call); diff != "" {
					t.Errorf("%s (-want +got):\n%s", stored[i].name, diff)
				}
			}

			got := append(stored[:2:2],
				section{"JSON response", renderResponse(jsonCodec.EncodeOutput(op, c.output, testRequestID))},
				section{"Query response", renderResponse(queryCodec.EncodeOutput(op, c.output, testRequestID))},
				section{"Query response as JSON", renderResponse(queryJSONCodec.EncodeOutput(op, c.output, testRequestID))},
			)
			if *update {
				mustWriteSections(t, path, got)
				return
			}
			if diff := cmp.Diff(stored, got, cmp.AllowUnexported(section{})); diff != "" {
				t.Errorf("responses differ from %s (-want +got):\n%s", path, diff)
			}
		})
	}
}

// requestOf builds a request from golden text, dropping the line feeds added for
// readability.
func requestOf(codec protocol.Codec, op protocol.Operation, text string) *protocol.Request {
	body := []byte(strings.ReplaceAll(text, "\n", ""))
	if codec == jsonCodec {
		return jsonRequest(string(op), string(body))
	}
	return &protocol.Request{Method: "POST", Path: "/", ContentType: "application/x-www-form-urlencoded", Body: body}
}

func jsonRequest(action, body string) *protocol.Request {
	return &protocol.Request{
		Method:      "POST",
		Path:        "/",
		ContentType: "application/x-amz-json-1.0",
		Target:      "AmazonSQS." + action,
		Body:        []byte(body),
	}
}

// TestErrorsMatchGoldenFiles holds every error, with its own text and with the kind's, to
// the texts in testdata/errors.
func TestErrorsMatchGoldenFiles(t *testing.T) {
	t.Parallel()
	for _, kind := range append(sqs.Service.Kinds(), protocol.MissingAction) {
		name := kind.Shape
		if kind == protocol.MissingAction {
			name = "MissingAction"
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			path := filepath.Join("testdata", "errors", name+".txt")
			var got []section
			for _, c := range []struct {
				name  string
				codec protocol.Codec
			}{{"JSON", jsonCodec}, {"Query", queryCodec}, {"Query as JSON", queryJSONCodec}} {
				got = append(got,
					section{c.name, renderResponse(c.codec.EncodeError(kind.New("Say \"<no>\" & why."), testRequestID))},
					section{c.name + ", own text", renderResponse(c.codec.EncodeError(&protocol.Error{Kind: kind}, testRequestID))},
				)
			}

			if *update {
				mustWriteSections(t, path, got)
				return
			}
			if diff := cmp.Diff(mustReadSections(t, path), got, cmp.AllowUnexported(section{})); diff != "" {
				t.Errorf("responses differ from %s (-want +got):\n%s", path, diff)
			}
		})
	}
}
