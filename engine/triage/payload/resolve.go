package payload

import (
	"errors"
	"strings"
)

// snsPayload begins the path of a field in the payload of an SNS envelope.
const snsPayload = "Message."

// resolved returns the assignment with its paths starting at the root of a body that has its payload at the path
// payload. That lets one assignment change the raw and the enveloped copies of an event.
func (a Assignment) resolved(body root, payload string) (Assignment, error) {
	var err error
	if a.Path, err = resolvePath(body, payload+".", "", a.Path); err != nil {
		return Assignment{}, err
	}
	if a.From == "" {
		return a, nil
	}

	if a.From, err = resolvePath(body, payload+".", "", a.From); err != nil {
		return Assignment{}, err
	}
	return a, nil
}

// resolvePath returns the full path of a field whose path starts at prefix. If there is an SNS envelope at prefix that
// lacks the field, the path starts in the envelope's payload instead. It returns ErrInBoth if both have the field.
func resolvePath(body root, payload, prefix, path string) (string, error) {
	isEnvelope := strings.HasPrefix(payload, prefix+snsPayload)
	namesPayload := strings.HasPrefix(path+".", snsPayload)
	if !isEnvelope || namesPayload {
		return prefix + path, nil
	}

	inner, err := resolvePath(body, payload, prefix+snsPayload, path)
	if err != nil {
		return "", err
	}

	// The payload is searched last, because it must be decoded first.
	parent, _, isNested := strings.Cut(path, ".")
	inEnvelope := hasPath(body, prefix+path)
	switch {
	case inEnvelope && hasPath(body, inner):
		return "", ErrInBoth
	case inEnvelope:
		return prefix + path, nil
	case isNested && hasPath(body, prefix+parent) && !hasPath(body, inner): // such as a new field in MessageAttributes
		return prefix + path, nil
	}
	return inner, nil
}

// hasPath reports whether a body has a field at path, even if it has the field twice.
func hasPath(body root, path string) bool {
	var e editor
	_, err := e.run(body, path)
	return err == nil || errors.Is(err, ErrAmbiguous)
}
