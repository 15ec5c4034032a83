package cli

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"

	"queues/cmd/queues/cli/internal/adminclient"
	"queues/cmd/queues/cli/internal/terminal"
	"queues/gateway/admin/apitypes"
)

// errorText returns the escaped text of a command's error, with a line for each cause. If the command's queue
// or topic does not exist, the text names it with its region and account, which the server's message omits.
func (s *session) errorText(ctx context.Context, err error, f *Flags) string {
	lines := splitCauses(err)
	for i, line := range lines {
		lines[i] = terminal.Escape(line)
	}
	text := strings.Join(lines, "\n")

	kind := "queue"
	path := queuePath(f.argument)
	if strings.HasPrefix(f.command, "topic ") {
		kind = "topic"
		path = topicPath(f.argument)
	}

	e, ok := errors.AsType[*adminclient.Error](err)
	if !ok || e.Code != kind+"_not_found" || f.argument == "" {
		return text
	}

	// The error could be about another queue, such as the destination of a redrive.
	isMissing := adminclient.CodeOf(s.Get(ctx, path, nil, &struct{}{})) == e.Code
	at, serverErr := s.Server(ctx)
	if !isMissing || serverErr != nil {
		return text
	}

	specific := fmt.Sprintf("There is no %s %s in %s, account %s.", kind, f.argument, at.Region, at.Account)
	return strings.Replace(text, e.Text, terminal.Escape(specific), 1)
}

// advice returns a hint that names the command or flag that fixes a failed API call, or "" if there is no
// such hint. It may query the server.
func (s *session) advice(ctx context.Context, err error, f *Flags) string {
	if _, ok := errors.AsType[x509.UnknownAuthorityError](err); ok {
		return "Add your certificate authority to the system's trust store. On Linux, you can set SSL_CERT_FILE instead."
	}

	e, ok := errors.AsType[*adminclient.Error](err)
	if !ok {
		return ""
	}

	switch {
	case strings.Contains(e.Text, "over TLS"): // its code is access_denied too, but a token would not help
		if _, url, isNamed := strings.Cut(e.Text, "only, at "); isNamed {
			return "Pass --server " + strings.TrimSuffix(url, ".") + ", or set QUEUES_SERVER to that address."
		}
		return "Pass --server https://" + strings.TrimPrefix(s.Address(), "http://") + ". The server needs --tls-cert and --tls-key for that, even behind a proxy."
	case !s.HasToken() && !strings.Contains(e.Text, tokenVariable) && slices.Contains([]string{"unauthenticated", "access_denied"}, e.Code):
		return "Set " + tokenVariable + ` to a token. Create one with "queues key create NAME --token --role ROLE".`
	case e.Code == "missing_group_id":
		return "Pass --group, and also --dedup unless the queue uses content-based deduplication."
	case e.Code == "missing_dedup_id":
		return `Pass --dedup, or run "queues update NAME --content-based-dedup".`
	case e.Code == "subscription_exists":
		return `Use "queues consumer update" to change it.`
	case e.Code == "alarm_exists", e.Code == "channel_exists":
		return `Use "queues ` + strings.TrimSuffix(f.command, "create") + `update" to change it.`
	case e.Code == "channel_not_found":
		return `Run "queues alarm channel list" to list the channels.`
	case e.Code == "topic_not_found":
		return s.findMissingTopic(ctx, f.argument)
	case f.command == "topic publish" && strings.Contains(e.Text, "MessageGroupId"):
		return "Set it with --group."
	case f.command == "topic publish" && strings.Contains(e.Text, "MessageDeduplicationId"):
		return "Set it with --dedup."
	case e.Code == "queue_not_found" && s.isTopic(ctx, f.argument):
		return topicInPlaceOfQueue(f.argument, f.command)
	case e.Code == "queue_not_found":
		lookElsewhere := otherNamespaces(s.describe(ctx)) + ` Run "queues list" to list the queues, or "queues create" to create one.`
		return cmp.Or(s.suggestFIFO(ctx, f.argument), strings.TrimSpace(lookElsewhere))
	case e.Code == "queue_name_taken":
		return `Use "queues update" to change its settings.`
	}
	return ""
}

// suggestFIFO returns "Did you mean NAME.fifo?" if name lacks that suffix and the FIFO queue exists.
// Otherwise it returns "".
func (s *session) suggestFIFO(ctx context.Context, name string) string {
	fifo := asFIFO(name)
	if name == "" || fifo == name || s.Get(ctx, queuePath(fifo), nil, &apitypes.QueueDetail{}) != nil {
		return ""
	}
	return "Did you mean " + fifo + "?"
}

// isTopic reports whether the caller can see a topic of that name.
func (s *session) isTopic(ctx context.Context, name string) bool {
	return name != "" && s.Get(ctx, topicPath(name), nil, &apitypes.TopicDetail{}) == nil
}

// topicInPlaceOfQueue returns the hint for a user who passed a topic to a queue command.
func topicInPlaceOfQueue(name, command string) string {
	text := name + " is a topic. "
	switch command {
	case "send":
		return text + `"queues topic publish ` + name + `" publishes to it.`
	case "consumer create", "consumer delete":
		text += `Manage its subscriptions with "queues topic subscribe" and "queues topic unsubscribe". `
	}
	return text + `"queues topic show ` + name + `" shows its subscribers.`
}

// queueInPlaceOfTopic returns the hint for a user who passed a queue to a topic command.
func queueInPlaceOfTopic(name string) string {
	return name + ` is a queue. "queues send ` + name + `" sends to it, and "queues show ` + name + `" shows it.`
}

// findMissingTopic returns the hint for a topic that was not found. It points to a queue or FIFO topic of
// that name, or to other regions and accounts.
func (s *session) findMissingTopic(ctx context.Context, name string) string {
	switch {
	case s.Get(ctx, queuePath(name), nil, &apitypes.QueueDetail{}) == nil:
		return queueInPlaceOfTopic(name)
	case asFIFO(name) != name && s.isTopic(ctx, asFIFO(name)):
		return "Did you mean " + asFIFO(name) + "?"
	}
	return strings.TrimSpace(otherNamespacesWithTopics(s.describe(ctx)) + ` Run "queues topic list" to list the topics.`)
}

// describe fetches the server's description for use in a hint. It ignores errors, because hints are
// optional.
func (s *session) describe(ctx context.Context) apitypes.Server {
	info, _ := s.Server(ctx)
	return info
}

// otherNamespaces returns a hint that names up to three other regions or accounts that have queues, or ""
// if there are none.
func otherNamespaces(s apitypes.Server) string {
	return namespacesWith(s, "queues", func(n apitypes.Namespace) int { return n.Queues })
}

func otherNamespacesWithTopics(s apitypes.Server) string {
	return namespacesWith(s, "topics", func(n apitypes.Namespace) int { return n.Topics })
}

// flagsToReach returns the flags that select n instead of the current namespace of s, or "" if n is current.
func flagsToReach(n apitypes.Namespace, s apitypes.Server) string {
	switch {
	case n.Account != s.Account:
		return "--region " + n.Region + " --account " + n.Account
	case n.Region != s.Region:
		return "--region " + n.Region
	}
	return ""
}

// namespacesWith returns a hint that names up to three other regions or accounts for which countIn is not
// zero, or "" if there are none. things is the plural noun for the counted resource, such as "topics".
func namespacesWith(s apitypes.Server, things string, countIn func(apitypes.Namespace) int) string {
	var others []string
	for _, n := range s.Namespaces {
		if flags := flagsToReach(n, s); flags != "" && countIn(n) > 0 && len(others) < 3 {
			others = append(others, flags)
		}
	}
	if others == nil {
		return ""
	}
	return "You are using " + s.Region + ", account " + s.Account + ". There are other " + things + " with " + strings.Join(others, ", and with ") + "."
}
