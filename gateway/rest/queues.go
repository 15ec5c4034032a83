package rest

import (
	"encoding/json"
	"net/http"

	"queues/compat"
	"queues/compat/effects"
	"queues/engine"
	"queues/gateway/internal/jsonapi"
	"queues/gateway/internal/wire"
)

// checkType rejects unknown queue types. It accepts "".
func checkType(text string) error {
	if text != "" && text != "standard" && text != "fifo" {
		return jsonapi.Invalid(`type must be "standard" or "fifo".`)
	}
	return nil
}

func (api *API) createQueue(r *request) (any, error) {
	var in struct {
		Name string            `json:"name"`
		Type string            `json:"type"`
		Tags map[string]string `json:"tags"`
		edit
	}
	if err := r.decode(&in); err != nil {
		return nil, err
	}

	// Names are unique across both types.
	p := engine.CreateQueueParams{
		Name:            engine.QueueName{Namespace: r.space, Name: in.Name},
		ConflictingName: in.Name + wire.FIFOSuffix,
		Settings:        compat.DefaultSettings(),
		Tags:            in.Tags,
		MaxInNamespace:  api.options.Limits.MaxQueues,
	}
	if in.Type == "fifo" {
		p.Kind = engine.FIFO
		p.Name.Name = p.ConflictingName
		p.ConflictingName = in.Name
	}

	if !compat.ValidName(p.Name.Name, p.Kind) {
		return nil, jsonapi.Invalid(`name must be 1 to 80 letters, digits, "-" and "_". For a FIFO queue, use at most 75 characters and set "type":"fifo" instead of adding a suffix.`)
	}
	if err := checkType(in.Type); err != nil {
		return nil, err
	}
	if err := checkTags(in.Tags); err != nil {
		return nil, err
	}
	if err := in.check(r, p.Name, p.Kind); err != nil {
		return nil, err
	}

	p.Settings.MaxMessageBytes = defaultMessageBytes
	in.update().Apply(&p.Settings)
	made, err := r.engine.CreateQueue(r.ctx, r.who, p)
	if err != nil {
		return nil, err
	}

	r.queue = made.Queue
	if !made.Created {
		return nil, jsonapi.Errorf(http.StatusConflict, "queue_name_taken", "The project has a queue named %s.", in.Name)
	}

	r.exchange.SetHeader("Location", pathOf(r.queue))
	return api.describe(r, r.queue, withCounts)
}

func pathOf(q *engine.Queue) string {
	return projectPrefix + q.Name.Account + "/queues/" + q.ID.String()
}

func (api *API) getQueue(r *request) (any, error) {
	g, err := r.open(engine.ActionInspect)
	if err != nil {
		return nil, err
	}
	return api.describe(r, g.Queue, withCounts)
}

func (*API) getCounts(r *request) (any, error) {
	g, err := r.open(engine.ActionInspect)
	if err != nil {
		return nil, err
	}

	n, err := g.TotalCounts(r.ctx)
	if err != nil {
		return nil, err
	}

	return countsOf(n, r.engine.Clock().Now()), nil
}

func (api *API) updateQueue(r *request) (any, error) {
	var in struct {
		edit
		ID         json.RawMessage
		Slug       json.RawMessage
		Name       json.RawMessage
		Type       json.RawMessage
		Partitions json.RawMessage
	}
	g, err := r.openAndDecode(engine.ActionConfigure, &in)
	if err != nil {
		return nil, err
	}

	if in.ID != nil || in.Slug != nil || in.Name != nil || in.Type != nil || in.Partitions != nil {
		return nil, jsonapi.Errorf(http.StatusBadRequest, "immutable_field", "The id, slug, name, type and partitions of a queue cannot be changed.")
	}
	if err := in.check(r, g.Name, g.Kind); err != nil {
		return nil, err
	}

	q, err := api.update(r, g, in.update())
	if err != nil {
		return nil, err
	}
	return api.describe(r, q, withCounts)
}

// update changes a queue, and returns it as it is afterwards.
func (api *API) update(r *request, g engine.Grant, u *compat.Update) (*engine.Queue, error) {
	if _, _, err := api.sqs.UpdateOpened(r.ctx, g, *u); err != nil {
		return nil, err
	}
	return r.engine.Lookup(r.ctx, engine.QueueKey{ID: g.ID})
}

func (api *API) deleteQueue(r *request) (any, error) {
	g, err := r.open(engine.ActionDelete)
	if err != nil {
		return nil, err
	}

	if api.options.Effects != nil {
		// The caller may not see every topic, so the error names none.
		topics, err := api.options.Effects.For(r.ctx, effects.ServerCaller(g.Name.Namespace)).TopicsSendingTo(g.Name)
		if err != nil {
			return nil, err
		}
		if len(topics) > 0 {
			return nil, jsonapi.Errorf(http.StatusConflict, "queue_in_use",
				"A topic subscription sends its messages or dead letters to this queue. Delete or change that subscription first.")
		}
	}

	sources, err := g.DeleteUnused(r.ctx)
	if err != nil {
		return nil, err
	}
	if len(sources) == 0 {
		return nil, nil
	}

	inUse := jsonapi.Errorf(http.StatusConflict, "queue_in_use", `This is the dead-letter queue of other queues. Set their "redrive" to null first.`)
	for _, q := range sources {
		inUse.Details.Sources = append(inUse.Details.Sources, q.ID.String())
	}
	return nil, inUse
}

func (*API) purgeQueue(r *request) (any, error) {
	g, err := r.openAndDecode(engine.ActionPurge, &struct{}{})
	if err != nil {
		return nil, err
	}
	before := r.timestamp(r.engine.Clock().Now())
	return map[string]string{"purgedBefore": before}, g.Purge(r.ctx)
}
