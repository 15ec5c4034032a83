//go:build postgres

package postgres

import (
	"fmt"
	"testing"
)

// A plan does not tell whether a condition positions and ends a scan or only tests each entry.
// For comparisons of rows that depends on the version. These reads begin at the end of a long
// run of equal keys.
func TestPlansSeek(t *testing.T) {
	t.Parallel()
	const (
		rows = 10_000
		key  = "00000000-0000-0000-0000-000000000001"
		most = 20
	)
	b := newManualNode(t)
	ids := fmt.Sprintf(" from generate_series(1, %d) i, lateral (select 1 + i / %d k) k, lateral (select lpad(k::text, 32, '0')::uuid g) g", 2*rows, rows)
	b.sql.do("insert into messages select 1, i, 9, k, g, null, '', ''" + ids).do("insert into deliveries select 1, i, k, 0, 0, 0, 0, 0, 2, false, g, g" + ids)

	last := fmt.Sprintf("{%d}", rows-1)
	inGroup := []any{"{1}", "{" + key + "}", last, "{0}", "{2}", "{0}"}
	atTime := []any{"{1}", "{" + key + "}", "{1}", last, "{2}", "{0}"}
	for sql, args := range map[string][]any{
		readMembersSQL: inGroup,
		readListSQL:    inGroup,
		readDueSQL:     atTime,
		readAgedSQL:    atTime,
		readDueIDsSQL:  atTime,
	} {
		if got := b.pages(sql, args...); got > most {
			t.Errorf("%d pages, want at most %d, for %s", got, most, sql)
		}
	}
}
