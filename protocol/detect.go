package protocol

import "strings"

// Detect chooses a request's protocol by its Content-Type. X-Amz-Target decides only if
// that is neither JSON nor a form, because some Query clients also send a target. A GET
// without a target is always Query.
func (s *Service) Detect(r *Request) Codec {
	switch {
	case s.isJSON(r):
		return Codec{Service: s, Format: JSON}
	case wantsJSON(r.Accept):
		return Codec{Service: s, Format: QueryJSON}
	default:
		return Codec{Service: s, Format: Query}
	}
}

// isJSON reports whether a request is in the JSON protocol.
func (s *Service) isJSON(r *Request) bool {
	plainGet := r.Method == "GET" && r.Target == ""
	if s.TargetPrefix == "" || plainGet {
		return false
	}
	media, _, _ := strings.Cut(r.ContentType, ";")
	media = strings.ToLower(strings.TrimSpace(media))
	switch {
	case media == "application/json", strings.HasPrefix(media, "application/x-amz-json-"):
		return true
	case media == "application/x-www-form-urlencoded":
		return false
	default:
		return strings.HasPrefix(r.Target, s.TargetPrefix)
	}
}

// wantsJSON reports whether the first choice of an Accept header is JSON.
func wantsJSON(accept string) bool {
	first, _, _ := strings.Cut(accept, ",")
	first, _, _ = strings.Cut(first, ";")
	return strings.EqualFold(strings.TrimSpace(first), "application/json")
}
