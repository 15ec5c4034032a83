package upstream

import (
	"context"
	"fmt"
	"path"
	"strings"

	"queues/engine"
	"queues/engine/base/shell"
)

// CheckRedrive implements [engine.Upstreams]. In Proxy, the upstream's policy decides which messages are dead-lettered,
// so any other local policy would appear to be in effect without being so.
func (s *Service) CheckRedrive(ctx context.Context, q *engine.Queue, wanted *engine.Redrive) error {
	l, err := s.linkOf(ctx, q)
	if err != nil || l == nil {
		return err
	}

	refuse := func(format string, args ...any) error {
		const text = "the queue %s is in the stage proxy, so its redrive policy can change only to match its upstream, which %s"
		return &engine.Error{Code: engine.NotLocal, Text: fmt.Sprintf(text, q.Name.Name, fmt.Sprintf(format, args...))}
	}
	const remedy = "change the upstream's policy first, or switch the queue to the stage pull"

	d, err := l.describeNow(ctx, addressCheckTimeout)
	if err != nil {
		return refuse("cannot be read: %s", strings.TrimSuffix(textOf(err), "."))
	}

	remote := d.Queue.Redrive
	switch {
	case remote == nil && wanted == nil:
		return nil
	case remote == nil:
		return refuse("has no dead-letter queue: %s", remedy)
	case wanted != nil && wanted.MaxReceives == remote.MaxReceives && l.standsFor(wanted.Target, remote.Target):
		return nil
	}
	return refuse("has the dead-letter queue %s and a maxReceiveCount of %d: use those values, %s", remote.Target.Name, remote.MaxReceives, remedy)
}

// standsFor reports whether a local queue has the name of a queue in the upstream's account, or is attached to that queue.
func (l *link) standsFor(local, remote engine.QueueName) bool {
	return local.Name == remote.Name || local == l.localName(remote)
}

// deadLetteringRisk returns a sentence with a remedy if only the upstream has a redrive policy. A switch out of Proxy must be
// forced to accept that.
func deadLetteringRisk(s Subject, remote *engine.Queue) []string {
	if remote.Redrive == nil || s.Queue.Redrive != nil {
		return nil
	}

	remedy := "Give the queue the same redrive policy, and give its dead-letter queue an upstream too."
	switch {
	case s.IsAttached:
		remedy = `Run "queues migrate attach" again in a minute to import the redrive policy.`
	case s.redriveRemedy != nil:
		remedy = s.redriveRemedy(remote.Redrive)
	}

	const text = "Only the upstream has a dead-letter queue, %s, so outside proxy a failing message returns until it expires. %s"
	return []string{fmt.Sprintf(text, remote.Redrive.Target.Name, remedy)}
}

// redriveRemedy returns a sentence with the commands that give the queue its upstream's redrive policy.
func (l *link) redriveRemedy(ctx context.Context, remote *engine.Redrive) string {
	dead := l.localName(remote.Target)
	name := shell.Quote(dead.Name)
	if dead.Name == "" { // a queue with another upstream has the name
		name = "NEW_NAME"
	}

	var commands []string
	existing, err := l.engine.LookupName(ctx, dead)
	if err != nil {
		commands = append(commands, "queues create "+name)
	}
	if err != nil || l.knownLink(existing.ID) == nil {
		own, _ := l.cached()
		account, _ := path.Split(own.URL)
		attach := "queues migrate attach " + name + " " + shell.Quote(account+remote.Target.Name)
		if own.Profile != "" {
			attach += " --profile " + shell.Quote(own.Profile)
		}
		if own.Region != "" {
			attach += " --upstream-region " + shell.Quote(own.Region)
		}
		commands = append(commands, attach)
	}
	commands = append(commands, fmt.Sprintf("queues update %s --dead-letter-queue %s --max-receive-count %d", l.name.Name, name, remote.MaxReceives))

	return `Run "` + strings.Join(commands, `", then "`) + `".`
}
