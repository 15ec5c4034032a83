package rest

import (
	"net/http"

	"github.com/google/uuid"

	"queues/compat"
	"queues/engine"
	"queues/gateway/internal/jsonapi"
)

// keptRedrives is the number of redrives that a store keeps per queue.
const keptRedrives = 10

// redriveObject is the JSON form of a redrive, which moves messages out of a dead-letter queue.
type redriveObject struct {
	ID            string  `json:"id"`
	Status        string  `json:"status"`
	Source        string  `json:"source"`
	Destination   *string `json:"destination"`
	Rate          int     `json:"maxMessagesPerSecond,omitempty"`
	Moved         int64   `json:"moved"`
	ToMove        int64   `json:"toMove"`
	FailureReason string  `json:"failureReason,omitempty"`
	StartedAt     string  `json:"startedAt"`
}

var (
	redriveStatuses = map[engine.MoveStatus]string{
		engine.MoveRunning:    "running",
		engine.MoveCancelling: "cancelling",
		engine.MoveCompleted:  "completed",
		engine.MoveFailed:     "failed",
		engine.MoveCancelled:  "cancelled",
	}
	redriveFailures = map[engine.MoveFailure]string{
		engine.TargetGone:    "destination_gone",
		engine.SourceUnknown: "source_unknown",
		engine.TooLarge:      "message_too_large",
		engine.TimedOut:      "timed_out",
	}
)

func (r *request) redriveOf(t engine.MoveTask) (redriveObject, error) {
	o := redriveObject{
		ID:            t.ID.String(),
		Status:        redriveStatuses[t.Status],
		Source:        r.queue.ID.String(),
		Rate:          t.Rate,
		Moved:         t.Moved,
		ToMove:        t.ToMove,
		FailureReason: redriveFailures[t.Failure],
		StartedAt:     r.timestamp(t.Started),
	}
	if t.Target != nil {
		destination, err := r.idOf(*t.Target)
		if err != nil {
			return redriveObject{}, err
		}
		o.Destination = destination
	}
	return o, nil
}

func (*API) startRedrive(r *request) (any, error) {
	var in struct {
		Destination *string `json:"destination"`
		Rate        *int    `json:"maxMessagesPerSecond"`
	}
	g, err := r.openAndDecode(engine.ActionStartMove, &in)
	if err != nil {
		return nil, err
	}
	if err := jsonapi.CheckRange("maxMessagesPerSecond", in.Rate, compat.RangeMoveRate); err != nil {
		return nil, err
	}

	sources, err := g.Sources(r.ctx, "", 1)
	if err != nil {
		return nil, err
	}
	if len(sources.Queues) == 0 {
		return nil, jsonapi.Errorf(http.StatusBadRequest, "not_a_dead_letter_queue", "No queue has this one as its dead-letter queue.")
	}

	var target *engine.Grant
	if in.Destination != nil {
		if target, err = r.openDestination(*in.Destination); err != nil {
			return nil, err
		}
	}

	task, err := g.StartMove(r.ctx, r.who, target, valueOr(in.Rate, 0))
	if err != nil {
		return nil, err
	}
	r.exchange.SetHeader("Location", pathOf(g.Queue)+"/redrives/"+task.ID.String())
	return r.redriveOf(task)
}

// openDestination opens the destination of a redrive for sending, given its name, ID or slug.
func (r *request) openDestination(text string) (*engine.Grant, error) {
	source := r.queue
	name, err := r.relatedName(text, source.Name.Namespace, source.Kind)
	if err != nil {
		return nil, err
	}

	invalid := invalidRedrive("destination must be the name, id or slug of another queue of the same type and region.")
	if name == source.Name || name.Region != source.Name.Region {
		return nil, invalid
	}

	g, err := r.engine.Open(r.ctx, r.who, engine.ActionSend, name)
	if engine.HasCode(err, engine.QueueNotFound) {
		return nil, invalid
	}
	if err != nil {
		return nil, err
	}

	return &g, nil
}

func (r *request) redrives() ([]redriveObject, error) {
	g, err := r.open(engine.ActionListMoves)
	if err != nil {
		return nil, err
	}

	tasks, err := g.Moves(r.ctx, keptRedrives)
	if err != nil {
		return nil, err
	}

	list := make([]redriveObject, len(tasks))
	for i, task := range tasks {
		if list[i], err = r.redriveOf(task); err != nil {
			return nil, err
		}
	}
	return list, nil
}

func (*API) listRedrives(r *request) (any, error) {
	list, err := r.redrives()
	if err != nil {
		return nil, err
	}

	return map[string]any{"redrives": list}, nil
}

func noRedrive() error { return &engine.Error{Code: engine.MoveNotFound, Text: "no task has the id"} }

func (*API) getRedrive(r *request) (any, error) {
	list, err := r.redrives()
	if err != nil {
		return nil, err
	}
	for _, o := range list {
		if o.ID == r.vars.redrive {
			return o, nil
		}
	}
	return nil, noRedrive()
}

func (*API) cancelRedrive(r *request) (any, error) {
	g, err := r.openAndDecode(engine.ActionCancelMove, &struct{}{})
	if err != nil {
		return nil, err
	}

	id, err := uuid.Parse(r.vars.redrive)
	if err != nil {
		return nil, noRedrive()
	}

	task, err := g.CancelMove(r.ctx, engine.MoveID(id))
	if err != nil {
		return nil, err
	}
	return r.redriveOf(task)
}
