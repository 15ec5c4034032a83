package effects

import (
	"fmt"
	"hash/crc32"
	"slices"
	"strings"

	"queues/engine"
	"queues/engine/monitor/diagnose"
	"queues/engine/triage"
)

// storageLimits describes the storage limits that a redrive would exceed. They do not stop a redrive, but they do stop
// senders. That is a loss if a replay does it to a source of the archive or to the account, and otherwise a warning.
func (v *View) storageLimits(b Bulk) (effects []Effect) {
	limits := v.Engine.MaxBytes()
	if limits == (engine.ByteLimits{}) {
		return nil
	}

	added := map[engine.QueueName]int64{}
	for _, target := range b.Plan.Targets {
		added[target.Queue] += target.Bytes
		added[b.Source.Name] -= target.Bytes
	}

	for _, target := range LargestTargetsFirst(b.Plan) {
		// The permission is checked again, because a target can come from the caller's cursor.
		to := v.All.Find(target.Queue)
		if limits.Queue == 0 || to == nil || !v.may(to.Queue, engine.ActionSend) {
			continue
		}
		if then := to.CountedBytes(added[target.Queue]); then > max(limits.Queue, to.CountedBytes(0)) {
			effects = append(effects, b.overQueueLimit(to.Queue, target, limits.Queue))
		}
	}

	now, then := v.All.AccountBytes(b.Source.Name.Account, added)
	if limits.Account > 0 && then > max(limits.Account, now) {
		effects = append(effects, b.overAccountLimit(limits.Account))
	}
	return effects
}

func (b Bulk) overQueueLimit(to *engine.Queue, target triage.Target, limit int64) Effect {
	name := to.Name.Name
	effect := Warning("limit:"+name, "The redrive adds %s bytes to %s, which takes it over its limit of %s bytes. Sends to it then fail until consumers have caught up.",
		diagnose.Number(target.Bytes), name, diagnose.Number(limit))

	wasSource := slices.ContainsFunc(b.Source.FormerSources, func(s engine.FormerSource) bool { return s.Name == name })
	isSource := b.To.Name == "" || to.ArchiveName() == b.Source.Name || wasSource
	if !b.Source.IsArchive() || !isSource {
		return effect
	}

	// A parked message no longer names its source, so a parking queue must hold only what goes to one queue.
	parking := parkingName(name)
	flags := "--to " + parking
	if b.To.Name == "" {
		flags += " and only --source " + name
	}

	effect.Loss = true
	effect.Text += fmt.Sprintf(` Instead, create the queue %s with the same policy, move the whole range there with %s, `+
		`and run "queues redrive %[1]s --to %[3]s --rate N". Do not replay it slowly, because a full archive drops the messages that wait in it.`, parking, flags, name)
	return effect
}

// parkingName returns a name of the same type that differs for each queue, and has at most 80 characters.
func parkingName(queue string) string {
	const maxBase = 80 - len("-parking.fifo")
	base, isFIFO := strings.CutSuffix(queue, ".fifo")
	if len(base) > maxBase {
		base = fmt.Sprintf("%s%08x", base[:maxBase-8], crc32.ChecksumIEEE([]byte(base)))
	}

	if isFIFO {
		return base + "-parking.fifo"
	}
	return base + "-parking"
}

func (b Bulk) overAccountLimit(limit int64) Effect {
	effect := Warning("account-limit", "The redrive takes the account over its limit of %s bytes. Sends to all of its queues then fail until consumers have caught up.",
		diagnose.Number(limit))
	if b.Source.IsArchive() {
		effect.Loss = true
		effect.Text += ` A parking queue counts too, so raise --max-account-bytes, or replay shorter ranges, the oldest first. ` +
			`Save the range first with "queues show --save", because a full archive drops the messages that wait in it.`
	}
	return effect
}
