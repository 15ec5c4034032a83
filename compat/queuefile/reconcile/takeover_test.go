package reconcile

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"

	"queues/engine"
)

// replacements each replace one grant or receiver of withAccess.
var replacements = map[string]string{
	"Consumer":    `queues: {a: {consumer: {url: "https://example.com/other"}}}`,
	"Query":       `queues: {a: {consumer: {url: "https://example.com/PATH?tenant=other"}}}`,
	"Filter":      "queues: {b: }\ntopics: {t: {subscriptions: [{queue: b, filter: {k: [v]}}]}}",
	"BatchSize":   `queues: {a: {consumer: {url: "https://example.com/PATH", batchSize: 2}}}`,
	"Raw":         "queues: {b: }\ntopics: {t: {subscriptions: [{queue: b, raw: true}]}}",
	"QueuePolicy": "queues: {a: {policy: {Statement: [" + nobodyMayPurge + "]}}}",
	"TopicPolicy": "topics: {t: {policy: {Statement: [" + strings.Replace(partnerMayJoin, "partner", "other", 1) + "]}}}",
}

func TestReplacingAnotherOwnersGrantNeedsForce(t *testing.T) {
	t.Parallel()
	for name, text := range replacements {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newServerWithPush(t)
			s.apply(shopOwner + withAccess)
			other := "owner: billing\n" + text

			s.want(file(other), "refused", "that the owner shop declared")
			s.want(Request{Text: other, Revoke: true, Prune: true}, "refused")
			s.wantAccess(allAccess...)

			s.wantKept(Request{Text: other, DeleteMessages: true}, 0)
			s.want(file(other), "none")
		})
	}
}

func TestWatcherKeepsAnotherOwnersGrant(t *testing.T) {
	t.Parallel()
	for name, text := range replacements {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newServerWithPush(t)
			s.apply(shopOwner + withAccess)
			f := s.watch("{owner: billing, queues: {c: }}")

			f.text = "owner: billing\n" + text
			f.wantRefusal("that the owner shop declared")
			s.previewing().want(file(shopOwner+withAccess), "none")

			s.wantKept(Request{Text: f.text, DeleteMessages: true}, 0)
			f.advance(settleTime)
		})
	}
}

func TestSharingAGrantNeedsNoForce(t *testing.T) {
	t.Parallel()
	s := newServerWithPush(t)
	s.apply(shopOwner + withAccess)

	extended := strings.Replace(withAccess, partnerMayReceive, partnerMayReceive+", "+nobodyMayPurge, 1)
	s.want(file("owner: billing\n"+extended), "update a Policy")
}

func TestReplacingAGrantWithoutAnOwnerNeedsForce(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"Consumer", "Query", "QueuePolicy", "TopicPolicy"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			text := replacements[name]
			s := newServerWithPush(t)
			s.apply(withAccess)
			s.want(file(text), "refused", "without an owner")

			f := s.watch("queues: {c: }")
			f.text = text
			f.wantRefusal("without an owner")
			s.previewing().want(file(withAccess), "none")

			_, err := s.Apply(t.Context(), s.caller, Request{Name: "queues.yaml", Text: text, DeleteMessages: true})
			s.must(err)
			f.advance(settleTime)
		})
	}
}

func TestReplacingOnlyTheSecretsOfAnotherFilesConsumerNeedsForce(t *testing.T) {
	t.Parallel()
	const text = `queues: {a: {consumer: {url: "https://example.com/PATH?tenant=shop", headers: {Authorization: first}}}}`
	s := newServerWithPush(t)
	s.apply(shopOwner + text)

	s.want(file(billingOwner+text), "none")
	s.want(file(billingOwner+strings.Replace(text, "shop", "billing", 1)), "refused", "would replace")
	s.want(file(billingOwner+strings.Replace(text, "first", "second", 1)), "refused", "would replace")
}

func TestEditingSettingsWithoutAnOwnerNeedsNoForce(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"Filter", "BatchSize", "Raw"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newServerWithPush(t)
			s.apply(withAccess)

			s.apply(replacements[name])
			s.previewing().want(file(replacements[name]), "none")
		})
	}
}

func TestWatcherEditsItsFileWithoutAnOwner(t *testing.T) {
	t.Parallel()
	for name, text := range replacements {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newServerWithPush(t)
			f := s.watch(withAccess)

			f.save(text)
			f.advance(settleTime)
			s.previewing().want(file(text), "none")
		})
	}
}

// consumerOf declares a consumer whose URL differs between teams only in its query.
func consumerOf(team string) string {
	return `queues: {a: {consumer: {url: "https://example.com/PATH?team=` + team + `"}}}` + "\ntopics: {t: }"
}

const withoutConsumer = "queues: {a: }\ntopics: {t: }"

// inEachFormat runs a test on a server that has applied a file, with current records and with those of format 4.
func inEachFormat(t *testing.T, text string, test func(server)) {
	t.Parallel()
	for name, convert := range map[string]func(server){"Current": func(server) {}, "Format4": server.downgradeToFormat4} {
		t.Run(name, func(t *testing.T) {
			s := newServerWithPush(t)
			s.apply(text)
			convert(s)
			test(s)
		})
	}
}

func TestChangingOnlyTheQueryOfAConsumerWithoutAnOwnerNeedsForce(t *testing.T) {
	inEachFormat(t, consumerOf("hunter1"), func(s server) {
		s.want(file(consumerOf("hunter2")), "refused", "without an owner", "another secret")
		s.want(file(consumerOf("hunter1")), "none")
		s.want(file(strings.Replace(consumerOf("hunter1"), "team=hunter1", "(hidden)", 1)), "none")
		s.want(file(strings.Replace(consumerOf("hunter1"), `"}`, `", headers: {Authorization: new}, batchSize: 2}`, 1)), "update a consumer")
	})
}

func TestRevokingEndsAConsumerThatReplacedAnotherQuery(t *testing.T) {
	inEachFormat(t, shopOwner+consumerOf("shop"), func(s server) {
		s.wantKept(Request{Text: billingOwner + consumerOf("billing"), DeleteMessages: true}, 0)

		s.want(revoking(billingOwner+withoutConsumer), "update a consumer")
		s.wantAccess()
	})
}

func TestRevokingEndsAConsumerThatAddedAQueryToAnotherOwnersURL(t *testing.T) {
	inEachFormat(t, shopOwner+strings.Replace(consumerOf("shop"), "?team=shop", "", 1), func(s server) {
		s.wantKept(Request{Text: billingOwner + consumerOf("billing"), DeleteMessages: true}, 0)

		s.want(revoking(billingOwner+withoutConsumer), "update a consumer")
		s.wantAccess()
	})
}

func TestRevokingEndsAConsumerThatFollowedADeletedConsumer(t *testing.T) {
	inEachFormat(t, shopOwner+consumerOf("shop"), func(s server) {
		deletion, err := s.Subscriptions.PlanDelete(t.Context(), s.caller.Who, queueA)
		s.must(err)
		_, err = deletion.Apply(t.Context())
		s.must(err)
		s.apply(billingOwner + consumerOf("billing"))

		s.want(revoking(billingOwner+withoutConsumer), "update a consumer")
		s.wantAccess()
	})
}

func TestConsumerWithAQueryStaysUntilItsLastOwnerRevokes(t *testing.T) {
	inEachFormat(t, shopOwner+consumerOf("both"), func(s server) {
		s.apply(billingOwner + consumerOf("both"))

		s.want(revoking(billingOwner+withoutConsumer), "none", "still declared by shop")
		s.want(revoking(shopOwner+withoutConsumer), "update a consumer")
		s.wantAccess()
	})
}

func TestPlansAndRecordsHideTheQueryOfAConsumer(t *testing.T) {
	t.Parallel()
	s := newServerWithPush(t)
	plan, err := s.Apply(t.Context(), s.caller, Request{Name: "queues.yaml", Text: consumerOf("hunter2")})
	s.must(err)
	records, err := engine.AllRecords(t.Context(), s.Engine, engine.DeclaredRecord)
	s.must(err)

	shown := jsonOf(plan)
	for _, r := range records {
		shown += string(r.Value)
	}
	unsalted := fmt.Sprintf("%x", sha256.Sum256([]byte("https://example.com/PATH?team=hunter2")))
	if strings.Contains(shown, "hunter2") || strings.Contains(shown, unsalted) {
		t.Errorf("the plan or the records reveal the query: %s", shown)
	}
}

func TestWatcherRemovesAContestedFilterOnceTheOtherOwnerHasLeft(t *testing.T) {
	t.Parallel()
	s := newServerWithPush(t)
	f := s.watch(shopOwner + replacements["Filter"])
	s.apply(billingOwner + replacements["Filter"])

	f.text = subscribesQueue
	f.wantRefusal("that the owner billing declared")

	s.wantKept(Request{Text: billingOwner, Revoke: true}, 0)
	f.advance(settleTime)
	s.previewing().want(file(subscribesQueue), "none")
}
