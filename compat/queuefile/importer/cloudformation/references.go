package cloudformation

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"queues/compat/queuefile/importer/draft"
	"queues/engine/base/arn"
	"queues/engine/base/configfile"
)

// naming says how a type of resource is named.
type naming struct {
	property string // holds the name
	arn      string // a format of partition, region, account and name
}

// namings has the types that queue policies and event sources commonly refer to.
var namings = map[string]naming{
	queueType:                   {"QueueName", "arn:%s:sqs:%s:%s:%s"},
	topicType:                   {"TopicName", "arn:%s:sns:%s:%s:%s"},
	"AWS::Lambda::Function":     {"FunctionName", "arn:%s:lambda:%s:%s:function:%s"},
	"AWS::Serverless::Function": {"FunctionName", "arn:%s:lambda:%s:%s:function:%s"},
	"AWS::Events::Rule":         {"Name", "arn:%s:events:%s:%s:rule/%s"},
	"AWS::S3::Bucket":           {"BucketName", "arn:%s:s3:::%[4]s"},
	"AWS::IAM::Role":            {"RoleName", "arn:%s:iam::%[3]s:role/%s"},
	"AWS::IAM::User":            {"UserName", "arn:%s:iam::%[3]s:user/%s"},
}

// nameProperties has further types whose Ref is their name. Functions get it in their variables.
var nameProperties = map[string]string{
	"AWS::DynamoDB::Table":         "TableName",
	"AWS::Serverless::SimpleTable": "TableName",
	"AWS::Events::EventBus":        "Name",
}

// reference evaluates NAME as Ref does, and NAME.ATTRIBUTE as Fn::GetAtt does.
func (t *template) reference(name string) (any, error) {
	if declared := configfile.Field(t.root, "Parameters", name); declared != nil {
		return t.parameter(name, declared)
	}
	if value, ok := t.parameters[name]; ok {
		return value, nil
	}
	switch name {
	case "AWS::NoValue":
		return nil, nil
	case "AWS::AccountId":
		return t.Account, nil
	case "AWS::Region":
		return t.Region, nil
	case "AWS::Partition":
		return arn.Partition(t.Region), nil
	case "AWS::URLSuffix":
		return "amazonaws.com", nil
	case "AWS::StackName":
		stack, _, _ := strings.Cut(filepath.Base(t.path), ".")
		t.Note(draft.Place{File: t.path}, "the stack is named %q after the file: --parameter AWS::StackName=NAME changes that", stack)
		return stack, nil
	}
	return t.attribute(name)
}

func (t *template) parameter(name string, declared *yaml.Node) (any, error) {
	kind := configfile.Text(declared, "Type")
	value, given := t.parameters[name]
	if !given {
		// The default of an SSM parameter is the path of the value.
		fallback := configfile.Field(declared, "Default")
		if fallback == nil || strings.HasPrefix(kind, "AWS::SSM::Parameter::Value") {
			return nil, fmt.Errorf("a parameter has no value: use --parameter %s=VALUE", name)
		}
		if err := t.decode(fallback, &value); err != nil {
			return nil, err
		}
	}
	allowed := configfile.Items(configfile.Field(declared, "AllowedValues"))
	if !strings.Contains(kind, "List") {
		if given && allowed != nil && !slices.ContainsFunc(allowed, func(n *yaml.Node) bool { return n.Value == value }) {
			t.Fail(t.at(declared), "the value of %s is not among its AllowedValues", name)
		}
		return value, nil
	}
	items := strings.Split(value, ",")
	for i := range items {
		items[i] = strings.TrimSpace(items[i])
	}
	return items, nil
}

func (t *template) attribute(reference string) (any, error) {
	id, attribute, _ := strings.Cut(reference, ".")
	resource := configfile.Field(t.root, "Resources", id)
	kind := configfile.Text(resource, "Type")
	if kind == "" {
		return nil, fmt.Errorf("the template has no parameter or resource %q", id)
	}
	if naming, ok := namings[kind]; ok {
		name, err := t.physicalName(id)
		switch {
		case attribute == "Arn", kind == topicType && (attribute == "" || attribute == "TopicArn"):
			return fmt.Sprintf(naming.arn, arn.Partition(t.Region), t.Region, t.Account, name), err
		case kind == queueType && (attribute == "" || attribute == "QueueUrl"):
			return t.URL(name), err
		case attribute == "" || attribute == naming.property:
			if isUnnamedForeign(resource) {
				t.Note(t.at(resource), "%s has no %s: a reference to it gives %[1]q", id, naming.property)
			}
			return name, err
		}
	}
	if name := configfile.Field(resource, "Properties", nameProperties[kind]); name != nil && attribute == "" {
		return t.eval(name)
	}
	return nil, fmt.Errorf("only AWS knows the value of %s", reference)
}

// isUnnamedForeign reports whether a resource of another service has no name of its own. Nothing
// has the name that we invent for it, unlike that of a queue, a topic or a function.
func isUnnamedForeign(resource *yaml.Node) bool {
	kind := configfile.Text(resource, "Type")
	property := namings[kind].property
	isOurs := kind == queueType || kind == topicType || property == "FunctionName"
	return !isOurs && configfile.Field(resource, "Properties", property) == nil
}

// physicalName returns the name of a resource. Where AWS would invent one, it is the logical id.
func (t *template) physicalName(id string) (string, error) {
	resource := configfile.Field(t.root, "Resources", id)
	var name, fifo string
	err := t.decode(configfile.Field(resource, "Properties", namings[configfile.Text(resource, "Type")].property), &name)
	if err != nil || name != "" {
		return name, err
	}
	err = t.decode(cmp.Or(configfile.Field(resource, "Properties", "FifoQueue"), configfile.Field(resource, "Properties", "FifoTopic")), &fifo)
	if strings.EqualFold(fifo, "true") {
		id += ".fifo"
	}
	return id, err
}
