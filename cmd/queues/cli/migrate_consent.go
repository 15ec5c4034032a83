package cli

import (
	"context"
	"slices"

	"queues/cmd/queues/cli/internal/adminclient"
	"queues/gateway/admin/apitypes"
)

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
	consent := apitypes.Consent{ResourceID: preview.ResourceID}
	for _, warning := range warningsOf(preview) {
		consent.Accept = append(consent.Accept, warning.Code)
	}
	return consent
}

// actAsAgreed is [session.actOn] for one of several actions that the user has agreed to together. The user is asked again
// only if there is a new warning.
func (s *session) actAsAgreed(ctx context.Context, a action, preview apitypes.Preview, result any) error {
	err := s.Write(ctx, a.request(consentTo(preview)), result)
	preview.Effects = adminclient.EffectsOf(err)
	if len(preview.Effects) == 0 {
		return err
	}
	return s.actOn(ctx, a, preview, result)
}
