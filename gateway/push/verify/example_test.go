package verify_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"

	"queues/gateway/push/verify"
)

// A receiver verifies each request before it looks at the body.
func ExamplePush() {
	const secret = "whsec_MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY=" // the subscription's signingSecret
	receive := func(w http.ResponseWriter, r *http.Request) {
		body, err := verify.Push(r, secret, verify.DefaultMaxBytes)
		if err != nil {
			http.Error(w, "not verified", http.StatusUnauthorized)
			return
		}
		fmt.Printf("working on %s\n", body)
	}

	unsigned := httptest.NewRequest(http.MethodPost, "/jobs", strings.NewReader(`{"messages":[]}`))
	response := httptest.NewRecorder()
	receive(response, unsigned)
	fmt.Println(response.Code)
	// Output: 401
}
