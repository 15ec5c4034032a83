package queuefile

import (
	"cmp"
	"maps"
	"slices"

	"queues/engine"
	"queues/engine/monitor/alarm"
	"queues/engine/topic"
)

// An entry is a declaration together with its full name. Entries are ordered by section and then by name.

// section is the top level of a file, or one of its Namespaces.
type section struct {
	Namespace
	name engine.Namespace
	at   path
}

// Within returns n's account and region, with outer as the default for each.
func (n Namespace) Within(outer engine.Namespace) engine.Namespace {
	return engine.Namespace{Account: cmp.Or(n.Account, outer.Account), Region: cmp.Or(n.Region, outer.Region)}
}

func (f *File) sections(home engine.Namespace) []section {
	top := f.Within(home)
	all := []section{{Namespace: f.Namespace, name: top}}
	for i, n := range f.Namespaces {
		all = append(all, section{Namespace: n, name: n.Within(top), at: path{"namespaces", itemKey(i)}})
	}
	return all
}

// Regions returns the regions that the file names at its top level and in its namespaces.
func (f *File) Regions() (named []string) {
	for _, s := range f.sections(engine.Namespace{}) {
		if s.Region != "" {
			named = append(named, s.Region)
		}
	}
	return named
}

// Entry is a queue of a file with its full name.
type Entry struct {
	Name engine.QueueName
	*Queue
	at path
}

// Entries returns all queues that the file declares. home is the default account and region.
func (f *File) Entries(home engine.Namespace) (all []Entry) {
	for _, s := range f.sections(home) {
		for _, name := range slices.Sorted(maps.Keys(s.Queues)) {
			full := engine.QueueName{Namespace: s.name, Name: name}
			all = append(all, Entry{Name: full, Queue: cmp.Or(s.Queues[name], &Queue{}), at: s.at.to("queues", name)})
		}
	}
	return all
}

// TopicEntry is a topic of a file with its full name.
type TopicEntry struct {
	Name topic.Name
	*Topic
	at path
}

// TopicEntries returns all topics that the file declares. home is the default account and region.
func (f *File) TopicEntries(home engine.Namespace) (all []TopicEntry) {
	for _, s := range f.sections(home) {
		for _, name := range slices.Sorted(maps.Keys(s.Topics)) {
			full := topic.Name{Namespace: s.name, Name: name}
			all = append(all, TopicEntry{Name: full, Topic: cmp.Or(s.Topics[name], &Topic{}), at: s.at.to("topics", name)})
		}
	}
	return all
}

// FunctionEntry is a function of a file with its name.
type FunctionEntry struct {
	Function
	Name string
	// Queue has only a namespace if the function has no queue.
	Queue engine.QueueName

	// siblings is the map that contains the function.
	siblings map[string]Function
	at       path
}

// FunctionEntries returns the functions that consume queues, followed by the functions without a queue.
// home is the default account and region.
func (f *File) FunctionEntries(home engine.Namespace) (all []FunctionEntry) {
	add := func(functions map[string]Function, queue engine.QueueName, at path) {
		for _, name := range slices.Sorted(maps.Keys(functions)) {
			all = append(all, FunctionEntry{
				Function: functions[name],
				Name:     name,
				Queue:    queue,
				siblings: functions,
				at:       at.to("functions", name),
			})
		}
	}

	for _, e := range f.Entries(home) {
		add(e.Functions, e.Name, e.at)
	}
	for _, s := range f.sections(home) {
		add(s.Functions, engine.QueueName{Namespace: s.name}, s.at)
	}
	return all
}

// DropPrograms removes the programs of all functions, whose environments and arguments may hold secrets.
func (f *File) DropPrograms() {
	for _, e := range f.FunctionEntries(engine.Namespace{}) {
		e.Program = Program{}
		e.siblings[e.Name] = e.Function
	}
}

// Named is an alarm or a channel of a file with its full name.
type Named[T any] struct {
	Name  alarm.Name
	Value T
	at    path
}

// AlarmEntries returns all alarms that the file declares. home is the default account and region.
func (f *File) AlarmEntries(home engine.Namespace) (all []Named[Alarm]) {
	for _, s := range f.sections(home) {
		all = appendNamed(all, s, "alarms", s.Alarms)
	}
	return all
}

// ChannelEntries returns all channels that the file declares. home is the default account and region.
func (f *File) ChannelEntries(home engine.Namespace) (all []Named[*Channel]) {
	for _, s := range f.sections(home) {
		all = appendNamed(all, s, "channels", s.Channels)
	}
	return all
}

func appendNamed[T any](all []Named[T], s section, key string, values map[string]T) []Named[T] {
	for _, name := range slices.Sorted(maps.Keys(values)) {
		full := alarm.Name{Namespace: s.name, Name: name}
		all = append(all, Named[T]{Name: full, Value: values[name], at: s.at.to(key, name)})
	}
	return all
}
