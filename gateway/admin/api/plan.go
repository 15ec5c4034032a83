package api

import (
	"cmp"
	"slices"

	"queues/engine"
	"queues/engine/triage"
)

type (
	planAnswer struct {
		Matched int64        `json:"matched"`
		Count   int64        `json:"count"`
		Changed int64        `json:"changed"`
		Scanned int64        `json:"scanned"`
		Skipped int64        `json:"skipped,omitempty"`
		Of      int64        `json:"of"`
		Targets []planTarget `json:"targets"`
		Example *example     `json:"example,omitempty"`
		LeftOut []leftOut    `json:"left_out"`
		Until   string       `json:"until"`
		Next    string       `json:"next,omitempty"`
		Task    *taskAnswer  `json:"task,omitempty"`
		Can     Can          `json:"can"`
	}
	planTarget struct {
		Queue  string  `json:"queue"`
		Count  int64   `json:"count"`
		Notice *Notice `json:"notice,omitempty"`
		name   engine.QueueName
	}
	example struct {
		Before string `json:"before"`
		After  string `json:"after"`
	}
	leftOut struct {
		Reason triage.Reason `json:"reason"`
		Text   string        `json:"text"`
		Count  int64         `json:"count"`
	}
)

func planOf(p *triage.Plan, of int64, can Can) *planAnswer {
	answer := &planAnswer{
		Matched: p.Matched(), Count: p.Count, Changed: p.Changed, Scanned: p.Scanned, Skipped: p.Skipped, Of: of, Targets: []planTarget{},
		Example: (*example)(p.Example), LeftOut: leftOutOf(p.LeftOut), Until: formatSequence(p.Until), Can: can,
	}
	for _, t := range p.Targets {
		answer.Targets = append(answer.Targets, planTarget{Queue: t.Queue.Name, Count: t.Count, name: t.Queue})
	}
	slices.SortStableFunc(answer.Targets, func(a, b planTarget) int { return cmp.Compare(b.Count, a.Count) })
	return answer
}

func leftOutOf(counts map[triage.Reason]int64) []leftOut {
	list := []leftOut{}
	for reason, count := range counts {
		list = append(list, leftOut{reason, reason.Text(), count})
	}
	slices.SortFunc(list, func(a, b leftOut) int { return cmp.Or(cmp.Compare(b.Count, a.Count), cmp.Compare(a.Reason, b.Reason)) })
	return list
}

// addNotices adds each target's notice, which shows whether it is still failing.
func (r *request) addNotices(targets []planTarget) error {
	s, err := r.scene(0)
	if err != nil {
		return err
	}
	for i, t := range targets {
		if q := s.view.Find(t.name); s.sees(q) {
			targets[i].Notice = s.noticeOf(q)
		}
	}
	return nil
}
