// Package compose finds what a compose file gives to LocalStack or ElasticMQ: init scripts, a
// configuration, and containers that set up queues. It runs none of them.
//
// The format is at https://compose-spec.io. Of a Dockerfile it reads the image, the copied files
// and the command.
package compose

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"queues/compat/queuefile/importer/draft"
	"queues/engine/base/configfile"
)

// Where the images of LocalStack and ElasticMQ look for their files.
const (
	HooksFolder         = "/etc/localstack/init"
	OldHooksFolder      = "/docker-entrypoint-initaws.d"
	ElasticMQConfigFile = "/opt/elasticmq.conf"
)

// Container is all that a script sees.
type Container struct {
	// At is where it is declared.
	At     draft.Place
	Name   string
	Mounts []Mount
	// Variables are its environment. Nil stands for that of this process.
	Variables map[string]string
	// Dir is the working directory. Empty means that of each script.
	Dir string
	// Command is the program and its arguments. Nil runs the hooks among the mounts.
	Command []string
	// WithheldVariables and WithheldMounts have the variable names and mount targets that depend on
	// an input which the compose file may not read. The values describe that input. The keys may
	// contain secrets, so scripts must not be able to list them.
	WithheldVariables, WithheldMounts map[string]string
}

// Mount is a file or folder of the container.
type Mount struct {
	// Target is its absolute path in the container.
	Target string
	// Source is its path on this machine. If that is empty, Content is the file.
	Source, Content string
}

// MountOf returns the innermost mount that holds an absolute path, and the rest of the path.
func (c *Container) MountOf(name string) (found Mount, rest string, ok bool) {
	for _, m := range c.Mounts {
		below, holds := strings.CutPrefix(name+"/", strings.TrimSuffix(m.Target, "/")+"/")
		if holds && len(m.Target) >= len(found.Target) {
			found = m
			rest = path.Clean("./" + below)
			ok = true
		}
	}
	return found, rest, ok
}

// Project is what a compose file has for us.
type Project struct {
	// Containers are LocalStack, if it is there, and then those that set up queues.
	Containers []Container
	// Configuration is ElasticMQ's, and ConfigurationPath its place. Both are empty for none.
	Configuration     []byte
	ConfigurationPath string
}

var (
	// setsUp matches a command that makes queues or topics.
	setsUp        = regexp.MustCompile(`\b(create-queue|create-topic|Action=Create(Queue|Topic)|cloudformation\s+(deploy|create-stack))\b`)
	clientImage   = regexp.MustCompile(`aws-?cli|awslocal`)
	otherTool     = regexp.MustCompile(`\b(terraform|tflocal|opentofu|cdklocal|samlocal|pulumi|serverless deploy|sls deploy)\b`)
	elasticMQName = regexp.MustCompile(`elasticmq|alpine-sqs`)
	javaProperty  = regexp.MustCompile(`-D([\w.-]+)=(\S*)`)
)

// Read reads a compose file. It gives d the region of LocalStack.
func Read(d *draft.Draft, file string, data []byte) Project {
	r := &reader{Draft: d, file: file, root: d.ParseYAML(file, data)}
	if r.root == nil {
		return Project{}
	}
	r.dotEnv = d.ReadVariables(r.at(r.root).Beside(".env"))
	r.interpolateAll(r.root)
	if include := configfile.Field(r.root, "include"); include != nil {
		d.Note(r.at(include), "skipped include: name that file itself, or the output of \"docker compose config\"")
	}
	var p Project
	var setUps []Container
	hasServer := false
	for name, node := range configfile.Fields(configfile.Field(r.root, "services")) {
		s := r.service(name, node)
		isElasticMQ := elasticMQName.MatchString(s.image) || slices.ContainsFunc(s.Mounts, func(m Mount) bool { return m.Target == ElasticMQConfigFile })
		switch {
		case s.hasHooks() && p.Containers != nil:
			d.Note(s.At, "skipped %s: only the first service with init scripts is read", s.Name)
		case s.hasHooks():
			p.Containers = []Container{s.withCommand(nil)}
			setUps = append(setUps, r.extraCommands(s, node)...)
		case isElasticMQ:
			hasServer = true
			r.readConfiguration(s, &p)
		case r.isSetUp(s):
			setUps = append(setUps, s.Container)
		case strings.Contains(s.image, "localstack"):
			setUps = slices.Concat([]Container{s.withCommand(nil)}, setUps, r.extraCommands(s, node))
		case otherTool.MatchString(s.image + " " + strings.Join(s.Command, " ")):
			d.Note(s.At, "skipped %s, whose tool does not run here: point it at the running server", s.Name)
		}
	}
	p.Containers = append(p.Containers, setUps...)
	if p.Containers == nil && !hasServer {
		d.Fail(draft.Place{File: file}, "no service is LocalStack or ElasticMQ, or sets up queues with the AWS CLI")
	}
	for _, c := range p.Containers {
		d.Home.Region = cmp.Or(d.Home.Region, c.Variables["AWS_DEFAULT_REGION"], c.Variables["DEFAULT_REGION"], c.Variables["AWS_REGION"])
	}
	return p
}

func (s service) hasHooks() bool {
	return slices.ContainsFunc(s.Mounts, func(m Mount) bool {
		return m.Target == path.Dir(HooksFolder) || strings.HasPrefix(m.Target, HooksFolder) || strings.HasPrefix(m.Target, OldHooksFolder)
	})
}

func (s service) withCommand(command []string) Container {
	s.Command = command
	return s.Container
}

// isSetUp reports whether a service's command makes queues or topics, by itself or in a script.
func (r *reader) isSetUp(s service) bool {
	line := strings.Join(s.Command, " ")
	if setsUp.MatchString(line) || clientImage.MatchString(s.image) && line != "" {
		return true
	}
	isSeparator := func(c rune) bool { return strings.ContainsRune(" \t\n;&|'\"", c) }
	return slices.ContainsFunc(strings.FieldsFunc(line, isSeparator), func(word string) bool {
		if path.Ext(word) != ".sh" {
			return false
		}
		script, _ := r.contentOf(s, word)
		return setsUp.Match(script) || strings.Contains(string(script), "awslocal")
	})
}

// extraCommands returns what else runs inside LocalStack's container and makes queues.
func (r *reader) extraCommands(s service, node *yaml.Node) (all []Container) {
	commands := []*yaml.Node{configfile.Field(node, "healthcheck", "test")}
	for _, hook := range configfile.Items(configfile.Field(node, "post_start")) {
		commands = append(commands, configfile.Field(hook, "command"))
	}
	for i, n := range commands {
		command := wordsOf(n)
		if i == 0 {
			command = healthCommand(n)
		}
		extra := service{Container: s.withCommand(command)}
		if r.isSetUp(extra) {
			all = append(all, extra.Container)
		}
	}
	return all
}

func healthCommand(test *yaml.Node) []string {
	words := wordsOf(test)
	switch {
	case len(words) == 0:
		return nil
	case test.Kind == yaml.ScalarNode:
		return []string{"sh", "-c", test.Value}
	case words[0] == "CMD-SHELL":
		return []string{"sh", "-c", strings.Join(words[1:], " ")}
	}
	return words[1:]
}

// readConfiguration finds the file that an ElasticMQ service reads.
func (r *reader) readConfiguration(s service, p *Project) {
	names := []string{ElasticMQConfigFile, "/opt/custom/elasticmq.conf", "/opt/config/elasticmq.conf"}
	options := slices.Concat(s.Command, []string{s.Variables["JAVA_OPTS"], s.Variables["JAVA_TOOL_OPTIONS"]})
	for _, property := range javaProperty.FindAllStringSubmatch(strings.Join(options, " "), -1) {
		if property[1] == "config.file" {
			names = []string{property[2]}
		} else if !strings.HasPrefix(property[1], "logback") {
			r.Note(s.At, "skipped -D%s: write it into the configuration", property[1])
		}
	}
	for _, name := range names {
		data, source := r.contentOf(s, name)
		switch {
		case source == "":
			continue
		case p.ConfigurationPath != "":
			r.Note(s.At, "skipped %s: only the first ElasticMQ is read", s.Name)
		default:
			p.Configuration = data
			p.ConfigurationPath = source
			r.LookupEnv = func(name string) (string, bool) {
				value, isSet := s.Variables[name]
				return value, isSet
			}
		}
		return
	}
	r.Note(s.At, "%s has no configuration that can be read at %s, so it declares no queue", s.Name, names[0])
}
