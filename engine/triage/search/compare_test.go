package search

import (
	"encoding/base64"
	"fmt"
	"math"
	"strings"
	"testing"

	"queues/engine"
)

// task returns a body in Celery's format.
func task(order int, currency string) string {
	arguments := fmt.Sprintf(`[[%d], {"account": "shop", "currency": %q}, {"callbacks": null, "chain": null, "chord": null}]`, order, currency)
	return encode(`{"body": "` + encode(arguments) + `", "content-type": "application/json", "headers": {"lang": "py", "task": "tasks.charge"}}`)
}

func encode(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }

// standouts returns the values that stand out among the dead letters, as PATH=VALUE.
func (f *fixture) standouts(filter Filter) string {
	sources := Sources{Open: f.openToPeek, Sampler: f.sampler}
	shared := must(f.CommonValues(f.t.Context(), f.open(engine.ActionPeek, "q"), filter, sources))

	var found []string
	for _, field := range shared.Fields {
		if field.StandsOut {
			found = append(found, field.Path+"="+field.Values[0].Value)
		}
	}
	return strings.Join(found, " ")
}

func TestValueThatStandsOut(t *testing.T) {
	// bodies maps each body to its number of messages.
	type bodies map[string]int
	const mail, report = `{"kind":"mail"}`, `{"kind":"report"}`
	hugeReport := `{"kind":"report","text":"` + strings.Repeat("x", maxExaminedBytes) + `"}`
	manyFields := strings.Repeat(`"n":1,`, 100)
	manyObjects := strings.Repeat(`"n":{},`, 100)

	for name, c := range map[string]struct {
		processed bodies
		dead      bodies
		waiting   bodies
		filter    Filter
		want      string
	}{
		"BadDeployWithBacklog": {
			processed: bodies{task(1, "EUR"): 20},
			dead:      bodies{task(1, "euro"): 5},
			waiting:   bodies{task(1, "euro"): 20},
			want:      "body.1.currency=euro",
		},
		"NewField": {
			processed: bodies{`{}`: 20},
			dead:      bodies{report: 20},
			want:      "kind=report",
		},
		"ExaminedFieldOfWideBody": {
			processed: bodies{`{"kind":"mail",` + manyFields + `"z":1}`: 20},
			dead:      bodies{report: 20},
			want:      "kind=report",
		},
		"DespiteOneHugeBody": {
			processed: bodies{mail: 20, hugeReport: 1},
			dead:      bodies{report: 20},
			want:      "kind=report",
		},
		"NoneInOutage": {
			processed: bodies{mail: 12, report: 8},
			dead:      bodies{mail: 16, report: 4},
		},
		"NoneWithoutSample": {
			dead:    bodies{report: 20},
			waiting: bodies{mail: 20},
		},
		"NoneForMinority": {
			processed: bodies{`{}`: 40},
			dead:      bodies{report: 20, `{}`: 21},
		},
		"NoneForDate": {
			processed: bodies{`{"day":"2026-01-01"}`: 20},
			dead:      bodies{`{"day":"2026-01-02"}`: 20},
		},
		"NoneForDateThatEndsWithTheYear": {
			processed: bodies{`{"day":"01/01/2026"}`: 20},
			dead:      bodies{`{"day":"01/02/2026"}`: 20},
		},
		"NoneForCelerysSendingProcess": {
			processed: bodies{`{"headers":{"origin":"gen1@web"},"properties":{"reply_to":"a"}}`: 20},
			dead:      bodies{`{"headers":{"origin":"gen2@web"},"properties":{"reply_to":"b"}}`: 20},
		},
		"NoneThatTheFilterChose": {
			processed: bodies{mail: 20, report: 10},
			dead:      bodies{mail: 40, report: 20},
			filter:    Filter{Text: "report"},
		},
		"NoneThatHugeBodiesMayHave": {
			processed: bodies{mail: 15, hugeReport: 20},
			dead:      bodies{mail: 10, report: 30},
		},
		"NoneThatCompressedBodiesMayHave": {
			processed: bodies{compress(hugeReport): 10},
			dead:      bodies{report: 20},
		},
		"NoneBeyondTheLimitOfFields": {
			processed: bodies{`{` + manyFields + `"kind":"report"}`: 20},
			dead:      bodies{report: 20},
		},
		"NoneBeyondTheLimitOfObjects": {
			processed: bodies{`{` + manyObjects + `"job":` + report + `}`: 20},
			dead:      bodies{`{"job":` + report + `}`: 20},
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			for body, n := range c.processed {
				f.process(n, body)
			}
			for body, n := range c.dead {
				f.sendDeadLetters(n, body)
			}
			for body, n := range c.waiting {
				f.send("source", n, engine.Message{Body: body})
			}

			if got := f.standouts(c.filter); got != c.want {
				t.Errorf("%q stands out, want %q", got, c.want)
			}
		})
	}
}

func TestSampleIsHiddenFromCallerWhoMayNotReadTheSource(t *testing.T) {
	f := newFixture(t)
	f.sendDeadLetters(20, task(1, "euro"))
	describeAll := func(sources Sources) string {
		return fmt.Sprintf("%+v", must(f.CommonValues(t.Context(), f.open(engine.ActionPeek, "q"), Filter{}, sources)))
	}
	want := describeAll(Sources{Open: f.openToPeek, Sampler: f.sampler})
	f.process(20, task(1, "EUR"))

	for name, open := range map[string]func(engine.QueueName) (engine.Grant, error){
		"no access": func(engine.QueueName) (engine.Grant, error) {
			return engine.Grant{}, &engine.Error{Code: engine.AccessDenied}
		},
		"access to metadata": func(engine.QueueName) (engine.Grant, error) {
			return f.open(engine.ActionInspect, "source"), nil
		},
	} {
		if got := describeAll(Sources{Open: open, Sampler: f.sampler}); got != want {
			t.Errorf("with %s, CommonValues = %s, want the same as without a sample: %s", name, got, want)
		}
	}
}

func TestChanceMatchesFishersTeaExperiment(t *testing.T) {
	if got := chance(share{count: 3, of: 4}, share{count: 1, of: 4}); math.Abs(got-17.0/70) > 1e-9 {
		t.Errorf("chance(3 of 4, 1 of 4) = %v, want 17/70", got)
	}
}
