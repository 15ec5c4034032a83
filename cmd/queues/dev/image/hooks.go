package image

import (
	"cmp"
	"context"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"queues/gateway/awsapi"
)

// HookOptions configure [Hooks].
type HookOptions struct {
	// Root is prepended to the hook directories. It is empty except in tests.
	Root string
	// Env is the environment of the hooks, as NAME=VALUE. The last value of a name wins.
	Env []string
	// Region is the default region of Floci's hooks, and of Python hooks, where boto3 fails without one.
	Region string
	// Output receives everything that hooks print. It must be safe for concurrent use.
	Output io.Writer
	Log    *slog.Logger
	// BeforeReady is called after the last init hook, before the READY stage counts as completed.
	BeforeReady func(context.Context)
}

// Hooks runs the init hooks of LocalStack and Floci, and tracks their states.
type Hooks struct {
	options HookOptions

	mu        sync.Mutex
	byStage   map[string][]*hook
	completed []string
	processes []*process
}

// NewHooks finds the hooks without running them.
func NewHooks(o HookOptions) *Hooks {
	h := &Hooks{options: o, byStage: map[string][]*hook{}}
	for _, stage := range awsapi.Stages {
		h.byStage[stage] = findHooks(o.Root, stage)
	}
	return h
}

// Run runs the hooks of one stage in order. A failed hook is logged and does not stop the others.
// If ctx ends, Run kills the current hook and leaves the stage incomplete.
func (h *Hooks) Run(ctx context.Context, stage string) {
	hooks := findHooks(h.options.Root, stage) // an earlier stage may have added hooks
	h.locked(func() { h.byStage[stage] = hooks })

	for _, script := range hooks {
		if ctx.Err() != nil {
			return
		}

		h.options.Log.Info("running an init hook", slog.String("hook", script.path))
		h.locked(func() { script.state = "RUNNING" })
		state := "SUCCESSFUL"
		if output, err := h.execute(ctx, script); err != nil {
			state = "ERROR"
			cause := cmp.Or(context.Cause(ctx), err)
			h.options.Log.Error("an init hook failed", slog.String("hook", script.path), slog.Any("error", cause), slog.String("output", output))
		}
		h.locked(func() { script.state = state })
	}

	if ctx.Err() != nil {
		return
	}
	if stage == awsapi.StageReady {
		h.options.BeforeReady(ctx)
	}
	h.locked(func() { h.completed = append(h.completed, stage) })
}

func (h *Hooks) execute(ctx context.Context, script *hook) (output string, err error) {
	args, err := script.command()
	if err != nil {
		return "", err
	}

	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	cmd.Env = h.options.Env
	switch {
	case strings.HasPrefix(script.path, filepath.Join(h.options.Root, "/etc/floci")): // Floci's image presets these variables
		cmd.Env = append([]string{"AWS_DEFAULT_REGION=" + h.options.Region, "AWS_ACCESS_KEY_ID=test", "AWS_SECRET_ACCESS_KEY=test"}, cmd.Env...)
	case isPython(script.path) && !hasAWSConfig():
		cmd.Env = append([]string{"AWS_DEFAULT_REGION=" + h.options.Region}, cmd.Env...)
	}

	p, err := startProcess(cmd, h.options.Output)
	if err != nil {
		return "", err
	}
	h.locked(func() { h.processes = append(h.processes, p) })
	defer context.AfterFunc(ctx, p.kill)()
	return p.wait()
}

// hasAWSConfig reports whether the AWS CLI has a configuration file, whose region
// AWS_DEFAULT_REGION would override.
func hasAWSConfig() bool {
	defaultPath := filepath.Join(os.Getenv("HOME"), ".aws", "config")
	path := cmp.Or(os.Getenv("AWS_CONFIG_FILE"), defaultPath)
	_, err := os.Stat(path)
	return err == nil
}

func (h *Hooks) locked(change func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	change()
}

// Status returns the current state of all hooks. It may be called during Run.
func (h *Hooks) Status() awsapi.InitStatus {
	h.mu.Lock()
	defer h.mu.Unlock()
	status := awsapi.InitStatus{Completed: slices.Clone(h.completed)}
	for _, stage := range awsapi.Stages {
		for _, script := range h.byStage[stage] {
			status.Scripts = append(status.Scripts, awsapi.Script{Stage: stage, Name: filepath.Base(script.path), State: cmp.Or(script.state, "UNKNOWN")})
		}
	}
	return status
}

// Close kills the background jobs that hooks have started. Call it after the last Run has returned.
func (h *Hooks) Close() {
	for _, p := range h.processes {
		p.kill()
	}
}
