package cli

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"queues/cmd/queues/cli/internal/adminclient"
	"queues/cmd/queues/cli/internal/terminal"
	"queues/engine/upstream"
	"queues/gateway/admin/apitypes"
)

// migrateCheckCommand is "queues migrate check".
type migrateCheckCommand struct {
	Flags
	Name string `arg:"" optional:"" queue:"" name:"queue" help:"Queue to check (default: every queue that has an upstream, and the topics of an attached account)."`
}

func (*migrateCheckCommand) Help() string {
	return "The server compares each queue with its upstream, and tests its own permissions without sending or receiving a message. " +
		"For an attached account, it also evaluates the imported policies for each principal in the keys file. " +
		"For more than ten queues and topics, it prints each finding once, with the names that it concerns." +
		examples("queues migrate check", "queues migrate check orders")
}

// checked is the JSON output for one finding. It has neither a queue nor a topic if it concerns the whole account.
type checked struct {
	Queue string `json:"queue,omitempty"`
	Topic string `json:"topic,omitempty"`
	upstream.Finding
}

func (c checked) subject() string {
	if c.Topic != "" {
		return "topic " + c.Topic
	}
	return cmp.Or(c.Queue, "(account)")
}

func (c *migrateCheckCommand) Run(ctx context.Context, s *session) error {
	m, err := s.readMigration(ctx, refreshNone)
	if err != nil {
		return err
	}

	var all []checked
	if m.Account != nil {
		all, err = c.checkAccount(ctx, s)
		if err != nil {
			return err
		}
	}

	var names []string
	isOnlyAccount := m.Account != nil && len(m.Queues) == 0 && c.Name == ""
	if !isOnlyAccount {
		names, err = s.migratingQueues(ctx, c.Name, "*")
		if err != nil {
			return err
		}
	}

	defer s.errOut.EndProgress()
	for i, name := range names {
		s.showCheckProgress(i, len(names))

		var got apitypes.Findings
		err := s.Post(ctx, upstreamPath(name)+"/check", struct{}{}, &got)
		denial, isRejected := errors.AsType[*adminclient.Error](err)
		switch {
		case isRejected && denial.Code == "access_denied" && c.Name == "": // the other queues must still be checked
			got.Findings = []upstream.Finding{{Level: upstream.Stop, Text: denial.Text}}
		case err != nil && !hasStop(all, name): // the account's findings may explain why the queue is missing or denies the operator
			return err
		}
		all = append(all, findingsOf(name, got.Findings)...)
	}

	// "ok" must not appear beside "stop".
	shown := slices.DeleteFunc(slices.Clone(all), func(c checked) bool { return c.Level == upstream.OK && hasStop(all, c.subject()) })
	slices.SortStableFunc(shown, func(a, b checked) int { return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Queue, b.Queue)) })

	s.errOut.EndProgress()
	if s.json || len(names)+len(m.Topics) <= maxDetailed || c.Name != "" {
		s.printFindings(s.out, shown)
	} else {
		s.printCheckSummary(shown)
	}

	if slices.ContainsFunc(all, func(c checked) bool { return c.Level == upstream.Stop }) {
		return errors.New(`the check found problems marked "stop"; step 2 of "queues help from-aws" says which must be fixed first`)
	}
	return nil
}

func hasStop(all []checked, subject string) bool {
	return slices.ContainsFunc(all, func(c checked) bool { return c.Level == upstream.Stop && c.subject() == subject })
}

// checkAccount returns the findings about the attached account, and about the resources that the command selects.
func (c *migrateCheckCommand) checkAccount(ctx context.Context, s *session) (all []checked, _ error) {
	var got apitypes.AccountFindings
	err := s.awaitSync(func() error { return s.Post(ctx, accountPath+"/check", struct{}{}, &got) })
	if err != nil {
		return nil, err
	}

	for _, f := range got.Findings {
		switch {
		case f.Type == upstream.TopicResource && c.Name == "":
			all = append(all, checked{Topic: f.Name, Finding: f.Finding})
		case f.Type != upstream.TopicResource && (c.Name == "" || f.Name == "" || f.Name == c.Name):
			all = append(all, checked{Queue: f.Name, Finding: f.Finding})
		}
	}
	return all, nil
}

func findingsOf(queue string, findings []upstream.Finding) (all []checked) {
	for _, f := range findings {
		all = append(all, checked{Queue: queue, Finding: f})
	}
	return all
}

var findingStyles = map[upstream.Level]terminal.Style{upstream.Stop: terminal.Alert}

func (s *session) printFindings(to *terminal.Screen, all []checked) {
	width := 0
	for _, c := range all {
		width = max(width, len(c.subject()))
	}

	for _, c := range all {
		if s.json && to == s.out {
			to.JSON(c)
		} else {
			to.Say(findingStyles[c.Level], "%-*s  %-4s  %s", width, c.subject(), c.Level, c.Text)
		}
	}
}

// printCheckSummary prints the notes and stops by cause, and counts the queues and topics that have no stop.
func (s *session) printCheckSummary(all []checked) {
	printFindingsByCause(s.out, all, upstream.Note, upstream.Stop)

	var passed, total int
	for _, group := range groupInOrder(all, checked.subject) {
		first := group[0]
		if first.Queue == "" && first.Topic == "" {
			continue
		}

		total++
		if !hasStop(group, first.subject()) {
			passed++
		}
	}
	s.out.Say(terminal.Bold, "%d of %d queues and topics passed.", passed, total)
}

// printFindingsByCause prints each finding of the given levels once, above the names that it concerns. Unlike the status,
// it merges only identical texts, because the operator has to act on the principal or key that each text names.
func printFindingsByCause(to *terminal.Screen, all []checked, levels ...upstream.Level) {
	groups := groupInOrder(all, func(c checked) upstream.Finding { return c.Finding })
	for _, level := range levels {
		for _, group := range groups {
			if group[0].Level != level {
				continue
			}

			var subjects []string
			for _, c := range group {
				subjects = append(subjects, c.subject())
			}
			to.Say(findingStyles[level], "%-4s  %s", level, group[0].Text)
			to.Say(terminal.Plain, "      %s", strings.Join(subjects, ", "))
		}
	}
}
