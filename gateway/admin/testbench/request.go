package testbench

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"time"

	"queues/compat"
	"queues/engine"
	"queues/gateway"
	"queues/gateway/internal/jsonapi"
)

// request is one call of the bench.
type request struct {
	bench    *Bench
	exchange *gateway.Exchange
	// ctx is canceled when the client disconnects or shutdown begins.
	ctx context.Context
	// vars are the variables of the path.
	vars  map[string]string
	query jsonapi.Query
}

func (r *request) run() (response any, err error) {
	to, vars, notFound := r.bench.router.Find(r.exchange)
	if notFound != nil {
		return nil, notFound
	}

	r.vars = vars
	r.query, err = to.params.Parse(r.exchange.Request.URL.RawQuery)
	if err != nil {
		return nil, err
	}

	// An unset variable in a test must not turn a filter off.
	for name, values := range r.query.Values {
		if slices.Contains(values, "") {
			return nil, jsonapi.Invalid("The parameter %s is empty. Give it a value, or leave it out.", name)
		}
	}

	// A filter in the body of a DELETE must not be ignored.
	takesBody := r.exchange.Request.Method == http.MethodPost || r.exchange.Request.Method == http.MethodPut
	if !takesBody && r.exchange.Request.ContentLength != 0 {
		if err := r.decode(&struct{}{}); err != nil {
			return nil, err
		}
	}

	return to.serve(r)
}

// decode decodes the request's JSON body into a struct. It rejects unknown fields, and also fields that are null or
// empty, which would act as if they were left out.
func (r *request) decode(into any) error {
	var body json.RawMessage
	if err := jsonapi.ReadBody(r.exchange, &body); err != nil || body == nil {
		return err
	}
	if err := jsonapi.Decode(body, into); err != nil {
		return err
	}

	var fields map[string]any
	if err := jsonapi.Decode(body, &fields); err != nil {
		return err
	}
	return rejectEmpty(fields)
}

// rejectEmpty returns an error if a field, at any depth, is null, an empty string or an empty object.
func rejectEmpty(fields map[string]any) error {
	for name, value := range fields {
		nested, isObject := value.(map[string]any)
		isEmptyObject := isObject && len(nested) == 0
		if value == nil || value == "" || isEmptyObject {
			return jsonapi.Invalid("The field %.80s is empty. Give it a value, or leave it out.", name)
		}
		if err := rejectEmpty(nested); err != nil {
			return err
		}
	}
	return nil
}

func (r *request) write(response any) error {
	switch response := response.(type) {
	case nil:
		r.exchange.Write(gateway.Response{Status: http.StatusNoContent})
	case gateway.Response:
		jsonapi.SetSecurityHeaders(r.exchange)
		r.exchange.Write(response)
	default:
		body, err := json.Marshal(response)
		if err != nil {
			return err
		}
		jsonapi.SetSecurityHeaders(r.exchange)
		r.exchange.Write(jsonapi.Response(http.StatusOK, body))
	}
	return nil
}

// namespace validates an account and a region, and substitutes the server's defaults for empty values.
func (b *Bench) namespace(account, region string) (engine.Namespace, error) {
	n := engine.Namespace{Account: cmp.Or(account, b.options.Home.Account), Region: cmp.Or(region, b.options.Home.Region)}
	if !engine.IsAccount(n.Account) || !gateway.IsRegion(n.Region) {
		return n, jsonapi.Invalid("An account has 12 digits, and a region looks like eu-west-1.")
	}
	return n, nil
}

// queueName resolves a queue's name, URL or ARN. The account and region apply unless the
// URL or ARN has its own.
func (b *Bench) queueName(queue, account, region string) (engine.QueueName, error) {
	space, err := b.namespace(account, region)
	if err != nil {
		return engine.QueueName{}, err
	}

	name, ok := compat.ParseQueue(queue, space)
	if !ok {
		return engine.QueueName{}, jsonapi.Invalid("%.200q is not the name, URL or ARN of a queue.", queue)
	}

	if _, err := b.namespace(name.Account, name.Region); err != nil {
		return engine.QueueName{}, err
	}
	return name, nil
}

// durationText is a duration as the caller wrote it. It accepts any JSON value, so that the
// error for a number can show the expected format.
type durationText string

func (d *durationText) UnmarshalJSON(value []byte) error {
	if json.Unmarshal(value, (*string)(d)) != nil {
		*d = durationText(value)
	}
	return nil
}

// parseDuration parses the named field or parameter as a non-negative duration with an upper limit.
func parseDuration[T ~string](name string, text T, limit time.Duration) (time.Duration, error) {
	d, err := engine.ParseDuration(string(text))
	if err != nil {
		return 0, jsonapi.Invalid(`%s must be a duration such as "31s", but got %.40s.`, name, cmp.Or(text, `""`))
	}
	if d < 0 || d > limit {
		return 0, jsonapi.Invalid("%s must be between 0s and %s, but got %.40s.", name, limit, text)
	}
	return d, nil
}

var (
	errNotEmbedded  = jsonapi.Errorf(http.StatusConflict, "not_embedded", "This needs the embedded store. Start the server without --store.")
	errShuttingDown = jsonapi.StatusError(http.StatusServiceUnavailable, "The server is shutting down.")
)
