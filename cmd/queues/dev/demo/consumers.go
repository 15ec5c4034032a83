package demo

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
)

// function is the name of the Lambda function that consumes the invoices queue.
const function = "render-invoice"

// startManagedConsumers replaces three of the shop's polling consumers with an active push subscription, a paused push
// subscription and a Lambda function.
func (s *Shop) startManagedConsumers(ctx context.Context) error {
	for _, f := range s.flows {
		if slices.Contains([]string{"sms", "crm-sync", "invoices"}, f.queue) {
			f.receiver = ""
		}
	}

	endpoint, err := acceptPushes(ctx)
	if err != nil {
		return err
	}

	post := func(path, body string) error {
		return Admin(ctx, http.MethodPost, s.Console+"/api/queues/"+path, body, nil)
	}
	return errors.Join(
		post("sms/subscription", fmt.Sprintf(`{"endpoint":"%s/sms"}`, endpoint)),
		post("crm-sync/subscription", fmt.Sprintf(`{"endpoint":"%s/crm","format":"sqsd"}`, endpoint)),
		post("crm-sync/consumers/subscription/pause", ""),
		StartWorker(ctx, s.Console, "invoices", function),
	)
}

// acceptPushes returns the URL of an endpoint that accepts every push until ctx ends.
func acceptPushes(ctx context.Context) (string, error) {
	l, err := (&net.ListenConfig{}).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	endpoint := &http.Server{Handler: http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})}
	// If it fails, the console shows a failing subscription.
	go func() { _ = endpoint.Serve(l) }()
	context.AfterFunc(ctx, func() { _ = endpoint.Close() })
	return "http://" + l.Addr().String(), nil
}

// StartWorker starts a simulated Lambda worker that reports success for every batch, until ctx is done or
// the server stops. console is the URL of the admin port.
func StartWorker(ctx context.Context, console, queue, function string) error {
	var found struct{ Target string }
	if err := Admin(ctx, http.MethodGet, console+"/api/queues/"+queue+"/consumers/"+function, "", &found); err != nil {
		return err
	}

	workerClient := &http.Client{Transport: &http.Transport{}} // the server identifies a worker by its connection
	call := func(method, path, body string) (id string, err error) {
		r, err := http.NewRequestWithContext(ctx, method, "http://"+found.Target+"/2018-06-01/runtime/invocation/"+path, strings.NewReader(body))
		if err != nil {
			return "", err
		}
		response, err := workerClient.Do(r)
		if err != nil {
			return "", err
		}
		_, err = io.Copy(io.Discard, response.Body)
		return response.Header.Get("Lambda-Runtime-Aws-Request-Id"), errors.Join(err, response.Body.Close())
	}

	go func() {
		for {
			id, err := call(http.MethodGet, "next", "")
			if err != nil {
				return
			}
			if _, err := call(http.MethodPost, id+"/response", "null"); err != nil {
				return
			}
		}
	}()
	return nil
}
