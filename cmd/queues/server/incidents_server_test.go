package server

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"
	"time"

	"queues/engine"
)

// restore restarts the server as if its data came from a backup.
func (s *shop) restore() {
	_, err := PrepareRestored(s.t.Context(), s.store, "", s.clock.Now(), false)
	noErrors(s.t, err)
	s.restart(func(*Config) {})
}

// unwritableStore reports the error of the shop's sends as the store's status.
type unwritableStore struct {
	store
	faults engine.Store
}

func (s unwritableStore) Status() engine.StoreStatus {
	status := s.store.Status()
	if err := s.faults.(faultyStore).shop.sendError.Load(); err != nil {
		status.Err = err
	}
	return status
}

func reportSendErrors(c *Config) {
	var faults engine.Store
	wrap := c.Hooks.WrapStore
	c.Hooks.WrapStore = func(inner engine.Store, o *engine.Options) (_ engine.Store, err error) {
		faults, err = wrap(inner, o)
		return faults, err
	}
	c.Hooks.Opened = func(p Parts) error {
		p.store = unwritableStore{store: p.store, faults: faults}
		return nil
	}
}

func TestIncidentsOfTheServer(t *testing.T) {
	certificateFor := func(days int) func(*shop) {
		return func(s *shop) {
			writeCertificate(s.t, s.config.TLSCert, time.Now().AddDate(0, 0, days))
			s.hangUp()
		}
	}
	play(t, map[string]incident{
		"ExpiredCertificate": {
			configure: func(c *Config) { *c = withValidCertificate(t, *c) },
			traffic:   (*shop).work,
			ofServer:  true,
			cause:     certificateFor(-1),
			code:      "certificate_expired",
			text:      "until you renew it",
			fix:       certificateFor(60),
		},
		"StoreOutage": {
			configure: reportSendErrors,
			traffic:   (*shop).work,
			ofServer:  true,
			cause:     failSends(&engine.Error{Code: engine.Unavailable}),
			code:      "store",
			text:      "New messages cannot be stored",
			fix:       failSends(nil),
		},
		"CorruptMessage": {
			cause:    func(s *shop) { s.hasCorruptMessage.Store(true) },
			traffic:  (*shop).work,
			ofServer: true,
			code:     "corrupt_messages",
			text:     "check the disk",
			fix:      restartWith(func(*Config) {}),
		},
		"CorruptQueue": {
			configure: withoutTopic,
			traffic:   (*shop).work,
			code:      "corrupt",
			text:      "Delete the queue and create it again",
			cause: func(s *shop) {
				q, err := s.engine.LookupName(s.t.Context(), engine.QueueName{Namespace: s.Home(), Name: "jobs"})
				noErrors(s.t, err)
				s.corruptQueue.Store(&q.ID)
			},
			fix: func(s *shop) {
				s.command("delete jobs --yes")
				s.advance(time.Minute)
				s.command("create jobs")
			},
		},
		"RestoredSubscription": {
			cause: func(s *shop) {
				s.subscribe()
				s.restore()
			},
			traffic:      (*shop).produce,
			code:         "consumer_paused",
			text:         `run "queues admin resume"`,
			notifiesLate: true,
		},
	})
}

// This test is not parallel, because it replaces thisMachine. It allows 40 pushes, 40 polls of upstreams
// and 80 connections.
func TestIncidentsOfASmallMachine(t *testing.T) {
	usual := thisMachine
	thisMachine = func() machine { return machine{files: 320} }
	t.Cleanup(func() { thisMachine = usual })
	outlast := func(s *shop) { s.advance(5 * time.Minute) } // the server reports a limit for that long
	playNow(t, map[string]incident{
		"Pushes": {
			configure: withoutTopic,
			traffic:   (*shop).produce,
			ofServer:  true,
			code:      "limit_reached",
			text:      "Speed up the endpoints",
			fix:       outlast,
			cause: func(s *shop) {
				isFast := make(chan struct{})
				defer close(isFast)
				endpoint := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { <-isFast }))
				s.t.Cleanup(endpoint.Close)

				// Each consumer starts with one request at a time, which must stay open until the last consumer starts.
				for i := range 42 {
					s.command(fmt.Sprint("create q", i))
					s.command(fmt.Sprint("consumer create q", i, " --batch-size 1 --timeout 10m --url ", endpoint.URL))
					s.command(fmt.Sprint("send q", i, " job"))
				}
				s.AwaitOutput(s.t, "limit=pushes")
			},
		},
		"UpstreamPolls": {
			configure: withoutTopic,
			traffic:   (*shop).produce,
			ofServer:  true,
			code:      "limit_reached",
			text:      "Switch queues to the stage pull",
			cause: func(s *shop) {
				s.attach()
				var polls sync.WaitGroup
				isReached := func() bool { return slices.Contains(s.status().Limits, engine.LimitUpstreamPolls) }
				for range 40 {
					polls.Go(func() {
						for i := 0; i < 20 && !isReached(); i++ {
							s.signed("APP", s.secret, "ReceiveMessage", `{"QueueUrl":"jobs","WaitTimeSeconds":1}`)
						}
					})
				}
				s.AwaitOutput(s.t, "limit=upstream_polls")
				s.whileTimePasses(polls.Wait)
			},
			fix: func(s *shop) {
				switchTo("pull")(s)
				outlast(s)
			},
		},
	})
}
