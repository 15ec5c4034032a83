package postgres

import "queues/engine"

// overdueAfter is how long work may wait, in milliseconds, before every node tries it.
const overdueAfter = 1000

// overdueColumns is the part of [heartbeatSQL] that returns the earliest due time of a sweep, a garbage
// collection, a move task and an upload expiry.
const overdueColumns = `least((select at from sweeps where at >= $3 and at < $2 order by at, queue limit 1), $2),
	least((select at from garbage where at >= $4 order by at, epoch limit 1), ` + databaseNow + `),
	least((select min(greatest(m.due, m.stepped)) from ` + activeTasks + `), $2),
	least((select until from uploads where until > 0 and until >= $5 and until < $2 order by until limit 1), $2)`

// overdue is the heartbeat's check for abandoned background work: the node that
// knew of it has died, or a notification was lost.
type overdue struct {
	now         int64
	sweepsFrom  int64
	garbageFrom int64
	uploadsFrom int64
	sweep       int64
	garbage     int64
	task        int64
	upload      int64
}

func (d *driver) newOverdue() overdue {
	return overdue{
		now:         d.now(),
		sweepsFrom:  d.sweeps.queues.from(d),
		garbageFrom: d.sweeps.garbage.from(d),
		uploadsFrom: d.sweeps.uploads.from(d),
	}
}

// wake signals the background workers whose work is overdue, and advances the start positions of their
// scans.
func (o overdue) wake(d *driver, databaseTime int64) {
	d.sweeps.queues.found(o.sweepsFrom, o.sweep, o.now)
	d.sweeps.garbage.found(o.garbageFrom, o.garbage, databaseTime)
	d.sweeps.uploads.found(o.uploadsFrom, o.upload, o.now)

	if d.options.Wakeups == nil {
		return
	}

	sweepIsLate := min(o.sweep, o.upload) < o.now-overdueAfter
	garbageIsLate := o.garbage < databaseTime-overdueAfter
	if sweepIsLate || garbageIsLate || elapsed(d.sweeps.oldRows.ended.Load(), o.now, fullScanInterval) {
		d.options.Wakeups.Wake(engine.Sweeping)
	}
	if o.task < o.now-overdueAfter {
		d.options.Wakeups.Wake(engine.Moving)
	}
}
