package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"queues/engine/base/envtest"
)

// body is the text that every client sends. It has the characters that clients
// tend to corrupt.
const body = "one\r\ntwo\rthree\n\tfour \"five\" 'six' <&> &amp; ]]> %20+\\ / é 漢字 \u2028 🐙 end "

// command returns the command of a client's script, which runs in work and calls the servers n.
func (run *runner) command(ctx context.Context, c client, home, work string, n *nodes) *exec.Cmd {
	place := func(s string) string {
		return os.Expand(s, func(name string) string {
			switch name {
			case "scripts":
				return run.scripts
			case "home":
				return home
			}
			return os.Getenv(name)
		})
	}

	argv := make([]string, len(c.run))
	for i, s := range c.run {
		argv[i] = place(s)
	}

	cmd := newCommand(ctx, argv...)
	cmd.Dir = work
	cmd.Env = append(clientEnv(), "QUEUES_ENDPOINT="+n.url, "QUEUES_BODY="+body, "AWS_ENDPOINT_URL="+n.url,
		"QUEUES_TOKEN_ENDPOINT="+n.url+"/t/"+endpointToken, "PYTHONPYCACHEPREFIX="+filepath.Join(home, "pycache"))
	for _, s := range c.env {
		cmd.Env = append(cmd.Env, place(s))
	}
	if c.operator {
		cmd.Env = append(cmd.Env, "QUEUES_PROGRAM="+run.server, "QUEUES_SERVER="+n.servers[0].Addresses().Admin)
	}
	return cmd
}

// script runs the script of a client to its end, and returns its report, its
// other output and its exit error.
func (run *runner) script(ctx context.Context, c client, home, work string, n *nodes) (scriptReport, []string, error) {
	cmd := run.command(ctx, c, home, work, n)
	answers, err := cmd.StdinPipe()
	if err != nil {
		return scriptReport{}, nil, err
	}

	var errs bytes.Buffer
	out, stdout := io.Pipe()
	cmd.Stdout = stdout
	cmd.Stderr = &errs
	exited := make(chan error, 1)
	go func() {
		exited <- errors.Join(cmd.Run(), stdout.Close())
	}()

	said := parse(out, func() {
		if err := n.restart(); err != nil {
			say(answers, fmt.Sprintf("%q\n", err))
			return
		}
		say(answers, "restarted\n")
	})
	_ = out.Close() // parse gives up at a line that is too long, and the script must not block then

	err = <-exited
	if cause := context.Cause(ctx); cause != nil {
		err = cause
	}
	return said, append(lastLines(strings.Join(said.other, "\n"), 20), lastLines(errs.String(), 20)...), err
}

// clientEnv is the environment of a client: this program's, without anything
// that would redirect an AWS client or disable Python's bytecode cache.
func clientEnv() []string {
	env := slices.DeleteFunc(envtest.Environ(), func(variable string) bool {
		name, _, _ := strings.Cut(variable, "=")
		return strings.EqualFold(name, "http_proxy") || name == "PYTHONDONTWRITEBYTECODE"
	})
	return append(env, "AWS_ACCESS_KEY_ID=test", "AWS_SECRET_ACCESS_KEY=test", "AWS_REGION=us-east-1", "AWS_DEFAULT_REGION=us-east-1",
		"AWS_PAGER=", "LC_ALL=C.UTF-8")
}

// newCommand makes a command that ends, with all that it started, when the
// context does.
func newCommand(ctx context.Context, argv ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.WaitDelay = 5 * time.Second
	return cmd
}

// output runs a command in a directory and returns its output. An error includes
// the last lines.
func output(ctx context.Context, dir string, argv ...string) (string, error) {
	cmd := newCommand(ctx, argv...)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "DEBIAN_FRONTEND=noninteractive", "LC_ALL=C.UTF-8")

	out, err := cmd.CombinedOutput()
	if err != nil {
		if cause := context.Cause(ctx); cause != nil {
			err = cause
		}
		return string(out), fmt.Errorf("%s %s: %w: %s", filepath.Base(argv[0]), argv[1], err, strings.Join(lastLines(string(out), 3), " | "))
	}
	return string(out), nil
}

// lastLines returns at most n lines of the end of a text.
func lastLines(text string, n int) []string {
	text = strings.TrimSpace(text)
	if text == "" {
		return nil
	}
	lines := strings.Split(text, "\n")
	return lines[max(0, len(lines)-n):]
}

// missing reports whether a program is not on this machine.
func missing(program string) bool {
	_, err := exec.LookPath(program)
	return errors.Is(err, exec.ErrNotFound)
}
