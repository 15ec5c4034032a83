package envelope

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"queues/engine"
)

// field is a member of a body, with its value not yet escaped.
type field struct {
	name  string
	value string
}

// openBody returns the opening brace of a JSON body and one line for each field, each with a trailing
// comma.
func openBody(fields []field) string {
	parts := make([]string, 0, 1+5*len(fields))
	parts = append(parts, "{\n")
	for _, f := range fields {
		parts = append(parts, `  "`, f.name, `" : "`, escape(f.value), "\",\n")
	}
	return strings.Join(parts, "")
}

// line returns one field of a body, without a comma or a line feed.
func line(name, value string) string {
	return `  "` + name + `" : "` + escape(value) + `"`
}

// closeBody returns the end of a JSON body: the MessageAttributes member, if there are attributes, and the
// closing brace.
func closeBody(attributes []engine.Attribute) string {
	if len(attributes) == 0 {
		return "\n}"
	}
	lines := make([]string, len(attributes))
	for i, a := range inHashOrder(attributes) {
		lines[i] = `    "` + escape(a.Name) + `" : ` + attributeObject(a)
	}
	return ",\n  \"MessageAttributes\" : {\n" + strings.Join(lines, ",\n") + "\n  }\n}"
}

// notificationStart is how the envelope of every message begins.
const notificationStart = "{\n" + `  "Type" : "Notification",`

// Attribute returns the value of a message attribute in an envelope from [Envelope.Body]. It returns "" if
// the attribute is absent or body is not an envelope. It parses only the attribute's line, which is safe
// because line feeds in values are escaped.
func Attribute(body, name string) string {
	if !strings.HasPrefix(body, notificationStart) {
		return ""
	}
	_, rest, found := strings.Cut(body, "\n    \""+escape(name)+`" : `)
	var object struct{ Value string }
	if !found || json.NewDecoder(strings.NewReader(rest)).Decode(&object) != nil {
		return ""
	}
	return object.Value
}

func attributeObject(a engine.Attribute) string {
	value := string(a.Value)
	if isBinary(a) {
		value = base64.StdEncoding.EncodeToString(a.Value)
	}
	return typedValue(a.Type, value)
}

func typedValue(dataType, value string) string {
	return `{"Type":"` + escape(dataType) + `","Value":"` + escape(value) + `"}`
}

func isBinary(a engine.Attribute) bool { return strings.HasPrefix(a.Type, "Binary") }

// inHashOrder returns a copy of the attributes in AWS's order, which is the iteration order of a Java
// HashMap with 16 buckets. Attributes in the same bucket keep their relative order.
func inHashOrder(attributes []engine.Attribute) []engine.Attribute {
	sorted := slices.Clone(attributes)
	slices.SortStableFunc(sorted, func(a, b engine.Attribute) int {
		return cmp.Compare(bucket(a.Name), bucket(b.Name))
	})
	return sorted
}

// bucket returns the index of name in a Java HashMap with 16 buckets.
func bucket(name string) uint32 {
	var hash uint32
	for _, c := range name {
		hash = 31*hash + uint32(c)
	}
	return (hash ^ hash>>16) & 15
}

func timestamp(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.000Z") }

// escape returns text as a JSON string without the quotes. Unlike encoding/json, it escapes only what JSON
// requires, plus U+FFFE and U+FFFF, which SQS does not allow.
func escape(text string) string {
	text = strings.ReplaceAll(escaper.Replace(text), "\uFFFE", `\uFFFE`)
	return strings.ReplaceAll(text, "\uFFFF", `\uFFFF`)
}

var escaper = func() *strings.Replacer {
	pairs := []string{`"`, `\"`, `\`, `\\`, "\b", `\b`, "\f", `\f`, "\n", `\n`, "\r", `\r`, "\t", `\t`}
	// The first pair for a character wins, so the short forms stay.
	for c := range ' ' {
		pairs = append(pairs, string(c), fmt.Sprintf(`\u%04X`, c))
	}
	return strings.NewReplacer(pairs...)
}()
