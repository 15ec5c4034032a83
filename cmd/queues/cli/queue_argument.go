package cli

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"queues/cmd/queues/cli/internal/terminal"
	"queues/compat"
	"queues/compat/topics"
	"queues/engine"
	"queues/gateway/admin/apitypes"
)

// An argument or flag with the tag "queue" accepts a queue's name, URL or ARN, but the command sees only
// the name. A URL or ARN in an argument selects the session's region and account, and queues in flags must
// be in that region and account too. A URL must belong to the session's server, unless the tag is
// queue:"read", which marks read-only commands.

// resolveQueues replaces the queue URLs and ARNs on a parsed command line with queue names. It stores the
// positional queue's name, region and account in f. It returns the queues in flag values that specify a
// region or account, for the caller to check.
func resolveQueues(line *kong.Context, f *Flags) (others []engine.QueueName, err error) {
	for _, step := range line.Path {
		value := step.Positional
		if step.Flag != nil {
			value = step.Flag.Value
		}

		for _, text := range queueTexts(value) {
			if t, isTopic := topics.ParseTopicARN(*text); isTopic {
				return nil, usage("%s", topicInPlaceOfQueue(t.Name, f.command))
			}

			queue, ok := compat.ParseQueue(*text, engine.Namespace{})
			if !ok {
				return nil, usage("%q is not the name, URL or ARN of a queue", *text)
			}
			if hasHost(*text) {
				f.queueURLs = append(f.queueURLs, queueURL{text: *text, name: queue.Name, readOnly: value.Tag.Get("queue") == "read"})
			}

			*text = queue.Name
			if step.Flag == nil {
				if !apitypes.IsPattern(queue.Name) { // the advice about a missing queue does not apply to a pattern
					f.argument = queue.Name
				}
				err = errors.Join(err, f.selectNamespace(line, queue.Region, queue.Account))
			} else if queue.Namespace != (engine.Namespace{}) {
				others = append(others, queue)
			}
		}
	}
	return others, err
}

// resolveTopic stores the name of the command's topic argument, if any, in f. If the argument is an ARN,
// it replaces the ARN with the name and selects the ARN's region and account. It rejects other ARNs and
// URLs.
func resolveTopic(line *kong.Context, f *Flags) error {
	i := slices.IndexFunc(line.Path, func(step *kong.Path) bool { return step.Positional != nil && step.Positional.Tag.Has("topic") })
	if i < 0 {
		return nil
	}

	target := line.Path[i].Positional.Target
	f.argument = target.String()
	if f.argument != "" && !strings.ContainsAny(f.argument, ":/") {
		return nil
	}

	if queue, ok := compat.ParseQueue(f.argument, engine.Namespace{}); ok && queue.Name != "" {
		return usage("%s", queueInPlaceOfTopic(terminal.Escape(queue.Name)))
	}

	t, ok := topics.ParseTopicARN(f.argument)
	if !ok {
		return usage("%q is not the name or ARN of a topic", f.argument)
	}

	f.argument = t.Name
	target.SetString(t.Name)
	return f.selectNamespace(line, t.Region, t.Account)
}

// selectNamespace sets --region and --account to the values from a URL or ARN.
func (f *Flags) selectNamespace(line *kong.Context, region, account string) error {
	if err := setFromReference(line, "region", &f.Region, region); err != nil {
		return err
	}
	return setFromReference(line, "account", &f.Account, account)
}

// queueTexts returns pointers to the non-empty strings of an argument or flag, or nil if it has no "queue"
// tag.
func queueTexts(value *kong.Value) (texts []*string) {
	if value == nil || !value.Tag.Has("queue") {
		return nil
	}

	switch target := value.Target.Addr().Interface().(type) {
	case *string:
		texts = append(texts, target)
	case *[]string:
		for i := range *target {
			texts = append(texts, &(*target)[i])
		}
	}
	return slices.DeleteFunc(texts, func(text *string) bool { return *text == "" })
}

// setFromReference sets the region or account flag to the value from a URL or ARN, unless value is empty. The value
// overrides an environment variable, but a conflict with the command line is an error.
func setFromReference(line *kong.Context, flag string, field *string, value string) error {
	if hasFlag(line, flag) && value != "" && value != *field {
		return usage("--%s is %s, but the URL or ARN specifies %s; remove the flag", flag, *field, value)
	}
	*field = cmp.Or(value, *field)
	return nil
}

// checkNamespace rejects queues that are not in the session's region and account. Their names
// alone would mean other queues.
func (s *session) checkNamespace(ctx context.Context, queues []engine.QueueName) error {
	if len(queues) == 0 {
		return nil
	}

	at, err := s.Server(ctx)
	if err != nil {
		return err
	}
	for _, q := range queues {
		if cmp.Or(q.Region, at.Region) != at.Region || cmp.Or(q.Account, at.Account) != at.Account {
			return usage("%s is in another region or account, but both queues must be in the same region and account", q.Name)
		}
	}
	return nil
}
