package queuefile

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"queues/compat"
	"queues/engine"
	"queues/engine/base/textfile"
	"queues/engine/topic"
)

// maxSecretBytes is the size limit of a secret's file. It exceeds the limits for headers and URLs.
const maxSecretBytes = 16 << 10

// reference is a Secret without its methods.
type reference Secret

func (s Secret) isReference() bool { return s.Env != "" || s.File != "" }

// MarshalJSON encodes a literal as a string, and a reference as an object.
func (s Secret) MarshalJSON() ([]byte, error) {
	if s.isReference() {
		return json.Marshal(reference(s))
	}
	return json.Marshal(s.Value)
}

// UnmarshalJSON decodes a string as a literal, and an object as a reference.
func (s *Secret) UnmarshalJSON(data []byte) error {
	if data[0] == '{' {
		return json.Unmarshal(data, (*reference)(s))
	}
	return json.Unmarshal(data, &s.Value)
}

// Path returns the path of the secret's file. dir is the directory of the configuration file.
func (s Secret) Path(dir string) string {
	if filepath.IsAbs(s.File) {
		return s.File
	}
	return filepath.Join(dir, s.File)
}

// Read returns the content of the environment variable or file that s refers to. dir is the directory of
// the configuration file. An empty value is an error.
func (s Secret) Read(dir string) (string, error) {
	value := os.Getenv(s.Env)
	source := "the variable " + s.Env
	if s.File != "" {
		source = s.Path(dir)
		data, err := textfile.Read(source, maxSecretBytes)
		if err != nil {
			return "", err
		}
		value = strings.TrimSpace(string(data))
	}

	if value == "" {
		return "", fmt.Errorf("%s is empty or not set", source)
	}
	return value, nil
}

// resolve replaces a reference by what read returns. After an error it stays a reference.
func (s *Secret) resolve(read func(Secret) (string, error)) error {
	if !s.isReference() {
		return nil
	}

	value, err := read(*s)
	if err != nil {
		return err
	}
	*s = Secret{Value: value}
	return nil
}

// Resolve replaces each reference to a secret by what read returns, and checks the values.
func (f *File) Resolve(read func(Secret) (string, error)) error {
	var errs []error
	report := func(subject string, err error) {
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", subject, err))
		}
	}

	for _, e := range f.Entries(engine.Namespace{}) {
		sub := e.Subscription
		if sub == nil {
			continue
		}

		subject := "the consumer of " + e.Name.Name
		report(subject, sub.URL.resolve(read))
		report(subject, sub.SigningSecret.resolve(read))
		for name, value := range sub.Headers {
			report(subject, value.resolve(read))
			sub.Headers[name] = value
		}

		q := compat.DefaultQueue(e.Name)
		if e.Redrive != nil {
			q.Redrive = &engine.Redrive{}
		}
		report(subject, sub.check(q))
	}

	for _, e := range f.TopicEntries(engine.Namespace{}) {
		for i, s := range e.Subscriptions {
			report(fmt.Sprintf("subscriber %d of the topic %s", i+1, e.Name.Name), s.resolve(e.Name, read))
		}
	}

	for _, e := range f.ChannelEntries(engine.Namespace{}) {
		subject := "the channel " + e.Name.Name
		report(subject, e.Value.URL.resolve(read))
		report(subject, e.Value.SigningSecret.resolve(read))
	}

	return errors.Join(errs...)
}

func (s *Subscriber) resolve(of topic.Name, read func(Secret) (string, error)) error {
	if !s.URL.isReference() {
		return nil
	}
	if err := s.URL.resolve(read); err != nil {
		return err
	}
	return checkEndpoint(s.Subscription(of))
}
