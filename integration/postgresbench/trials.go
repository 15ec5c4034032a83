//go:build linux

package main

import (
	"fmt"
	"strings"
	"time"

	"queues/engine"
	"queues/engine/store/postgres/pgtest"
)

// trial measures some sides together.
type trial struct {
	name    string
	measure func(*bench) []row
}

func trials() []trial {
	return []trial{
		{"cycle", cycles},
		{"queues", manyQueues},
		{"send", sends},
		{"nodes", twoNodes},
		{"far", far},
		{"empty", emptyReceives},
		{"deep", deep},
		{"idle", besideIdle},
	}
}

func cycles(b *bench) []row {
	s := b.turns(callers, b.plain(1).cycle, b.store(setup{}).cycle, b.store(setup{embedded: true}).cycle,
		b.store(setup{kind: engine.FIFO}).cycle, b.store(setup{kind: engine.FIFO, embedded: true}).cycle)
	return []row{
		{"CPU of a cycle ÷ pgmq's way, 1 queue", cpu, 0, 0.3, s[1], s[0]},
		{"Cycles/s ÷ pgmq's way, 1 queue", rate, 1.5, 0, s[1], s[0]},
		{"Cycles/s ÷ the SQLite store's, standard", rate, 0.5, 0, s[1], s[2]},
		{"Cycles/s ÷ the SQLite store's, FIFO", rate, 0.3, 0, s[3], s[4]},
		{"CPU of a cycle, FIFO with 1,000 groups ÷ standard", cpu, 0, 3, s[3], s[1]},
	}
}

func manyQueues(b *bench) []row {
	s := b.turns(callers, b.plain(100).cycle, b.store(setup{queues: 100}).cycle, b.store(setup{}).cycle)
	return []row{
		{"CPU of a cycle ÷ pgmq's way, 100 queues", cpu, 0, 0.3, s[1], s[0]},
		{"Cycles/s ÷ pgmq's way, 100 queues", rate, 2, 0, s[1], s[0]},
		{"CPU of a cycle, 100 queues ÷ 1 queue", cpu, 0, 2.5, s[1], s[2]},
	}
}

func sends(b *bench) []row {
	send, insert := b.store(setup{}).send, b.plain(0).insert
	lone, many := b.turns(1, send, insert), b.turns(callers, send, insert)
	return []row{
		{"CPU of a merged send ÷ an insert with its commit", cpu, 0, 0.4, many[0], many[1]},
		{"A lone caller's send, p50 ÷ an insert", p50, 0, 1.8, lone[0], lone[1]},
	}
}

func twoNodes(b *bench) []row {
	s := b.turns(callers, b.store(setup{nodes: 2}).cycle, b.store(setup{}).cycle, b.store(setup{noCache: true}).cycle,
		b.store(setup{nodes: 2, kind: engine.FIFO}).cycle, b.store(setup{kind: engine.FIFO}).cycle)
	return []row{
		{"Cycles/s, two nodes on one queue ÷ one node", rate, 0.6, 0, s[0], s[1]},
		{"The same on a FIFO queue", rate, 0, 0, s[3], s[4]},
		{"Cycles/s, windows kept ÷ read anew", rate, 0, 0, s[1], s[2]},
	}
}

func far(b *bench) []row {
	proxy, err := pgtest.NewProxy(b.server.Addr())
	if !b.ok(err) {
		return nil
	}
	b.ends = append(b.ends, proxy.Close)
	proxy.Delay(time.Millisecond)
	url := pgtest.URLOf(proxy.Addr())
	s := b.turns(callers, b.store(setup{nodes: 2, url: url}).cycle, b.store(setup{url: url}).cycle)
	return []row{{"Cycles/s, two nodes on one queue ÷ one node, 2 ms from the database", rate, 0, 0, s[0], s[1]}}
}

func emptyReceives(b *bench) []row {
	s := b.store(setup{})
	b.once(1, s.cycle)
	return []row{{"An empty receive, µs of the database's CPU", database, 0, 100, b.turns(1, s.receive)[0], nil}}
}

func deep(b *bench) []row {
	full := b.store(setup{})
	for n := 0; n < b.deep && b.ok(nil); n += 1000 {
		b.ok(full.sendTo(full.nodes[0], full.queues[0], 1000))
	}
	b.ok(b.server.Exec(b.ctx, "vacuum analyze", "checkpoint"))
	s := b.turns(callers, full.cycle, b.store(setup{}).cycle)
	return []row{{fmt.Sprintf("CPU of a cycle, %d messages waiting ÷ none", b.deep), cpu, 0, 1.5, s[0], s[1]}}
}

// besideIdle has a second database, in which an open transaction holds up vacuum. The load runs
// there for all the idle time, and then takes turns with the first database.
func besideIdle(b *bench) []row {
	b.ok(b.server.Exec(b.ctx, "create database held"))
	url := strings.Replace(b.server.URL(), "/postgres?", "/held?", 1)
	standard, fifo, c := b.store(setup{url: url}), b.store(setup{url: url, kind: engine.FIFO}), b.connect(url)
	if !b.ok(nil) {
		return nil
	}
	_, err := c.Exec(b.ctx, "begin isolation level repeatable read; select count(*) from pg_class")
	var done [2]float64
	for start := time.Now(); b.ok(err) && time.Since(start) < b.idle; {
		done[0] += b.once(callers, standard.cycle).rate * b.turn.Seconds()
		done[1] += b.once(callers, fifo.cycle).rate * b.turn.Seconds()
	}
	s := b.turns(callers, standard.cycle, b.store(setup{}).cycle, fifo.cycle, b.store(setup{kind: engine.FIFO}).cycle)
	const what = "Cycles/s after %v (%.0f cycles) beside an idle transaction ÷ without, %s"
	return []row{
		{fmt.Sprintf(what, b.idle, done[0], "standard"), rate, 0.7, 0, s[0], s[1]},
		{fmt.Sprintf(what, b.idle, done[1], "FIFO"), rate, 0.7, 0, s[2], s[3]},
	}
}
