package protocol

import (
	"cmp"
	"reflect"
)

// MissingAction is the error of a Query request that names no action, for example a
// browser's visit to a queue URL. It is not part of a catalogue: AWS responds with one
// bare XML element instead of an error document.
var MissingAction = &Kind{
	Shape:     "UnknownOperationException",
	Namespace: commonNamespace,
	QueryCode: "InvalidAction",
	Status:    404,
	Fault:     Sender,
	Message:   "The request names no action.",
}

// missingActionResponse returns the UnknownOperationException XML response for a request that names no
// action. See [MissingAction].
func missingActionResponse() Response {
	return Response{Status: MissingAction.Status, ContentType: xmlType, Body: []byte("<UnknownOperationException/>\n")}
}

// decodeQueryRequest reads a Query request, whatever the form of its response.
func (s *Service) decodeQueryRequest(r *Request) (Call, *Error) {
	if r.Method != "GET" && r.Method != "POST" {
		return Call{}, MissingAction.New("")
	}

	form := r.Body
	if s.TargetPrefix != "" && r.mediaType() == plainJSONType {
		form = nil // text inside a JSON string must not be read as parameters
	}

	params, err := parseParams(form, r.RawQuery)
	if err != nil {
		return Call{}, err
	}

	action := ""
	for i := range params {
		if string(params[i].name) == "Action" {
			action = params[i].value
		}
	}
	if action == "" {
		return Call{}, MissingAction.New("")
	}

	plan, ok := s.plans[Operation(action)]
	if !ok {
		return Call{}, s.RejectAction(action)
	}

	call := Call{Operation: plan.name}
	input := plan.newInput()
	if err := decodeParams(plan.input, reflect.ValueOf(input).Elem(), params); err != nil {
		return call, err
	}
	call.Input = input
	return call, nil
}

// queryMessage returns the message of an error in the Query protocol, falling back to the kind's default.
func queryMessage(err *Error) string {
	return cmp.Or(err.Message, err.Kind.QueryMessage, err.Kind.Message)
}
