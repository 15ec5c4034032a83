package postgres

import (
	"github.com/jackc/pgx/v5/pgtype"

	"queues/engine/store/internal/rules"
)

// arrays holds rows in column order, so that each column can be passed to a statement as one array
// parameter.
type arrays struct {
	columns []array
	rows    int
	next    int
}

// array is one column. Only one of its slices is used.
type array struct {
	ints  pgtype.FlatArray[int64]
	keys  pgtype.FlatArray[pgtype.UUID]
	bytes pgtype.FlatArray[[]byte]
}

// row begins a row. The calls that follow add its columns.
func (a *arrays) row() *arrays {
	if a.columns == nil {
		a.columns = make([]array, 0, 8)
	}
	a.rows++
	a.next = 0
	return a
}

func (a *arrays) column() *array {
	a.next++
	if a.next > len(a.columns) {
		a.columns = append(a.columns, array{})
	}
	return &a.columns[a.next-1]
}

// ints appends bigint columns to the current row.
func (a *arrays) ints(values ...int64) *arrays {
	for _, v := range values {
		c := a.column()
		c.ints = append(c.ints, v)
	}
	return a
}

// keys appends uuid columns to the current row. The zero key becomes NULL.
func (a *arrays) keys(values ...rules.Key) *arrays {
	for _, v := range values {
		c := a.column()
		c.keys = append(c.keys, pgtype.UUID{Bytes: v, Valid: v != rules.Key{}})
	}
	return a
}

// bytes appends bytea columns to the current row. A nil slice becomes NULL.
func (a *arrays) bytes(values ...[]byte) *arrays {
	for _, v := range values {
		c := a.column()
		c.bytes = append(c.bytes, v)
	}
	return a
}

// args appends the columns to the arguments of a statement.
func (a *arrays) args(args []any) []any {
	for _, c := range a.columns {
		switch {
		case c.ints != nil:
			args = append(args, c.ints)
		case c.keys != nil:
			args = append(args, c.keys)
		default:
			args = append(args, c.bytes)
		}
	}
	return args
}

// firstRow appends the values of the first row to the arguments of a statement, as scalars instead of
// arrays.
func (a *arrays) firstRow(args []any) []any {
	for _, c := range a.columns {
		switch {
		case c.ints != nil:
			args = append(args, c.ints[0])
		case c.keys != nil:
			args = append(args, c.keys[0])
		default:
			args = append(args, c.bytes[0])
		}
	}
	return args
}

// bigints returns queue numbers as a parameter that pgx encodes without reflection.
func bigints(queues []rules.Number) []int64 {
	values := make([]int64, len(queues))
	for i, number := range queues {
		values[i] = int64(number)
	}
	return values
}
