package cloudformation

import (
	"cmp"
	"errors"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v4"

	"queues/engine"
	"queues/engine/base/arn"
	"queues/engine/base/configfile"
)

// The kinds of values that stacks share by name, as they appear in messages.
const (
	exportKind = "export"
	ssmKind    = "SSM parameter"
)

// sharedName identifies an export or an SSM parameter. Both are local to an account and region.
type sharedName struct {
	namespace engine.Namespace
	kind      string
	name      string
}

// givenValue returns the value that the user has passed for a name.
func (d *deployment) givenValue(name string) (string, bool) {
	d.used[name] = true
	value, ok := d.given[name]
	return value, ok
}

// sharedValue evaluates an export or an SSM parameter in the stack that defines it.
func (t *template) sharedValue(kind, name string) (any, error) {
	if value, ok := t.givenValue(name); ok {
		return value, nil
	}

	if t.shared == nil {
		t.indexShared()
	}
	found := t.shared[sharedName{namespace: t.home, kind: kind, name: name}]
	switch len(found) {
	case 0:
		return t.missing(name, "no stack defines the %s %q", kind, name)
	case 1:
		return found[0].stack.eval(found[0].node)
	}
	return nil, invalid("both %s and %s define the %s %q", found[0].stack.path, found[1].stack.path, kind, name)
}

func (d *deployment) indexShared() {
	d.shared = map[sharedName][]stackNode{}
	for _, t := range d.stacks {
		for id, output := range configfile.Fields(configfile.Field(t.root, "Outputs")) {
			if name := configfile.Field(output, "Export", "Name"); name != nil && t.enabled(id, output) {
				t.share(t.home, exportKind, name, configfile.Field(output, "Value"))
			}
		}
	}

	// The name of an SSM parameter may depend on an export.
	for _, t := range d.stacks {
		for _, resource := range t.enabledResources("AWS::SSM::Parameter") {
			t.share(t.home, ssmKind, propertyOf(resource, "Name"), propertyOf(resource, "Value"))
		}

		// The CDK passes a reference to another region by writing an SSM parameter there.
		for _, resource := range t.enabledResources("Custom::CrossRegionExportWriter") {
			writer := propertyOf(resource, "WriterProps")
			target := engine.Namespace{Account: t.home.Account, Region: configfile.Text(writer, "region")}
			for name, value := range configfile.Fields(configfile.Field(writer, "exports")) {
				t.share(target, ssmKind, name, value)
			}
		}
	}
}

// share registers an export or SSM parameter for other stacks. It ignores a name that it cannot evaluate,
// because a stack that needs the value reports it as missing.
func (t *template) share(namespace engine.Namespace, kind string, name, value *yaml.Node) {
	key := sharedName{namespace: namespace, kind: kind}
	if t.decode(name, &key.name) == nil {
		t.shared[key] = append(t.shared[key], stackNode{stack: t, node: value})
	}
}

// stackOutput evaluates Fn::GetStackOutput.
func (t *template) stackOutput(n *yaml.Node) (any, error) {
	var want struct {
		StackName  string
		OutputName string
		Region     string
		RoleArn    string
	}
	if err := t.decode(n, &want); err != nil {
		return nil, err
	}

	name := want.StackName + "." + want.OutputName
	if value, ok := t.givenValue(name); ok {
		return value, nil
	}

	role, _ := arn.Parse(want.RoleArn) // without a role, the stack is in the same account
	home := engine.Namespace{Account: cmp.Or(role.Account, t.home.Account), Region: cmp.Or(want.Region, t.home.Region)}
	for _, other := range t.stacks {
		if other.home == home && other.stackName() == want.StackName {
			return other.output(want.OutputName)
		}
	}
	return t.missing(name, "the stack %q is not part of this project", want.StackName)
}

// ssmReference matches a dynamic reference to an SSM parameter, with an optional version.
var ssmReference = regexp.MustCompile(`\{\{resolve:ssm:([\w./-]+)(?::\d+)?\}\}`)

// resolveDynamic replaces the dynamic references in a string.
func (t *template) resolveDynamic(at *yaml.Node, text string) (any, error) {
	if !strings.Contains(text, "{{resolve:") {
		return text, nil
	}
	if match := ssmReference.FindStringSubmatch(text); match != nil && match[0] == text {
		return t.sharedValue(ssmKind, match[1])
	}

	text, err := t.replaceAll(at, ssmReference, text, func(name string) (any, error) { return t.sharedValue(ssmKind, name) })
	if err != nil {
		return nil, err
	}
	if strings.Contains(text, "{{resolve:") {
		return nil, errors.New("only AWS can resolve a dynamic reference")
	}
	return text, nil
}
