package gateway

import (
	"slices"

	"queues/engine/testbench/fault"
	"queues/gateway/requestlog"
)

// FaultyAPI exposes the calls of an API to injected faults.
type FaultyAPI struct {
	API
	Faults *fault.Injector
	// PartialSends is true if the API can report that a send has failed in part.
	PartialSends bool
}

// Serve lets the API serve the request.
func (d FaultyAPI) Serve(x *Exchange) {
	if d.Faults.Armed() {
		x.Request = x.Request.WithContext(fault.WithCall(x.Request.Context(), fault.Call{Client: x, PartialSends: d.PartialSends}))
	}
	d.API.Serve(x)
}

// Injected implements [fault.Client].
func (x *Exchange) Injected(kind fault.Kind) {
	if x.injected == nil {
		x.injected = &requestlog.Injected{}
	}
	if !slices.Contains(x.injected.Faults, string(kind)) {
		x.injected.Faults = append(x.injected.Faults, string(kind))
	}
	x.injected.Failed = x.injected.Failed || kind.Fails()
	x.dropsResponse = x.dropsResponse || kind == fault.LostResponse
}
