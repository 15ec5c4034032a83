package cloudformation

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"queues/compat/queuefile"
	"queues/engine/base/configfile"
)

// outputProperties are the BuildProperties of esbuild that do not change what a handler does.
var outputProperties = []string{"EntryPoints", "External", "Format", "Minify", "OutExtension", "Packages", "Sourcemap", "SourcesContent", "Target", "UseNpmCi"}

// globalProperty returns what Globals say of a function's property, or nil. They apply only to SAM's functions.
func (t *template) globalProperty(function *yaml.Node, name string) *yaml.Node {
	if configfile.Text(function, "Type") != "AWS::Serverless::Function" {
		return nil
	}
	return configfile.Field(t.root, "Globals", "Function", name)
}

// functionProperty returns a function's own property, or else the global one, or nil.
func (t *template) functionProperty(function *yaml.Node, name string) *yaml.Node {
	if own := configfile.Field(function, "Properties", name); own != nil {
		return own
	}
	return t.globalProperty(function, name)
}

// program returns how to run a function. It is zero if the template names no handler, and with an error.
func (t *template) program(function *yaml.Node) (queuefile.Program, error) {
	var handler, runtime string
	if err := t.decode(t.functionProperty(function, "Handler"), &handler); err != nil || handler == "" {
		return queuefile.Program{}, err
	}
	if err := t.decode(t.functionProperty(function, "Runtime"), &runtime); err != nil {
		return queuefile.Program{}, err
	}
	folder, err := t.codeFolder(function)
	if err != nil {
		return queuefile.Program{}, err
	}

	p := queuefile.Program{Folder: folder}
	buildMethod := configfile.Text(function, "Metadata", "BuildMethod")
	switch {
	case buildMethod == "esbuild":
		p.Runtime = "esbuild"
		p.Handler, err = t.bundledHandler(handler, configfile.Field(function, "Metadata", "BuildProperties"))
	case strings.HasPrefix(runtime, "nodejs"):
		p.Runtime = "node"
		p.Handler = handler
	case strings.HasPrefix(runtime, "python"):
		p.Runtime = "python"
		p.Handler = handler
	case runtime == "go1.x" || buildMethod == "go1.x":
		p.Command = []string{"go", "run", "."}
		if buildMethod == "" {
			t.Note(t.at(function), `the handler %q is taken as "go run ." in %q, which must have its sources`, handler, cmp.Or(folder, "."))
		}
	default:
		err = fmt.Errorf("its runtime %q needs a command", runtime)
	}
	if err != nil {
		return queuefile.Program{}, err
	}

	if layers := t.functionProperty(function, "Layers"); layers != nil {
		t.Note(t.at(layers), "skipped Layers: install their packages in the function's folder")
	}
	p.Environment = map[string]string{}
	t.addVariables(p.Environment, t.globalProperty(function, "Environment"))
	t.addVariables(p.Environment, configfile.Field(function, "Properties", "Environment"))
	return p, nil
}

// codeFolder returns the folder of a function's code, relative to the template.
func (t *template) codeFolder(function *yaml.Node) (string, error) {
	errElsewhere := errors.New("its code is not in a local folder")
	if configfile.Field(function, "Properties", "InlineCode") != nil {
		return "", errElsewhere
	}
	given := configfile.Field(function, "Properties", "Code")
	if given == nil {
		given = t.functionProperty(function, "CodeUri")
	}
	value, err := t.eval(given)
	if err != nil || value == nil {
		return "", err
	}
	folder, isText := value.(string)
	if !isText || strings.HasPrefix(folder, "s3://") || path.Ext(folder) == ".zip" {
		return "", errElsewhere
	}
	return path.Clean(folder), nil
}

// bundledHandler returns the handler by its source file. The template names the file that esbuild writes.
func (t *template) bundledHandler(handler string, properties *yaml.Node) (string, error) {
	for key := range configfile.Fields(properties) {
		if !slices.Contains(outputProperties, key.Value) {
			t.skipOn(errors.New("esbuild runs with fixed options here"), key)
		}
	}
	var entryPoints []string
	if err := t.decode(configfile.Field(properties, "EntryPoints"), &entryPoints); err != nil {
		return "", err
	}
	export := path.Ext(handler)
	built := strings.TrimSuffix(handler, export)
	for _, entryPoint := range entryPoints {
		source := strings.TrimSuffix(path.Clean(entryPoint), path.Ext(entryPoint))
		if strings.HasSuffix("/"+source, "/"+built) {
			return source + export, nil
		}
	}
	return handler, nil
}

// addVariables adds those of a function's Environment. One that only AWS can resolve is left out, with a note.
func (t *template) addVariables(to map[string]string, environment *yaml.Node) {
	variables := configfile.Field(environment, "Variables")
	if variables == nil || isIntrinsic(variables) {
		var whole struct{ Variables map[string]string }
		if err := t.decode(environment, &whole); err != nil {
			t.Note(t.at(environment), "skipped Environment: %v", err)
		}
		maps.Copy(to, whole.Variables)
		return
	}
	for key, node := range configfile.Fields(variables) {
		var value *string
		delete(to, key.Value)
		if err := t.decode(node, &value); err != nil {
			t.Note(t.at(key), "skipped the variable %s, so the function gets your shell's: %v", key.Value, err)
		} else if value != nil {
			to[key.Value] = *value
		}
	}
}

func isIntrinsic(n *yaml.Node) bool {
	_, argument := intrinsic(n)
	return argument != nil
}
