package apitypes

import "queues/compat/queuefile/reconcile"

// FileRequest is the request to apply a configuration file.
type FileRequest struct {
	Consent
	reconcile.Request
}

// FilePlan is the response to the dry run of a [FileRequest]. The plan's notes include the texts of the warnings.
type FilePlan struct {
	reconcile.Plan
	Preview
}
