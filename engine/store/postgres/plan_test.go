//go:build postgres

package postgres

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"queues/engine/store/postgres/internal/schema"
	"queues/engine/store/postgres/pgtest"
)

// A scan of a big table must go through an index, from its first column on, and the index
// must take the whole condition. A wrong index shows as a filter, a gap or a sort.
//
// excused lists, by prefix, the plan problems that are acceptable for particular statements, with the
// reasons.
var allowedPlanProblems = map[string][]string{
	// The index has found the row, or the few rows, that the filter tests.
	"deleteRecordSQL":  {"filter on records_pkey (version = $3)"},
	"updateRecordSQL":  {"filter on records_pkey (version = $3)"},
	"returnLeaseSQL":   {"filter on leases_pkey (holder = $2)"},
	"trimDeletionsSQL": {"filter on deleted_queues_pkey (deleted < $1)"},
	// They read all active move tasks.
	"heartbeatSQL": {"no start in active_moves_pkey"},
	"nextTasksSQL": {"no start in active_moves_pkey", "sort"},
	// It runs only after a timeout. The table sweeps has one row for each queue.
	"foreignLockSQL": {"no start in sweeps_pkey", "filter on groups_pkey (emptied IS NULL)"},
	// It stops at the first row, and skips only the few records that nodes create by themselves.
	"importTargetSQL": {"no start", "filter on records_pkey (kind <>"},
}

// unplanned are the texts that have no plan to test.
var unplanned = []string{
	"importClearSQL", // several statements, which empty their tables
	"refillSQL",      // several statements, which read no big table
}

// smallTables have a few rows at most, or are never searched.
var smallTables = []string{"migrations", "meta", "recovery_marker", "nodes", "full_disk"}

// bigTables say how to make row i of each other table. It belongs to the queue or epoch q
// and the group g. With rare it is in the partial indexes.
var bigTables = map[string]string{
	"queues":         `i, i, g, 's', q, 'r', i, 0, false, '', '', i, i`,
	"deleted_queues": `i, i, int8send(q), i`,
	"records":        `int8send(q), int8send(i), i, ''`,
	"leases":         `int8send(i), '', i`,
	"confirmations":  `i`,
	"states":         `q, i, i, q, i, i, ''`,
	"messages":       `q, i, i, case when rare then i end, case when rare then g end, null, '', repeat('x', 200)::bytea`,
	"deliveries":     `q, i, case when rare then i end, i, i, i, i, 1, 2, false, g, case when rare then g end`,
	"groups":         `q, g, i, i, 1, 0, case when rare then i end, case when rare then i end`,
	"dedup_entries":  `1, q, g, i, i, '', i`,
	"sweeps":         `q, i`,
	"minutes":        `q, i, ''`,
	"history":        `q, 1, i, ''`,
	"garbage":        `i`,
	"move_tasks":     `q, i, i, i, ''`,
	"active_moves":   `i`,
	"uploads":        `md5(i::text)::uuid, q, i, i, i`,
	"chunks":         `g, i, ''`,
}

// planner explains the statements in one schema, under the store's settings.
type planner struct {
	t *testing.T
	*conn
	// executes has the command that runs each prepared statement.
	executes map[string]string
	// columns are those of each index.
	columns map[string][]string
	// faults has the states of the tables in which a statement has a fault.
	faults map[[2]string][]string
}

func TestPlans(t *testing.T) {
	t.Parallel()
	p := newPlanner(t)
	for name, sql := range allStatements(t) {
		if !slices.Contains(unplanned, name) {
			p.prepare(name, sql)
		}
	}
	t.Logf("%d statements", len(p.executes))

	p.checkPlans("new")
	p.analyse("empty")

	for _, shape := range []struct {
		name  string
		queue string
		group string
		rare  string
		rows  int
	}{
		{"one row", "1", "1", "true", 1},
		{"a few rows", "i % 3", "i", "i % 2 = 0", 20},
		{"one queue, one group", "1", "1", "true", 3000},
		{"one queue, plain messages", "1", "i", "false", 3000},
		{"many queues", "i % 1000", "i", "i % 10 = 0", 3000},
	} {
		for table, row := range bigTables {
			p.do(fmt.Sprintf(`insert into %s select %s from generate_series(1::bigint, %d) i,
				lateral (select (%s)::bigint q, md5((%s)::text)::uuid g, %s rare) r`, table, row, shape.rows, shape.queue, shape.group, shape.rare))
		}
		p.checkPlans(shape.name)
		p.analyse(shape.name)
		p.forTables("delete from %s")
		p.checkPlans(shape.name + ", emptied")
		p.analyse(shape.name + ", emptied")
	}

	for _, f := range slices.SortedFunc(maps.Keys(p.faults), func(a, b [2]string) int { return slices.Compare(a[:], b[:]) }) {
		if !slices.ContainsFunc(allowedPlanProblems[f[0]], func(e string) bool { return strings.HasPrefix(f[1], e) }) {
			t.Errorf("the plan of %s has the unexpected step %q in %d table states, first in %q", f[0], f[1], len(p.faults[f]), p.faults[f][0])
		}
	}
}

func TestPlansFindFaults(t *testing.T) {
	t.Parallel()
	p := newPlanner(t)
	for sql, want := range map[string]string{
		`select * from messages where arrived = $1`:                        "no start",
		`select * from messages where id = $1`:                             "no start",
		`select * from dedup_entries where generation = $1 and key = $2`:   "gap",
		`select * from messages where epoch = $1 and arrived = $2`:         "filter",
		`select * from messages where epoch = $1 order by arrived limit 1`: "sort",
	} {
		p.prepare(sql, sql)
		if got := p.explain(sql); !strings.Contains(fmt.Sprint(got), want) {
			t.Errorf("%s: got %q, want %q", sql, got, want)
		}
	}
}

func newPlanner(t *testing.T) *planner {
	p := &planner{t: t, executes: map[string]string{}, columns: map[string][]string{}, faults: map[[2]string][]string{}}
	s, err := newDriver(Options{URL: pgtest.URL(t), Schema: pgtest.Schema(t)})
	p.wantOK(err)
	p.conn, err = s.dialer.dial(t.Context())
	p.wantOK(err)
	t.Cleanup(p.close)
	p.wantOK(schema.Migrate(t.Context(), p.Conn, s.options.Schema, ""))
	p.forTables("alter table %s set (autovacuum_enabled = off)")

	var table, index string
	var columns []string
	rows, _ := p.Query(t.Context(), `select relname, coalesce(indexrelid::regclass::text, ''),
			array(select pg_get_indexdef(indexrelid, generate_series(1, indnkeyatts), true))
		from pg_class left join pg_index on indrelid = oid where relkind = 'r' and relnamespace = current_schema()::regnamespace`)
	_, err = pgx.ForEachRow(rows, []any{&table, &index, &columns}, func() error {
		p.columns[index] = columns
		if bigTables[table] == "" && !slices.Contains(smallTables, table) {
			t.Errorf("add %s to bigTables or smallTables", table)
		}
		return nil
	})
	p.wantOK(err)
	return p
}

func (p *planner) wantOK(err error) {
	p.t.Helper()
	if err != nil {
		p.t.Fatal(err)
	}
}

func (p *planner) do(sql string) {
	if _, err := p.Exec(p.t.Context(), sql); err != nil {
		p.t.Fatalf("%s: %v", sql, err)
	}
}

func (p *planner) forTables(format string) {
	for table := range bigTables {
		p.do(fmt.Sprintf(format, table))
	}
}

func (p *planner) prepare(name, sql string) {
	d, err := p.PgConn().Prepare(p.t.Context(), fmt.Sprint("s", len(p.executes)), sql, nil)
	if err != nil {
		p.t.Errorf("%s: %v; see allStatements", name, err)
		return
	}
	// A generic plan does not look at the values.
	p.executes[name] = "execute " + d.Name
	if len(d.ParamOIDs) > 0 {
		p.executes[name] += "(null" + strings.Repeat(", null", len(d.ParamOIDs)-1) + ")"
	}
}

func (p *planner) analyse(state string) {
	p.forTables("analyze %s")
	p.checkPlans(state + ", analysed")
	p.forTables("vacuum %s")
	p.checkPlans(state + ", vacuumed")
}

// checkPlans records the problems in the plans of all statements for the current table contents.
func (p *planner) checkPlans(state string) {
	p.do("discard plans")
	for name := range p.executes {
		for _, fault := range slices.Compact(slices.Sorted(slices.Values(p.explain(name)))) {
			key := [2]string{name, fault}
			p.faults[key] = append(p.faults[key], state)
		}
	}
}

func (p *planner) explain(name string) []string {
	var plans []struct{ Plan planNode }
	if err := p.QueryRow(p.t.Context(), "explain (format json, costs off) "+p.executes[name], pgx.QueryExecModeSimpleProtocol).Scan(&plans); err != nil {
		p.t.Fatalf("EXPLAIN of %s: %v", name, err)
	}
	return plans[0].Plan.faults(p.columns)
}

type planNode struct {
	Type       string `json:"Node Type"`
	Table      string `json:"Relation Name"`
	Index      string `json:"Index Name"`
	Condition  string `json:"Index Cond"`
	JoinFilter string `json:"Join Filter"`
	Filter     string
	Plans      []planNode
}

func (n planNode) scansBigTable() bool {
	return bigTables[n.Table] != "" && strings.HasSuffix(n.Type, "Scan") && n.Type != "Tid Scan"
}

// unbounded reports whether the node reads a big table without a limit.
func (n planNode) unbounded() bool {
	return n.scansBigTable() || n.Type != "Limit" && slices.ContainsFunc(n.Plans, planNode.unbounded)
}

func (n planNode) faults(columns map[string][]string) (all []string) {
	for _, below := range n.Plans {
		all = append(all, below.faults(columns)...)
	}

	if strings.HasSuffix(n.Type, "Sort") && n.unbounded() {
		all = append(all, "sort")
	}
	if n.JoinFilter != "" && n.unbounded() {
		all = append(all, "join filter "+n.JoinFilter)
	}

	if !n.scansBigTable() {
		return all
	}
	if n.Index == "" {
		return append(all, "no start in the table "+n.Table)
	}
	if n.Filter != "" {
		all = append(all, "filter on "+n.Index+" "+n.Filter)
	}

	// The columns of other tables come with a prefix.
	words := planWord.FindAllString(n.Condition, -1)
	used := func(column string) bool { return slices.Contains(words, column) }
	unused := slices.IndexFunc(columns[n.Index], func(c string) bool { return !used(c) })
	switch {
	case unused == 0:
		all = append(all, "no start in "+n.Index)
	case unused > 0 && slices.ContainsFunc(columns[n.Index][unused:], used):
		all = append(all, "gap in "+n.Index+" "+n.Condition)
	}
	return all
}

var planWord = regexp.MustCompile(`[\w."]+`)
