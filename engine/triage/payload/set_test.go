package payload

import (
	"encoding/json"
	"errors"
	"testing"
	"unicode/utf8"
)

var setCases = map[string]struct {
	body, path, value, want string
	err                     error
}{
	"OtherBytesStay":   {"{ \"n\":12345678901234567890.10e0,\n\"p\" : \"a\" ,\"u\":\"\\u003c\"} ", "p", "<b", "{ \"n\":12345678901234567890.10e0,\n\"p\" : \"<b\" ,\"u\":\"\\u003c\"} ", nil},
	"NumberAsWritten":  {`{"n":1}`, "n", "9007199254740993.10", `{"n":9007199254740993.10}`, nil},
	"StringStaysOne":   {`{"n":"1"}`, "n", "2", `{"n":"2"}`, nil},
	"NullTakesText":    {`{"n":null}`, "n", "x", `{"n":"x"}`, nil},
	"NothingInjected":  {`{"n":1}`, "n", `1,"a":2`, `{"n":"1,\"a\":2"}`, nil},
	"UnsendableRunes":  {`{"n":""}`, "n", "\x00\uffff", `{"n":"\u0000\uffff"}`, nil},
	"SecondLevel":      {`{"b":1,"a":{"b":2}}`, "a.b", "3", `{"b":1,"a":{"b":3}}`, nil},
	"Embedded":         {`{"m":"{\"u\":\"\u00e4\ud83d\ude00\ud83d\u0041\/\",\"l\":\"xx\",\"n\":1.0}"}`, "m.l", `e"n`, `{"m":"{\"u\":\"\u00e4\ud83d\ude00\ud83d\u0041\/\",\"l\":\"e\\\"n\",\"n\":1.0}"}`, nil},
	"EmbeddedAndNot":   {`{"m":"{\"l\":1}","m.l":2}`, "m.l", "3", "", ErrAmbiguous},
	"Missing":          {`{"a":{"b":2}}`, "b", "3", "", ErrNoField},
	"Twice":            {`{"a":1,"a":2}`, "a", "3", "", ErrAmbiguous},
	"CutOff":           {`{"a":1`, "a", "3", "", ErrNotJSON},
	"Array":            {`[{"a":1},[2]]`, "1.0", "3", `[{"a":1},[3]]`, nil},
	"Object":           {`{"a":{"b":2}}`, "a", "3", "", ErrNoField},
	"Base64":           {b64(`{"b": "` + b64(`[1, {"c": "x"}]`) + `"}`), "b.1.c", "yz", b64(`{"b": "` + b64(`[1, {"c": "yz"}]`) + `"}`), nil},
	"URLAlphabet":      {"eyJhIjoiPz8_In0", "a", "???>>>", "eyJhIjoiPz8_Pj4-In0", nil},
	"Compressed":       {b64(gz(`{"a":"` + b64(deflate(`{"n":1}`)) + `"}`)), "a.n", "2", b64(gz(`{"a":"` + b64(deflate(`{"n":2}`)) + `"}`)), nil},
	"QuotedBody":       {`"{\"a\":1}"`, "a", "2", `"{\"a\":2}"`, nil},
	"EncodedText":      {`{"data":"` + b64("some old text") + `"}`, "data", "new", `{"data":"` + b64("new") + `"}`, nil},
	"TokenStaysRaw":    {`{"token":"` + b64("some old text") + `"}`, "token", "new", `{"token":"new"}`, nil},
	"LineBreaks":       {b64(`{"a":1}`) + "\n", "a", "2", "", ErrEncoding},
	"BytesAfterStream": {b64(deflate(`{"a":1}`) + "signature"), "a", "2", "", ErrEncoding},
	"TooDeep":          {nested(`{"a":1}`, maxDepth+1), "a", "2", "", ErrTooLarge},
}

func TestSet(t *testing.T) {
	t.Parallel()
	for name, c := range setCases {
		if got, err := Set(c.body, c.path, c.value); got.Body != c.want || !errors.Is(err, c.err) {
			t.Errorf("%s: want %q, %v, got %q, %v", name, c.want, c.err, got.Body, err)
		}
	}
}

func FuzzSet(f *testing.F) {
	for _, c := range setCases {
		f.Add(c.body, c.path, c.value)
	}
	f.Fuzz(func(t *testing.T, body, path, value string) {
		change, err := Set(body, path, value)
		if err != nil {
			return
		}
		if change.Body == body || !utf8.ValidString(body+value) {
			return
		}
		if isDocument(body) && !json.Valid([]byte(change.Body)) {
			t.Fatalf("want valid JSON, got %q", change.Body)
		}
		// A short text may no longer be recognized as base64, but then only the field's own value differs.
		again, err := Set(change.Body, path, value)
		if err != nil && !errors.Is(err, ErrTooLarge) && !errors.Is(err, ErrEncoding) {
			t.Errorf("the field of %q is lost: %v", change.Body, err)
		}
		if len(Decode(body).Encodings) == 0 && len(Decode(change.Body).Encodings) == 0 && err == nil && again.Body != change.Body {
			t.Errorf("want the value %q in %q", value, change.Body)
		}
	})
}

func TestReplacePayload(t *testing.T) {
	t.Parallel()
	wrap := func(arguments string) string {
		return notification(b64(`{"body":"` + b64(arguments) + `","headers":{}}`))
	}
	if got := Extract(wrap(`[1, "{}"]`)); got != `[1, "{}"]` {
		t.Errorf("want the arguments, got %q", got)
	}
	if got, err := Replace(wrap(`[1, "{}"]`), `[2, 3]`); got != wrap(`[2, 3]`) || err != nil {
		t.Errorf("want the same envelopes, got %q, %v", got, err)
	}
	if got := Extract(`{"a":"{\"b\":1}"}`); got != "" {
		t.Errorf("want no payload in a body without an envelope, got %q", got)
	}
}
