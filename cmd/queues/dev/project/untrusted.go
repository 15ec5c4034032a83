package project

import (
	"fmt"
	"maps"
	"net"
	"reflect"
	"slices"

	"queues/compat/queuefile"
	"queues/engine"
)

// parseProject parses a source in the scope [Project], which withholds files and environment variables
// from outside the project. It returns an error if the withheld inputs would change the server's
// configuration, and removes the source's deliveries to URLs.
//
// Most withheld inputs do not matter, such as a password in a function's environment. To tell, it compares
// the result with a second parse that withholds nothing. No value from that parse reaches the server or an
// error message.
func (s source) parseProject(access *Access) (Result, error) {
	r, err := s.parse(access)
	// A withheld input is reported first, because it may be the cause of err.
	if access.Err() != nil && !reflect.DeepEqual(s.outcome(Project), s.outcome(Trusted)) {
		return r, access.Err()
	}
	if err != nil {
		return r, err
	}

	if err := checkNetworkUse(r.File); err != nil {
		return r, fmt.Errorf("%s: %w: if you trust this project, pass --trust", s.path, err)
	}
	r.Undelivered = removeURLs(r.File)
	return r, nil
}

// checkNetworkUse returns an error if f would reach AWS, or would listen beyond this machine.
func checkNetworkUse(f *queuefile.File) error {
	for _, e := range f.Entries(engine.Namespace{}) {
		if e.Upstream != nil {
			return fmt.Errorf("the upstream of queue %q would use your AWS identity", e.Name.Name)
		}
	}

	for _, e := range f.FunctionEntries(engine.Namespace{}) {
		host, _, _ := net.SplitHostPort(e.Listen) // it is validated
		if e.Listen != "" && host != "localhost" && !net.ParseIP(host).IsLoopback() {
			return fmt.Errorf("the function %q would listen on %q, which is not a loopback address", e.Name, e.Listen)
		}
	}
	return nil
}

// removeURLs removes everything from f that delivers to a URL, and describes what it has removed. A URL
// would let a project send its files to a stranger, or post any body to a local port. Only the removed
// declarations can refer to secrets, so f reads no file or environment variable afterwards.
func removeURLs(f *queuefile.File) (removed []string) {
	for _, e := range f.Entries(engine.Namespace{}) {
		if e.Subscription != nil {
			e.Subscription = nil
			removed = append(removed, "the consumer of the queue "+e.Name.Name)
		}
	}

	for _, e := range f.TopicEntries(engine.Namespace{}) {
		before := len(e.Subscriptions)
		e.Subscriptions = slices.DeleteFunc(e.Subscriptions, func(s *queuefile.Subscriber) bool { return s.URL != queuefile.Secret{} })
		if len(e.Subscriptions) < before {
			removed = append(removed, "the HTTP subscribers of the topic "+e.Name.Name)
		}
	}

	for _, n := range append([]queuefile.Namespace{f.Namespace}, f.Namespaces...) {
		for _, name := range slices.Sorted(maps.Keys(n.Channels)) {
			if c := n.Channels[name]; *c != (queuefile.Channel{Topic: c.Topic}) {
				delete(n.Channels, name)
				removed = append(removed, "the channel "+name)
			}
		}

		// An alarm could also name a channel that the server already has, which may have a URL.
		for _, name := range slices.Sorted(maps.Keys(n.Alarms)) {
			a := n.Alarms[name]
			before := len(a.Notify)
			a.Notify = slices.DeleteFunc(a.Notify, func(channel string) bool { return n.Channels[channel] == nil })
			n.Alarms[name] = a
			if len(a.Notify) < before {
				removed = append(removed, "notifications of the alarm "+name)
			}
		}
	}

	return removed
}

// outcome parses the source in a scope, and returns only the parts that configure the server.
func (s source) outcome(scope Scope) []any {
	s.options.Scope = scope
	r, err := s.parse(newAccess(s.path, s.options)) // an error is part of the outcome
	if r.File != nil {
		r.File.DropPrograms() // only the functions of a trusted source are run
	}
	if r.Server != nil {
		r.Server.Notes = nil
		r.Server.Storage = nil
	}
	return []any{r.File, r.Server, fmt.Sprint(err)}
}
