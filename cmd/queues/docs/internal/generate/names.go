package main

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"queues/cmd/queues/cli"
	"queues/compat/queuefile"
	"queues/engine/auth/keyring"
	"queues/engine/monitor/alarm"
	"queues/gateway/admin/metrics"
)

const namesFile = "stable-names.txt"

const namesHeader = `# The names that stay compatible within 1.x, apart from those that AWS defines. See stability.md.
# "make generate" adds names, but never removes one. Deleting a released name breaks users.
`

// repository is relative to the docs package, where go generate runs this program.
var repository = os.DirFS("../../..")

var codeSpan = regexp.MustCompile("`([^`]+)`")

// nameSet holds lines of the names file. Each line is a kind of name, followed by the name.
type nameSet map[string]bool

// add adds a line for each name.
func (s nameSet) add(prefix string, names ...string) {
	for _, name := range names {
		s[prefix+" "+name] = true
	}
}

// stableNames returns the names that the stability page promises, as the code now defines them.
func stableNames() (nameSet, error) {
	exempt, err := readExemptions()
	if err != nil {
		return nil, err
	}

	program, err := cli.Model()
	if err != nil {
		return nil, err
	}

	s := nameSet{}
	s.addCommand(program, exempt)
	s.addMetrics(exempt)
	s.addConfigKeys("", queuefile.Keys())
	s.add("variable", keyring.Variables()...)
	s.add("alarm-metric", alarm.Metrics...)

	for _, add := range []func() error{s.addAPIs, s.addChartValues, s.addJSONFields, s.addGoPackages, s.addExcerpts} {
		if err := add(); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// updateNames writes names to file. If the file has a name that is gone, it fails and leaves the file unchanged.
func updateNames(file string, names nameSet) error {
	old, err := os.ReadFile(file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := names.checkKeeps(string(old)); err != nil {
		return err
	}
	return os.WriteFile(file, []byte(names.String()), 0o644)
}

// checkKeeps returns an error unless s has every name in the text of a names file.
func (s nameSet) checkKeeps(text string) error {
	var gone []string
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if line != "" && !strings.HasPrefix(line, "#") && !s[line] {
			gone = append(gone, line)
		}
	}

	if len(gone) > 0 {
		return fmt.Errorf("these stable names are gone; restore them, or delete them from %s if they were never released:\n%s",
			namesFile, strings.Join(gone, "\n"))
	}
	return nil
}

// String returns the text of the names file.
func (s nameSet) String() string {
	return namesHeader + strings.Join(slices.Sorted(maps.Keys(s)), "\n") + "\n"
}

// exemptions are patterns for the commands and metrics that may change.
type exemptions []string

// readExemptions takes the patterns from the stability page, so that the page and the names cannot disagree.
func readExemptions() (exemptions, error) {
	page, err := os.ReadFile("reference/stability.md")
	if err != nil {
		return nil, err
	}
	return captures(codeSpan, sections(string(page))["What may change"]), nil
}

func (e exemptions) cover(name string) bool {
	return slices.ContainsFunc(e, func(pattern string) bool {
		matches, _ := path.Match(pattern, name) // a code span that is not a pattern exempts nothing
		return matches
	})
}

// sections returns the text below each subheading of a Markdown page.
func sections(page string) map[string]string {
	texts := map[string]string{}
	for _, section := range strings.Split(page, "\n##")[1:] {
		heading, text, _ := strings.Cut(section, "\n")
		texts[strings.TrimLeft(heading, "# ")] = text
	}
	return texts
}

// captures returns the first group of each match.
func captures(pattern *regexp.Regexp, text string) (found []string) {
	for _, match := range pattern.FindAllStringSubmatch(text, -1) {
		found = append(found, match[1])
	}
	return found
}

func (s nameSet) addCommand(command *kong.Node, exempt exemptions) {
	if command.Hidden || exempt.cover(command.FullPath()) {
		return
	}
	s.add("command", command.FullPath())

	prefix := "command " + command.FullPath()
	for _, flag := range visibleFlags(command) {
		s.add(prefix, "--"+flag.Name)
		s.add("variable", flag.Envs...)
		if flag.Short != 0 {
			s.add(prefix, "-"+string(flag.Short))
		}
		if flag.Tag.Negatable != "" {
			s.add(prefix, "--no-"+flag.Name)
		}
		s.add(prefix+" --"+flag.Name, strings.Fields(strings.ReplaceAll(flag.Enum, ",", " "))...)
	}

	for _, child := range command.Children {
		s.addCommand(child, exempt)
	}
}

func (s nameSet) addMetrics(exempt exemptions) {
	for _, group := range metrics.Groups {
		for _, metric := range group.Metrics {
			if !exempt.cover(metric.Name) {
				s.add("metric "+metric.Name, metric.Type)
				s.add("metric "+metric.Name+" label", slices.Concat(group.Labels, metric.Labels)...)
			}
		}
	}
}

func (s nameSet) addConfigKeys(prefix string, keys []queuefile.Key) {
	for _, key := range keys {
		s.add("config", prefix+key.Name)
		if prefix != "namespaces." { // a namespace repeats the top-level keys
			s.addConfigKeys(prefix+key.Name+".", key.Keys)
		}
	}
}
