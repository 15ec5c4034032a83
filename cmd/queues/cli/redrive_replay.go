package cli

// A replay is a redrive from an archive. It must be safe to run again, and succeeds only if it is whole.

import (
	"errors"
	"slices"
	"strings"

	"queues/cmd/queues/cli/internal/terminal"
	"queues/compat/effects"
	"queues/gateway/admin/apitypes"
)

func (r *redrive) isReplay() bool {
	return slices.ContainsFunc(r.Plan.Effects, func(e apitypes.Effect) bool { return e.Code == effects.CodeReplay })
}

// askForFixedTimes ends a replay whose range counts from the current time. Replayed messages return to the archive, where
// a second run would find them in its later range.
func (c *redriveCommand) askForFixedTimes(s *session) error {
	const text = "a replay takes only fixed times, so that running it again repeats no message. With fixed times, the command is"
	command := c.commandWithRange(s.line.Args)
	if !c.DryRun {
		return usage(`nothing was redriven, because %s "%s"`, text, command)
	}

	s.narration().Say(terminal.Plain, "Note that %s:", text)
	s.narration().Write("  " + terminal.Escape(command) + "\n") // Say would wrap it
	return nil
}

// concludeEmptyReplay returns the outcome of a replay that has selected no message.
func (c *redriveCommand) concludeEmptyReplay(r *redrive) error {
	wasReplayed := false
	for _, effect := range r.Plan.Effects {
		isGap := strings.HasPrefix(effect.Code, effects.CodeGap)
		if isGap && effect.Warning {
			return errors.New("nothing was redriven, and the archive has a gap in that range, as shown above")
		}
		wasReplayed = wasReplayed || isGap
	}

	// A gap does not tell whether the messages of an earlier replay matched the filter, which may be mistyped.
	if c.Find != "" || len(c.Where) > 0 {
		return errors.New("nothing was redriven, because no message in that range matches the filter; check the filter, unless an earlier replay has moved its matches")
	}
	if !wasReplayed && r.Plan.Of > 0 {
		return errors.New("nothing was redriven")
	}
	return c.errUnreached(r)
}
