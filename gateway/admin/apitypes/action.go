package apitypes

import "queues/compat/effects"

// Consent is the part of an action's request that says what the caller has seen and agreed to. It is embedded
// in the request's body. A DELETE has the same fields, except Was, in its query.
type Consent struct {
	// DryRun asks for a [Preview], and changes nothing.
	DryRun bool `json:"dryRun,omitempty"`
	// Accept lists the codes of the warnings that the caller accepts.
	Accept []string `json:"accept,omitempty"`
	// ResourceID is the ResourceID of the preview. If it is set, the action is refused if the resource has
	// been recreated since.
	ResourceID string `json:"resourceId,omitempty"`
	// Was has the values that an edit replaces, in the shape of the request. If it is set, the edit is refused if
	// a field that it changes has another value.
	Was map[string]any `json:"was,omitempty"`
}

// Consented returns c, so that the Consent in any request can be reached.
func (c *Consent) Consented() *Consent { return c }

// Preview is the result of a dry run. Some actions embed it in a response with more details.
type Preview struct {
	Effects []Effect `json:"effects"`
	// ResourceID identifies the resource that the action changes. It is empty for a new resource.
	ResourceID string `json:"resourceId,omitempty"`
	// Was has the current values of the fields that an edit changes.
	Was map[string]any `json:"was,omitempty"`
}

// Previewed returns p, so that the Preview in any response can be reached.
func (p *Preview) Previewed() *Preview { return p }

// Effect describes one consequence of an action.
type Effect = effects.Effect
