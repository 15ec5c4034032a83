package compose

import (
	"cmp"
	"encoding/json"
	"maps"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"queues/compat/queuefile/importer/draft"
	"queues/engine/base/configfile"
)

type reader struct {
	*draft.Draft
	file string
	root *yaml.Node
	// dotEnv has the variables of the project's .env.
	dotEnv map[string]string
}

func (r *reader) at(n *yaml.Node) draft.Place { return draft.Place{File: r.file, Line: n.Line} }

// service is a container with the name of its image.
type service struct {
	Container
	image               string
	entrypoint, command []string
}

func (r *reader) service(name, n *yaml.Node) service {
	s := service{image: configfile.Text(n, "image")}
	s.Container = Container{At: r.at(name), Name: name.Value, Dir: "/", Variables: map[string]string{}}
	if extends := configfile.Field(n, "extends"); extends != nil {
		r.Note(r.at(extends), "skipped extends: name the output of \"docker compose config\" to have it")
	}
	r.readDockerfile(&s, configfile.Field(n, "build"))
	s.Dir = path.Join("/", cmp.Or(configfile.Text(n, "working_dir"), s.Dir))
	if strings.Contains(s.image, "amazon/aws-cli") || strings.Contains(s.image, "aws-cli/aws-cli") {
		s.entrypoint = firstGiven(s.entrypoint, []string{"aws"})
		s.Dir = cmp.Or(strings.TrimSuffix(s.Dir, "/"), "/aws")
	}
	if entrypoint := configfile.Field(n, "entrypoint"); entrypoint != nil {
		s.entrypoint = slices.DeleteFunc(wordsOf(entrypoint), isEmpty) // [""] is Docker's way to say none
		s.command = nil
	}
	s.Command = slices.Concat(s.entrypoint, firstGiven(wordsOf(configfile.Field(n, "command")), s.command))
	r.addVolumes(&s, n)
	r.addConfigs(&s, n)
	r.addVariables(&s, n)
	return s
}

func isEmpty(word string) bool { return word == "" }

func firstGiven(words, fallback []string) []string {
	if words == nil {
		return fallback
	}
	return words
}

// shortVolume matches SOURCE:TARGET[:MODE]. The source may begin with a drive.
var shortVolume = regexp.MustCompile(`^(.[^:]*|[A-Za-z]:[^:]+):(/[^:]*)(:.*)?$`)

func (r *reader) addVolumes(s *service, n *yaml.Node) {
	for _, volume := range configfile.Items(configfile.Field(n, "volumes")) {
		source := configfile.Text(volume, "source")
		target := configfile.Text(volume, "target")
		if parts := shortVolume.FindStringSubmatch(volume.Value); parts != nil {
			source = parts[1]
			target = parts[2]
		}
		isNamedVolume := !strings.ContainsAny(source, `/\`) && !strings.HasPrefix(source, ".") && configfile.Text(volume, "type") != "bind"
		if !isNamedVolume {
			s.Mounts = append(s.Mounts, Mount{Target: path.Join("/", target), Source: s.At.Beside(source)})
		}
	}
}

func (r *reader) addConfigs(s *service, n *yaml.Node) {
	for _, config := range configfile.Items(configfile.Field(n, "configs")) {
		name := cmp.Or(config.Value, configfile.Text(config, "source"))
		m := Mount{Target: path.Join("/", cmp.Or(configfile.Text(config, "target"), name)), Content: configfile.Text(r.root, "configs", name, "content")}
		if file := configfile.Text(r.root, "configs", name, "file"); file != "" {
			m.Source = s.At.Beside(file)
		}
		s.Mounts = append(s.Mounts, m)
	}
}

func (r *reader) addVariables(s *service, n *yaml.Node) {
	files := configfile.Field(n, "env_file")
	for _, file := range append(configfile.Items(files), files) {
		if name := cmp.Or(configfile.Text(file), configfile.Text(file, "path")); name != "" {
			maps.Copy(s.Variables, r.ReadVariables(s.At.Beside(name)))
		}
	}
	set := func(name, value string, hasValue bool) {
		if !hasValue {
			value, hasValue = r.lookup(name)
		}
		if hasValue {
			s.Variables[name] = value
		}
	}
	given := configfile.Field(n, "environment")
	for name, value := range configfile.Fields(given) {
		set(name.Value, value.Value, value.Tag != "!!null")
	}
	for _, item := range configfile.Items(given) {
		set(strings.Cut(item.Value, "="))
	}
}

// readDockerfile takes what the last stage of a service's own image has. Its ARG and ENV are not read.
func (r *reader) readDockerfile(s *service, build *yaml.Node) {
	if build == nil {
		return
	}
	context := s.At.Beside(cmp.Or(build.Value, configfile.Text(build, "context"), "."))
	data, _ := r.ReadFile(filepath.Join(context, cmp.Or(configfile.Text(build, "dockerfile"), "Dockerfile"))) // it may be anywhere, such as in a git repository
	text := cmp.Or(configfile.Text(build, "dockerfile_inline"), string(data))
	for line := range strings.Lines(strings.NewReplacer("\\\r\n", " ", "\\\n", " ").Replace(text)) {
		instruction, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
		var words, command []string
		if json.Unmarshal([]byte(rest), &words) == nil {
			command = words
		} else {
			words = slices.DeleteFunc(strings.Fields(rest), func(word string) bool {
				return strings.HasPrefix(word, "--ch") || strings.HasPrefix(word, "--platform")
			})
			command = []string{"sh", "-c", rest}
		}
		if len(words) == 0 || !r.Spend(s.At, len(line)) {
			continue
		}
		switch strings.ToUpper(instruction) {
		case "FROM":
			s.image = words[0]
			s.Mounts = nil
		case "WORKDIR":
			s.Dir = s.abs(words[0])
		case "ENTRYPOINT":
			s.entrypoint = command
		case "CMD":
			s.command = command
		case "COPY", "ADD":
			s.addCopies(context, words[:len(words)-1], words[len(words)-1])
		}
	}
}

func (s *service) addCopies(context string, sources []string, target string) {
	for _, source := range sources {
		if strings.HasPrefix(source, "--") { // from another stage
			return
		}
		m := Mount{Target: s.abs(target), Source: filepath.Join(context, source)}
		intoFolder := strings.HasSuffix(target, "/") || path.Ext(target) != path.Ext(source) || target == "."
		switch {
		case strings.Contains(source, "*"):
			m.Source = filepath.Dir(m.Source)
		case intoFolder && !draft.IsFolder(m.Source):
			m.Target = path.Join(m.Target, path.Base(source))
		}
		s.Mounts = append(s.Mounts, m)
	}
}

func (s *service) abs(name string) string {
	if path.IsAbs(name) {
		return path.Clean(name)
	}
	return path.Join(s.Dir, name)
}

// contentOf returns a file of the container, and where it comes from. That is empty if there is none.
func (r *reader) contentOf(s service, name string) (data []byte, source string) {
	m, rest, isMounted := s.MountOf(s.abs(name))
	switch {
	case !isMounted:
		return nil, ""
	case m.Source == "":
		return []byte(m.Content), r.file + "#" + path.Base(m.Target)
	}
	source = filepath.Join(m.Source, rest)
	data, err := r.ReadFile(source)
	if err != nil || !r.Spend(s.At, len(data)) {
		return nil, ""
	}
	return data, source
}

var (
	wordPart   = `'[^']*'|"(?:\\.|[^"\\])*"|\\.`
	wordForm   = regexp.MustCompile(`(?s)(?:` + wordPart + `|[^\s'"\\])+`)
	quotedForm = regexp.MustCompile(`(?s)` + wordPart)
	escapeForm = regexp.MustCompile(`(?s)\\(.)`)
)

// wordsOf returns a command that is a list, or a text which is split at spaces outside quotes.
func wordsOf(n *yaml.Node) (words []string) {
	for _, item := range configfile.Items(n) {
		words = append(words, item.Value)
	}
	unquote := func(part string) string {
		switch part[0] {
		case '\'':
			return part[1 : len(part)-1]
		case '"':
			return escapeForm.ReplaceAllString(part[1:len(part)-1], "$1")
		}
		return part[1:]
	}
	for _, word := range wordForm.FindAllString(configfile.Text(n), -1) {
		words = append(words, quotedForm.ReplaceAllStringFunc(word, unquote))
	}
	return words
}
