package queuefile

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"queues/compat"
	"queues/engine"
	"queues/engine/topic"
)

// maxSecretBytes is more than any header or URL may have.
const maxSecretBytes = 16 << 10

// reference is a Secret without its methods.
type reference Secret

func (s Secret) isReference() bool { return s.Env != "" || s.File != "" }

// MarshalJSON writes a text or a reference.
func (s Secret) MarshalJSON() ([]byte, error) {
	if s.isReference() {
		return json.Marshal(reference(s))
	}
	return json.Marshal(s.Value)
}

// UnmarshalJSON reads a text or a reference.
func (s *Secret) UnmarshalJSON(data []byte) error {
	if data[0] == '{' {
		return json.Unmarshal(data, (*reference)(s))
	}
	return json.Unmarshal(data, &s.Value)
}

// Path returns where the secret's file is, for a queues file in dir.
func (s Secret) Path(dir string) string {
	if filepath.IsAbs(s.File) {
		return s.File
	}
	return filepath.Join(dir, s.File)
}

// Read returns the value of a reference in this process, for a queues file in dir.
func (s Secret) Read(dir string) (string, error) {
	value := os.Getenv(s.Env)
	source := "the variable " + s.Env
	if s.File != "" {
		f, err := os.Open(s.Path(dir))
		if err != nil {
			return "", err
		}
		data, err := io.ReadAll(io.LimitReader(f, maxSecretBytes))
		if err := errors.Join(err, f.Close()); err != nil {
			return "", err
		}
		value = strings.TrimSpace(string(data))
		source = f.Name()
	}
	if value == "" {
		return "", fmt.Errorf("%s holds no value", source)
	}
	return value, nil
}

// Resolve replaces each reference to a secret by what read returns, and checks the values.
func (f *File) Resolve(read func(Secret) (string, error)) error {
	var errs []error
	for _, e := range f.Entries(engine.Namespace{}) {
		sub := e.Subscription
		q := compat.DefaultQueue(e.Name)
		if sub == nil {
			continue
		}
		failed := func(err error) bool {
			if err != nil {
				errs = append(errs, fmt.Errorf("the subscription of %s: %w", e.Name.Name, err))
			}
			return err != nil
		}
		resolve := func(s Secret) Secret {
			if s.isReference() {
				if value, err := read(s); !failed(err) {
					return Secret{Value: value}
				}
			}
			return s
		}
		sub.Endpoint = resolve(sub.Endpoint)
		sub.SigningSecret = resolve(sub.SigningSecret)
		for name, value := range sub.Headers {
			sub.Headers[name] = resolve(value)
		}
		if e.Redrive != nil {
			q.Redrive = &engine.Redrive{}
		}
		failed(sub.check(q))
	}
	for _, e := range f.TopicEntries(engine.Namespace{}) {
		for i, s := range e.Subscribers {
			if err := s.resolve(e.Name, read); err != nil {
				errs = append(errs, fmt.Errorf("subscriber %d of the topic %s: %w", i+1, e.Name.Name, err))
			}
		}
	}
	for _, e := range f.ChannelEntries(engine.Namespace{}) {
		if err := e.Value.resolve(read); err != nil {
			errs = append(errs, fmt.Errorf("the channel %s: %w", e.Name.Name, err))
		}
	}
	return errors.Join(errs...)
}

func (s *Subscriber) resolve(of topic.Name, read func(Secret) (string, error)) error {
	if !s.URL.isReference() {
		return nil
	}
	value, err := read(s.URL)
	if err != nil {
		return err
	}
	s.URL = Secret{Value: value}
	return checkEndpoint(s.Subscription(of))
}
