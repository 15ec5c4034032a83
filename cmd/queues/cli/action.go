package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/alecthomas/kong"

	"queues/cmd/queues/cli/internal/adminclient"
	"queues/cmd/queues/cli/internal/terminal"
	"queues/gateway/admin/apitypes"
)

// action is one write of the admin API, and how the user agrees to it. The server states its effects.
type action struct {
	method string
	path   string
	query  url.Values
	// body points to a request that embeds [apitypes.Consent]. It is nil if the action has no other fields.
	body interface{ Consented() *apitypes.Consent }
	// long is true if the server works on the request for a long time. An interrupt then stops it at once.
	long bool
	// grace replaces [interruptGrace] if it is not zero.
	grace time.Duration
	// agreed is true if the command itself has printed the preview and asked, so that only new warnings are left.
	agreed bool

	// preview receives the response to the dry run, if the command needs its details.
	preview interface{ Previewed() *apitypes.Preview }
	// question is asked after the effects have been printed, unless --yes is set. Confirm replaces it for a longer
	// dialog. Without either, only the warnings are printed.
	question string
	confirm  func() error
}

// interruptGrace is how long an interrupted command waits to learn the outcome of a short write.
const interruptGrace = 2 * time.Second

// act runs an action: it makes a dry run, prints the effects, asks the user, and sends the action with the
// warnings that it printed. The server's response is decoded into result.
func (s *session) act(ctx context.Context, a action, result any) error {
	preview, err := s.dryRun(ctx, a)
	if err != nil {
		return err
	}
	return s.actOn(ctx, a, preview, result)
}

// dryRun returns the preview of an action, and changes nothing.
func (s *session) dryRun(ctx context.Context, a action) (apitypes.Preview, error) {
	response := a.preview
	if response == nil {
		response = &apitypes.Preview{}
	}

	if err := s.Read(ctx, a.request(apitypes.Consent{DryRun: true}), response); err != nil {
		return apitypes.Preview{}, err
	}
	return *response.Previewed(), nil
}

// actOn is the part of [session.act] after the dry run, for a command that does something in between. If the
// server finds a new warning, the user sees it and is asked again.
func (s *session) actOn(ctx context.Context, a action, preview apitypes.Preview, result any) error {
	if result == nil {
		result = &json.RawMessage{}
	}

	for effects := preview.Effects; ; a.agreed = false {
		if err := s.agree(a, effects); err != nil {
			return err
		}

		consent := consentTo(preview)
		err := s.Write(ctx, a.request(consent), result)
		effects = slices.DeleteFunc(adminclient.EffectsOf(err), func(e apitypes.Effect) bool {
			return !e.Warning || slices.Contains(consent.Accept, e.Code)
		})
		if len(effects) == 0 {
			return err
		}

		s.errOut.Say(terminal.Plain, "Nothing was changed yet, because there is a new warning:")
		preview.Effects = slices.Concat(preview.Effects, effects)
	}
}

// asAgreed returns the action for a command that has printed its preview and asked already.
func (a action) asAgreed() action {
	a.agreed = true
	return a
}

// agree prints the effects, and returns nil if the user agrees to them.
func (s *session) agree(a action, effects []apitypes.Effect) error {
	if a.agreed {
		return s.acceptLosses(effects)
	}

	for _, effect := range effects {
		if effect.Warning || (s.interactive && (a.question != "" || a.confirm != nil)) {
			printEffect(s.errOut, effect)
		}
	}

	if err := s.acceptLosses(effects); err != nil {
		return err
	}

	switch {
	case a.confirm != nil:
		return a.confirm()
	case a.question != "" && !s.hasYes():
		return s.confirm(a.question)
	}
	return nil
}

// acceptLosses returns nil if the user accepts each printed effect that the server marks as a loss, by a flag or by an
// answer. --yes is not enough, because it confirms only the action itself.
func (s *session) acceptLosses(effects []apitypes.Effect) error {
	var open []apitypes.Effect
	advice := "answer in a terminal, without --yes"
	for _, effect := range effects {
		if !effect.Loss || slices.Contains(s.acceptedLosses, effect) {
			continue
		}

		flag := s.flagAccepting(effect)
		if flag != nil && flag.Target.Bool() {
			continue
		}
		if flag != nil {
			advice = "add --" + flag.Name
		}
		open = append(open, effect)
	}

	if len(open) == 0 {
		return nil
	}
	if s.hasYes() || s.confirm("This can do harm, as shown above. Accept that?") != nil {
		return usage("nothing was changed, because this can do harm, as shown above; to accept that, %s", advice)
	}

	s.acceptedLosses = append(s.acceptedLosses, open...)
	return nil
}

// hasYes reports whether the command has --yes, and that flag is set.
func (s *session) hasYes() bool {
	return slices.ContainsFunc(s.line.Flags(), func(f *kong.Flag) bool { return f.Name == "yes" && f.Target.Bool() })
}

// flagAccepting returns the command's flag that accepts a loss, or nil. That is --force, unless the "accepts" tag of
// another flag has the start of the loss's code.
func (s *session) flagAccepting(loss apitypes.Effect) (force *kong.Flag) {
	for _, flag := range s.line.Flags() {
		if flag.Tag.Has("accepts") && strings.HasPrefix(loss.Code, flag.Tag.Get("accepts")) {
			return flag
		}
		if flag.Name == "force" {
			force = flag
		}
	}
	return force
}

// printWarnings prints the warnings of dry runs.
func (s *session) printWarnings(previews ...apitypes.Preview) {
	for _, warning := range warningsOf(previews...) {
		printEffect(s.errOut, warning)
	}
}

// warningsOf returns the distinct warnings of previews, so that a command on many queues prints each warning once.
func warningsOf(previews ...apitypes.Preview) (warnings []apitypes.Effect) {
	for _, preview := range previews {
		for _, effect := range preview.Effects {
			if effect.Warning && !slices.Contains(warnings, effect) {
				warnings = append(warnings, effect)
			}
		}
	}
	return warnings
}

// consentTo returns the consent of a user who has agreed to a preview.
func consentTo(preview apitypes.Preview) apitypes.Consent {
	consent := apitypes.Consent{ResourceID: preview.ResourceID, Was: preview.Was}
	for _, warning := range warningsOf(preview) {
		consent.Accept = append(consent.Accept, warning.Code)
	}
	return consent
}

func printEffect(screen *terminal.Screen, effect apitypes.Effect) {
	style := terminal.Plain
	if effect.Warning {
		style = terminal.Warn
	}
	screen.Say(style, "%s", effect.Text)
}

// request returns the action's request with a consent.
func (a action) request(consent apitypes.Consent) adminclient.Request {
	r := adminclient.Request{Method: a.method, Path: a.path, Query: a.query, Long: a.long}
	if !a.long {
		r.Grace = cmp.Or(a.grace, interruptGrace)
	}

	switch {
	case a.method == http.MethodDelete:
		r.Query = url.Values{"accept": consent.Accept, "resourceId": {consent.ResourceID}}
		if consent.DryRun {
			r.Query.Set("dryRun", "true")
		}
		maps.Copy(r.Query, a.query)
	case a.body == nil:
		r.Body = consent
	default:
		*a.body.Consented() = consent
		r.Body = a.body
	}
	return r
}
