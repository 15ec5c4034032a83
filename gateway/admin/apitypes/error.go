package apitypes

import "queues/gateway/internal/jsonapi"

type (
	// ErrorBody is the body of every response with an error status. The Queues API has the same.
	ErrorBody = jsonapi.ErrorBody
	// Error is why a call, or one message of a send, has failed.
	Error = jsonapi.Error
)
