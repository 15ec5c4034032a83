package world

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
)

// function consumes the invoices.
const function = "render-invoice"

// consume replaces three of the shop's receivers: two by subscriptions, of which one is
// paused, and one by a function.
func (w *World) consume(ctx context.Context) error {
	for _, f := range w.flows {
		if slices.Contains([]string{"sms", "crm-sync", "invoices"}, f.queue) {
			f.receiver = ""
		}
	}
	endpoint := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	w.running.Go(func() {
		<-w.stopped
		endpoint.Close()
	})
	post := func(path, body string) error {
		return Admin(ctx, http.MethodPost, w.Console+"/api/queues/"+path, body, nil)
	}
	return errors.Join(
		post("sms/subscription", fmt.Sprintf(`{"endpoint":"%s/sms"}`, endpoint.URL)),
		post("crm-sync/subscription", fmt.Sprintf(`{"endpoint":"%s/crm","format":"sqsd"}`, endpoint.URL)),
		post("crm-sync/consumers/subscription/pause", ""),
		w.StartWorker(ctx, "invoices", function),
	)
}

// StartWorker starts a worker of a function. It succeeds with every batch, and ends with
// the server as a real one does.
func (s *Server) StartWorker(ctx context.Context, queue, function string) error {
	var found struct{ Target string }
	if err := Admin(ctx, http.MethodGet, s.Console+"/api/queues/"+queue+"/consumers/"+function, "", &found); err != nil {
		return err
	}
	client := &http.Client{Transport: &http.Transport{}} // a worker is its connection
	call := func(method, path, body string) (id string, err error) {
		r, err := http.NewRequestWithContext(ctx, method, "http://"+found.Target+"/2018-06-01/runtime/invocation/"+path, strings.NewReader(body))
		if err != nil {
			return "", err
		}
		answer, err := client.Do(r)
		if err != nil {
			return "", err
		}
		_, err = io.Copy(io.Discard, answer.Body)
		return answer.Header.Get("Lambda-Runtime-Aws-Request-Id"), errors.Join(err, answer.Body.Close())
	}
	s.running.Go(func() {
		for {
			id, err := call(http.MethodGet, "next", "")
			if err == nil {
				_, err = call(http.MethodPost, id+"/response", "null")
			}
			if err != nil {
				return
			}
		}
	})
	return nil
}
