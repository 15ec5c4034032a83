package cloudformation

import (
	"cmp"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"queues/cmd/queues/dev/project/draft"
	"queues/compat/queuefile"
	"queues/engine/base/configfile"
)

// addLayers puts a function's local layers on the module search path of its runtime. The paths are
// relative to the function's directory, which is its working directory.
func (t *template) addLayers(p *queuefile.Program, layers *yaml.Node, runtime string) {
	var arns []string
	if err := t.decode(layers, &arns); err != nil {
		t.skipOn(err, build(layers, "Layers"))
		return
	}

	variable := "NODE_PATH"
	if p.Runtime == "python" {
		variable = "PYTHONPATH"
	}

	var paths []string
	for _, name := range slices.Backward(arns) { // a later layer overwrites the files of an earlier layer
		layer := t.layers[name]
		directory := layerDirectory(layer, p.Directory)
		if directory == "" || p.Handler == "" {
			t.Note(t.at(layers), "skipped the layer %s: install its packages in the project", name)
			continue
		}
		for _, modules := range moduleDirectories(layer.node, runtime) {
			paths = append(paths, path.Join(directory, modules))
		}
	}
	if paths == nil {
		return
	}

	if configured := p.Environment[variable]; configured != "" {
		paths = append(paths, configured)
	}
	p.Environment[variable] = strings.Join(paths, string(filepath.ListSeparator))
}

// layerDirectory returns the path from a function's directory to a layer, or "" if the layer is not local.
func layerDirectory(layer stackNode, functionDirectory string) string {
	if layer.node == nil {
		return ""
	}
	t := layer.stack
	directory, err := t.codeDirectory(layer.node, cmp.Or(propertyOf(layer.node, "Content"), propertyOf(layer.node, "ContentUri")))
	if err != nil {
		return ""
	}
	source := draft.Place{File: t.sourcePath}
	return relativePath(source.Beside(functionDirectory), source.Beside(directory))
}

// moduleDirectories returns the directories of a layer in which a Lambda runtime looks for modules.
func moduleDirectories(layer *yaml.Node, runtime string) []string {
	// "sam build" would move the layer's sources into the directory python or nodejs.
	isSource := configfile.Field(layer, "Metadata", "BuildMethod") != nil
	isPython := strings.HasPrefix(runtime, "python")
	switch {
	case isPython && isSource:
		return []string{".", "python"}
	case isPython:
		return []string{"python", "python/lib/" + runtime + "/site-packages"}
	case isSource:
		return []string{"node_modules", "nodejs/node_modules"}
	}
	return []string{"nodejs/node_modules"}
}
