package cloudformation

import (
	"errors"
	"io/fs"
	"maps"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/pelletier/go-toml/v2"
	"go.yaml.in/yaml/v4"

	"queues/cmd/queues/dev/project/draft"
)

// maxSAMConfigBytes bounds the work of the parsers, which do not spend from the draft's budget.
const maxSAMConfigBytes = 256 << 10

// samConfig holds what "sam deploy" takes from the default environment of its configuration file.
//
// https://docs.aws.amazon.com/serverless-application-model/latest/developerguide/serverless-sam-cli-config.html
type samConfig struct {
	stackName  string
	parameters map[string]string
}

// parameterOverride matches Name=Value and ParameterKey=Name,ParameterValue=Value. Both parts may be quoted.
var parameterOverride = regexp.MustCompile(`(?:ParameterKey=)?"?(\w+)"?(?:,ParameterValue)?=(?:"((?:\\.|[^"\\])*)"|'([^']*)'|((?:\\.|\S)*))`)

// readSAMConfig reads the configuration file beside a template that has SAM's default name.
func (d *deployment) readSAMConfig(templatePath string) samConfig {
	if d.ReadFile == nil || !strings.HasPrefix(filepath.Base(templatePath), "template.") {
		return samConfig{}
	}

	for _, name := range []string{"samconfig.toml", "samconfig.yaml", "samconfig.yml"} {
		at := draft.Place{File: filepath.Join(filepath.Dir(templatePath), name)}
		data, err := d.ReadFile(at.File)
		if err == nil {
			return d.parseSAMConfig(at, data)
		}
		if !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, draft.ErrWithheld) {
			d.Fail(at, "%v", err)
		}
	}
	return samConfig{}
}

func (d *deployment) parseSAMConfig(at draft.Place, data []byte) samConfig {
	if len(data) > maxSAMConfigBytes {
		d.Fail(at, "the file is larger than %d KiB", maxSAMConfigBytes>>10)
		return samConfig{}
	}

	type command struct{ Parameters map[string]any }
	var file struct {
		Default struct {
			Global command
			Deploy command
		}
	}
	unmarshal := yaml.Unmarshal
	if filepath.Ext(at.File) == ".toml" {
		unmarshal = toml.Unmarshal
	}
	if err := unmarshal(data, &file); err != nil {
		d.Fail(at, "%v", err)
	}

	options := map[string]any{}
	maps.Copy(options, file.Default.Global.Parameters)
	maps.Copy(options, file.Default.Deploy.Parameters)

	config := samConfig{parameters: map[string]string{}}
	config.stackName, _ = options["stack_name"].(string)
	if overrides := options["parameter_overrides"]; overrides != nil && !config.addOverrides(overrides) {
		d.Note(at, "skipped the parameter_overrides that do not have the form NAME=VALUE: pass them with --parameter")
	}
	return config
}

// addOverrides adds a string of overrides or a list of such strings, and reports whether it understood all of them.
func (c samConfig) addOverrides(overrides any) bool {
	switch overrides := overrides.(type) {
	case string:
		unescape := strings.NewReplacer(`\"`, `"`, `\ `, " ")
		for _, match := range parameterOverride.FindAllStringSubmatch(overrides, -1) {
			c.parameters[match[1]] = unescape.Replace(match[2] + match[3] + match[4])
		}
		return strings.TrimSpace(parameterOverride.ReplaceAllString(overrides, "")) == ""
	case []any:
		understood := true
		for _, item := range overrides {
			understood = c.addOverrides(item) && understood
		}
		return understood
	}
	return false
}
