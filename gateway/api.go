package gateway

import (
	"slices"

	"queues/engine/testbench/fault"
	"queues/gateway/requestlog"
)

// API handles the requests of a [Server]. Its methods must be safe for concurrent use.
type API interface {
	// Serve handles a request that has passed the server's checks.
	Serve(x *Exchange)
	// Reject reports the server's rejection in the API's own format. The body may be unread
	// or partly read. Reject may be called after Serve has begun, if Serve panics or
	// there is no memory for the response.
	Reject(x *Exchange, r *Rejection)
}

// APISelector routes each request to one of several APIs that share a port. It is called
// again if the request is rejected.
type APISelector func(x *Exchange) API

// Serve calls s to select an API for the request, and has that API serve the request.
func (s APISelector) Serve(x *Exchange) { s(x).Serve(x) }

// Reject calls s to select an API for the request, and has that API write the error response for r.
func (s APISelector) Reject(x *Exchange, r *Rejection) { s(x).Reject(x, r) }

// FaultyAPI wraps an API so that the test bench can inject faults into its requests.
type FaultyAPI struct {
	API
	Faults *fault.Injector
	// PartialSends is true if the API can report that a send has failed in part.
	PartialSends bool
}

// Serve enables fault injection for the request if any fault is armed, and calls the wrapped API.
func (f FaultyAPI) Serve(x *Exchange) {
	if f.Faults.HasRules() {
		x.Request = x.Request.WithContext(fault.WithCall(x.Request.Context(), fault.Call{Client: x, PartialSends: f.PartialSends}))
	}
	f.API.Serve(x)
}

// Injected implements [fault.Client]. It records a fault for the logs, and drops the response if the fault
// is a lost response.
func (ex *Exchange) Injected(kind fault.Kind) {
	if ex.injected == nil {
		ex.injected = &requestlog.Injected{}
	}
	if !slices.Contains(ex.injected.Faults, string(kind)) {
		ex.injected.Faults = append(ex.injected.Faults, string(kind))
	}
	ex.injected.Failed = ex.injected.Failed || kind.Fails()
	ex.dropsResponse = ex.dropsResponse || kind == fault.LostResponse
}
