package gateway

// API is one API behind the front. It is called on many goroutines at once.
type API interface {
	// Serve answers a request that the front let in.
	Serve(x *Exchange)
	// Reject reports the front's refusal in the API's own format. The body may be unread
	// or partly read. Reject may be called after Serve has begun, if Serve panics or
	// there is no memory for the response.
	Reject(x *Exchange, r *Rejection)
}

// Choice routes each request to one of several doors that share a port. It is called
// again if the request is refused.
type Choice func(x *Exchange) API

// Serve lets the chosen door serve the request.
func (c Choice) Serve(x *Exchange) { c(x).Serve(x) }

// Reject lets the chosen door refuse the request.
func (c Choice) Reject(x *Exchange, r *Rejection) { c(x).Reject(x, r) }
