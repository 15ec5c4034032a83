//go:build linux

package main

import (
	"fmt"

	"queues/cmd/queues/loadgen"
)

// againstBefore compares real servers of this tree and of the flag -before.
func againstBefore(b *bench) (rows []row) {
	if b.before == "" {
		return nil
	}
	now := b.serve(b.build())
	before := b.serve(b.before)
	for _, queues := range []int{1, 100} {
		s := b.turns(callers, now.cycles(queues), before.cycles(queues))
		what := fmt.Sprintf("The database's CPU a message ÷ the earlier program's, queues: %d", queues)
		rows = append(rows, row{what: what, figure: database, most: 1.05, first: s[0], second: s[1]})
	}
	return rows
}

// cycles creates queues, and returns the work of sending, receiving and deleting one message.
func (s *served) cycles(queues int) work {
	wire, err := loadgen.NewWire(loadgen.WireOptions{URL: "http://" + s.addr, Protocol: loadgen.Query})
	if !s.b.ok(err) {
		return nil
	}
	server := &loadgen.Server{Wire: wire}
	urls, err := server.Create(s.b.ctx, queues, func(i int) *loadgen.Request { return wire.CreateQueue(fmt.Sprint("q", queues, "-", i), false) })
	if !s.b.ok(err) {
		return nil
	}
	newJob := loadgen.Work{Wire: wire, Queues: urls}.Cycle()
	var jobs []loadgen.Job
	for caller := range s.conns {
		jobs = append(jobs, newJob(caller))
	}
	return func(caller int) error {
		_, err := jobs[caller](s.conns[caller])
		return err
	}
}
