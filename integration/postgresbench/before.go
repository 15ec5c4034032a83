//go:build linux

package main

import "fmt"

// againstBefore compares real servers of this tree and of the flag -before.
func againstBefore(b *bench) (rows []row) {
	if b.before == "" {
		return nil
	}
	now := b.serve(b.build())
	before := b.serve(b.before)
	for _, queues := range []int{1, 100} {
		t := traffic{queues: queues, batch: 1}
		s := b.turns(callers, now.cycles(t), before.cycles(t))
		what := fmt.Sprintf("The database's CPU a message ÷ the earlier program's, queues: %d", queues)
		rows = append(rows, row{what: what, figure: database, most: 1.05, first: s[0], second: s[1]})
	}
	return rows
}
