package testbench

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/gorilla/mux"

	"queues/engine"
	"queues/gateway"
	"queues/gateway/admin/api"
	"queues/gateway/internal/jsonapi"
)

// request is one call of the bench.
type request struct {
	bench *Bench
	x     *gateway.Exchange
	// ctx ends when the caller leaves or the server stops.
	ctx context.Context
	// vars are the variables of the path.
	vars  map[string]string
	query url.Values
}

// file is an answer that is not JSON.
type file struct {
	contentType string
	write       func(io.Writer) error
}

func (r *request) run() (answer any, err error) {
	var match mux.RouteMatch
	if !r.bench.router.Match(r.x.Request, &match) {
		if errors.Is(match.MatchErr, mux.ErrMethodMismatch) {
			return nil, api.NewError(http.StatusMethodNotAllowed, "This path takes other methods. See /test/openapi.yaml.")
		}
		return nil, errorf(http.StatusNotFound, "not_found", "There is no such path. See /test/openapi.yaml.")
	}
	r.vars = match.Vars
	if r.query, err = url.ParseQuery(r.x.Request.URL.RawQuery); err != nil {
		return nil, invalid("The query cannot be read: %v.", err)
	}
	route := r.bench.routes[match.Route]
	for name := range r.query {
		if !slices.Contains(route.parameters, name) {
			return nil, invalid("The parameter %.40q is unknown. This path takes: %s.", name, cmp.Or(strings.Join(route.parameters, ", "), "none"))
		}
	}
	return route.serve(r)
}

func (r *request) write(answer any) error {
	switch answer := answer.(type) {
	case nil:
		r.x.Write(gateway.Response{Status: http.StatusNoContent})
	case file:
		api.Protect(r.x)
		r.x.SetHeader("Content-Type", answer.contentType)
		if err := answer.write(r.x.Stream()); err != nil {
			panic(http.ErrAbortHandler) // nobody must take a part for the whole
		}
	default:
		body, err := json.Marshal(answer)
		if err != nil {
			return err
		}
		api.WriteJSON(r.x, http.StatusOK, body)
	}
	return nil
}

// decode reads the body into a struct, whatever its Content-Type. No body means {}.
func (r *request) decode(into any) error {
	body, refusal := r.x.Body()
	if refusal != nil {
		return api.Refused(refusal)
	}
	if len(body) == 0 {
		return nil
	}
	if fault := jsonapi.Decode(body, into); fault != nil {
		return invalid("%s", fault.Text)
	}
	return nil
}

// namespace checks an account and a region. Empty ones are the server's.
func (b *Bench) namespace(account, region string) (engine.Namespace, error) {
	n := engine.Namespace{Account: cmp.Or(account, b.o.Home.Account), Region: cmp.Or(region, b.o.Home.Region)}
	if !engine.IsAccount(n.Account) || !gateway.IsRegion(n.Region) {
		return n, invalid("An account has 12 digits, and a region looks like eu-west-1.")
	}
	return n, nil
}

// duration parses the value of a field or parameter.
func duration(name, text string, most time.Duration) (time.Duration, error) {
	d, err := engine.ParseDuration(text)
	if err != nil || d < 0 || d > most {
		return 0, invalid(`The value of %s must be a duration such as "5s", from 0s to %s.`, name, most)
	}
	return d, nil
}

// stamp formats a time for an answer.
func stamp(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.000Z") }

func errorf(status int, code, format string, args ...any) error {
	return &api.Error{Status: status, Code: code, Text: fmt.Sprintf(format, args...)}
}

func invalid(format string, args ...any) error {
	return errorf(http.StatusBadRequest, "invalid", format, args...)
}

var errNotEmbedded = errorf(http.StatusConflict, "not_embedded", "This needs the embedded store. Start the server without --store.")
