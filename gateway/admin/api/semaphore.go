package api

// maxTurns is how many answers of one kind are made at once.
const maxTurns = 2

// turns is a semaphore that limits the memory of large responses under construction.
// The port's budget counts a response only once its size is known, and a message can
// grow sixfold in JSON.
type turns chan struct{}

// takeTurn waits for a turn. It lasts until the answer is ready to be written, so no
// client can keep it.
func (r *request) takeTurn(t turns) error {
	select {
	case t <- struct{}{}:
		r.turn = t
		return nil
	case <-r.ctx.Done():
		return r.ctx.Err()
	}
}

func (r *request) endTurn() {
	if r.turn != nil {
		<-r.turn
		r.turn = nil
	}
}
