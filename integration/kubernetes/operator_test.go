//go:build external && linux

package kubernetes

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v4"

	"queues/engine/base/polltest"
)

// waitTimeout bounds each command and each wait, allowing for a busy machine.
const waitTimeout = 10 * time.Minute

var (
	codeBlock = regexp.MustCompile("(?ms)^```(sh|yaml)\n(.*?)^```")
	fileName  = regexp.MustCompile(`^# ([\w./]+)`)
	// alarming matches the lines of the server's log that an operator would have to look into.
	alarming = regexp.MustCompile(`(?m)^.*level=(WARN|ERROR).*$`)
)

// operator works in one directory, with a shell.
type operator struct {
	t      *testing.T
	folder string
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newOperator(t *testing.T) operator {
	t.Setenv("PATH", os.Getenv("DIST")+":"+os.Getenv("PATH"))
	t.Setenv("CHART", filepath.Join(os.Getenv("DIST"), "queues-chart.tgz"))
	return operator{t, t.TempDir()}
}

func (o operator) command(script string) *exec.Cmd {
	ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
	o.t.Cleanup(cancel)
	cmd := exec.CommandContext(ctx, "bash", "-euo", "pipefail", "-c", script)
	cmd.Dir = o.folder
	cmd.WaitDelay = time.Second
	return cmd
}

// run returns a script's output, and ends the test if it fails.
func (o operator) run(script string) string {
	o.t.Helper()
	out, err := o.command(script).CombinedOutput()
	if err != nil {
		state, _ := o.command(`kubectl get pods -A; kubectl events -A; kubectl -n queues logs -l app.kubernetes.io/name --tail 40`).CombinedOutput()
		o.t.Fatalf("%s\n%v\n%s\n%s", script, err, out, state)
	}
	return strings.TrimSpace(string(out))
}

// await runs a script until it succeeds.
func (o operator) await(script string) {
	o.t.Helper()
	polltest.Within(o.t, waitTimeout/2, script, func() bool { return o.command(script).Run() == nil })
}

// follow saves the files of a section of a page, and runs its commands.
func (o operator) follow(page, heading string) {
	o.t.Helper()
	o.t.Log(heading)

	source, err := os.ReadFile("../../cmd/queues/docs/" + page)
	check(o.t, err)
	_, section, _ := strings.Cut(string(source), "\n## "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n## ")
	blocks := codeBlock.FindAllStringSubmatch(section, -1)
	if len(blocks) == 0 {
		o.t.Fatalf("%s has no code under %q", page, heading)
	}

	for _, block := range blocks {
		language := block[1]
		text := block[2]
		if language == "sh" {
			o.run(text)
			continue
		}
		o.save(fileName.FindStringSubmatch(text)[1], []byte(text))
	}
}

// save writes a YAML file, or adds to the one that is there.
func (o operator) save(name string, text []byte) {
	o.t.Helper()
	path := filepath.Join(o.folder, name)
	if old, err := os.ReadFile(path); err == nil {
		var whole, addition yaml.Node
		check(o.t, yaml.Unmarshal(old, &whole))
		check(o.t, yaml.Unmarshal(text, &addition))
		merge(whole.Content[0], addition.Content[0])
		text, err = yaml.Marshal(&whole)
		check(o.t, err)
	}

	check(o.t, os.MkdirAll(filepath.Dir(path), 0o755))
	check(o.t, os.WriteFile(path, text, 0o644))
}

// merge extends mappings and lists, and replaces scalars.
func merge(whole, addition *yaml.Node) {
	switch whole.Kind {
	case yaml.MappingNode:
		values := map[string]*yaml.Node{}
		for pair := range slices.Chunk(whole.Content, 2) {
			values[pair[0].Value] = pair[1]
		}
		for pair := range slices.Chunk(addition.Content, 2) {
			if value, ok := values[pair[0].Value]; ok {
				merge(value, pair[1])
			} else {
				whole.Content = append(whole.Content, pair...)
			}
		}
	case yaml.SequenceNode:
		whole.Content = append(whole.Content, addition.Content...)
	default:
		*whole = *addition
	}
}

// wantNoWarning checks all that the server's pods have logged, and that none has restarted.
func (o operator) wantNoWarning() {
	o.t.Helper()
	log := o.run(`kubectl -n queues logs -l app.kubernetes.io/name=queues --tail -1`)
	if !strings.Contains(log, "level=INFO") {
		o.t.Errorf("kubectl logs printed %q, want a line with level=INFO", log)
	}
	for _, line := range alarming.FindAllString(log, -1) {
		o.t.Errorf("the server logged %q, want no warning or error", line)
	}

	restarts := o.run(`kubectl -n queues get pods -o 'jsonpath={..restartCount}'`)
	if strings.Trim(restarts, "0 ") != "" {
		o.t.Errorf("the pods' restart counts are %q, want all zero", restarts)
	}
}
