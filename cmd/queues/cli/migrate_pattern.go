package cli

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"queues/gateway/admin/apitypes"
)

// patternFor returns a pattern that matches all names, and none of the excluded names.
func patternFor(names, excluded []string) string {
	if len(excluded) == 0 {
		return "*"
	}
	return strings.Join(names, ",")
}

// keepMatching removes the queues and topics that do not match a pattern from m.
func keepMatching(m *apitypes.Migration, pattern string) {
	m.Queues = slices.DeleteFunc(m.Queues, func(u apitypes.Upstream) bool { return !apitypes.MatchesPattern(pattern, u.Queue) })
	m.Topics = slices.DeleteFunc(m.Topics, func(t apitypes.MigratingTopic) bool { return !apitypes.MatchesPattern(pattern, t.Topic) })
	m.NotImported = slices.DeleteFunc(m.NotImported, func(r apitypes.NotImported) bool { return !apitypes.MatchesPattern(pattern, r.Name) })
}

// requireMatches returns an error with one line for each part of a pattern that matches none of the names, so that a
// mistyped name in a list does not pass for a success. format has a verb for the part.
func requireMatches(pattern string, names []string, format string) error {
	var failures []error
	for part := range strings.SplitSeq(pattern, ",") {
		if !slices.ContainsFunc(names, func(name string) bool { return apitypes.MatchesPattern(part, name) }) {
			failures = append(failures, fmt.Errorf(format+`; see "queues migrate status"`, part))
		}
	}
	return errors.Join(failures...)
}

// refreshNone is the pattern for a command that needs no message counts from [session.readMigration].
const refreshNone = ""

// readMigration returns the whole migration, with current counts for the queues that match the pattern refresh. Each
// match costs a call to AWS, and the server waits only briefly for all of those calls.
func (s *session) readMigration(ctx context.Context, refresh string) (m apitypes.Migration, err error) {
	if len(refresh) > apitypes.MaxRefreshBytes {
		refresh = "*"
	}
	err = s.Get(ctx, migrationPath, url.Values{"refresh": {refresh}}, &m)
	return m, err
}

// matchingQueues returns the queues with an upstream that match a pattern. If a part of the pattern matches nothing, it
// returns an error together with the queues of the other parts. It passes refresh to [session.readMigration].
func (s *session) matchingQueues(ctx context.Context, pattern, refresh string) ([]apitypes.Upstream, error) {
	m, err := s.readMigration(ctx, refresh)
	if err != nil {
		return nil, err
	}

	keepMatching(&m, pattern)
	return m.Queues, requireMatches(pattern, queueNames(m.Queues), "no queue that matches %q has an upstream")
}

// migratingQueues returns name if it is given, and otherwise the names and the error of [session.matchingQueues].
func (s *session) migratingQueues(ctx context.Context, name, pattern string) ([]string, error) {
	if name != "" {
		return []string{name}, nil
	}
	queues, err := s.matchingQueues(ctx, pattern, refreshNone)
	return queueNames(queues), err
}

func queueNames(queues []apitypes.Upstream) (names []string) {
	for _, u := range queues {
		names = append(names, u.Queue)
	}
	return names
}

// tryEach calls do for each name until ctx ends. A failure does not stop the other calls. It returns the names whose call
// has succeeded, and an error with one line for each distinct failure. Each line starts with its names as a pattern.
func tryEach(ctx context.Context, names []string, do func(name string) error) (succeeded []string, _ error) {
	var failed []string
	var interruption error
	errorOf := map[string]error{}
	for _, name := range names {
		if ctx.Err() != nil {
			interruption = fmt.Errorf("interrupted before %s: %w", name, ctx.Err())
			break
		}

		if err := do(name); err != nil {
			failed = append(failed, name)
			errorOf[name] = err
		} else {
			succeeded = append(succeeded, name)
		}
	}

	var failures []error
	for _, group := range groupInOrder(failed, func(name string) string { return errorOf[name].Error() }) {
		failures = append(failures, fmt.Errorf("%s: %w", strings.Join(group, ","), errorOf[group[0]]))
	}
	return succeeded, errors.Join(append(failures, interruption)...)
}

// checkEach is [tryEach] with a progress bar, for checks of queues that call AWS and print nothing.
func (s *session) checkEach(ctx context.Context, names []string, check func(name string) error) (passed []string, _ error) {
	defer s.errOut.EndProgress()

	done := 0
	return tryEach(ctx, names, func(name string) error {
		s.showCheckProgress(done, len(names))
		done++
		return check(name)
	})
}

func (s *session) showCheckProgress(done, total int) {
	s.errOut.Progress(int64(done), int64(total), "Checked %d of %d queues.", done, total)
}
