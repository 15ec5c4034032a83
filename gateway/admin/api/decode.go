package api

import "queues/gateway/internal/jsonapi"

// decode reads the body into a struct. It ignores Content-Type, so that "curl -d" works.
func (r *request) decode(into any) error {
	body, refusal := r.x.Body()
	if refusal == nil {
		refusal = r.x.Borrow(2 * int64(len(body))) // the decoder's buffer and the result
	}
	if refusal != nil {
		return Refused(refusal)
	}
	return decodeJSON(body, into)
}

// decodeJSON decodes one object. It refuses unknown and repeated fields.
func decodeJSON(text []byte, into any) error {
	if fault := jsonapi.Decode(text, into); fault != nil {
		return invalid("%s", fault.Text)
	}
	return nil
}
