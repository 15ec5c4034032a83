package localstack

import (
	"cmp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/syntax"

	"queues/compat/queuefile/importer/draft"
	"queues/engine/configfile"
)

// ReadCompose finds the service of a compose file that mounts init scripts. It gives d
// that service's environment and region, and returns the paths of the scripts.
func ReadCompose(d *draft.Draft, path string, data []byte) (scripts []string) {
	host := newShell(d, path)
	defer host.recoverExpansion()
	var variables map[string]string
	for name, service := range configfile.Fields(configfile.Field(d.ParseYAML(path, data), "services")) {
		mounted := host.mounts(service)
		switch {
		case len(mounted) == 0:
		case scripts != nil:
			d.Note(host.at, "skipped %q: only the first service with init scripts is read", name.Value)
		default:
			scripts = mounted
			variables = host.environment(service)
		}
	}
	if scripts == nil {
		d.Fail(draft.Place{File: path}, "no service mounts scripts at /etc/localstack/init: name the script or the ElasticMQ configuration itself")
	}
	d.Home.Region = cmp.Or(variables["AWS_DEFAULT_REGION"], variables["DEFAULT_REGION"], variables["AWS_REGION"])
	d.LookupEnv = func(name string) (string, bool) {
		value, ok := variables[name]
		return value, ok
	}
	return scripts
}

func (s *shell) mounts(service *yaml.Node) (paths []string) {
	for _, volume := range configfile.Items(configfile.Field(service, "volumes")) {
		mount := cmp.Or(volume.Value, configfile.Text(volume, "source")+":"+configfile.Text(volume, "target"))
		for _, target := range []string{":/etc/localstack/init", ":/docker-entrypoint-initaws.d"} {
			if source, _, ok := strings.Cut(mount, target); ok {
				paths = append(paths, s.at.Beside(s.interpolate(volume, source)))
			}
		}
	}
	slices.Sort(paths)
	return paths
}

func (s *shell) environment(service *yaml.Node) map[string]string {
	if n := configfile.Field(service, "env_file"); n != nil {
		s.Note(draft.Place{File: s.at.File, Line: n.Line}, "skipped env_file: only environment is read")
	}
	variables := map[string]string{}
	given := configfile.Field(service, "environment")
	set := func(n *yaml.Node, name, value string, hasValue bool) {
		if hasValue {
			variables[name] = s.interpolate(n, value)
		} else if inherited, ok := s.LookupEnv(name); ok {
			variables[name] = inherited
		}
	}
	for name, value := range configfile.Fields(given) {
		set(name, name.Value, value.Value, value.Tag != "!!null")
	}
	for _, item := range configfile.Items(given) {
		name, value, ok := strings.Cut(item.Value, "=")
		set(item, name, value, ok)
	}
	return variables
}

// interpolate expands ${NAME:-default}, which compose borrows from the shell.
func (s *shell) interpolate(n *yaml.Node, value string) string {
	s.at.Line = n.Line
	if len(value) > maxScriptBytes {
		return unknown
	}
	value = strings.NewReplacer("$$", `\$`, `\`, `\\`, "`", "\\`").Replace(value)
	word, err := syntax.NewParser().Document(shallowReader{strings.NewReader(value)})
	if err != nil {
		return unknown
	}
	return s.expand(word, expand.Document)
}
