// Package request encodes SQS requests in either protocol. Unlike an SDK, it neither validates nor adds
// parameters, so tests can send invalid requests.
package request

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
)

// Args are the members of a request or of a structure in it, as the JSON protocol
// names them.
type Args map[string]any

// List is a list among Args.
type List []any

// Encode returns the body of a request, and the header that goes with it.
func Encode(action string, in Args, query bool) ([]byte, http.Header, error) {
	if query {
		return []byte(Form(action, in).Encode()), http.Header{"Content-Type": {"application/x-www-form-urlencoded"}}, nil
	}

	body, err := json.Marshal(in)
	if err != nil {
		return nil, nil, err
	}
	return body, http.Header{"Content-Type": {"application/x-amz-json-1.0"}, "X-Amz-Target": {"AmazonSQS." + action}}, nil
}

// Form returns the parameters of a request in the Query protocol.
func Form(action string, in Args) url.Values {
	form := url.Values{"Action": {action}, "Version": {"2012-11-05"}}
	for name, value := range in {
		param := paramOf(name)
		if name == "Entries" {
			param = action + "RequestEntry"
		}
		add(form, param, value)
	}
	return form
}

// params are the Query parameters that differ from their JSON members.
var params = map[string]string{
	"AttributeNames":              "AttributeName",
	"MessageAttributeNames":       "MessageAttributeName",
	"MessageSystemAttributeNames": "MessageSystemAttributeName",
	"TagKeys":                     "TagKey",
	"AWSAccountIds":               "AWSAccountId",
	"Actions":                     "ActionName",
	"Attributes":                  "Attribute",
	"tags":                        "Tag",
	"Tags":                        "Tag",
	"MessageAttributes":           "MessageAttribute",
	"MessageSystemAttributes":     "MessageSystemAttribute",
}

func paramOf(member string) string {
	if param, ok := params[member]; ok {
		return param
	}
	return member
}

// add writes one value under the name of a parameter.
func add(form url.Values, param string, value any) {
	switch v := value.(type) {
	case nil:
	case List:
		for i, x := range v {
			add(form, fmt.Sprintf("%s.%d", param, i+1), x)
		}
	case []string:
		for i, x := range v {
			add(form, fmt.Sprintf("%s.%d", param, i+1), x)
		}
	case []Args:
		for i, x := range v {
			add(form, fmt.Sprintf("%s.%d", param, i+1), x)
		}
	case Args:
		for name, x := range v {
			add(form, param+"."+paramOf(name), x)
		}
	case map[string]string:
		key := "Name"
		if param == "Tag" {
			key = "Key"
		}
		for i, name := range slices.Sorted(maps.Keys(v)) {
			form.Set(fmt.Sprintf("%s.%d.%s", param, i+1, key), name)
			form.Set(fmt.Sprintf("%s.%d.Value", param, i+1), v[name])
		}
	case map[string]Args: // message attributes
		for i, name := range slices.Sorted(maps.Keys(v)) {
			form.Set(fmt.Sprintf("%s.%d.Name", param, i+1), name)
			add(form, fmt.Sprintf("%s.%d.Value", param, i+1), v[name])
		}
	default:
		form.Set(param, fmt.Sprint(v))
	}
}
