package project

import (
	"bytes"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"queues/compat/queuefile"
	"queues/engine/base/configfile"
)

type kind int

const (
	ownFile kind = iota
	script
	elasticMQConfiguration
	template
	serverlessService
	composeFile
	cloudAssembly
)

var (
	scriptMark = regexp.MustCompile(`(?m)^(aws|awslocal) `)
	hoconMark  = regexp.MustCompile(`(?m)^include classpath|^queues\s*[{=]`)
	// keyLine matches a top-level key of a file with a syntax error. Only "Resources" is distinctive enough to count
	// at any indentation.
	keyLine = regexp.MustCompile(`(?m)^(\w+)\s*:|(?:^|\{)\s*"?(Resources)"?\s*:`)

	composeName  = regexp.MustCompile(`^(docker-)?compose[.-]`)
	templateName = regexp.MustCompile(`^template\.|\.template\.json$`)
)

// kindOf detects a file's format from its name and content. document is the result of [queuefile.Load] for data.
func kindOf(path string, data []byte, document queuefile.Document) kind {
	ext := filepath.Ext(path)
	switch {
	case ext == ".sh" || ext == ".bash" || bytes.HasPrefix(data, []byte("#!")):
		return script
	case ext == ".conf" || ext == ".hocon" || hoconMark.Match(data):
		return elasticMQConfiguration
	}

	keys := topLevelKeys(data, document)
	switch {
	case slices.Contains(keys, "service") || slices.Contains(keys, "frameworkVersion") || filepath.Base(path) == "serverless.json":
		return serverlessService
	case slices.Contains(keys, "Resources") || slices.Contains(keys, "AWSTemplateFormatVersion"):
		return template
	case slices.Contains(keys, "services") || slices.Contains(keys, "include"):
		return composeFile
	case scriptMark.Match(data):
		return script
	}

	// Our own format may read any secret, so it must not hide under the name of another tool's file.
	name := strings.ToLower(filepath.Base(path))
	switch {
	case composeName.MatchString(name):
		return composeFile
	case strings.HasPrefix(name, "serverless."):
		return serverlessService
	case templateName.MatchString(name):
		return template
	}
	return ownFile
}

// topLevelKeys returns the top-level keys of a YAML or JSON file. It guesses them if the file has a syntax error, so
// that a broken template is reported instead of being left out.
func topLevelKeys(data []byte, document queuefile.Document) (keys []string) {
	if document.Root == nil {
		for _, match := range keyLine.FindAllSubmatch(data, -1) {
			keys = append(keys, string(match[1])+string(match[2]))
		}
		return keys
	}

	for key := range configfile.Fields(document.Root) {
		keys = append(keys, key.Value)
	}
	return keys
}

// checkFormat returns an error if a file's format is unsupported, or does not accept the given parameters.
func checkFormat(path string, data []byte, k kind, o Options) error {
	if k != ownFile && !bytes.HasPrefix(data, []byte("#!")) {
		// Ignore the contents, because a file may quote text that looks like an unsupported format.
		data = nil
	}

	err := checkSupported(path, data)
	takesParameters := k == template || k == cloudAssembly || k == serverlessService
	switch {
	case err != nil:
		return fmt.Errorf("%s: %w", path, err)
	case k == composeFile:
		return fmt.Errorf("%s: %s", path, runCompose)
	case k == script:
		return fmt.Errorf("%s: %s", path, runScript)
	case len(o.Parameters) > 0 && !takesParameters:
		return fmt.Errorf("%s: only templates and serverless.yml have parameters: set environment variables instead", path)
	}
	return nil
}
