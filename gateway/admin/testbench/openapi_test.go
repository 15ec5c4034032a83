package testbench_test

import (
	"testing"

	"queues/gateway/admin/testbench"
	"queues/gateway/gatewaytest/openapitest"
)

func TestOpenAPIResponsesAreOpen(t *testing.T) {
	t.Parallel()
	openapitest.CheckResponsesAreOpen(t, testbench.OpenAPI)
}
