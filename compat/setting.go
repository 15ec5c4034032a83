package compat

import (
	"cmp"
	"fmt"
	"math"
	"strconv"
	"time"

	"queues/engine"
	"queues/protocol"
)

// Unit is the type of a setting's value.
type Unit uint8

// The units. Seconds and Number are whole numbers, and a Document is a JSON object.
const (
	Seconds Unit = iota + 1
	Number
	Boolean
	Text
	Document
)

// Setting describes one queue setting: its names, its valid values and how it is stored.
type Setting struct {
	// Name is the attribute's name in SQS and in the configuration file.
	Name string
	// JSONName is the name of its field in [Values]; empty if it has none.
	JSONName string
	Unit     Unit
	// Range limits the value if Unit is Seconds or Number.
	Range Range
	// Choices lists the valid values of a Text setting, starting with the default. Nil allows any text.
	Choices  []string
	FIFOOnly bool
	// HiddenDefault is the default value, in SQS's format, of a setting that GetQueueAttributes omits for
	// a new queue. It is required for settings that AWS lacks, so that a request for All returns the same
	// attributes as on AWS.
	HiddenDefault string
	// Help is a one-line description for users.
	Help string

	// Exactly one of number and boolean is set if the setting has a field in Values.
	number  *field[int]
	boolean *field[bool]

	// parse and format, if set, replace the default conversion of a number or boolean from and to an SQS
	// attribute value.
	parse  parser
	format getter
	// notFIFO is AWS's error text for using the setting on a standard queue. Empty means "Unknown
	// Attribute".
	notFIFO string
}

// field connects a field of [Values] with the engine's settings.
type field[T int | bool] struct {
	get  func(*engine.Settings) T
	set  func(*engine.Settings, T)
	json func(*Values) **T
}

// attribute returns the parser and getter that expose the setting as an SQS attribute.
func (s Setting) attribute() attribute {
	a := attribute{Parse: s.parse, Get: s.format}
	if a.Parse == nil {
		a.Parse = s.parseScalar
	}
	if s.JSONName != "" {
		a.Parse = s.stoppingAwait(a.Parse)
	}
	if a.Get == nil {
		a.Get = s.formatScalar
	}
	if s.FIFOOnly {
		a.FIFOOnly = cmp.Or(s.notFIFO, unknownAttribute(s.Name))
	}
	return a
}

// parseScalar is the default parser for numeric and boolean settings.
func (s Setting) parseScalar(_ *attributeReader, text string) (setter, *protocol.Error) {
	if s.boolean != nil {
		on, ok := parseBool(text)
		if !ok {
			return nil, badAttribute(s.Name)
		}
		return func(to *engine.Settings) { s.boolean.set(to, on) }, nil
	}

	n, ok := parseIntInRange(text, s.Range)
	if !ok {
		return nil, badAttribute(s.Name)
	}
	return func(to *engine.Settings) { s.number.set(to, int(n)) }, nil
}

// formatScalar is the default getter for numeric and boolean settings.
func (s Setting) formatScalar(q *engine.Queue, _ engine.Counts) (string, bool) {
	var text string
	if s.boolean != nil {
		text = strconv.FormatBool(s.boolean.get(&q.Settings))
	} else {
		text = strconv.Itoa(s.number.get(&q.Settings))
	}
	applies := !s.FIFOOnly || q.Kind == engine.FIFO
	return text, applies && text != s.HiddenDefault
}

// toSeconds converts d to whole seconds. It rounds down, so that a negative duration never becomes zero.
func toSeconds(d time.Duration) int { return int(math.Floor(d.Seconds())) }

func fromSeconds(n int) time.Duration { return time.Duration(n) * time.Second }

// ValuesOf returns a queue's numeric and boolean settings, with every field set.
func ValuesOf(from *engine.Settings) Values {
	var v Values
	for _, s := range Settings {
		switch {
		case s.number != nil:
			s.number.export(from, &v)
		case s.boolean != nil:
			s.boolean.export(from, &v)
		}
	}
	return v
}

// Apply copies the non-nil values to a queue's settings. Call [Values.Check] first.
func (v *Values) Apply(to *engine.Settings) {
	for _, s := range Settings {
		switch {
		case s.number != nil:
			s.number.apply(s.Name, v, to)
		case s.boolean != nil:
			s.boolean.apply(s.Name, v, to)
		}
	}
}

// Check returns InvalidLimit if a value is out of range, and SettingNotAllowed if a FIFO-only setting is
// enabled on a standard queue. Zero and false are accepted for FIFO-only settings, because the APIs report
// those values for standard queues. The engine separately checks the delay against the queue's tags.
func (v *Values) Check(kind engine.Kind) error {
	for _, s := range Settings {
		if s.FIFOOnly && kind != engine.FIFO && s.inUse(v) {
			return &engine.Error{Code: engine.SettingNotAllowed, Text: "Only FIFO queues have " + s.JSONName + "."}
		}
		if s.number == nil {
			continue
		}
		if n := *s.number.json(v); n != nil && !s.Range.Contains(int64(*n)) {
			return outOfRange(s.JSONName, s.Range)
		}
	}
	return nil
}

func outOfRange(name string, allowed Range) error {
	return &engine.Error{Code: engine.InvalidLimit, Text: fmt.Sprintf("%s must be from %d to %d.", name, allowed.Min, allowed.Max)}
}

// inUse reports whether v has something other than zero or false for the setting.
func (s Setting) inUse(v *Values) bool {
	switch {
	case s.number != nil:
		return s.number.inUse(v)
	case s.boolean != nil:
		return s.boolean.inUse(v)
	}
	return false
}

func (f *field[T]) inUse(v *Values) bool {
	var zero T
	given := *f.json(v)
	return given != nil && *given != zero
}

// export copies the field from the engine's settings to Values.
func (f *field[T]) export(from *engine.Settings, to *Values) { *f.json(to) = new(f.get(from)) }

// apply copies the field from Values to the engine's settings, unless it is nil.
func (f *field[T]) apply(name string, from *Values, to *engine.Settings) {
	if given := *f.json(from); given != nil {
		f.set(to, *given)
		to.StopAwaiting(name)
	}
}
