// Package openapitest validates the requests and responses of an API's tests against its OpenAPI file. An
// undocumented path, parameter, field or status is an error, and so is an operation that no test calls.
package openapitest

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/getkin/kin-openapi/openapi3filter"
	"github.com/getkin/kin-openapi/routers"
	"github.com/getkin/kin-openapi/routers/gorillamux"
)

// Contract validates requests and responses against an OpenAPI file. It is safe for concurrent use.
type Contract struct {
	doc    *openapi3.T
	router routers.Router
	// called has the IDs of the operations that have succeeded.
	called sync.Map
}

// MustLoad parses the contents of an OpenAPI file. It panics if the file is invalid.
//
// A file leaves its responses open for later releases, but this release must send only what it documents.
// The contract therefore closes each x-extensible-enum, and each named object that has no additionalProperties.
func MustLoad(file string) *Contract {
	file = strings.ReplaceAll(file, "x-extensible-enum:", "enum:")
	doc, err := openapi3.NewLoader().LoadFromData([]byte(file))
	if err != nil {
		panic(err)
	}
	if err := doc.Validate(context.Background()); err != nil {
		panic(err)
	}

	router, err := gorillamux.NewRouter(doc)
	if err != nil {
		panic(err)
	}

	for _, s := range doc.Components.Schemas {
		if len(s.Value.Properties) > 0 && s.Value.AdditionalProperties.Has == nil {
			s.Value.AdditionalProperties.Has = new(false)
		}
	}
	return &Contract{doc: doc, router: router}
}

// Serve passes r to h and returns the recorded response, with an error if either violates the OpenAPI
// file. An invalid request is allowed if the response has a 4xx status.
func (c *Contract) Serve(h http.Handler, r *http.Request) (*httptest.ResponseRecorder, error) {
	w := httptest.NewRecorder()
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return w, err
	}
	sent := r.Clone(context.Background())
	r.Body = io.NopCloser(bytes.NewReader(body))
	sent.Body = io.NopCloser(bytes.NewReader(body))
	if len(body) == 0 {
		// Our APIs treat an empty body as omitted, but the validator would decode it if it had a type.
		sent.Header.Del("Content-Type")
	}

	h.ServeHTTP(w, r)
	if err := c.check(sent, w); err != nil {
		return w, fmt.Errorf("%s %s with status %d breaks the contract: %w", r.Method, r.URL, w.Code, err)
	}
	return w, nil
}

func (c *Contract) check(r *http.Request, w *httptest.ResponseRecorder) error {
	route, vars, err := c.router.FindRoute(r)
	if err != nil {
		return err
	}
	o := &openapi3filter.Options{
		IncludeResponseStatus: true,
		SkipSettingDefaults:   true,
		AuthenticationFunc:    openapi3filter.NoopAuthenticationFunc,
	}
	o.WithCustomSchemaErrorFunc(func(e *openapi3.SchemaError) string { return fmt.Sprint(e.JSONPointer(), " ", e.Reason, " ", e.Origin) })
	in := &openapi3filter.RequestValidationInput{Request: r, PathParams: vars, Route: route, Options: o}
	if w.Code/100 != 4 {
		if err := checkRequest(in); err != nil {
			return err
		}
	}
	if w.Code/100 == 2 {
		c.called.Store(route.Operation.OperationID, true)
	}
	out := &openapi3filter.ResponseValidationInput{RequestValidationInput: in, Status: w.Code, Header: w.Header(), Options: o}
	return openapi3filter.ValidateResponse(r.Context(), out.SetBodyBytes(w.Body.Bytes()))
}

func checkRequest(in *openapi3filter.RequestValidationInput) error {
	known := slices.Concat(in.Route.PathItem.Parameters, in.Route.Operation.Parameters)
	for name := range in.Request.URL.Query() {
		if known.GetByInAndName("query", name) == nil {
			return fmt.Errorf("the parameter %s is not documented", name)
		}
	}
	return openapi3filter.ValidateRequest(in.Request.Context(), in)
}

// Operations returns the IDs of all operations, sorted.
func (c *Contract) Operations() (ids []string) {
	for _, item := range c.doc.Paths.Map() {
		for _, op := range item.Operations() {
			ids = append(ids, op.OperationID)
		}
	}
	slices.Sort(ids)
	return ids
}

// Uncalled returns the operations that have not succeeded yet.
func (c *Contract) Uncalled() []string {
	return slices.DeleteFunc(c.Operations(), func(id string) bool {
		_, called := c.called.Load(id)
		return called
	})
}

// Run runs a package's tests for TestMain and returns the exit code. Unless the tests are filtered, it
// fails if any operation was never called successfully.
func (c *Contract) Run(m *testing.M) int {
	code := m.Run()
	for _, name := range []string{"test.run", "test.skip", "test.list", "test.fuzz"} {
		if flag.Lookup(name).Value.String() != "" {
			return code
		}
	}
	if ids := c.Uncalled(); len(ids) > 0 {
		fmt.Fprintln(os.Stderr, "FAIL: no test calls these operations with success:", ids)
		return 1
	}
	return code
}
