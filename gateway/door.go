package gateway

// Door is one API behind the front. It is called on many goroutines at once.
type Door interface {
	// Serve answers a request that the front let in.
	Serve(x *Exchange)
	// Refuse reports the front's refusal in the API's own format. The body may be unread
	// or partly read. Refuse may be called after Serve has begun, if Serve panics or
	// there is no memory for the response.
	Refuse(x *Exchange, r *Refusal)
}

// Choice routes each request to one of several doors that share a port. It is called
// again if the request is refused.
type Choice func(x *Exchange) Door

// Serve lets the chosen door serve the request.
func (c Choice) Serve(x *Exchange) { c(x).Serve(x) }

// Refuse lets the chosen door refuse the request.
func (c Choice) Refuse(x *Exchange, r *Refusal) { c(x).Refuse(x, r) }
