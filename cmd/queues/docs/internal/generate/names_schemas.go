package main

import (
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
)

// The types in this file are the parts of JSON Schema and OpenAPI that define names.
type schema struct {
	Properties map[string]schema
	Items      *schema
	AllOf      []schema `yaml:"allOf"`
	Enum       []any
	OpenEnum   []any `yaml:"x-extensible-enum"`
}

type operation struct {
	ID          string `yaml:"operationId"`
	Parameters  []parameter
	RequestBody payload `yaml:"requestBody"`
	Responses   map[string]payload
}

type parameter struct {
	Ref    string `yaml:"$ref"`
	Name   string
	In     string
	Schema schema
}

// payload is a request body or a response.
type payload struct {
	Headers map[string]any
	Content map[string]struct{ Schema schema }
}

type openAPI struct {
	Paths map[string]struct {
		Parameters []parameter
		Operations map[string]operation `yaml:",inline"`
	}
	Components struct {
		Parameters map[string]parameter
		Responses  map[string]payload
		Schemas    map[string]schema
	}
}

func readYAML(file string, into any) error {
	text, err := fs.ReadFile(repository, file)
	if err != nil {
		return err
	}
	if err := yaml.Unmarshal(text, into); err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	return nil
}

func (s nameSet) addChartValues() error {
	var values schema
	if err := readYAML("cmd/queues/deploy/chart/values.schema.json", &values); err != nil {
		return err
	}

	for name, value := range values.Properties {
		s.add("helm", name)
		s.addSchema("helm "+name, value)
	}
	return nil
}

func (s nameSet) addAPIs() error {
	if err := s.addAPI("api", "gateway/rest/openapi.yaml"); err != nil {
		return err
	}
	return s.addAPI("test-api", "gateway/admin/testbench/openapi.yaml")
}

func (s nameSet) addAPI(kind, file string) error {
	var api openAPI
	if err := readYAML(file, &api); err != nil {
		return err
	}

	for name, definition := range api.Components.Schemas {
		s.add(kind+" schema", name)
		s.addSchema(kind+" schema "+name, definition)
	}
	for name, response := range api.Components.Responses {
		s.addPayload(kind+" response "+name, response)
	}

	for route, item := range api.Paths {
		for method, call := range item.Operations {
			prefix := kind + " call " + call.ID
			s.add(prefix, strings.ToUpper(method)+" "+route)
			s.addParameters(prefix, slices.Concat(item.Parameters, call.Parameters), api.Components.Parameters)
			s.addPayload(prefix, call.RequestBody)

			for status, response := range call.Responses {
				if strings.HasPrefix(status, "2") { // all calls share their errors
					s.add(prefix+" status", status)
					s.addPayload(prefix+" status "+status, response)
				}
			}
		}
	}
	return nil
}

func (s nameSet) addParameters(prefix string, parameters []parameter, shared map[string]parameter) {
	for _, p := range parameters {
		if p.Ref != "" {
			p = shared[path.Base(p.Ref)]
		}
		if p.In != "path" {
			s.add(prefix+" "+p.In, p.Name)
			s.addSchema(prefix+" "+p.In+" "+p.Name, p.Schema)
		}
	}
}

func (s nameSet) addPayload(prefix string, p payload) {
	s.add(prefix+" header", slices.Collect(maps.Keys(p.Headers))...)
	for _, content := range p.Content {
		s.addSchema(prefix+" body", content.Schema)
	}
}

// addSchema adds the fields and values that a schema defines itself. It does not follow references.
func (s nameSet) addSchema(prefix string, definition schema) {
	for _, value := range slices.Concat(definition.Enum, definition.OpenEnum) {
		if value != nil {
			s.add(prefix, fmt.Sprint(value))
		}
	}

	for name, property := range definition.Properties {
		s[prefix+"."+name] = true
		s.addSchema(prefix+"."+name, property)
	}
	for _, part := range definition.AllOf {
		s.addSchema(prefix, part)
	}
	if definition.Items != nil {
		s.addSchema(prefix+"[]", *definition.Items)
	}
}
