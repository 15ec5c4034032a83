package saved

import (
	"bufio"
	"cmp"
	"encoding/base64"
	"errors"
	"io"
	"strings"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

// read is what a test compares of a message.
type read struct {
	Line       int
	Body       string
	Group      string
	Trace      string
	Attributes map[string]string
	Types      map[string]string
}

// readAll returns the messages of a file, and an error with its place. It streams lines longer than maxLineBytes.
func readAll(text string, maxLineBytes int) (all []read, problem string) {
	r := &Reader{in: bufio.NewReaderSize(strings.NewReader(text), 16), maxLineBytes: maxLineBytes, nextLine: 1}
	for {
		m, err := r.Next()
		if errors.Is(err, io.EOF) {
			return all, ""
		}
		if err == nil && m.Stream != nil {
			var body []byte
			body, err = io.ReadAll(m.Stream)
			m.Body = string(body)
		}
		if err != nil {
			return all, r.Place().String() + ": " + err.Error()
		}

		all = append(all, read{
			Line:       m.Line,
			Body:       m.Body,
			Group:      *cmp.Or(m.GroupID, new("")),
			Trace:      m.TraceHeader,
			Attributes: m.Attributes,
			Types:      m.AttributeTypes,
		})
	}
}

func wantRead(t *testing.T, text string, maxLineBytes int, want ...read) {
	t.Helper()
	got, problem := readAll(text, maxLineBytes)
	if diff := gocmp.Diff(want, got, cmpopts.EquateEmpty()); diff != "" || problem != "" {
		t.Errorf("reading %q gives the problem %q, and these differences (-want +got):\n%s", text, problem, diff)
	}
}

func TestReadsTheFormatsOfAWS(t *testing.T) {
	const received = `{"MessageId":"m","ReceiptHandle":"h","MD5OfBody":"5","Body":"hi","MD5OfMessageAttributes":"5",` +
		`"Attributes":{"SentTimestamp":"1","MessageGroupId":"g","MessageDeduplicationId":"d","AWSTraceHeader":"Root=1"},` +
		`"MessageAttributes":{"tenant":{"StringValue":"acme","DataType":"String"},"key":{"BinaryValue":"AP8=","DataType":"Binary.x"}}}`
	const record = `{"messageId":"m","receiptHandle":"h","body":"hi","md5OfBody":"5","md5OfMessageAttributes":null,` +
		`"attributes":{"ApproximateReceiveCount":"1","MessageGroupId":"g","AWSTraceHeader":"Root=1"},` +
		`"messageAttributes":{"tenant":{"stringValue":"acme","stringListValues":[],"binaryListValues":[],"dataType":"String"},` +
		`"key":{"stringValue":null,"binaryValue":"AP8=","dataType":"Binary.x"}},"eventSource":"aws:sqs","eventSourceARN":"a","awsRegion":"r"}`
	onLine := func(line int) read {
		return read{
			Line:       line,
			Body:       "hi",
			Group:      "g",
			Trace:      "Root=1",
			Attributes: map[string]string{"tenant": "acme", "key": "AP8="},
			Types:      map[string]string{"tenant": "String", "key": "Binary.x"},
		}
	}

	for list, m := range map[string]string{"Messages": received, "Records": record} {
		wantRead(t, m+"\n\n"+m, MaxLineBytes, onLine(1), onLine(3))
		whole := "{\r\n  \"" + list + "\": [\r\n" + m + ",\r\n" + m + "]\r\n}\r\n"
		wantRead(t, whole+whole, MaxLineBytes, onLine(1), onLine(1), onLine(6), onLine(6))
	}
	wantRead(t, `{"ResponseMetadata":{"HTTPStatusCode":200}}`, MaxLineBytes)
}

func TestTrimmedLambdaRecordKeepsItsGroup(t *testing.T) {
	for _, record := range []string{
		`{"messageId":"m","receiptHandle":"h","body":"hi","attributes":{"SenderId":"s","MessageGroupId":"g"}}`,
		`{"body":"hi","attributes":{"ApproximateReceiveCount":"1","SentTimestamp":"1","MessageGroupId":"g"}}`,
	} {
		wantRead(t, record, MaxLineBytes, read{Line: 1, Body: "hi", Group: "g"})
	}

	for _, own := range []string{
		`{"messageId":"m","body":"hi","attributes":{"SenderId":"s"}}`,
		`{"messageId":"m","receiptHandle":"h","contentType":"text","body":"hi","attributes":{"SenderId":"s"}}`,
	} {
		wantRead(t, own, MaxLineBytes, read{Line: 1, Body: "hi", Attributes: map[string]string{"SenderId": "s"}})
	}
}

func TestReadsConcatenatedFilesWithByteOrderMarks(t *testing.T) {
	const file = "\uFEFF" + `{"body":"a"}` + "\r\n"
	wantRead(t, file+file, MaxLineBytes, read{Line: 1, Body: "a"}, read{Line: 2, Body: "a"})
}

func TestMissingBraceIsBlamedOnItsLine(t *testing.T) {
	const whole = `{"body":"a"}` + "\n"
	const want = "Line 2: It is not valid JSON, because it lacks a closing brace."
	text := whole + `{"body":"b"` + "\n" + strings.Repeat(whole, 20)
	for _, limit := range []int{MaxLineBytes, shortLimit} {
		if _, problem := readAll(text, limit); problem != want {
			t.Errorf("with the limit %d, the problem is %q, want %q", limit, problem, want)
		}
	}
}

func TestReadsEveryDocumentedField(t *testing.T) {
	const text = `{"attributeTypes":{"n":"Number"},"attributes":{"n":"1"},"body":"hi","contentType":"text","deadLetterSourceName":"q",` +
		`"dedupId":"d","groupId":"g","largeBody":{"size":2},"messageId":"m","queue":"q","receiveCount":1,"sender":"s",` +
		`"sentAt":"2026-01-01T00:00:00.000Z","sequence":"1","traceHeader":"Root=1"}`
	wantRead(t, text, MaxLineBytes, read{
		Line:       1,
		Body:       "hi",
		Group:      "g",
		Trace:      "Root=1",
		Attributes: map[string]string{"n": "1"},
		Types:      map[string]string{"n": "Number"},
	})
}

func TestRefusalNamesTheLineAndTheField(t *testing.T) {
	for text, want := range map[string]string{
		`{"to":"ann","body":"Hello"}`:                `Line 1: The field "to" is not a field of a saved message.`,
		`{"body":"Hello","state":"new"}`:             `The field "state" is not`,
		`{"body":"a","GroupId":"g"}`:                 `The field "GroupId" is not`,
		`{"body":"a","Body":"b"}`:                    `The field "body" is not`,
		`{"body":"a","body":"b"}`:                    `The field "body" appears twice.`,
		`{"body":{"id":1}}`:                          `The field "body" must be a string.`,
		`{"body":"a","attributes":{"n":1}}`:          `The field "attributes.n" must be a string.`,
		`{"body":"a","attributes":[]}`:               `The field "attributes" must be an object.`,
		`{"Body":"a","Attributes":{"tenant":"x"}}`:   `The field "Attributes.tenant" is not`,
		`{"Body":"a","MessageAttributes":{"n":{}}}`:  `The field "MessageAttributes.n.DataType" is missing`,
		`{"Records":[{"body":"a"},{"Sns":{}}]}`:      `Message 2 of the list on line 1: The field "Sns" is not`,
		`{"Messages":[1]}`:                           "It is not a JSON object.",
		`{"Messages":{}}`:                            `The field "Messages" must be an array.`,
		"{\n\"Messages\": [\n{\"Body\" \"a\"}\n]\n}": "Line 3: It is not valid JSON",
		"\n{}":                                   `Line 2: The field "body" is missing`,
		`{"body":"start","cut":true}`:            "not contain the whole body",
		`{"body":"p","largeBody":{"url":"u"}}`:   "not contain the whole body",
		`{"body":"a` + "\xff" + `"}`:             "not valid Unicode",
		`{"body":"\ud83d"}`:                      "not valid Unicode",
		`{"body":"a"} {"body":"b"}`:              "not valid JSON",
		`[{"body":"a"}]`:                         "It is an array.",
		"sequence,messageId":                     "not CSV",
		`"THIS EXPORT WAS CUT OFF: MESSAGES ARE`: "The export was cut off",
	} {
		if _, problem := readAll(text, MaxLineBytes); !strings.Contains(problem, want) {
			t.Errorf("reading %q gives the problem %q, want %q in it", text, problem, want)
		}
	}
}

// shortLimit makes the following lines long.
const shortLimit = 100

var (
	long       = strings.Repeat("é", 100)
	binary     = strings.Repeat("\x00\xff", 100)
	longText   = `{"attributes":{"a":"1","body":"2"},"groupId":",\"body\":\"","body":"` + long + `\"\\\/\n\r\t\u00e9\ud83d\ude00"}`
	longBinary = `{"contentType": "bytes", "body": "` + base64.StdEncoding.EncodeToString([]byte(binary)) + `"}`
)

func TestLongLinesAreStreamed(t *testing.T) {
	wantRead(t, longText+"\r\n\n"+longBinary+"\n"+`{"body":"short"}`, shortLimit,
		read{Line: 1, Body: long + "\"\\/\n\r\té😀", Group: `,"body":"`, Attributes: map[string]string{"a": "1", "body": "2"}},
		read{
			Line:       3,
			Body:       binary,
			Attributes: map[string]string{"queues.contentType": "bytes"},
			Types:      map[string]string{"queues.contentType": "String"},
		},
		read{Line: 4, Body: "short"},
	)
}

func TestDamagedLongLinesFail(t *testing.T) {
	var damaged []string
	for _, end := range []string{`","groupId":"late"}`, `\u0000"}`, `\ud83d"}`, `\x"}`, "\xff\"}", "\x01\"}", "\n\"}"} {
		damaged = append(damaged, `{"body":"`+long+end)
	}
	for _, line := range []string{longText, longBinary} {
		for n := 1; n < len(line); n++ {
			damaged = append(damaged, line[:n])
		}
	}

	for _, line := range damaged {
		if got, problem := readAll(line, shortLimit); problem == "" {
			t.Errorf("reading %q gives %v, want a problem", line, got)
		}
	}
}

func FuzzReader(f *testing.F) {
	f.Add(longText + "\n" + longBinary + "\n" + `{"Messages":[{"Body":"a"}]}`)
	f.Fuzz(func(t *testing.T, text string) {
		if all, _ := readAll(text, shortLimit); len(all) > strings.Count(text, "{") {
			t.Errorf("readAll returned %d messages, which is more than there are objects", len(all))
		}
	})
}
