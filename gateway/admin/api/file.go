package api

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"queues/engine"
)

// Files applies and exports queues files.
type Files interface {
	Apply(context.Context, FileCaller, FileRequest) (FilePlan, error)
	Export(context.Context, FileCaller, []engine.Namespace) ([]byte, error)
	// Declared returns nil for a queue that no file names.
	Declared(context.Context, engine.Principal, *engine.Queue) (*Declared, error)
}

// FileCaller is who brings a file. Home is the namespace of queues that name none.
type FileCaller struct {
	Who      engine.Principal
	Home     engine.Namespace
	Operator bool
}

// FileRequest asks to apply a file.
type FileRequest struct {
	Name           string `json:"name"`
	Text           string `json:"text"`
	DryRun         bool   `json:"dry_run,omitempty"`
	Prune          bool   `json:"prune,omitempty"`
	DeleteMessages bool   `json:"delete_messages,omitempty"`
}

// FilePlan is what a file has changed, or would change.
type FilePlan struct {
	Changes []FileChange `json:"changes"`
	Notes   []string     `json:"notes,omitempty"`
}

// FileChange creates, updates or deletes one queue.
type FileChange struct {
	Action      string       `json:"action"`
	Queue       string       `json:"queue"`
	Differences []Difference `json:"differences,omitempty"`
	Messages    int64        `json:"messages,omitempty"`
}

// Difference is a setting on which server and file disagree. An absent value is empty.
type Difference struct {
	Setting string `json:"setting"`
	Server  string `json:"server"`
	File    string `json:"file"`
}

// Declared is what a file owns of a queue.
type Declared struct {
	Owner       string       `json:"owner"`
	Settings    []string     `json:"settings"`
	Differences []Difference `json:"differences"`
}

// Summary names the first changes for a log, without values.
func (p FilePlan) Summary() string {
	const most = 20
	var parts []string
	for _, c := range p.Changes[:min(len(p.Changes), most)] {
		part := c.Action + " " + c.Queue
		for _, d := range c.Differences {
			if c.Action == "update" {
				part += " " + d.Setting
			}
		}
		parts = append(parts, part)
	}
	if more := len(p.Changes) - most; more > 0 {
		parts = append(parts, fmt.Sprintf("and %d more", more))
	} else if parts == nil {
		return "none"
	}
	return strings.Join(parts, ", ")
}

// PartlyAppliedError is a failure after the first write.
type PartlyAppliedError struct {
	Queue string
	Err   error
}

func (e *PartlyAppliedError) Error() string { return e.Queue + ": " + e.Err.Error() }

// Unwrap returns the cause.
func (e *PartlyAppliedError) Unwrap() error { return e.Err }

// withFile runs work for one request at a time, since a parsed file takes much memory.
func (r *request) withFile(work func(FileCaller) error) error {
	select {
	case r.api.fileTurn <- struct{}{}:
		defer func() { <-r.api.fileTurn }()
		return work(FileCaller{r.who, r.space, r.operator})
	case <-r.ctx.Done():
		return r.ctx.Err()
	}
}

func (a *API) applyFile(r *request) (any, error) {
	var in FileRequest
	if err := r.decode(&in); err != nil {
		return nil, err
	}
	if in.Name == "" || len(in.Name) > 255 {
		return nil, invalid("The name of the file must have 1 to 255 bytes.")
	}
	var plan FilePlan
	err := r.withFile(func(c FileCaller) (err error) {
		plan, err = a.o.Files.Apply(r.ctx, c, in)
		return err
	})
	if r.audit("%q: %s", in.Name, plan.Summary()); in.DryRun {
		r.dryRun()
	}
	if partly, ok := errors.AsType[*PartlyAppliedError](err); ok {
		e := Translate(partly.Err)
		if e.Status == http.StatusNotFound {
			e = errorf(http.StatusConflict, "changed_meanwhile", "The queue was deleted meanwhile.")
		}
		err = errors.Join(errorf(e.Status, e.Code, "%s: %s A part of the file may be applied. Apply it again for the rest.", partly.Queue, e.Text), err)
	}
	return plan, err
}

func (a *API) exportFile(r *request) (any, error) {
	all, err := r.flag("all")
	if err != nil {
		return nil, err
	}
	spaces := []engine.Namespace{r.space}
	if all {
		s, err := r.scene(0)
		if err != nil {
			return nil, err
		}
		for space := range s.view.Namespaces() {
			if space != r.space && a.engine.MayList(r.ctx, r.who, space) == nil {
				spaces = append(spaces, space)
			}
		}
		slices.SortFunc(spaces, func(a, b engine.Namespace) int { return strings.Compare(a.Account+a.Region, b.Account+b.Region) })
	}
	var text []byte
	err = r.withFile(func(c FileCaller) (err error) {
		text, err = a.o.Files.Export(r.ctx, c, spaces)
		return err
	})
	return map[string]string{"text": string(text)}, err
}

// fileNotice tells operators that this node's file is not applied.
func (r *request) fileNotice() *Notice {
	if r.api.o.FileTrouble == nil || !r.operator {
		return nil
	}
	err := r.api.o.FileTrouble()
	if err == nil {
		return nil
	}
	first, _, more := strings.Cut(err.Error(), "\n")
	if more {
		first += " (the log has more)"
	}
	return &Notice{Code: "queues_file", Text: "The queues file is not applied. " + first}
}
