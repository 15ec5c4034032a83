package testbench

import (
	"context"
	"errors"
	"time"

	"queues/engine/testbench/clock"
	"queues/gateway/internal/jsonapi"
	"queues/gateway/internal/wire"
)

const maxAdvance = 365 * 24 * time.Hour

type clockState struct {
	Now     string `json:"now"`
	Ahead   string `json:"ahead"`
	Frozen  bool   `json:"frozen"`
	Waiting int    `json:"waiting"`
	Settled *bool  `json:"settled,omitempty"`
	Moved   string `json:"moved,omitempty"`
}

func (b *Bench) clockState(settled *bool) clockState {
	s := b.options.Clock.State()
	return clockState{
		Now:     wire.Time(s.Now),
		Ahead:   s.Ahead.String(),
		Frozen:  s.Frozen,
		Waiting: s.Waiting,
		Settled: settled,
	}
}

func (b *Bench) getClock(*request) (any, error) {
	if b.options.Clock == nil {
		return nil, errNotEmbedded
	}
	return b.clockState(nil), nil
}

func (b *Bench) moveClock(r *request) (any, error) {
	var in struct {
		Advance *durationText `json:"advance"`
		Freeze  *bool         `json:"freeze"`
	}
	if err := r.decode(&in); err != nil {
		return nil, err
	}

	if b.options.Clock == nil {
		return nil, errNotEmbedded
	}
	if in.Advance == nil && in.Freeze == nil {
		return nil, jsonapi.Invalid(`Send {"advance":"31s"}, {"freeze":true} or both.`)
	}

	advance := durationText("0s")
	if in.Advance != nil {
		advance = *in.Advance
	}

	d, err := parseDuration("advance", advance, maxAdvance)
	if err != nil {
		return nil, err
	}

	if in.Freeze != nil {
		if err := b.options.Clock.Freeze(r.ctx, *in.Freeze); err != nil {
			return nil, err
		}
	}
	if in.Advance == nil {
		return b.clockState(nil), nil
	}

	settled, err := b.options.Clock.Advance(r.ctx, d)
	if errors.Is(err, clock.ErrRange) {
		return nil, jsonapi.Invalid("The advance is rejected: %v.", err)
	}
	if err != nil {
		return nil, err
	}

	if err := b.options.SaveTime(context.WithoutCancel(r.ctx)); err != nil {
		return nil, err
	}
	return b.clockState(&settled), nil
}
