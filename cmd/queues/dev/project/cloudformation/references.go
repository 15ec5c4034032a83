package cloudformation

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"queues/cmd/queues/dev/project/draft"
	"queues/engine/base/arn"
	"queues/engine/base/configfile"
)

// naming says how a type of resource is named.
type naming struct {
	property string // holds the name
	arn      string // a format of partition, region, account and name
}

const tableARN = "arn:%s:dynamodb:%s:%s:table/%s"

// namings has the types that queue policies, event sources and functions commonly refer to.
var namings = map[string]naming{
	queueType:        {"QueueName", "arn:%s:sqs:%s:%s:%s"},
	topicType:        {"TopicName", "arn:%s:sns:%s:%s:%s"},
	functionType:     {"FunctionName", "arn:%s:lambda:%s:%s:function:%s"},
	samFunctionType:  {"FunctionName", "arn:%s:lambda:%s:%s:function:%s"},
	ruleType:         {"Name", "arn:%s:events:%s:%s:rule/%s"},
	tableType:        {"TableName", tableARN},
	globalTableType:  {"TableName", tableARN},
	simpleTableType:  {"TableName", tableARN},
	bucketType:       {"BucketName", "arn:%s:s3:::%[4]s"},
	"AWS::IAM::Role": {"RoleName", "arn:%s:iam::%[3]s:role/%s"},
	"AWS::IAM::User": {"UserName", "arn:%s:iam::%[3]s:user/%s"},
}

// nameProperties maps other resource types to the property that Ref returns. Functions often use these
// names in environment variables.
var nameProperties = map[string]string{
	"AWS::SSM::Parameter":   "Name",
	"AWS::Events::EventBus": "Name",
}

// reference evaluates NAME as Ref does, and NAME.ATTRIBUTE as Fn::GetAtt does.
func (t *template) reference(name string) (any, error) {
	if declared := configfile.Field(t.root, "Parameters", name); declared != nil {
		return t.parameter(name, declared)
	}
	if name == "AWS::StackName" {
		return t.stackName(), nil
	}
	if value, ok := t.given[name]; ok && strings.HasPrefix(name, "AWS::") {
		return value, nil
	}

	switch name {
	case "AWS::NoValue":
		return nil, nil
	case "AWS::AccountId":
		return t.home.Account, nil
	case "AWS::Region":
		return t.home.Region, nil
	case "AWS::Partition":
		return arn.Partition(t.home.Region), nil
	case "AWS::URLSuffix":
		return "amazonaws.com", nil
	}

	return t.attribute(cmp.Or(t.synonyms[name], name))
}

// parameter evaluates a template parameter to a string or a list, and checks its AllowedValues.
func (t *template) parameter(name string, declared *yaml.Node) (any, error) {
	kind := configfile.Text(declared, "Type")
	found, err := t.parameterValue(name, declared)
	if err != nil {
		return nil, err
	}

	value, isText := found.(string)
	if !isText {
		return nil, fmt.Errorf("the parameter %s: %w", name, errShape)
	}

	_, given := t.given[name]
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

// parameterValue returns a parameter's raw value. It prefers the user's value, then the value from the
// parent stack or the project's configuration, and then the default.
func (t *template) parameterValue(name string, declared *yaml.Node) (value any, err error) {
	if t.parent != nil {
		value, err = t.parent.eval(configfile.Field(t.passed, name))
	} else if given, ok := t.given[name]; ok {
		return given, nil
	} else if configured, ok := t.configured[name]; ok {
		value = configured
	}
	if value == nil && err == nil {
		value, err = t.eval(configfile.Field(declared, "Default"))
	}

	switch {
	case err != nil:
		return nil, err
	case value == nil && t.parent != nil:
		return nil, invalid("%s passes no value for the parameter %s", filepath.Base(t.parent.path), name)
	case value == nil:
		return t.missing(name, "a parameter has no value")
	case strings.HasPrefix(configfile.Text(declared, "Type"), "AWS::SSM::Parameter::Value"):
		return t.sharedValue(ssmKind, fmt.Sprint(value))
	}
	return value, nil
}

// undefined returns the error for a reference to a logical ID that the template lacks. It is not
// an [invalidError] if SAM or a macro may generate the resource.
func (t *template) undefined(id string) error {
	mayGenerate := func(e entry) bool {
		isSAM := strings.HasPrefix(configfile.Text(e.resource, "Type"), "AWS::Serverless::")
		hasGeneratedName := strings.HasPrefix(id, e.id.Value) || strings.HasPrefix(id, "Serverless") || id == "CodeDeployServiceRole"
		return isSAM && hasGeneratedName
	}
	const format = "the template has no parameter or resource %q"
	if t.hasMacros || strings.HasPrefix(id, "AWS::") || slices.ContainsFunc(t.entries, mayGenerate) {
		return fmt.Errorf(format, id)
	}
	return invalid(format, id)
}

// qualifiedFunction evaluates a reference to a Lambda alias or version. Every version is numbered
// 1, because only the current code runs.
func (t *template) qualifiedFunction(resource *yaml.Node, attribute string) (any, error) {
	qualifier := "1"
	if attribute == "Version" {
		return qualifier, nil
	}

	var name string
	if err := t.decode(propertyOf(resource, "FunctionName"), &name); err != nil {
		return nil, err
	}

	unqualified, _ := t.parseFunction(name)
	if err := t.decode(propertyOf(resource, "Name"), &qualifier); err != nil {
		return nil, err
	}
	return unqualified.String() + ":" + qualifier, nil
}

// attribute evaluates a reference to a resource, in the form ID or ID.ATTRIBUTE.
func (t *template) attribute(reference string) (any, error) {
	id, attribute, _ := strings.Cut(reference, ".")
	resource := t.resources[id]
	kind := t.typeOf(id)
	output, isOutput := strings.CutPrefix(attribute, "Outputs.")
	switch {
	case kind == "":
		return nil, t.undefined(id)
	case isOutput && t.nested[id] != nil:
		return t.nested[id].output(output)
	case isOutput:
		if value, ok := t.givenValue(reference); ok {
			return value, nil
		}
		return t.missing(reference, "the nested stack %s was skipped", id)
	case kind == aliasType || kind == versionType:
		return t.qualifiedFunction(resource, attribute)
	case kind == layerType || kind == samLayerType:
		name := t.localARN("lambda", "layer:"+t.generatedName(id)+":1").String()
		t.layers[name] = stackNode{stack: t, node: resource}
		return name, nil
	case kind == "Custom::CrossRegionExportReader":
		return t.sharedValue(ssmKind, attribute)
	case kind == "AWS::SSM::Parameter" && attribute == "Value":
		return t.eval(propertyOf(resource, "Value"))
	}

	if naming, ok := namings[kind]; ok {
		name, err := t.physicalName(id) // an error matters only for the attributes that contain the name
		switch {
		case attribute == "Arn", kind == topicType && (attribute == "" || attribute == "TopicArn"):
			return fmt.Sprintf(naming.arn, arn.Partition(t.home.Region), t.home.Region, t.home.Account, name), err
		case kind == queueType && (attribute == "" || attribute == "QueueUrl"):
			return draft.QueueURL(t.home, name), err
		case attribute == "" || attribute == naming.property:
			if err == nil && isUnnamedForeign(resource) && !t.isCreated(kind) {
				t.Note(t.at(resource), "%s has no %s: references to it resolve to %q", id, naming.property, name)
			}
			return name, err
		case isMessagingType(kind):
			return nil, invalid("%s has no attribute %s", kind, attribute)
		}
	}

	if name := configfile.Field(resource, "Properties", nameProperties[kind]); name != nil && attribute == "" {
		return t.eval(name)
	}
	return nil, fmt.Errorf("only AWS knows the value of %s", reference)
}

// isUnnamedForeign reports whether a resource has no explicit name and is not a queue, topic or function.
// Its generated name then refers to nothing.
func isUnnamedForeign(resource *yaml.Node) bool {
	kind := configfile.Text(resource, "Type")
	property := namings[kind].property
	isOurs := kind == queueType || kind == topicType || property == "FunctionName"
	return !isOurs && configfile.Field(resource, "Properties", property) == nil
}
