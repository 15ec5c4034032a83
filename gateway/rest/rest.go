// Package rest is the door of the native API, which is to come: it keeps the paths
// of that API and says that there is nothing yet.
package rest

import (
	"encoding/json"
	"net/http"
	"strings"

	"queues/gateway"
)

// Keeps reports whether a path belongs to the native API.
func Keeps(path string) bool {
	return strings.HasPrefix(path, "/v1/") || strings.HasPrefix(path, "/live/v1/")
}

// Door answers every request with an error.
type Door struct{}

// Serve says what there is instead.
func (Door) Serve(x *gateway.Exchange) {
	fail(x, http.StatusNotFound, "There is nothing at this path. This server speaks Amazon SQS: use "+x.BaseURL()+" as the endpoint of an SQS client.")
}

// Refuse says why the front refused the request.
func (Door) Refuse(x *gateway.Exchange, r *gateway.Refusal) { fail(x, r.Status, r.Text) }

// fail answers with an error. Its code is the status in words, such as not_found.
func fail(x *gateway.Exchange, status int, message string) {
	type failure struct {
		Code      string `json:"code"`
		Message   string `json:"message"`
		RequestID string `json:"requestId"`
	}
	code := strings.ReplaceAll(strings.ToLower(http.StatusText(status)), " ", "_")
	body, _ := json.Marshal(map[string]failure{"error": {code, message, x.ID}}) // texts always can be
	x.Entry.Protocol, x.Entry.Code, x.Entry.Text = "rest", code, message
	x.SetHeader("Queues-Request-Id", x.ID)
	x.Write(gateway.Answer{Status: status, ContentType: "application/json", Body: body})
}
