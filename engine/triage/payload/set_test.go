package payload

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"
)

func celeryTask(arguments string) string {
	return b64(`{"body": "` + b64(arguments) + `", "headers": {"task": "charge"}}`)
}

// setCases have their assignments in one string, separated by " ; ".
var setCases = map[string]struct {
	body string
	set  string
	want string
	err  error
}{
	"OtherBytesStay":   {"{ \"n\":12345678901234567890.10e0,\n\"p\" : \"a\" ,\"u\":\"\\u003c\"} ", "p=<b", "{ \"n\":12345678901234567890.10e0,\n\"p\" : \"<b\" ,\"u\":\"\\u003c\"} ", nil},
	"NumberAsWritten":  {`{"n":"1"}`, "n:=9007199254740993.10", `{"n":9007199254740993.10}`, nil},
	"TextIsAString":    {`{"n":1,"o":{"a":1},"z":null}`, "n=2 ; o=a=b- ; z=", `{"n":"2","o":"a=b-","z":""}`, nil},
	"KeepsType":        {`{"n":0,"s":"0","b":true,"z":null}`, "n~=1 ; s~=1 ; b~=false ; z~=1 ; new~=1", `{"n":1,"s":"1","b":false,"z":"1","new":"1"}`, nil},
	"KeepsTypeInSNS":   {notification(`{"qty":0}`), "qty~=1", notification(`{"qty":1}`), nil},
	"KeepsANumber":     {`{"n":0}`, "n~=one", "", ErrOtherType},
	"KeepsABoolean":    {`{"b":true}`, "b~=False", "", ErrOtherType},
	"OneIsNoBoolean":   {`{"b":true}`, "b~=1", "", ErrOtherType},
	"KeepsAnArray":     {`{"a":[1]}`, "a~={}", "", ErrOtherType},
	"AnyJSON":          {`{"a":"[1]","b":[]}`, `a:=[1] ; b:= {"c": null} `, `{"a":[1],"b":{"c": null}}`, nil},
	"NothingInjected":  {`{"n":1}`, `n=1,"a":2 ; "=1`, `{"n":"1,\"a\":2","\"":"1"}`, nil},
	"UnsendableRunes":  {`{"n":""}`, "n=\x00\uffff", `{"n":"\u0000\uffff"}`, nil},
	"SecondLevel":      {`{"b":1,"a":{"b":2}}`, "a.b:=3", `{"b":1,"a":{"b":3}}`, nil},
	"Embedded":         {`{"m":"{\"u\":\"\u00e4\ud83d\ude00\ud83d\u0041\/\",\"l\":\"xx\",\"n\":1.0}"}`, `m.l=e"n`, `{"m":"{\"u\":\"\u00e4\ud83d\ude00\ud83d\u0041\/\",\"l\":\"e\\\"n\",\"n\":1.0}"}`, nil},
	"EmbeddedAndNot":   {`{"m":"{\"l\":1}","m.l":2}`, "m.l=3", "", ErrAmbiguous},
	"KeyWithDot":       {`{"a":{},"a.b":1}`, "a.b:=2", `{"a":{},"a.b":2}`, nil},
	"Add":              {"{\"z\":1e400\n} ", "a=x", "{\"z\":1e400,\"a\":\"x\"\n} ", nil},
	"AddNested":        {`{"a":{ },"n":null}`, "a.b:=1 ; n.b:=2 ; c.0.d:=3", `{"a":{"b":1 },"n":{"b":2},"c":[{"d":3}]}`, nil},
	"Append":           {`[1]`, "1:=2", `[1,2]`, nil},
	"GapInArray":       {`[1]`, "2:=2", "", ErrNoField},
	"InsideAScalar":    {`{"a":1,"b":"c"}`, "a:=2 ; b.c:=2", "", ErrNoField},
	"Remove":           {`{"a": 1, "b": {"x": [1, 2]}, "c": "," , "d": 4 }`, "a- ; d- ; b.x.0- ; b.x.0-", `{"b": {"x": []}, "c": "," }`, nil},
	"RemoveMissing":    {`{"a":1}`, "b- ; a.b-", `{"a":1}`, nil},
	"Rename":           {`{"old":{"n":1.0e30},"z":1}`, "new:=.old ; old-", `{"z":1,"new":{"n":1.0e30}}`, nil},
	"RenameMissing":    {`{"new":1}`, "new:=.old ; old-", "", ErrNoField},
	"Convert":          {`{"a":"12345678901234567890.50","b":7,"c":1,"d":"x"}`, "a:=.a|tonumber ; b:=.b | tostring ; c:=.c|tonumber ; d:=.d|tostring", `{"a":12345678901234567890.50,"b":"7","c":1,"d":"x"}`, nil},
	"Default":          {`{"a":"USD","b":null,"c":false,"d":1}`, `a:=.a//"EUR" ; b:=.b // "x" ; c:=.c//true ; d:=.d//"x" ; e.f:=.e.f//"http://x"`, `{"a":"USD","b":"x","c":false,"d":1,"e":{"f":"http://x"}}`, nil},
	"NotANumber":       {`{"a":"1,\"b\":2"}`, "a:=.a|tonumber", "", ErrNotNumber},
	"Twice":            {`{"a":1,"a":2}`, "a=3", "", ErrAmbiguous},
	"RemoveTwice":      {`{"a":1,"a":2}`, "a-", "", ErrAmbiguous},
	"ParentTwice":      {`{"a":{},"a":{}}`, "a.b=3", "", ErrAmbiguous},
	"CutOff":           {`{"a":1`, "a=3", "", ErrNotJSON},
	"Array":            {`[{"a":1},[2]]`, "1.0:=3", `[{"a":1},[3]]`, nil},
	"Base64":           {b64(`{"b": "` + b64(`[1, {"c": "x"}]`) + `"}`), "b.1.c=yz", b64(`{"b": "` + b64(`[1, {"c": "yz"}]`) + `"}`), nil},
	"URLAlphabet":      {"eyJhIjoiPz8_In0", "a=???>>>", "eyJhIjoiPz8_Pj4-In0", nil},
	"QuotedBody":       {`"{\"a\":1}"`, "a:=2", `"{\"a\":2}"`, nil},
	"EncodedText":      {`{"data":"` + b64("some old text") + `"}`, "data=new", `{"data":"` + b64("new") + `"}`, nil},
	"TokenStaysRaw":    {`{"token":"` + b64("some old text") + `"}`, "token=new", `{"token":"new"}`, nil},
	"InsideCelery":     {celeryTask(`[[7], {"cur": "EUR"}]`), "body.1.currency:=.body.1.cur ; body.1.cur- ; body.0.1:=8", celeryTask(`[[7,8], {"currency":"EUR"}]`), nil},
	"InsideSNS":        {notification(`{"id":2}`), "Message.currency=EUR", notification(`{"id":2,"currency":"EUR"}`), nil},
	"WholePayload":     {notification(celeryTask(`[[7], {}]`)), "Message.body:=[[8], {}]", notification(celeryTask(`[[8], {}]`)), nil},
	"BesideCelery":     {celeryTask(`[[7], {}]`), "currency=EUR", "", ErrEnvelope},
	"BesideSNS":        {notification(`{"id":2}`), "price.currency=EUR", notification(`{"id":2,"price":{"currency":"EUR"}}`), nil},
	"PayloadOfSNS":     {notification(`{"cur":"euro"}`), "currency:=.cur ; cur-", notification(`{"currency":"euro"}`), nil},
	"TwoEnvelopes":     {notification(notification(`{"id":2}`)), "id:=3", notification(notification(`{"id":3}`)), nil},
	"InBoth":           {notification(`{"TopicArn":"a"}`), "TopicArn=b", "", ErrInBoth},
	"NamedInBoth":      {notification(`{"TopicArn":"a"}`), "Message.TopicArn=b", notification(`{"TopicArn":"b"}`), nil},
	"CeleryInSNS":      {notification(celeryTask(`[[7], {}]`)), "currency=EUR", "", ErrEnvelope},
	"LineBreaks":       {b64(`{"a":1}`) + "\n", "a=2", "", ErrEncoding},
	"BytesAfterStream": {b64(deflate(`{"a":1}`) + "signature"), "a=2", "", ErrEncoding},
	"TooDeep":          {nested(`{"a":1}`, maxDepth+1), "a=2", "", ErrTooLarge},
}

func parseAndSet(body, set string) (Change, error) {
	var assignments []Assignment
	for text := range strings.SplitSeq(set, " ; ") {
		a, err := ParseAssignment(text)
		if err != nil {
			return Change{}, err
		}
		assignments = append(assignments, a)
	}
	return Set(body, assignments...)
}

func TestSet(t *testing.T) {
	t.Parallel()
	for name, c := range setCases {
		if got, err := parseAndSet(c.body, c.set); got.Body != c.want || !errors.Is(err, c.err) {
			t.Errorf("%s: Set(%q) = %q, %v; want %q, %v", name, c.set, got.Body, err, c.want, c.err)
		}
	}
}

func TestSetDescribesOnlyChangedFields(t *testing.T) {
	t.Parallel()
	got, err := parseAndSet(`{"a":1,"b":2,"c":3}`, "a=1 ; b:=2 ; c- ; d:=4 ; e-")
	if err != nil || got.Before != `"a":1, "c":3` || got.After != `"a":"1", "d":4` || !slices.Equal(got.Ineffective, []int{1, 4}) {
		t.Errorf(`Set = %+v, %v; want "a":1, "c":3 before, "a":"1", "d":4 after, and the assignments 1 and 4 ineffective`, got, err)
	}
}

func TestCopiesCannotGrowABodyWithoutLimit(t *testing.T) {
	t.Parallel()
	body := `{"a":["` + strings.Repeat("x", MaxBytes/4) + `"]}`
	if _, err := parseAndSet(body, "a.1:=.a ; a.2:=.a"); !errors.Is(err, ErrTooLarge) {
		t.Errorf("Set = %v, want %v", err, ErrTooLarge)
	}
}

func TestInvalidAssignments(t *testing.T) {
	t.Parallel()
	for _, text := range []string{
		"", "a", "-", "=1", "a:=", "a:=EUR", "a:=1,2", "a:=.", "a:=.b|length", "a:=.b[0]", "a:=\"\uffff\"",
		".a=1", "$.a=1", "a..b=1", "a[0]=1", strings.Repeat("a.", maxLevels) + "a=1",
	} {
		if a, err := ParseAssignment(text); err == nil {
			t.Errorf("ParseAssignment(%q) = %+v, want an error", text, a)
		}
	}
}

func FuzzSet(f *testing.F) {
	for _, c := range setCases {
		f.Add(c.body, c.set)
	}

	f.Fuzz(func(t *testing.T, body, set string) {
		change, err := parseAndSet(body, set)
		if err != nil || change.Body == body || !utf8.ValidString(body+set) {
			return
		}
		if isDocument(body) && !json.Valid([]byte(change.Body)) {
			t.Fatalf("Set(%q, %q) = %q, want valid JSON", body, set, change.Body)
		}

		a, _ := ParseAssignment(set)
		isLiteral := a.Value != "" && !strings.Contains(set, " ; ")
		if !isLiteral || len(Decode(body).Encodings)+len(Decode(change.Body).Encodings) > 0 {
			return
		}
		if again, err := Set(change.Body, a); err != nil || again.Body != change.Body {
			t.Errorf("repeating Set(%q) = %q, %v; want %q unchanged", set, again.Body, err, change.Body)
		}
	})
}

func TestReplacePayload(t *testing.T) {
	t.Parallel()
	wrap := func(arguments string) string {
		return notification(b64(`{"body":"` + b64(arguments) + `","headers":{}}`))
	}

	if got := Extract(wrap(`[1, "{}"]`)); got != `[1, "{}"]` {
		t.Errorf("Extract = %q, want the task's arguments", got)
	}
	if got, err := Replace(wrap(`[1, "{}"]`), `[2, 3]`); got != wrap(`[2, 3]`) || err != nil {
		t.Errorf("Replace = %q, %v; want %q", got, err, wrap(`[2, 3]`))
	}
	if got := Extract(`{"a":"{\"b\":1}"}`); got != "" {
		t.Errorf("Extract of a body without an envelope = %q, want no payload", got)
	}
}
