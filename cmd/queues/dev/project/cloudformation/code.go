package cloudformation

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"queues/compat/queuefile"
	"queues/engine/base/configfile"
)

// outputProperties are the BuildProperties of esbuild that do not change what a handler does.
var outputProperties = []string{
	"Bundle", "EntryPoints", "External", "Format", "LegalComments", "LogLevel", "Metafile", "Minify", "OutExtension", "Packages", "Platform",
	"Sourcemap", "SourcesContent", "Target", "TreeShaking", "UseNpmCi",
}

// program returns the handler or command, directory and environment that run a function locally. It
// returns the zero value if the function has no handler, and an error if its code cannot run locally.
func (t *template) program(function *yaml.Node) (queuefile.Program, error) {
	if configfile.Text(function, "Properties", "PackageType") == "Image" {
		return queuefile.Program{}, errors.New("it is a container image")
	}
	if propertyOf(function, "InlineCode") != nil || propertyOf(function, "Code", "ZipFile") != nil {
		return queuefile.Program{}, errors.New("its code is inline")
	}

	var handler, runtime string
	if err := t.decode(propertyOf(function, "Handler"), &handler); err != nil {
		return queuefile.Program{}, err
	}
	if handler == "" {
		return queuefile.Program{}, nil
	}

	if err := t.decode(propertyOf(function, "Runtime"), &runtime); err != nil {
		return queuefile.Program{}, err
	}

	code := cmp.Or(propertyOf(function, "Code"), propertyOf(function, "CodeUri"))
	directory, err := t.codeDirectory(function, code)
	if err != nil {
		return queuefile.Program{}, err
	}

	p := queuefile.Program{Directory: directory}
	buildMethod := configfile.Text(function, "Metadata", "BuildMethod")
	switch {
	case buildMethod == "esbuild":
		p.Runtime = "esbuild"
		p.Handler, err = t.bundledHandler(handler, configfile.Field(function, "Metadata", "BuildProperties"))
		if err != nil {
			return queuefile.Program{}, err
		}
	case strings.HasPrefix(runtime, "nodejs"):
		p.Runtime = "node"
		p.Handler = handler
	case strings.HasPrefix(runtime, "python"):
		p.Runtime = "python"
		p.Handler = handler
	case t.assetPath(function, code) != "":
		return queuefile.Program{}, fmt.Errorf("its asset is built for Lambda's runtime %q", runtime)
	case runtime == "go1.x" || buildMethod == "go1.x":
		p.Command = []string{"go", "run", "."}
		if buildMethod == "" {
			t.Note(t.at(function), `the handler %q is replaced by "go run ." in %q, which must contain its source code`, handler, cmp.Or(directory, "."))
		}
	default:
		return queuefile.Program{}, fmt.Errorf("its runtime %q needs a command", runtime)
	}

	p.Environment = map[string]string{}
	t.addVariables(p.Environment, propertyOf(function, "Environment"))
	t.addLayers(&p, propertyOf(function, "Layers"), runtime)
	return p, nil
}

var errNotLocal = errors.New("its code is not in a local directory")

// localPath returns the path, relative to the template, that a property such as CodeUri names.
// It returns "" if location is nil.
func (t *template) localPath(resource, location *yaml.Node) (string, error) {
	if asset := t.assetPath(resource, location); asset != "" {
		return asset, nil
	}
	if isLiteral(location, yaml.MappingNode) { // an object in S3
		return "", errNotLocal
	}

	var name string
	if err := t.decode(location, &name); err != nil {
		return "", err
	}
	if strings.Contains(name, "://") {
		return "", errNotLocal
	}
	return name, nil
}

// codeDirectory returns the directory of a function or a layer, relative to the deployment's source.
func (t *template) codeDirectory(resource, location *yaml.Node) (string, error) {
	directory, err := t.localPath(resource, location)
	switch {
	case err != nil:
		return "", err
	case path.Ext(directory) == ".zip":
		return "", errNotLocal
	case directory == "" && t.path == t.sourcePath, filepath.IsAbs(directory):
		return directory, nil
	}
	return relativePath(filepath.Dir(t.sourcePath), t.at(resource).Beside(directory)), nil
}

// relativePath returns the path from one directory to another with slashes, or else an absolute path.
func relativePath(from, to string) string {
	// Abs fails only without a working directory, and then no relative path could have been read.
	from, _ = filepath.Abs(from)
	to, _ = filepath.Abs(to)
	if relative, err := filepath.Rel(from, to); err == nil {
		return filepath.ToSlash(relative)
	}
	return to
}

// bundledHandler converts a handler that names esbuild's output file to a handler that names the matching
// source file.
func (t *template) bundledHandler(handler string, properties *yaml.Node) (string, error) {
	for key := range configfile.Fields(properties) {
		if !slices.Contains(outputProperties, key.Value) {
			t.skipOn(errors.New("custom esbuild options are not supported"), key)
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

// addVariables copies the variables of a function's Environment property into to. It skips a variable that
// cannot be evaluated, with a warning.
func (t *template) addVariables(to map[string]string, environment *yaml.Node) {
	variables := configfile.Field(environment, "Variables")
	if variables == nil || isIntrinsic(variables) {
		var whole struct{ Variables map[string]string }
		t.usedInventedNames = nil
		if err := t.decode(environment, &whole); err != nil {
			t.Note(t.at(environment), "skipped Environment: %v", err)
		}
		for name, value := range whole.Variables {
			t.setVariable(to, environment, name, value)
		}
		return
	}

	for key, node := range configfile.Fields(variables) {
		var value *string
		t.usedInventedNames = nil
		if err := t.decode(node, &value); isInvalid(err) {
			t.skipOn(err, key)
		} else if err != nil {
			t.Note(t.at(key), "skipped the variable %s, so the function inherits it from your shell: %v", key.Value, err)
		} else if value != nil {
			t.setVariable(to, key, key.Value, *value)
		}
	}
}

// setVariable adds a variable whose value has just been evaluated to a function's environment. If that
// value has a name that we invented for a table or a bucket, the shell's variable takes precedence,
// because the user may have created the resource under another name.
func (t *template) setVariable(to map[string]string, at *yaml.Node, name, value string) {
	isInvented := slices.ContainsFunc(t.usedInventedNames, func(invented string) bool { return strings.Contains(value, invented) })
	if isInvented && !t.ReadsTablesAndBuckets {
		// On AWS, a bucket of that name would belong to somebody else.
		t.Note(t.at(at), "skipped the variable %s, so the function inherits it from your shell: only AWS knows the name of its bucket", name)
		return
	}

	if isInvented {
		if _, isSet := t.LookupEnv(name); isSet {
			t.Note(t.at(at), "the function inherits %s from your shell, instead of the generated value %q", name, value)
			return
		}
	}
	to[name] = t.localAddress(at, value)
}
