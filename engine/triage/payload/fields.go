package payload

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

// These bound what [Body.Fields] returns. Without maxPathBytes, a long key would be copied for each of its
// members.
const (
	maxPathBytes = 256
	maxFields    = 100
	maxElements  = 10
)

// Role says what a field is to its message.
type Role uint8

// The roles. All fields of a body with neither an envelope nor an encoding are Plain.
const (
	// Label is a field outside any payload that says what kind of message this is, such as a task's name or an SNS subject.
	Label Role = iota
	// Plain is any other field of a body without an envelope.
	Plain
	// Payload is a field inside the payload of an envelope.
	Payload
	// Envelope is any other field of an envelope.
	Envelope
)

// labelPath matches the paths of the fields that have the role Label.
var labelPath = regexp.MustCompile(`(?i)(^|\.)((task|job|actor|event|action)(_?name)?|subject|MessageAttributes\..*\.Value)$`)

// stampPath matches the attributes that Spring adds to each notification. They differ for every message, so as
// labels they would fill a list's row and hide the payload.
var stampPath = regexp.MustCompile(`(^|\.)MessageAttributes\.(id|timestamp)\.Value$`)

// Field is one field of a body.
type Field struct {
	// Path starts in the payload of an SNS envelope, so that it also selects the raw copies of an event. It starts at
	// the root if the field is outside the payload, or the envelope has the same key.
	Path string
	// Raw is the value in JSON, with its quotes if it is a string.
	Raw  string
	Role Role
	// fullPath always starts at the root.
	fullPath string
	// offset is where Raw begins in the decoded body.
	offset int
}

// Text returns a string without its quotes and escapes, and any other value as it was sent.
func (f Field) Text() string { return unquote(f.Raw) }

// Fields returns up to 100 fields of a JSON body, the least nested first, and only the first 10 elements of
// each array. truncated is true if the body may have further fields that only their number excludes.
func (b Body) Fields() (fields []Field, truncated bool) {
	if !isDocument(b.Text) {
		return nil, false
	}

	payload := b.payloadPath()
	envelopes := snsEnvelopesOf(b.Text)
	level := []Field{{Raw: b.Text}} // the objects and arrays, whose paths end with a dot
	for range maxLevels {
		var next []Field
		for _, parent := range level {
			elements := 0
			for m := range members(parent.Raw) {
				if m.label == "" {
					elements++
				}
				if elements > maxElements || len(fields) == maxFields {
					break
				}
				if len(parent.Path)+len(m.key) > maxPathBytes {
					continue
				}

				offset := parent.offset + m.offset
				switch {
				case !isContainer(m.raw):
					path := parent.Path + m.key
					fields = append(fields, Field{
						Path:     envelopes.shorten(path),
						fullPath: path,
						Raw:      m.raw,
						Role:     b.roleOf(path, payload),
						offset:   offset,
					})
				case len(next) < maxFields:
					next = append(next, Field{Path: parent.Path + m.key + ".", Raw: m.raw, offset: offset})
				default:
					truncated = true
				}
			}
		}
		level = next
	}
	return fields, truncated || len(fields) == maxFields
}

// roleOf returns the role of the field at path in a body that has its payload at the path payload.
func (b Body) roleOf(path, payload string) Role {
	hasEnvelope := payload != ""
	switch {
	case hasEnvelope && strings.HasPrefix(path+".", payload+"."):
		return Payload
	case (hasEnvelope || len(b.Encodings) > 0) && labelPath.MatchString(path) && !stampPath.MatchString(path):
		return Label
	case hasEnvelope:
		return Envelope
	default:
		return Plain
	}
}

// payloadPath returns the path of the innermost payload, or "" if the body is not an envelope. An envelope is
// an SNS notification, or an object in an encoded body that has headers beside its payload.
func (b Body) payloadPath() string {
	mayBeEnvelope := len(b.Encodings) > 0 || strings.Contains(b.Text, `"TopicArn"`)
	if !mayBeEnvelope || !isDocument(b.Text) {
		return ""
	}

	var keys []string
	for object := b.Text; len(keys) < maxDepth && isContainer(object[skip(object, 0):]); {
		var payload member
		hasHeaders := false
		for m := range members(object) {
			hasHeaders = hasHeaders || strings.EqualFold(m.key, "headers")
			if isPayloadKey(m.key) {
				payload = m
			}
		}

		_, isSNS := snsEnvelopeOf(object)
		isSNS = isSNS && payload.key == "Message"
		isEncodedEnvelope := hasHeaders && payload.key != "" && len(b.Encodings) > 0
		if !isSNS && !isEncodedEnvelope {
			break
		}
		keys = append(keys, payload.key)
		object = payload.raw
	}
	return strings.Join(keys, ".")
}

// HasFields reports whether a body has, for each path in accepted, a field with one of the accepted values,
// before or after decoding. A path can also start in the payload of an SNS envelope, so that it selects the raw and
// the enveloped copies of an event. It decodes only the strings on those paths.
//
// incomplete is true if the body has not been found to match, but may match in a part that could not be read.
func (b *Budget) HasFields(body string, accepted map[string][]string) (found, incomplete bool) {
	limit := b.limit()
	r := rootOf(body, decoder{remaining: limit})
	d := r.decoder
	defer func() { b.spent += limit - d.remaining }()

	scopes := []scope{{document: r.content, depth: len(r.layers), isMalformed: !r.isDocument}}
	for path, values := range accepted {
		d.incomplete = r.decoder.incomplete
		if d.hasFieldInScopes(&scopes, path, values) {
			continue
		}
		if !d.incomplete {
			return false, false
		}
		incomplete = true
	}
	return !incomplete, incomplete
}

// hasFieldInScopes looks for a field in a body and then in the payloads of its envelopes. It appends each payload to
// scopes when it first needs the payload, so that several paths decode it once.
func (d *decoder) hasFieldInScopes(scopes *[]scope, path string, values []string) bool {
	for i := 0; ; i++ {
		s := (*scopes)[i]
		if s.isMalformed {
			d.suspect(s.document, path, values, s.depth)
			return false
		}
		if d.hasField(s.document, position{rest: path, depth: s.depth}, values) {
			return true
		}
		if i+1 < len(*scopes) {
			continue
		}

		payload, ok := d.payloadOf(s)
		if !ok {
			return false
		}
		*scopes = append(*scopes, payload)
	}
}

func (d *decoder) hasField(container string, at position, values []string) bool {
	if at.level == maxLevels {
		d.suspect(container, at.rest, values, at.depth)
		return false
	}

	for m := range members(container) {
		rest, isField, ok := m.follow(at.rest)
		if !ok {
			continue
		}

		content := m.raw
		inside := position{rest: rest, depth: at.depth, level: at.level + 1}
		hasMembers := isContainer(m.raw)
		isString := m.raw[0] == '"'
		if isString {
			u := d.open(unquote(m.raw), isPayloadKey(m.key), at.depth)
			content = u.content
			inside.depth += len(u.layers)
			hasMembers = len(u.layers) > 0 && u.isDocument
		}

		isScalarField := isField && !isContainer(m.raw)
		if isScalarField && (slices.Contains(values, content) || slices.Contains(values, unquote(m.raw))) {
			return true
		}
		if !isField && hasMembers && d.hasField(content, inside, values) {
			return true
		}
		if !isField && !hasMembers && isString {
			d.suspect(content, rest, values, inside.depth)
		}
	}
	return false
}

// Summary describes the decoded body in at most size bytes, for a list. For JSON it returns a flat object that
// maps paths to values, without the metadata of an envelope or an event. Long values end with an ellipsis. It
// returns "" if the body has neither an encoding nor such metadata.
func (b Body) Summary(size int) string {
	fields := b.eventFields()
	if fields == nil {
		if len(b.Encodings) == 0 && b.payloadPath() == "" {
			return ""
		}
		fields, _ = b.Fields()
		fields = slices.DeleteFunc(fields, func(f Field) bool { return f.Role == Envelope })
	}

	// This puts the labels first, and otherwise keeps the order of the body.
	slices.SortFunc(fields, func(a, b Field) int { return cmp.Or(cmp.Compare(a.Role, b.Role), a.offset-b.offset) })

	var entries []string
	free := size - len("{")
	for _, f := range fields {
		if len(f.Raw) > size/4 {
			f.Raw = quote(clip(f.Text(), size/4) + "…")
		}
		entry := quote(f.Path) + ":" + f.Raw
		if len(entry) < free {
			entries = append(entries, entry)
			free -= len(entry) + len(",")
		}
	}

	if entries == nil {
		return strings.Clone(clip(b.Text, size)) // do not retain the whole body
	}
	return "{" + strings.Join(entries, ",") + "}"
}

func clip(text string, size int) string { return strings.ToValidUTF8(text[:min(len(text), size)], "") }
