package awscli

import (
	"encoding/json"
	"encoding/xml"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strings"

	"queues/engine/base/arn"
	"queues/protocol"
	"queues/protocol/sns"
	"queues/protocol/sqs"
	"queues/protocol/sts"
)

var nativeServices = map[string]*protocol.Service{"sqs": sqs.Service, "sns": sns.Service, "sts": sts.Service}

// callNative calls SQS, SNS or STS. Like the AWS CLI, it follows NextToken and merges the pages.
func (in *invocation) callNative() (map[string]any, error) {
	service := nativeServices[in.words[0]]
	operations := service.OperationNames()
	i := slices.IndexFunc(operations, func(o protocol.Operation) bool { return normalizeName(string(o)) == normalizeName(in.words[1]) })
	if i < 0 && service == sqs.Service && in.words[1] != "help" {
		// Every SQS action is built in, so the real AWS CLI would reject this command too.
		return nil, fmt.Errorf("sqs has no command %q; check the spelling", in.words[1])
	}
	if i < 0 {
		return nil, errNotBuiltIn
	}
	if len(in.words) > 2 {
		return nil, fmt.Errorf("found %d unexpected arguments; check the command's quoting", len(in.words)-2)
	}
	operation := string(operations[i])
	kind := reflect.TypeOf(service.NewInput(operations[i])).Elem()
	input, err := in.buildInput(kind)
	if err != nil {
		return nil, err
	}
	topicARN, _ := input["TopicArn"].(string)
	if named, ok := arn.Parse(topicARN); ok && named.Region != in.region() {
		in.Note(fmt.Sprintf("the topic is in %s, but the command uses %s: set AWS_DEFAULT_REGION to the topic's region", named.Region, in.region()))
	}
	whole := map[string]any{}
	for {
		var page map[string]any
		if service.TargetPrefix != "" {
			page, err = in.callJSON(service.Name, service.TargetPrefix, operation, input)
		} else {
			page, err = in.callQuery(service, operation, kind, input)
		}
		input["NextToken"] = page["NextToken"]
		delete(page, "NextToken")
		for key, value := range page {
			if earlier, isList := whole[key].([]any); isList {
				later, _ := value.([]any)
				value = append(earlier, later...)
			}
			whole[key] = value
		}
		if err != nil || input["NextToken"] == nil {
			return whole, err
		}
	}
}

func (in *invocation) callJSON(service, targetPrefix, operation string, input map[string]any) (output map[string]any, err error) {
	body, err := json.Marshal(input)
	if err != nil {
		return nil, err
	}
	header := http.Header{"Content-Type": {"application/x-amz-json-1.0"}, "X-Amz-Target": {targetPrefix + operation}}
	body, err = in.send(request{service: service, operation: operation, method: http.MethodPost, path: "/", header: header, body: string(body)})
	if err != nil || len(body) == 0 {
		return nil, err
	}
	err = json.Unmarshal(body, &output)
	return output, err
}

func (in *invocation) callQuery(service *protocol.Service, operation string, kind reflect.Type, input map[string]any) (map[string]any, error) {
	form := url.Values{"Action": {operation}, "Version": {service.Version}}
	flatten(form, "", reflect.StructField{Type: kind}, input)
	header := http.Header{"Content-Type": {formType}}
	body, err := in.send(request{service: service.Name, operation: operation, method: http.MethodPost, path: "/", header: header, body: form.Encode()})
	if err != nil {
		return nil, err
	}
	var root element
	err = xml.Unmarshal(body, &root)
	response, _ := root.value().(map[string]any)
	output, _ := response[operation+"Result"].(map[string]any)
	return output, err
}

// flatten adds a value to form in the Query protocol, using SNS's "member" and "entry" notation for lists
// and maps.
func flatten(form url.Values, name string, field reflect.StructField, value any) {
	t := withoutPointer(field.Type)
	switch v := value.(type) {
	case []any:
		for i, item := range v {
			flatten(form, fmt.Sprint(name, ".member.", i+1), reflect.StructField{Type: t.Elem()}, item)
		}
	case map[string]any:
		halves := []string{"", "key", "value"}
		if tag := strings.Split(field.Tag.Get("query"), ","); len(tag) == len(halves) {
			halves = tag
		}
		for i, key := range slices.Sorted(maps.Keys(v)) {
			if t.Kind() == reflect.Struct {
				flatten(form, strings.TrimPrefix(name+"."+key, "."), membersOf(t)[key], v[key])
				continue
			}
			entry := fmt.Sprint(name, ".entry.", i+1, ".")
			form.Set(entry+halves[1], key)
			flatten(form, entry+halves[2], reflect.StructField{Type: t.Elem()}, v[key])
		}
	default:
		form.Set(name, fmt.Sprint(v))
	}
}

// element is a generic XML element.
type element struct {
	XMLName  xml.Name
	Text     string    `xml:",chardata"`
	Children []element `xml:",any"`
}

// listNames are the list elements in SNS responses. In XML, an empty list is indistinguishable from an
// empty string.
var listNames = []string{"Topics", "Subscriptions", "Tags", "Successful", "Failed"}

// value converts the element to the JSON value that the AWS CLI would print.
func (e element) value() any {
	if slices.Contains(listNames, e.XMLName.Local) {
		list := []any{}
		for _, child := range e.Children {
			list = append(list, child.value())
		}
		return list
	}
	if e.Children == nil {
		return e.Text
	}
	object := map[string]any{}
	for _, child := range e.Children {
		if child.XMLName.Local == "entry" && len(child.Children) == 2 {
			object[child.Children[0].Text] = child.Children[1].value()
		} else {
			object[child.XMLName.Local] = child.value()
		}
	}
	return object
}
