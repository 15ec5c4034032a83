package reconcile

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"queues/compat"
	"queues/compat/eventsource"
	"queues/compat/queuefile"
	"queues/compat/topics"
	"queues/engine"
	"queues/engine/base/configfile"
	"queues/engine/topic"
)

// Source describes where a server reads its configuration file.
type Source struct {
	// Path is the file to watch. Its base name is the default owner, and the paths of secrets are relative
	// to its directory.
	Path string
	// InMemory is true if there is no file at Path.
	InMemory bool
	// Read returns the file with its notes. It calls watch for every other file that it depends on.
	Read func(watch func(path string)) (*queuefile.File, []configfile.Problem, error)
	// Home is the default account and region.
	Home engine.Namespace
	// OtherFunctions are the functions that the server has without the file.
	OtherFunctions []eventsource.Function
}

// loaded is a parsed file with resolved secrets.
type loaded struct {
	file      *queuefile.File
	notes     []configfile.Problem
	functions []eventsource.Function
}

// Check loads and validates the file without applying it. It returns all of the server's functions, and
// the warnings about the file. After an error, it returns those that it has found so far.
func (s Source) Check() ([]eventsource.Function, []configfile.Problem, error) {
	l, err := s.load(func(string) {})
	return l.functions, l.notes, err
}

// CheckSecurity returns an error for each queue and topic whose encryption or policy a server with these options would
// reject. It is for a dry run without the store, so it treats all of them as new. It returns nil for an invalid
// file, which [Source.Check] reports.
func (s Source) CheckSecurity(o engine.Options) error {
	f, _, err := s.Read(func(string) {})
	if err != nil {
		return nil //nolint:nilerr // Check reports it
	}

	var problems []error
	add := func(subject string, err error) {
		if err != nil {
			problems = append(problems, invalid("%s: %s: %v", s.Path, subject, err))
		}
	}

	for _, e := range f.Entries(s.Home) {
		attributes := map[string]string{keyPolicy: string(e.Policy)}
		maps.Copy(attributes, e.Attributes)
		q, rejected := compat.WithAttributes(compat.DefaultQueue(e.Name), attributes, o.Authorizer != nil)
		if rejected != nil {
			add(e.Name.Name, errors.New(rejectionText(rejected)))
			continue
		}
		add(e.Name.Name, o.CheckNewQueue(q))
	}

	rules := topics.Options{HasAuthorizer: o.Authorizer != nil}
	for _, t := range f.TopicEntries(s.Home) {
		q := &engine.Queue{Name: engine.QueueName(t.Name), Settings: engine.Settings{Extra: map[string]string{}}}
		for name, value := range t.AllAttributes() {
			add("topic "+t.Name.Name, rules.SetAttribute(t.Name, q.Extra, name, value))
		}
		add("topic "+t.Name.Name, o.CheckNewQueue(q))
	}
	return errors.Join(problems...)
}

// DeniedTopics returns a warning for each subscribed queue that may drop a topic's messages because of its
// policy. It is for a dry run without the store, so it knows only what the file declares. It returns nil
// for an invalid file, which [Source.Check] reports.
func (s Source) DeniedTopics(ctx context.Context, authorizer engine.Authorizer, now time.Time) (warnings []configfile.Problem) {
	f, _, err := s.Read(func(string) {})
	if err != nil {
		return nil
	}

	policies := map[engine.QueueName]string{}
	for _, e := range f.Entries(s.Home) {
		policies[e.Name] = string(e.Policy)
	}

	grants := f.ImpliedGrants(s.Home)
	for _, t := range f.TopicEntries(s.Home) {
		for _, subscriber := range t.Subscriptions {
			for _, name := range subscriber.Queues(t.Name) {
				q := &engine.Queue{Name: name, Settings: engine.Settings{Extra: map[string]string{engine.ExtraPolicy: policies[name]}}}
				if slices.Contains(grants[name], t.Name) || authorizer.Authorize(ctx, topic.SendAccess(t.Name, q, now)) == nil {
					continue
				}
				text := fmt.Sprintf("the queue %s drops the messages of the topic %s, unless its policy allows sqs:SendMessage to the service sns.amazonaws.com for %s",
					name.Name, t.Name.Name, t.Name.ARN())
				warnings = append(warnings, configfile.Problem{File: s.Path, Text: text})
			}
		}
	}
	return warnings
}

// load reads the file, resolves its secrets and validates its functions. It calls watch with the path of
// each file before reading that file.
func (s Source) load(watch func(path string)) (l loaded, err error) {
	if !s.InMemory {
		watch(s.Path)
	}
	if l.file, l.notes, err = s.Read(watch); err != nil {
		return l, err
	}

	dir := filepath.Dir(s.Path)
	err = l.file.Resolve(func(secret queuefile.Secret) (string, error) {
		if secret.File != "" {
			watch(secret.Path(dir))
		}
		return secret.Read(dir)
	})
	if err != nil {
		return l, err
	}

	l.functions = slices.Concat(s.OtherFunctions, functionsOf(l.file, s.Home))
	return l, eventsource.ValidateFunctions(l.functions)
}

// ending classifies the last characters of a file. A higher value is stronger evidence that the file is
// complete.
type ending int

const (
	midLine ending = iota
	lineBreak
	endMarker
)

func (e ending) String() string { return [...]string{"a word", "a line break", `the line "..."`}[e] }

func endingOf(text string) ending {
	switch {
	case strings.HasSuffix(strings.TrimSpace(text), "\n..."):
		return endMarker
	case strings.HasSuffix(strings.TrimRight(text, " \t"), "\n"):
		return lineBreak
	}
	return midLine
}

// text returns the file's content, or "" if the path is a directory, too large or unreadable.
func (s Source) text() string {
	data, _ := queuefile.ReadFile(s.Path, queuefile.MaxBytes) // load reports the error
	return string(data)
}
