package api

import (
	"errors"
	"net/http"
	"slices"
	"strings"

	"queues/compat/queuefile/reconcile"
	"queues/engine"
	"queues/gateway/internal/jsonapi"
)

// fileCaller returns the caller's identity, namespace and operator status, for operations on configuration
// files.
func (r *request) fileCaller() reconcile.Caller {
	return reconcile.Caller{Who: r.who, Home: r.space, Operator: r.operator}
}

func applyFile(r *request) (any, error) {
	var in reconcile.Request
	if err := r.decode(&in); err != nil {
		return nil, err
	}
	if in.Name == "" || len(in.Name) > 255 {
		return nil, jsonapi.Invalid("The name of the file must have 1 to 255 bytes.")
	}

	if err := r.acquire(r.api.fileSlot); err != nil {
		return nil, err
	}

	// The plan is audited even after an error, because a part of it may have been applied.
	plan, err := r.api.options.Files.Apply(r.ctx, r.fileCaller(), in)
	r.audit("%q: %s", in.Name, plan.Summary())
	if in.DryRun {
		r.markUnchanged()
	}

	if partly, ok := errors.AsType[*reconcile.PartlyAppliedError](err); ok {
		e := translate(fileError(partly.Err))
		if e.Status == http.StatusNotFound {
			e = jsonapi.Errorf(http.StatusConflict, "changed_meanwhile", "It was deleted meanwhile.")
		}
		return nil, errors.Join(jsonapi.Errorf(e.Status, e.Code, "%s: %s A part of the file may be applied. Apply it again for the rest.", partly.Subject, e.Message), err)
	}
	if err != nil {
		return nil, fileError(err)
	}

	return plan, nil
}

func exportFile(r *request) (any, error) {
	all, err := r.query.Flag("all")
	if err != nil {
		return nil, err
	}

	spaces := []engine.Namespace{r.space}
	if all {
		s, err := viewFor(r, 0)
		if err != nil {
			return nil, err
		}

		candidates, err := r.api.options.Files.TopicNamespaces(r.ctx, r.who)
		if err != nil {
			return nil, err
		}
		for space := range s.view.Namespaces() {
			candidates[space] = true
		}

		for space := range candidates {
			if space != r.space && r.api.engine.AuthorizeList(r.ctx, r.who, space) == nil {
				spaces = append(spaces, space)
			}
		}
		slices.SortFunc(spaces, func(a, b engine.Namespace) int { return strings.Compare(a.Account+a.Region, b.Account+b.Region) })
	}

	if err := r.acquire(r.api.fileSlot); err != nil {
		return nil, err
	}
	file, err := r.api.options.Files.Export(r.ctx, r.fileCaller(), spaces)
	return file, fileError(err)
}

// fileError converts a validation error in a configuration file to a 400 error, and returns other errors
// unchanged. The text is not capitalized, because it starts with the file name.
func fileError(err error) error {
	if e, ok := errors.AsType[*reconcile.InvalidError](err); ok {
		return jsonapi.Invalid("%s", e.Text)
	}
	return err
}
