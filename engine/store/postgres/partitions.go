package postgres

// A partition has a row in the table state, and none in the table queue: see [rules.Number.Partition].
const (
	// firstAddedSQL is below the numbers of all partitions but each queue's first, and above all others.
	firstAddedSQL = `(1::bigint << 56)`
	// addedPartitionsSQL has the numbers of those partitions. It takes one step down the index for
	// each, so it never walks their old versions.
	addedPartitionsSQL = `(with recursive found(number) as (
			select (select queue from state where queue > ` + firstAddedSQL + ` order by queue desc limit 1)
			union all select (select queue from state where queue > ` + firstAddedSQL + ` and queue < number order by queue desc limit 1)
			from found where number is not null
		) select number from found where number is not null)`
	// partitionsSQL has the numbers of all partitions of all queues.
	partitionsSQL = `(select number from queue union all select number from ` + addedPartitionsSQL + ` a)`
)

// MayPartition implements [store.Tx].
func (t *transaction) MayPartition() bool { return true }
