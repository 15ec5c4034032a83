package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"

	"queues/cmd/queues/cli/internal/terminal"
	"queues/compat"
	"queues/engine"
	"queues/gateway/admin/apitypes"
)

// inNamespaceOf returns the query that selects a queue's region and account instead of the session's.
func inNamespaceOf(queue engine.QueueName) url.Values {
	return url.Values{"in": {queue.Region + "," + queue.Account}}
}

// allowTopic changes the policies of queues so that a topic may send to them. It skips empty ARNs.
func (s *session) allowTopic(ctx context.Context, topicARN string, queueARNs ...string) error {
	for _, arn := range queueARNs {
		name, ok := compat.ParseQueueARN(arn)
		if !ok {
			continue
		}
		body, _ := json.Marshal(apitypes.QueueUpdate{AllowTopic: topicARN}) // strings always encode
		if err := s.Call(ctx, http.MethodPatch, queuePath(name.Name), inNamespaceOf(name), bytes.NewReader(body), &apitypes.QueueUpdated{}); err != nil {
			return fmt.Errorf("cannot update the policy of queue %s: %w", name.Name, err)
		}
		s.narration().Say(terminal.Plain, "The policy of queue %s now has a statement that allows the topic to send messages.", name.Name)
	}
	return nil
}
