package search

import (
	"fmt"
	"testing"
	"time"

	"queues/engine"
)

func describe(s Shared) (text string) {
	for _, f := range s.Fields {
		text += "[" + f.Path
		for _, v := range f.Values {
			text += fmt.Sprintf(" %s:%d/%d", v.Value, v.Count, v.Recent)
		}
		text += "]"
	}
	return text
}

func TestWhatDeadLettersShare(t *testing.T) {
	w := newWorld(t)
	w.send("q", 7, engine.Message{Body: `{"order":"a#","provider":"adyen","card":{"type":"visa"}}`, Attributes: tenant})
	w.clock.Advance(2 * time.Hour)
	since := w.clock.Now()
	w.kill(30, `{"order":"b#","provider":"stripe","provider":"stripe","card":{"type":"visa","deep":{"x":1}}}`)
	w.clock.Advance(time.Minute)
	w.kill(5, `{"order":"c#","fifth":true}`)
	s := must(w.Shared(t.Context(), w.open(engine.ActionPeek, "q"), Filter{}))
	want := "[card.type visa:37/30][ source:35/35][provider stripe:30/30 adyen:7/0][attribute:tenant Acme:7/0]"
	if got := describe(s); got != want || s.Sampled != 42 || s.Recent != 35 || !s.Since.Equal(since) {
		t.Errorf("want %s of 42, 35 since %v, got %s of %d, %d since %v", want, since, got, s.Sampled, s.Recent, s.Since)
	}
}

func TestSharedSamplesTheNewest(t *testing.T) {
	w := newWorld(t)
	w.send("q", 10, engine.Message{Body: `{"age":"old"}`})
	w.send("q", sampleMessages, engine.Message{Body: `{"age":"new","n":#}`})
	if want, got := "[age new:2000/2000]", describe(must(w.Shared(t.Context(), w.open(engine.ActionPeek, "q"), Filter{}))); got != want {
		t.Errorf("want %s, got %s", want, got)
	}
}
