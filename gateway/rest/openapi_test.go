package rest

import (
	"testing"

	"queues/gateway/gatewaytest/openapitest"
)

func TestOpenAPIResponsesAreOpen(t *testing.T) {
	t.Parallel()
	openapitest.CheckResponsesAreOpen(t, OpenAPI)
}
