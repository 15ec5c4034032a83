// Package cloudformation reads the queues and topics of CloudFormation stacks, with their policies,
// subscriptions and functions. The stacks come from templates, a SAM project, a CDK cloud assembly
// or a Serverless service.
//
// Reading has three phases. First, all stacks are loaded, and the resources that SAM generates are
// added to them. Second, queues, topics and functions are declared. Third, the resources that
// connect them are read. A value is evaluated only when it is needed, so the order of the stacks
// does not matter, and neither do the properties of other services' resources. Tables and buckets are
// read only on request.
package cloudformation

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"queues/cmd/queues/dev/project/draft"
	"queues/engine/base/configfile"
)

// maxSummaryTypes is the number of skipped resource types above which the summary lists only services.
const maxSummaryTypes = 8

// deployment is a set of stacks that can refer to each other.
type deployment struct {
	*draft.Draft
	// sourcePath is the file that the caller named. Code directories are relative to its directory.
	sourcePath string
	isAssembly bool
	isService  bool
	// given holds the user's values for parameters, exports and SSM parameters.
	given map[string]string
	// used holds the keys of given that a stack declares or has looked up.
	used   map[string]bool
	stacks []*template

	// shared holds the exports and SSM parameters. It is nil until a stack needs them.
	shared    map[sharedName][]stackNode
	queues    map[string]*draft.Queue // by ARN and URL
	functions map[string]*function    // by ARN
	layers    map[string]stackNode    // by ARN
	// placeholders holds the ARNs of the queues and topics that stand in for parameters and imports without a value.
	placeholders map[string]string
	// functionNames holds the names that are taken on the server.
	functionNames map[string]bool
	// policies holds the logical ID of each queue's and topic's policy.
	policies            map[settable]string
	subscribedFunctions []subscribedFunction
	subscribedQueues    map[*draft.Queue]draft.Place
	// usedInventedNames grows whenever an expression uses a name that was invented for a table or a bucket.
	usedInventedNames []string
	// foreign counts the resources and events of other services, by type.
	foreign map[string]int
}

// stackNode is a part of a template, with the stack in which it must be evaluated.
type stackNode struct {
	stack *template
	node  *yaml.Node
}

func newDeployment(d *draft.Draft, path string, parameters map[string]string) *deployment {
	return &deployment{
		Draft:            d,
		sourcePath:       path,
		given:            parameters,
		used:             map[string]bool{},
		queues:           map[string]*draft.Queue{},
		functions:        map[string]*function{},
		layers:           map[string]stackNode{},
		placeholders:     map[string]string{},
		functionNames:    map[string]bool{},
		policies:         map[settable]string{},
		subscribedQueues: map[*draft.Queue]draft.Place{},
		foreign:          map[string]int{},
	}
}

// Read adds a template and its nested stacks to d, and reports errors to d. parameters holds values
// for the template's parameters, for pseudo parameters such as AWS::StackName, and for the exports
// and SSM parameters of other stacks. If d.ReadFile is nil, no other file is read.
func Read(d *draft.Draft, path string, data []byte, parameters map[string]string) {
	all := newDeployment(d, path, parameters)
	all.addTemplate(path, parseTemplate(d, path, data))
	all.read()
	all.rejectUnusedParameters()
}

// ReadStacks is like [Read] for one or more templates of the same directory, which can import each
// other's exports. A template that another template nests is read only as a nested stack.
func ReadStacks(d *draft.Draft, paths []string, parameters map[string]string) {
	all := newDeployment(d, paths[0], parameters)
	roots := map[string]*yaml.Node{}
	isNested := map[string]bool{}
	for _, path := range paths {
		root, err := all.parseFile(path)
		if err != nil {
			d.Fail(draft.Place{File: path}, "%v", err)
		}
		roots[path] = root
		for _, resource := range configfile.Fields(configfile.Field(root, "Resources")) {
			if location := nestedLocation(resource); location != nil {
				isNested[draft.Place{File: path}.Beside(cmp.Or(assetMetadata(resource), location.Value))] = true
			}
		}
	}

	topLevel := slices.DeleteFunc(slices.Clone(paths), func(path string) bool { return isNested[filepath.Clean(path)] })
	if len(topLevel) == 0 {
		d.Fail(draft.Place{File: paths[0]}, "the templates nest each other in a cycle")
	}

	for _, path := range topLevel {
		all.addTemplate(path, roots[path])
	}
	all.read()
	all.rejectUnusedParameters()
}

// ReadService adds the resources of a template that was generated from a Serverless service to d, as
// [Read] does for a file. Unresolved nodes may have [UnknownTag] or [InvalidTag]. It returns the names of
// the parameters that it has used.
func ReadService(d *draft.Draft, path string, root *yaml.Node, stackName string, parameters map[string]string) map[string]bool {
	all := newDeployment(d, path, parameters)
	all.isService = true
	all.add(&template{path: path, root: root, name: stackName, home: d.Namespace()})
	all.read()
	return all.used
}

// parseFile reads a YAML or JSON file and returns its root node. It records a syntax error among the
// import's errors, and then returns nil, nil.
func (d *deployment) parseFile(path string) (*yaml.Node, error) {
	data, err := d.ReadFile(path)
	if err != nil {
		return nil, err
	}
	if !d.Spend(draft.Place{File: path}, len(data)/8) {
		return nil, errLimit
	}
	return parseTemplate(d.Draft, path, data), nil
}

func (d *deployment) addTemplate(path string, root *yaml.Node) {
	config := d.readSAMConfig(path)
	d.add(&template{
		path:       path,
		root:       root,
		name:       config.stackName,
		configured: config.parameters,
		home:       d.Namespace(),
	})
}

// add loads a stack and its nested stacks.
func (d *deployment) add(t *template) {
	t.deployment = d
	if t.root == nil { // the syntax error has been reported
		return
	}
	if resources := configfile.Field(t.root, "Resources"); resources == nil || resources.Kind != yaml.MappingNode {
		t.Fail(t.at(t.root), "a template needs a mapping of Resources")
		return
	}

	d.stacks = append(d.stacks, t)
	if t.parent == nil {
		for name := range configfile.Fields(configfile.Field(t.root, "Parameters")) {
			d.used[name.Value] = true
		}
	}

	t.indexResources()
	t.expandSAM()
	t.addNestedStacks()
}

// read adds the resources of all loaded stacks to the draft.
func (d *deployment) read() {
	d.shared = nil // an index that was built during loading lacks the later stacks
	for _, t := range d.stacks {
		t.declareResources()
	}
	for _, t := range d.stacks {
		t.linkInvokeConfigs()
	}

	// Mappings and subscriptions can add queues and topics, to which the later resources may refer.
	d.forEach(func(t *template, id, resource *yaml.Node) error { return t.mapping(id, propertyOf(resource)) }, mappingType)
	d.forEach((*template).subscriptions, topicType, subscriptionType)
	d.forEach((*template).attach)

	if d.ReadsTablesAndBuckets {
		for _, t := range d.stacks {
			t.addTablesAndBuckets()
		}
	}

	// Only now is it known which functions have a queue.
	for _, s := range d.subscribedFunctions {
		s.declareWithoutQueue()
	}
	for q, at := range d.subscribedQueues {
		if d.policies[q] == "" { // a server without access keys would hide this fault
			d.Note(at, "%q has no queue policy, so its topic cannot send to it on AWS or on a server with access keys", q.Name)
		}
	}
	d.noteForeign()
}

// forEach calls read for the enabled resources of all stacks, or only for the given types, and reports its errors.
func (d *deployment) forEach(read func(t *template, id, resource *yaml.Node) error, types ...string) {
	for _, t := range d.stacks {
		for id, resource := range t.enabledResources(types...) {
			t.skipOn(read(t, id, resource), id)
		}
	}
}

func (d *deployment) rejectUnusedParameters() {
	if len(d.stacks) == 0 { // the cause has been reported
		return
	}
	for name := range d.given {
		if !d.used[name] && !strings.HasPrefix(name, "AWS::") {
			d.Fail(draft.Place{File: d.sourcePath}, "the template has no parameter %q", name)
		}
	}
}

// noteForeign adds an informational note that counts the resources that the import skipped because they
// belong to other AWS services, and adds their number to d.Skipped.
func (d *deployment) noteForeign() {
	counts := map[string]int{}
	for kind, count := range d.foreign {
		kind = strings.TrimPrefix(kind, "AWS::")
		if len(d.foreign) > maxSummaryTypes {
			kind, _, _ = strings.Cut(kind, "::")
		}
		counts[kind] += count
		d.Skipped += count
	}

	var parts []string
	for _, kind := range slices.Sorted(maps.Keys(counts)) {
		parts = append(parts, fmt.Sprint(counts[kind], " ", kind))
	}
	if parts != nil {
		d.Detail(draft.Place{File: d.sourcePath}, "skipped resources of other services: %s", strings.Join(parts, ", "))
	}
}
