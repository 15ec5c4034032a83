package reconcile

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"queues/compat/queuefile"
	"queues/engine"
)

const billingOwner = "owner: billing\n"

// removals are the ways in which a file can stop declaring the access of withAccess.
var removals = map[string]string{"Settings": withoutAccess, "Resources": "queues: {c: }"}

func forEachRemoval(t *testing.T, test func(s server, without string)) {
	t.Helper()
	for name, without := range removals {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(newServerWithPush(t), without)
		})
	}
}

func TestRevokingEndsTheAccessOfRemovedResources(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		earlier string
		owner   string
	}{
		"Alone":  {earlier: "queues: {}", owner: shopOwner},
		"Shared": {earlier: billingOwner + withoutAccess, owner: shopOwner},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newServerWithPush(t)
			s.apply(c.earlier)
			s.apply(c.owner + withAccess)

			without := c.owner + "queues: {c: }"
			for range 2 {
				s.wantKept(file(without), len(allAccess))
			}
			s.wantAccess(allAccess...)

			s.want(Request{Text: without, Revoke: true}, allEnded)
			s.wantAccess()
			s.wantKept(file(without), 0)
		})
	}
}

func TestWatcherEndsTheAccessOfRemovedResources(t *testing.T) {
	t.Parallel()
	s := newServerWithPush(t)
	f := s.watch(withAccess)

	f.save("queues: {c: }")
	s.wantAccess(allAccess...)
	f.advance(settleTime)
	s.wantAccess()

	f.save(withAccess)
	s.wantAccess(allAccess...)
}

func TestSharedAccessEndsWithItsLastOwner(t *testing.T) {
	t.Parallel()
	for _, order := range [][2]string{{shopOwner, billingOwner}, {billingOwner, shopOwner}} {
		forEachRemoval(t, func(s server, without string) {
			s.apply(shopOwner + withAccess)
			s.apply(billingOwner + withAccess)

			s.wantKept(Request{Text: order[0] + without, Prune: true, Revoke: true, DeleteMessages: true}, 0)
			s.wantAccess(allAccess...)

			s.wantKept(file(order[1]+without), len(allAccess))
			s.wantKept(Request{Text: order[1] + without, Revoke: true}, 0)
			s.wantAccess()
		})
	}
}

func TestFileEndsOnlyItsOwnStatementsOfASharedPolicy(t *testing.T) {
	t.Parallel()
	const text = "topics: {t: }\nqueues: {a: {policy: {Statement: [%s]}}}"
	s := newServerWithPush(t)
	s.apply(shopOwner + fmt.Sprintf(text, partnerMayReceive))
	s.apply(billingOwner + fmt.Sprintf(text, partnerMayReceive+", "+anyoneMaySend))

	s.want(file(billingOwner+fmt.Sprintf(text, anyoneMaySend)), "refused", "that the owner shop declared")
	s.want(pruning(billingOwner+withFewerQueues), "update a Policy", "still declared by shop")
	s.wantAccess("a: partner")
}

func TestWatcherSharesAccessWithAnotherOwner(t *testing.T) {
	t.Parallel()
	forEachRemoval(t, func(s server, without string) {
		s.apply(shopOwner + withAccess)
		f := s.watch(billingOwner + withAccess)
		f.save(billingOwner + without)
		f.advance(settleTime)
		s.wantAccess(allAccess...)

		f.save(billingOwner + withAccess)
		s.apply(shopOwner + withAccess)
		s.wantKept(file(shopOwner+without), 0)
		f.save(billingOwner + without)
		f.advance(settleTime)
		s.wantAccess()
	})
}

func TestWatcherEndsOnlyTheStatementsThatItHasRead(t *testing.T) {
	t.Parallel()
	const text = "topics: {t: }\nqueues: {a: {policy: {Statement: [%s]}}}"
	s := newServerWithPush(t)
	f := s.watch(fmt.Sprintf(text, partnerMayReceive))
	s.apply(fmt.Sprintf(text, partnerMayReceive+", "+anyoneMaySend))

	f.save(withFewerQueues)
	f.advance(settleTime)
	s.wantAccess("a: anyone")
}

func TestSharingAccessWithoutAnOwnerDoesNotClaimIt(t *testing.T) {
	t.Parallel()
	forEachRemoval(t, func(s server, without string) {
		s.apply(withAccess)
		s.want(file(shopOwner+withAccess), "none", `first give all other files an "owner"`)

		for range 2 {
			s.wantKept(Request{Text: shopOwner + without, Revoke: true}, len(allAccess))
		}
		f := s.watch(shopOwner + withAccess)
		f.text = shopOwner + without
		f.wantRefusal("without an owner")
		s.wantAccess(allAccess...)
	})
}

func TestFileThatGainsAnOwnerNeedsForceOnce(t *testing.T) {
	t.Parallel()
	forEachRemoval(t, func(s server, without string) {
		s.apply(withAccess)
		s.want(revoking(shopOwner+withAccess), "none")

		s.wantKept(Request{Text: shopOwner + without, Revoke: true}, 0)
		s.wantAccess()
	})
}

func TestAccessWithoutAnOwnerEndsOnlyOnResourcesThatTheFileDeclares(t *testing.T) {
	t.Parallel()
	const unrelated = "queues: {c: }"
	const advice = "declare them without that access"
	s := newServerWithPush(t)
	s.apply(withAccess)

	s.want(file(unrelated), "create c", advice)
	for _, owner := range []string{"", shopOwner} {
		s.wantKept(file(owner+unrelated), 0)
		s.want(revoking(owner+unrelated), "none", advice)
	}
	s.wantAccess(allAccess...)

	s.want(revoking(shopOwner+withoutAccess), allEnded)
}

func TestReplacingStatementsWithoutAnOwnerNeedsForce(t *testing.T) {
	t.Parallel()
	const text = "topics: {t: }\nqueues: {a: {policy: {Statement: [%s]}}}"
	s := newServerWithPush(t)
	s.apply(fmt.Sprintf(text, partnerMayReceive))

	s.want(file(fmt.Sprintf(text, anyoneMaySend)), "refused", "declared without an owner")
	s.wantAccess("a: partner")

	s.want(file(fmt.Sprintf(text, partnerMayReceive+", "+anyoneMaySend)), "update a Policy")
}

func TestWatchersWithDifferentOwnersLeaveEachOtherAlone(t *testing.T) {
	t.Parallel()
	forEachRemoval(t, func(s server, without string) {
		s.watch(shopOwner + withAccess)
		f := s.watch(billingOwner + withAccess)

		f.save(billingOwner + without)
		f.advance(settleTime)

		s.must(f.watcher.Err())
		s.wantAccess(allAccess...)
	})
}

func TestWatchedFileIsRolledBackOverItsOwner(t *testing.T) {
	t.Parallel()
	forEachRemoval(t, func(s server, without string) {
		f := s.watch(without)
		f.save(shopOwner + withAccess)
		_, err := s.Apply(s.t.Context(), s.caller, Request{Name: "copy.yaml", Text: f.text})
		s.must(err)

		f.save(without)
		f.advance(settleTime)
		s.wantAccess()
	})
}

// runAsWatcher applies a settled file as a server does, and returns the notes.
func (s server) runAsWatcher(in Request) string {
	s.t.Helper()
	f, err := queuefile.Parse("", []byte(in.Text))
	s.must(err)

	in.manualChanges = keepManual
	plan, err := s.run(s.t.Context(), s.caller, in, f)
	s.must(err)
	s.must(plan.refusal)
	return strings.Join(plan.Notes, "\n")
}

func TestServerWarnsOfAccessThatWasReadUnderAnotherOwner(t *testing.T) {
	t.Parallel()
	for owner, text := range map[string]string{"shop": shopOwner + withAccess, "old.yaml": withAccess} {
		forEachRemoval(t, func(s server, without string) {
			s.runAsWatcher(Request{Name: "old.yaml", Text: text})
			renamed := Request{Name: "queues.yaml", Text: billingOwner + without, isOnlyServer: true}

			advice := `a file that has "owner: ` + owner + `"`
			if notes := s.runAsWatcher(renamed); !strings.Contains(notes, advice) {
				s.t.Errorf("Notes = %q, want them to contain %q", notes, advice)
			}
			s.wantAccess(allAccess...)

			s.wantKept(Request{Text: "owner: " + owner, Revoke: true}, 0)
			s.wantAccess()
			if notes := s.runAsWatcher(renamed); strings.Contains(notes, advice) {
				s.t.Errorf("Notes = %q after following their advice, want no advice", notes)
			}
		})
	}
}

func TestOnlyASingleServerTakesOverAWatchedFileOfAnotherName(t *testing.T) {
	t.Parallel()
	for isOnlyServer, want := range map[bool][]string{true: nil, false: allAccess} {
		s := newServerWithPush(t)
		s.runAsWatcher(Request{Name: "a.yaml", Text: withAccess})

		for _, text := range []string{withAccess, withoutAccess} {
			s.runAsWatcher(Request{Name: "b.yaml", Text: text, isOnlyServer: isOnlyServer})
		}
		s.wantAccess(want...)
	}
}

func TestPruningKeepsAQueueWithAccessOfAFileWithoutAnOwner(t *testing.T) {
	t.Parallel()
	s := newServerWithPush(t)
	s.apply(`queues: {a: {consumer: {url: "https://example.com/PATH"}}}`)
	s.apply(shopOwner + "queues: {a: {tags: {team: shop}}}")

	s.want(pruning(shopOwner), "none", "it is not pruned", "--revoke --force")
	s.want(Request{Text: shopOwner, Prune: true, Revoke: true, DeleteMessages: true}, "delete a")
}

func TestAccessOfAFailedApplyCanBeRevoked(t *testing.T) {
	t.Parallel()
	const policy = "{policy: {Statement: [" + partnerMayReceive + "]}}"
	for name, earlier := range map[string]string{"ExistingQueue": withFewerQueues, "NewQueue": "topics: {t: }"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newServerWithPush(t)
			s.apply(shopOwner + earlier)
			s.failAfterQueues(shopOwner + "topics: {t: }\nqueues: {a: " + policy + ", z: {tags: {k: v}}}")
			s.wantAccess("a: partner")

			s.wantKept(file(shopOwner+earlier), 1)
			s.wantKept(Request{Text: shopOwner + earlier, Revoke: true}, 0)
			s.wantAccess()
		})
	}
}

func TestWatcherRevertsTheStatementsOfAFailedApply(t *testing.T) {
	t.Parallel()
	const text = shopOwner + "topics: {t: }\nqueues: {a: {policy: {Statement: [%s]}}, %s}"
	s := newServerWithPush(t)
	f := s.watch(fmt.Sprintf(text, partnerMayReceive, ""))
	s.failAfterQueues(fmt.Sprintf(text, partnerMayReceive+", "+anyoneMaySend, "z: {tags: {k: v}}"))
	s.wantAccess("a: partner", "a: anyone")

	f.advance(settleTime)
	s.wantAccess("a: partner")
}

// failAfterQueues applies a file whose queue z is deleted after the plan, so that the apply fails after writing the
// attributes of the other queues.
func (s server) failAfterQueues(text string) {
	s.t.Helper()
	s.apply("{owner: other, queues: {z: }}")
	prepared := s.prepare(text)

	z, err := s.Engine.Open(s.t.Context(), s.caller.Who, engine.ActionDelete, engine.QueueName{Namespace: home, Name: "z"})
	s.must(err)
	s.must(z.Delete(s.t.Context()))
	if err := prepared.Apply(s.t.Context()); !strings.HasPrefix(fmt.Sprint(err), "z: ") {
		s.t.Fatalf("Apply() = %v, want an error about z", err)
	}
}

func TestConcurrentAppliesKeepBothOwners(t *testing.T) {
	t.Parallel()
	s := newServerWithPush(t)
	first := s.prepare(shopOwner + withAccess)
	second := s.prepare(billingOwner + withAccess)
	s.must(first.Apply(t.Context()))
	s.must(second.Apply(t.Context()))

	s.wantKept(Request{Text: billingOwner + withoutAccess, Revoke: true}, 0)
	s.wantAccess(allAccess...)
}

func TestRunsForOtherRegionsLeaveEachOtherAlone(t *testing.T) {
	t.Parallel()
	s := newServerWithPush(t)
	s.apply(shopOwner + withAccess)

	s.wantKept(revoking(shopOwner+"region: eu-west-1\n"+withoutAccess), 0)
	s.want(revoking(shopOwner+"region: eu-west-1\nnamespaces: [{region: us-east-1, topics: {t: {policy: {Statement: ["+partnerMayJoin+"]}}}}]"),
		"none", "default account 000000000000 and region us-east-1")
	s.wantAccess(allAccess...)
}

func TestAccessThatTheCallerCannotWithdrawIsKept(t *testing.T) {
	t.Parallel()
	s := newServerWithPush(t)
	s.apply(subscribesQueue)
	s.as("sqs:*").want(Request{Text: shopOwner + "queues: {a: , b: }", Revoke: true}, "none", "you may not read")

	s.apply(strings.Replace(subscribesQueue, "shop", "billing", 1))
	s.as("sqs:*", "sns:Get*", "sns:List*").wantKept(file(shopOwner+withoutAccess), 1)
	s.wantKept(Request{Text: billingOwner + withoutAccess, Revoke: true}, 0)
	s.wantAccess("t: sqs")
}

// downgradeToFormat4 rewrites the records of a single file as format 4 stored them.
func (s server) downgradeToFormat4() {
	s.t.Helper()
	stored, err := engine.AllRecords(s.t.Context(), s.Engine, engine.DeclaredRecord)
	s.must(err)
	for _, r := range stored {
		var fields map[string]any
		s.must(json.Unmarshal(r.Value, &fields))
		grants := map[string]any{}
		for _, d := range declarations.Decode(r).Access {
			if d.Key == keySubscriber {
				fields["watched"] = d.Watched
			} else if d.Key != keyDeny {
				d.Piece, _, _ = strings.Cut(d.Piece, "/")
				grants[d.Key] = map[string]any{"owner": d.Owner, "file": d.File, "contents": "0123", "watched": d.Watched, "digests": []string{d.Piece}}
			}
		}

		if grant, hasPolicy := grants[keyPolicy].(map[string]any); hasPolicy {
			grant["policy"] = declarations.Decode(r).LastPolicy.Digest
		}

		delete(fields, "access")
		delete(fields, "lastPolicy")
		fields["grants"] = grants
		fields["file"] = "queues.yaml"
		r.Value = []byte(jsonOf(fields))
		_, err := s.Engine.PutRecord(s.t.Context(), r)
		s.must(err)
	}
}

func TestRecordsOfFormat4KeepTheirOrigin(t *testing.T) {
	t.Parallel()
	for owner, wantKept := range map[string]int{"": len(allAccess), shopOwner: 0} {
		s := newServerWithPush(t)
		s.apply(owner + withAccess)
		s.downgradeToFormat4()
		s.wantKept(file(owner+withoutAccess), len(allAccess))
		s.wantKept(Request{Text: owner + withoutAccess, Revoke: true}, wantKept)
	}

	s := newServerWithPush(t)
	f := s.watch(withAccess)
	s.downgradeToFormat4()
	f.save(withoutAccess)
	f.advance(settleTime)
	s.wantAccess()
}
