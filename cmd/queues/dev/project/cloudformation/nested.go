package cloudformation

import (
	"errors"
	"path/filepath"

	"go.yaml.in/yaml/v4"

	"queues/cmd/queues/dev/project/draft"
	"queues/engine/base/configfile"
)

// nestedLocation returns the property that names the template of a nested stack, or nil.
func nestedLocation(resource *yaml.Node) *yaml.Node {
	switch configfile.Text(resource, "Type") {
	case stackType:
		return propertyOf(resource, "TemplateURL")
	case applicationType:
		return propertyOf(resource, "Location")
	}
	return nil
}

func (t *template) addNestedStacks() {
	t.nested = map[string]*template{}
	for id, resource := range t.enabledResources(stackType, applicationType) {
		t.skipOn(t.addNestedStack(id, resource), id)
	}
}

func (t *template) addNestedStack(id, resource *yaml.Node) error {
	defer t.Leave()
	if !t.Enter(t.at(id)) {
		return errLimit
	}

	location, err := t.localPath(resource, nestedLocation(resource))
	if err != nil || location == "" || t.ReadFile == nil {
		return errors.New("this nested stack may have queues, but its template is not a local file")
	}
	path := t.at(id).Beside(location)
	for outer := t; outer != nil; outer = outer.parent {
		if filepath.Clean(outer.path) == path {
			return invalid("the template %s nests itself", location)
		}
	}

	root, err := t.parseFile(path)
	if errors.Is(err, draft.ErrWithheld) {
		return err
	}
	if err != nil {
		return invalid("cannot read the nested template: %v", err)
	}

	child := &template{
		path:   path,
		root:   root,
		home:   t.home,
		assets: t.assets,
		name:   t.shortID(id.Value),
		prefix: t.prefix + t.shortID(id.Value) + "-",
		parent: t,
		passed: propertyOf(resource, "Parameters"),
	}
	t.nested[id.Value] = child
	t.add(child)
	return nil
}

// output evaluates an entry of the stack's Outputs.
func (t *template) output(name string) (any, error) {
	value := configfile.Field(t.root, "Outputs", name, "Value")
	if value == nil {
		return nil, invalid("%s has no output %q", filepath.Base(t.path), name)
	}
	return t.eval(value)
}
