package rest

import (
	"net/http"
	"path"

	"queues/engine"
	"queues/gateway/internal/jsonapi"
)

const bytesPath = queuePath + "/messages/bytes"

// IsUpload reports whether a request uploads a raw message body. Routing must not read the body of such a
// request, because it is streamed.
func IsUpload(r *http.Request) bool {
	matches, _ := path.Match(projectPrefix+"*/queues/*/messages/bytes", r.URL.Path) // the pattern is valid
	return matches
}

// sendBytes sends the raw request body as one message.
func (api *API) sendBytes(r *request) (any, error) {
	g, err := r.open(engine.ActionSend)
	if err != nil {
		return nil, err
	}

	in, err := jsonapi.UploadedMessage(r.query, r.exchange.Request.Header)
	if err != nil {
		return nil, err
	}
	if err := jsonapi.CheckNoReservedAttribute(in.Content); err != nil {
		return nil, err
	}

	sent, err := jsonapi.Upload(r.exchange, api.options.Limits.applyTo(g), in, r.who.ID)
	if err != nil {
		return nil, err
	}

	r.auditMessage(sent.ID)
	return sent, nil
}
