package apitypes

import "queues/engine/triage/erasure"

// EraseRequest is the request to delete the matching messages of several queues, or for its dry run.
type EraseRequest struct {
	Consent
	// Queues is a pattern for [MatchesPattern].
	Queues string   `json:"queues"`
	Where  []string `json:"where"`
	// After is the Next of the previous response. The first real request has the Plan of the dry run instead.
	After   string `json:"after,omitempty"`
	Plan    string `json:"plan,omitempty"`
	Confirm string `json:"confirm,omitempty"`
}

// Erasure is the response to an [EraseRequest].
type Erasure struct {
	// Preview has effects only in the last response of a dry run.
	Preview
	erasure.Report
}
