package awsapi

import (
	"fmt"
	"slices"
	"strings"

	"queues/protocol"
)

// The stages in which LocalStack runs init scripts.
const (
	StageBoot     = "BOOT"
	StageStart    = "START"
	StageReady    = "READY"
	StageShutdown = "SHUTDOWN"
)

var (
	// StartupStages are the stages that precede readiness, in order.
	StartupStages = []string{StageBoot, StageStart, StageReady}
	// Stages are all stages, in order.
	Stages = []string{StageBoot, StageStart, StageReady, StageShutdown}
)

// Script is the state of an init script.
type Script struct {
	// Stage is one of [Stages], and Name is the name of the file.
	Stage string
	Name  string
	// State is UNKNOWN before the script starts, then RUNNING, and finally SUCCESSFUL or ERROR.
	State string
}

// InitStatus is the progress of the init scripts.
type InitStatus struct {
	// Completed lists the stages whose scripts have all exited.
	Completed []string
	Scripts   []Script
}

// IsCompleted reports whether all scripts of a stage have exited.
func (s InitStatus) IsCompleted(stage string) bool { return slices.Contains(s.Completed, stage) }

// localStackJSON returns the body of /_localstack/init.
func (s InitStatus) localStackJSON() string {
	var completed []string
	for _, stage := range Stages {
		completed = append(completed, fmt.Sprintf(`"%s": %t`, stage, s.IsCompleted(stage)))
	}
	return `{"completed": {` + strings.Join(completed, ", ") + `}, "scripts": [` + s.scriptsJSON(Stages...) + `]}`
}

// stageJSON returns the body of /_localstack/init/STAGE.
func (s InitStatus) stageJSON(stage string) string {
	return fmt.Sprintf(`{"completed": %t, "scripts": [%s]}`, s.IsCompleted(stage), s.scriptsJSON(stage))
}

func (s InitStatus) scriptsJSON(stages ...string) string {
	var entries []string
	for _, script := range s.Scripts {
		if !slices.Contains(stages, script.Stage) {
			continue
		}
		entry := fmt.Sprintf(`{"stage": "%s", "name": %s, "state": "%s"}`, script.Stage, protocol.AppendJSONString(nil, script.Name), script.State)
		entries = append(entries, entry)
	}
	return strings.Join(entries, ", ")
}

// flociJSON returns the body of /_floci/init, which uses lower case and no spaces.
func (s InitStatus) flociJSON() string {
	var completed, scripts []string
	for _, stage := range Stages {
		var entries []string
		for _, script := range s.Scripts {
			if script.Stage == stage {
				entries = append(entries, fmt.Sprintf(`{"script":%s,"state":"%s"}`, protocol.AppendJSONString(nil, script.Name), strings.ToLower(script.State)))
			}
		}
		completed = append(completed, fmt.Sprintf(`"%s":%t`, strings.ToLower(stage), s.IsCompleted(stage)))
		scripts = append(scripts, fmt.Sprintf(`"%s":[%s]`, strings.ToLower(stage), strings.Join(entries, ",")))
	}
	return `{"completed":{` + strings.Join(completed, ",") + `},"scripts":{` + strings.Join(scripts, ",") + `}}`
}
