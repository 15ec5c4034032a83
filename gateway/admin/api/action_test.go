package api

import (
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"

	"queues/gateway/admin/apitypes"
	"queues/gateway/internal/jsonapi"
)

func TestEditIsRefusedOnlyIfItOverwritesAChange(t *testing.T) {
	t.Parallel()
	type object = map[string]any
	stored := object{"name": "new", "tags": object{"team": "red", "cost": "7"}, "filter": object{"a": 1.0, "b": 2.0}}

	for _, c := range []struct {
		name         string
		edit         object
		was          object
		wantConflict string
	}{
		{name: "NoPrecondition", edit: object{"name": "mine"}},
		{name: "Unchanged", edit: object{"name": "mine"}, was: object{"name": "new"}},
		{name: "Changed", edit: object{"name": "mine"}, was: object{"name": "old"}, wantConflict: "name"},
		{name: "SetMeanwhile", edit: object{"name": "mine"}, was: object{}, wantConflict: "name"},
		{name: "RemovedMeanwhile", edit: object{"note": "mine"}, was: object{"note": "old"}, wantConflict: "note"},
		{name: "EmptyIsAbsent", edit: object{"note": "mine"}, was: object{"note": ""}},
		{name: "SameChange", edit: object{"name": "new"}, was: object{"name": "old"}},
		{name: "OtherField", edit: object{"tags": object{"cost": "8"}}, was: object{"name": "old", "tags": object{"team": "blue", "cost": "7"}}},
		{name: "MergedField", edit: object{"tags": object{"team": nil}}, was: object{"tags": object{"team": "blue"}}, wantConflict: "tags.team"},
		{name: "WholeDocument", edit: object{"filter": object{"a": 3.0}}, was: object{"filter": object{"a": 1.0}}, wantConflict: "filter"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			r := &request{consent: apitypes.Consent{Was: c.was}}
			err := r.requireUnchanged(c.edit, stored, "tags")

			conflict := ""
			if refusal, ok := errors.AsType[*jsonapi.Error](err); ok {
				conflict = refusal.Details.Field
			}
			if conflict != c.wantConflict || (err != nil) != (conflict != "") {
				t.Errorf("requireUnchanged(%v) with was %v = %v; want a conflict in %q", c.edit, c.was, err, c.wantConflict)
			}
		})
	}
}

func TestPreviewNamesOnlyTheReplacedValues(t *testing.T) {
	t.Parallel()
	type object = map[string]any
	r := &request{}
	edit := object{"dryRun": true, "tags": object{"team": "blue", "new": "1"}}
	if err := r.requireUnchanged(edit, object{"name": "n", "tags": object{"team": "red", "cost": "7"}}, "tags"); err != nil {
		t.Fatal(err)
	}

	if diff := cmp.Diff(object{"tags": object{"team": "red", "new": nil}}, r.replaced); diff != "" {
		t.Errorf("the replaced values differ (-want +got):\n%s", diff)
	}
}
