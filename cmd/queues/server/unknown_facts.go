package server

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"queues/compat"
	"queues/compat/explain"
	"queues/engine"
	"queues/engine/auth/policy"
	"queues/engine/topic"
)

// reportUnknownFacts logs the policies that reject a principal because of an unknown fact, and raises a notice. It
// repeats the check until nothing is left to report or stop is called, so a server without such policies checks once.
func (s *Server) reportUnknownFacts(ctx context.Context) (stop func()) {
	if !s.config.hasAccessKeys() {
		return func() {}
	}

	logged := map[string]bool{}
	return checkUntilResolved(ctx, func(ctx context.Context) (isResolved bool) {
		rejections, err := s.findUnknownFacts(ctx)
		if err != nil { // the store reports its own failures
			return false
		}

		for _, r := range rejections {
			if !logged[r.Policy] {
				logged[r.Policy] = true
				s.log.LogAttrs(ctx, slog.LevelWarn, "a policy rejects principals because the keys file lacks a fact",
					slog.String("policy", r.Policy), slog.String("advice", strings.Join(r.Remedies, " ")))
			}
		}

		s.unknownFacts.Store(describeRejections(rejections))
		return len(rejections) == 0
	})
}

// findUnknownFacts checks every principal against every queue and topic.
func (s *Server) findUnknownFacts(ctx context.Context) ([]explain.Rejection, error) {
	all, err := s.engine.Hidden().Stats(ctx, engine.StatsParams{})
	if err != nil {
		return nil, err
	}

	topics, err := s.topics.All(ctx)
	if err != nil {
		return nil, err
	}

	home := explain.Resource(policy.SQS, engine.QueueName{Namespace: s.Home()}, nil)
	check := explain.NewFactCheck(s.credentials.principals(), s.credentials.accounts(), home, time.Now())
	for _, stats := range all.Queues {
		if q := stats.Queue; !q.Name.Hidden() {
			check.Add(explain.Resource(policy.SQS, q.Name, q.Tags), compat.PolicyOf(q))
		}
	}
	for _, t := range topics {
		check.Add(explain.Resource(policy.SNS, engine.QueueName(t.Name), t.Tags), t.Attributes[topic.Policy])
	}
	return check.Rejections(), nil
}

// describeRejections returns the detail of the notice unknown_fact, or "" if there are no rejections.
func describeRejections(rejections []explain.Rejection) string {
	if len(rejections) == 0 {
		return ""
	}

	var policies, remedies []string
	for _, r := range rejections {
		policies = append(policies, r.Policy)
		remedies = append(remedies, r.Remedies...)
	}
	slices.Sort(remedies)
	return "This affects " + joinFirst(policies, ", ") + ". " + joinFirst(slices.Compact(remedies), " ")
}

// joinFirst joins as many texts as a notice can show.
func joinFirst(texts []string, separator string) string {
	const maxShown = 10
	if len(texts) <= maxShown {
		return strings.Join(texts, separator)
	}
	return fmt.Sprintf("%s (the server log has %d more)", strings.Join(texts[:maxShown], separator), len(texts)-maxShown)
}
