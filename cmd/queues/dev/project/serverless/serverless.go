// Package serverless reads the serverless.yml of the Serverless Framework.
//
// It does what the framework does before a deployment: it resolves the variables, and turns the
// functions into resources of a template. Package cloudformation reads the result. No plugin and
// no JavaScript runs, but the queues of the plugin Lift are read.
//
// https://www.serverless.com/framework/docs/providers/aws/guide/serverless.yml
package serverless

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"queues/cmd/queues/dev/project/cloudformation"
	"queues/cmd/queues/dev/project/draft"
	"queues/engine/base/configfile"
)

type service struct {
	*draft.Draft
	path string
	// root is the parsed file, with unresolved variables.
	root *yaml.Node
	// options are the values of the sources opt and param.
	options map[string]string
	// used has the options that the file has asked for.
	used map[string]bool
	// dotEnv has the variables of the .env files.
	dotEnv map[string]string
	// expandsDotEnv is whether the references in those variables have been replaced.
	expandsDotEnv bool
	// functions has the functions that have been added, by their keys in the file.
	functions map[string]addedFunction
	// resources is the mapping Resources of the template.
	resources *yaml.Node
	// hasBundler is whether the framework or a plugin bundles the service's JavaScript.
	hasBundler bool
}

// Read adds the queues, topics and functions of a service to d. Options stand for the framework's
// flags, such as stage, and for its parameters.
func Read(d *draft.Draft, path string, data []byte, options map[string]string) {
	s := &service{Draft: d, path: path, root: d.ParseYAML(path, data), options: options}
	s.used = map[string]bool{"stage": true, "region": true}
	s.functions = map[string]addedFunction{}
	if s.root == nil {
		return
	}

	top := draft.Place{File: path}
	for _, name := range []string{"service", "provider"} {
		if configfile.Field(s.root, name) == nil {
			d.Fail(top, "the Serverless Framework requires the property %q", name)
		}
	}

	stage := s.readDotEnv()

	s.readPlugins()
	d.Home.Region = cmp.Or(options["region"], s.text("provider", "region"))
	d.Region = cmp.Or(d.Home.Region, d.Region)
	stack := s.name() + "-" + stage
	stackName := cmp.Or(s.text("provider", "stackName"), stack)

	template := s.template()
	s.resources = configfile.Field(template, "Resources")
	for name, function := range configfile.Fields(s.merged(s.section("functions"))) {
		s.addFunction(stack, name, function)
	}
	for name, construct := range configfile.Fields(s.merged(s.section("constructs"))) {
		s.addConstruct(stack, stackName, name, construct)
	}
	for name, layer := range configfile.Fields(s.merged(s.section("layers"))) {
		s.addLayer(name, layer)
	}
	s.extendAll()

	usedParameters := cloudformation.ReadService(d, path, template, stackName, options)
	maps.Copy(s.used, usedParameters)
	for name := range options {
		if !s.used[name] {
			d.Note(top, "the parameter %q is not used by any queue, topic or function", name)
		}
	}
}

func (s *service) at(n *yaml.Node) draft.Place { return draft.Place{File: s.path, Line: n.Line} }

// readPlugins sets hasBundler, and lists the service's plugins in one warning, except the plugins that this
// package imitates.
func (s *service) readPlugins() {
	plugins := s.section("plugins")
	var names []string
	for _, plugin := range configfile.Items(cmp.Or(configfile.Field(plugins, "modules"), plugins)) {
		if !isUnknown(plugin) && plugin.Value != "serverless-lift" && plugin.Value != "serverless-pseudo-parameters" {
			names = append(names, plugin.Value)
		}
	}

	s.hasBundler = configfile.Field(s.root, "build", "esbuild") != nil || slices.ContainsFunc(names, func(name string) bool {
		return name == "serverless-bundle" || name == "serverless-esbuild" || name == "serverless-webpack"
	})
	if len(names) > 0 {
		s.Note(s.at(plugins), "plugins are not run, so any variables, resources and build steps that these add are missing: %s", strings.Join(names, ", "))
	}
}

func (s *service) stage() string {
	if stage := s.options["stage"]; stage != "" {
		return stage
	}
	return cmp.Or(s.text("provider", "stage"), "dev")
}

func (s *service) name() string { return cmp.Or(s.text("service", "name"), s.text("service")) }

// section returns a part of the file with its variables resolved, or nil.
func (s *service) section(path ...string) *yaml.Node { return s.resolveAll(s.walk(s.root, path)) }

// text returns the resolved string at path, or "" if it is missing. It reports a value that cannot be
// resolved, and returns "" for it.
func (s *service) text(path ...string) string {
	n := s.section(path...)
	if n == nil || n.Tag == "!!null" || !s.isKnown(n, path[len(path)-1]) {
		return ""
	}
	return n.Value
}

// isKnown reports whether n has a value, and reports a note or an error if not.
func (s *service) isKnown(n *yaml.Node, what string) bool {
	if n.Tag == cloudformation.InvalidTag {
		s.Fail(s.at(n), "cannot resolve %s: %s", what, n.Value)
	} else if isUnknown(n) {
		s.Note(s.at(n), "skipped %s: %s", what, n.Value)
	}
	return !isUnknown(n)
}

// fragments returns the items of a section, if it is a list, followed by the section itself. It reports
// and omits unresolved nodes.
func (s *service) fragments(section *yaml.Node) (all []*yaml.Node) {
	for _, fragment := range append(configfile.Items(section), section) {
		if fragment != nil && s.isKnown(fragment, "a part of the file") {
			all = append(all, fragment)
		}
	}
	return all
}

// merged combines a mapping, or a list of mappings, into one mapping without unresolved fields.
func (s *service) merged(section *yaml.Node) *yaml.Node {
	whole := mapping(s.root)
	for _, fragment := range s.fragments(section) {
		for key, value := range configfile.Fields(fragment) {
			if s.isKnown(value, key.Value) {
				whole.Content = append(whole.Content, key, value)
			}
		}
	}
	return whole
}

// template builds a CloudFormation template from the "resources" section.
func (s *service) template() *yaml.Node {
	fragments := s.fragments(s.section("resources"))
	template := mapping(s.root)
	for _, name := range []string{"Parameters", "Mappings", "Conditions", "Resources"} {
		parts := list(s.root)
		for _, fragment := range fragments {
			parts.Content = append(parts.Content, configfile.Field(fragment, name))
		}
		set(template, name, s.merged(parts))
	}
	return template
}

// extendAll applies the property overrides in the service's resources.extensions section to its queues and
// topics, including the resources that the Serverless Framework generates.
func (s *service) extendAll() {
	for _, fragment := range s.fragments(s.section("resources")) {
		for id, extension := range configfile.Fields(configfile.Field(fragment, "extensions")) {
			s.extend(id.Value, extension)
		}
	}
}

// extend overrides the properties of a queue or topic, or of a table or bucket that will be created. It
// skips other resources, because their generated form differs from the framework's.
func (s *service) extend(id string, extension *yaml.Node) {
	kind := configfile.Text(s.resources, id, "Type")
	isQueueOrTopic := kind == "AWS::SQS::Queue" || kind == "AWS::SNS::Topic"
	isCreated := s.ReadsTablesAndBuckets && (kind == tableType || kind == bucketType)
	if !isQueueOrTopic && !isCreated {
		s.Note(s.at(extension), "skipped the extension of %s: only the properties of queues and topics can be extended", id)
		return
	}

	replaced := s.merged(configfile.Field(extension, "Properties"))
	properties := configfile.Field(s.resources, id, "Properties")
	if properties == nil {
		set(configfile.Field(s.resources, id), "Properties", replaced)
		return
	}

	for key, value := range configfile.Fields(properties) {
		if configfile.Field(replaced, key.Value) == nil {
			replaced.Content = append(replaced.Content, key, value)
		}
	}
	properties.Content = replaced.Content
}

// In the following constructors, the new node gets the line number of at.

func scalar(at *yaml.Node, value string) *yaml.Node {
	return &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Line: at.Line, Value: value}
}

func list(at *yaml.Node, items ...*yaml.Node) *yaml.Node {
	return &yaml.Node{Kind: yaml.SequenceNode, Line: at.Line, Content: items}
}

func mapping(at *yaml.Node) *yaml.Node { return &yaml.Node{Kind: yaml.MappingNode, Line: at.Line} }

// set adds a field to a mapping, unless the value is nil.
func set(to *yaml.Node, key string, value *yaml.Node) {
	if value != nil {
		to.Content = append(to.Content, scalar(value, key), value)
	}
}

// singleField returns a mapping with a single field, or nil if value is nil.
func singleField(key string, value *yaml.Node) *yaml.Node {
	if value == nil {
		return nil
	}
	m := mapping(value)
	set(m, key, value)
	return m
}

// typed returns a mapping with Type and Properties, which is the form of resources and SAM events.
func typed(kind string, properties *yaml.Node) *yaml.Node {
	n := singleField("Type", scalar(properties, kind))
	set(n, "Properties", properties)
	return n
}
