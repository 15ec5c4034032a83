package subscription

import (
	"slices"
	"strings"
)

// Setting describes one subscription setting in [Table]. Its value is an integer from Min to Max, unless
// Choices is set.
type Setting struct {
	// Name is the field in both APIs. The key in the configuration file omits the suffix "Seconds".
	Name    string
	Min     int
	Max     int
	Choices []string
	// Help is one line for users.
	Help string

	field field
}

// InSeconds reports whether the setting is a duration.
func (s Setting) InSeconds() bool { return strings.HasSuffix(s.Name, "Seconds") }

// Nullable reports whether the setting may be null.
func (s Setting) Nullable() bool {
	_, ok := s.field.(nullable)
	return ok
}

// field connects a field of [Subscription] with its counterpart in [Change].
type field interface {
	// apply sets the value if the change has one.
	apply(from *Change, to *Subscription)
	// copyIfDifferent puts the value into the change, unless defaults has the same.
	copyIfDifferent(from, defaults *Subscription, to *Change)
	// check returns InvalidSubscription if the row does not allow the value.
	check(of *Subscription, row Setting) error
}

// number is a field that always has a whole number.
type number func(*Subscription, *Change) (*int, **int)

func (n number) apply(from *Change, to *Subscription) { applyValue(n, from, to) }

func (n number) copyIfDifferent(from, defaults *Subscription, to *Change) {
	copyValue(n, from, defaults, to)
}

func (n number) check(of *Subscription, row Setting) error {
	value, _ := n(of, &Change{})
	return row.checkRange(*value)
}

// choice is a field that has one of a few words.
type choice[T ~string] func(*Subscription, *Change) (*T, **T)

func (c choice[T]) apply(from *Change, to *Subscription) { applyValue(c, from, to) }

func (c choice[T]) copyIfDifferent(from, defaults *Subscription, to *Change) {
	copyValue(c, from, defaults, to)
}

func (c choice[T]) check(of *Subscription, row Setting) error {
	value, _ := c(of, &Change{})
	if !slices.Contains(row.Choices, string(*value)) {
		return invalid("%s must be one of %q", row.Name, row.Choices)
	}
	return nil
}

// nullable is a field that has a whole number or null. Its default is null.
type nullable func(*Subscription, *Change) (**int, *NullableInt)

func (n nullable) apply(from *Change, to *Subscription) {
	value, change := n(to, from)
	if change.Given {
		*value = change.Value
	}
}

func (n nullable) copyIfDifferent(from, _ *Subscription, to *Change) {
	value, change := n(from, to)
	*change = NullableInt{Given: *value != nil, Value: *value}
}

func (n nullable) check(of *Subscription, row Setting) error {
	value, _ := n(of, &Change{})
	if *value == nil {
		return nil
	}
	return row.checkRange(**value)
}

func applyValue[T any](f func(*Subscription, *Change) (*T, **T), from *Change, to *Subscription) {
	value, change := f(to, from)
	set(value, *change)
}

func copyValue[T comparable](f func(*Subscription, *Change) (*T, **T), from, defaults *Subscription, to *Change) {
	value, change := f(from, to)
	defaultValue, _ := f(defaults, to)
	if *value != *defaultValue {
		*change = new(*value)
	}
}

func (s Setting) checkRange(n int) error {
	if n < s.Min || n > s.Max {
		return invalid("%s must be from %d to %d", s.Name, s.Min, s.Max)
	}
	return nil
}
