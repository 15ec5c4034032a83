package api_test

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"queues/engine/auth"
	"queues/engine/auth/policy"
	"queues/gateway"
	"queues/gateway/admin/relay"
)

const busyAccount = "111111111111"

// withAccounts accepts tokens of the form ACCOUNT-USER, which allow every SQS action in the account.
var withAccounts = setup{
	keys: true,
	tokens: func(token string) (*gateway.Identity, error) {
		account, user, _ := strings.Cut(token, "-")
		who, _ := policy.ParsePrincipal("arn:aws:iam::" + account + ":user/" + user)
		p, err := policy.CompileIdentity(`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"sqs:*","Resource":"*"}]}`)
		id := &auth.Identity{Who: who}
		id.Policies = append(id.Policies, p)
		return &gateway.Identity{Account: account, ID: user, ARN: who.ARN, Principal: id}, err
	},
}

func userOf(e *env, account, name string) *env {
	user := *e
	user.token = account + "-" + name
	return &user
}

// joinUntilThrottled adds workers for the queue q, and returns how many the node accepted.
func joinUntilThrottled(e *env) int {
	for n := 0; ; n++ {
		if response := e.do("PUT", fmt.Sprint("/api/workers/", n), joinQ); response.Code != http.StatusOK {
			response.wantError(429, "throttled")
			return n
		}
	}
}

func TestWorkerSlotsRemainForOtherCallersAndAccounts(t *testing.T) {
	t.Parallel()
	e := withAccounts.start(t)
	e.create("q")
	ann := userOf(e, busyAccount, "ann")
	ann.do("POST", "/api/queues", `{"name":"q"}`).wantStatus(201)

	var got []int
	for _, user := range []*env{ann, userOf(e, busyAccount, "bob"), userOf(e, busyAccount, "cy"), userOf(e, home.Account, "ann")} {
		got = append(got, joinUntilThrottled(user))
	}
	if want := []int{32, 16, 0, 8}; !slices.Equal(got, want) {
		t.Errorf("the callers got %v workers, want %v", got, want)
	}
	ann.do("PUT", "/api/workers/0", joinQ).wantStatus(200) // a heartbeat needs no new slot
}

// BenchmarkWorkerBesideBusyAccount measures how long a worker takes to join, process one message
// and leave: on an idle node, and while another account long-polls with every worker it can get.
func BenchmarkWorkerBesideBusyAccount(b *testing.B) {
	for _, name := range []string{"Idle", "Busy"} {
		b.Run(name, func(b *testing.B) {
			e := withAccounts.stored(b).start(b)
			e.must(e.consumers.Start(b.Context()))
			e.create("q")
			ctx, cancel := context.WithCancel(b.Context())
			var polls sync.WaitGroup
			defer polls.Wait()
			defer cancel()
			if name == "Busy" {
				busy := userOf(e, busyAccount, "ann")
				busy.do("POST", "/api/queues", `{"name":"q"}`).wantStatus(201)
				for i := range joinUntilThrottled(busy) {
					polls.Go(func() { keepPolling(ctx, busy, fmt.Sprint("/api/workers/", i)) })
				}
			}

			user := userOf(e, home.Account, "bob")
			var latencies []time.Duration
			for b.Loop() {
				e.send("q", "m")
				start := time.Now()
				user.do("PUT", "/api/workers/w", joinQ).wantStatus(200)
				batch := user.do("POST", "/api/workers/w/next?waitSeconds=25", nil).wantStatus(200).at("id")
				user.do("POST", "/api/workers/w/answer", fmt.Sprintf(`{"batch":%q,"result":"answered"}`, batch)).wantStatus(200)
				user.do("DELETE", "/api/workers/w", nil).wantStatus(200)
				latencies = append(latencies, time.Since(start))
			}

			slices.Sort(latencies)
			b.ReportMetric(latencies[len(latencies)/2].Seconds()*1000, "p50-ms")
			b.ReportMetric(latencies[len(latencies)*99/100].Seconds()*1000, "p99-ms")
		})
	}
}

// keepPolling alternates between the heartbeat and the long poll of an idle worker.
func keepPolling(ctx context.Context, e *env, path string) {
	next := fmt.Sprint(path, "/next?waitSeconds=", relay.Heartbeat.Seconds())
	for ctx.Err() == nil {
		e.do("PUT", path, joinQ)
		e.do("POST", next, nil)
	}
}
