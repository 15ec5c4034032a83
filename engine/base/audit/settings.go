package audit

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"log/slog"
	"maps"
	"slices"
	"strings"
)

// Settings maps the setting names of one resource, such as a queue, to their values. Nil means that the
// resource does not exist. Secret values must be wrapped with [Secret].
type Settings map[string]string

// secretMark is the prefix of a masked value. It is invalid UTF-8, so no ordinary value has it.
const secretMark = "\xffsecret:"

// Secret returns a value that changes whenever the secret does, and that logs show as "[secret]".
func Secret(secret string) string {
	if secret == "" {
		return ""
	}
	digest := sha256.Sum256([]byte(secret))
	return secretMark + string(digest[:])
}

// displayValue returns value, or "[secret]" if the value came from [Secret].
func displayValue(value string) string {
	if strings.HasPrefix(value, secretMark) {
		return "[secret]"
	}
	return value
}

// FieldsOf returns the JSON fields of a struct as settings, with a prefix before each name.
func FieldsOf(prefix string, object any) Settings {
	var fields map[string]json.RawMessage
	encoded, _ := json.Marshal(object)   // texts and numbers always encode
	_ = json.Unmarshal(encoded, &fields) // it is an object
	settings := Settings{}
	for name, value := range fields {
		settings[prefix+name] = strings.Trim(string(value), `"`)
	}
	return settings
}

// Difference is a setting that has changed. A missing setting has the value "".
type Difference struct {
	Setting string
	Old     string
	New     string
}

// Differences returns the settings that differ between before and after, ordered by name and with secrets
// masked.
func Differences(before, after Settings) []Difference {
	var differences []Difference
	for _, name := range namesIn(before, after) {
		old, had := before[name]
		current, has := after[name]
		if old != current || had != has {
			differences = append(differences, Difference{Setting: name, Old: displayValue(old), New: displayValue(current)})
		}
	}
	return differences
}

// namesIn returns the keys that either map has, in order.
func namesIn[V any](a, b map[string]V) []string {
	names := slices.AppendSeq(slices.Collect(maps.Keys(a)), maps.Keys(b))
	slices.Sort(names)
	return slices.Compact(names)
}

// Change logs that a resource was created (before is nil) or deleted (after is nil), or else logs each
// changed setting. The attributes identify the resource, and ctx identifies the actor.
func (l *Log) Change(ctx context.Context, before, after Settings, resource ...slog.Attr) {
	if l == nil {
		return
	}

	write := func(event string, details ...slog.Attr) {
		l.Changes.LogAttrs(ctx, slog.LevelInfo, event, slices.Concat(resource, details, actorOf(ctx))...) //nolint:sloglint // it is a constant below
	}

	switch {
	case before == nil && after != nil:
		write("created", after.attr())
	case before != nil && after == nil:
		write("deleted", before.attr())
	default:
		for _, d := range Differences(before, after) {
			write("changed", slog.String("setting", d.Setting), slog.String("old", d.Old), slog.String("new", d.New))
		}
	}
}

// ChangeAll calls [Log.Change] for each resource in before or after, which map resource names to settings.
// kind is the attribute key for the name.
func (l *Log) ChangeAll(ctx context.Context, kind string, before, after map[string]Settings) {
	for _, name := range namesIn(before, after) {
		l.Change(ctx, before[name], after[name], slog.String(kind, name))
	}
}

func (s Settings) attr() slog.Attr {
	values := make(map[string]string, len(s))
	for name, value := range s {
		values[name] = displayValue(value)
	}
	return slog.Any("settings", values)
}
