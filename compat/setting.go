package compat

import (
	"cmp"
	"math"
	"strconv"
	"time"

	"queues/engine"
	"queues/protocol"
)

// Unit says what a setting's value is.
type Unit uint8

// The units. Seconds and Number are whole numbers, and a Document is a JSON object.
const (
	Seconds Unit = iota + 1
	Number
	Boolean
	Text
	Document
)

// Setting is one row of [Settings].
type Setting struct {
	// Name is the attribute's name in SQS and in the queues file.
	Name string
	// JSONName is the name of its field in [Values]; empty if it has none.
	JSONName string
	Unit     Unit
	// Range bounds Seconds and a Number.
	Range Range
	// Choices are the values that a Text may have, the default first; nil for any.
	Choices  []string
	FIFOOnly bool
	// UnshownDefault is the default, as SQS writes it, of a setting that a new queue does not
	// show. A setting that AWS lacks needs one, so that the attribute All stays AWS's.
	UnshownDefault string
	// Help is one line for users.
	Help string

	// A setting among the Values has either number or boolean.
	number  *field[int]
	boolean *field[bool]

	// parse and format convert from and to SQS's text, where a plain number or boolean
	// will not do.
	parse  parser
	format getter
	// notFIFO is AWS's error text on a standard queue, unless that calls the attribute unknown.
	notFIFO string
}

// field connects a field of [Values] with the engine's settings.
type field[T int | bool] struct {
	get  func(*engine.Settings) T
	set  func(*engine.Settings, T)
	json func(*Values) **T
}

// attribute returns the setting as SQS reads and shows it.
func (s Setting) attribute() attribute {
	a := attribute{Parse: s.parse, Get: s.format}
	if a.Parse == nil {
		a.Parse = s.parsePlain
	}
	if a.Get == nil {
		a.Get = s.formatPlain
	}
	if s.FIFOOnly {
		a.FIFOOnly = cmp.Or(s.notFIFO, unknownAttribute(s.Name))
	}
	return a
}

func (s Setting) parsePlain(_ *attributeReader, text string) (setter, *protocol.Error) {
	if s.boolean != nil {
		on, ok := boolean(text)
		if !ok {
			return nil, badAttribute(s.Name)
		}
		return func(to *engine.Settings) { s.boolean.set(to, on) }, nil
	}
	n, ok := wholeNumber(text, s.Range)
	if !ok {
		return nil, badAttribute(s.Name)
	}
	return func(to *engine.Settings) { s.number.set(to, int(n)) }, nil
}

func (s Setting) formatPlain(q *engine.Queue, _ engine.Counts) (string, bool) {
	var text string
	if s.boolean != nil {
		text = strconv.FormatBool(s.boolean.get(&q.Settings))
	} else {
		text = strconv.Itoa(s.number.get(&q.Settings))
	}
	applies := !s.FIFOOnly || q.Kind == engine.FIFO
	return text, applies && text != s.UnshownDefault
}

// toSeconds rounds down, so that no negative duration passes for zero.
func toSeconds(d time.Duration) int { return int(math.Floor(d.Seconds())) }

func fromSeconds(n int) time.Duration { return time.Duration(n) * time.Second }
