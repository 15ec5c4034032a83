package rest

import (
	"maps"
	"net/http"

	"queues/compat"
	"queues/engine"
	"queues/gateway/internal/jsonapi"
)

type tagsObject struct {
	Tags map[string]string `json:"tags,omitzero"`
}

func checkTags(tags map[string]string) error {
	if len(tags) > compat.MaxTags {
		return jsonapi.Errorf(http.StatusBadRequest, "too_many_tags", "A queue has %d tags at most.", compat.MaxTags)
	}
	if err := compat.CheckTags(tags); err != nil {
		return jsonapi.Invalid("%s", err.Message)
	}
	return nil
}

func (*API) tagQueue(r *request) (any, error) {
	var in tagsObject
	if err := r.decode(&in); err != nil {
		return nil, err
	}
	if len(in.Tags) == 0 {
		return nil, jsonapi.Invalid("tags must have at least one tag.")
	}
	if err := checkTags(in.Tags); err != nil {
		return nil, err
	}
	return r.changeTags(engine.Access{Who: r.who, Action: engine.ActionTag, Tags: in.Tags})
}

func (*API) untagQueue(r *request) (any, error) {
	if !r.query.Has("key") {
		return nil, jsonapi.Invalid("Name each tag to remove with ?key=.")
	}
	return r.changeTags(engine.Access{Who: r.who, Action: engine.ActionUntag, TagKeys: r.query.Values["key"]})
}

func (r *request) changeTags(a engine.Access) (any, error) {
	g, err := r.openWith(a)
	if err != nil {
		return nil, err
	}
	q, err := r.update(g, false, func(q *engine.Queue) error {
		if q.Tags == nil {
			q.Tags = make(map[string]string)
		}
		maps.Copy(q.Tags, a.Tags)
		for _, key := range a.TagKeys {
			delete(q.Tags, key)
		}
		return checkTags(q.Tags)
	})
	if err != nil {
		return nil, err
	}
	return tagsObject{r.tagsOf(q)}, nil
}
