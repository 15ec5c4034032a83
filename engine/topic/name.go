package topic

import (
	"strings"

	"queues/engine"
	"queues/engine/base/arn"
)

// Name names a topic that may or may not exist. Its last part has 1 to 256 characters, and
// ends in ".fifo" if the topic is FIFO.
type Name engine.QueueName

// ARN returns the topic's Amazon Resource Name.
func (n Name) ARN() string { return arn.New("sns", n.Region, n.Account, n.Name).String() }

// FIFO reports whether the name is that of a FIFO topic.
func (n Name) FIFO() bool { return strings.HasSuffix(n.Name, ".fifo") }

// topicsNamespace has the hidden queues of all topics, so that one list finds them.
var topicsNamespace = engine.Namespace{Account: "topics", Region: "/topics"}

// queue returns the name of the topic's hidden queue. With an empty n.Name it is the prefix
// of a namespace's topics.
func (n Name) queue() engine.QueueName {
	return engine.QueueName{Namespace: topicsNamespace, Name: n.Account + ":" + n.Region + ":" + n.Name}
}

// nameOf returns the name of the topic that a hidden queue holds.
func nameOf(q *engine.Queue) (n Name) {
	rest := q.Name.Name
	n.Account, rest, _ = strings.Cut(rest, ":")
	n.Region, n.Name, _ = strings.Cut(rest, ":")
	return n
}

// NameOf returns the name of the topic that a queue of the store holds, or false if it holds none.
func NameOf(q *engine.Queue) (Name, bool) { return nameOf(q), q.Name.Namespace == topicsNamespace }

// backlogOf returns the name of a subscription's backlog. Its bytes count for the topic's account.
func backlogOf(topic Name, subscriptionID string) engine.QueueName {
	return engine.QueueName{Namespace: engine.Namespace{Account: topic.Account, Region: backlogsRegion}, Name: subscriptionID}
}

const backlogsRegion = "/backlogs"

// queueOf returns the queue that an ARN names; zero if it names none.
func queueOf(text string) engine.QueueName {
	a, ok := arn.ParseSimple(text)
	if !ok || a.Service != "sqs" {
		return engine.QueueName{}
	}
	return engine.QueueName{Namespace: engine.Namespace{Account: a.Account, Region: a.Region}, Name: a.Resource}
}

// FunctionOf returns the name of the function in an ARN, without a version or an alias. It
// returns "" if the ARN names none.
func FunctionOf(text string) string {
	a, ok := arn.Parse(text)
	qualified, isFunction := strings.CutPrefix(a.Resource, "function:")
	if !ok || a.Service != "lambda" || !isFunction {
		return ""
	}
	name, _, _ := strings.Cut(qualified, ":")
	return name
}
