//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"queues/engine/store/sqlite"
	"queues/integration/torture/contents"
	"queues/integration/torture/history"
)

// uncheckedFileBytes is too large for the check of every page and index at startup.
const uncheckedFileBytes = 65 << 20

// bitResults counts the outcomes of flipped bits.
type bitResults struct {
	large int
	// Each trial has one of these outcomes.
	harmless       int
	foundAtStartup int
	foundInUse     int

	// losses has the number of lost messages for each salvage that succeeded.
	losses  []int
	refused int
}

// flipBits flips one bit in the header or a key column of a row, in each of n copies of the data. It drains each copy, and
// then salvages what is left, as storage.md advises.
func (d *damageTrial) flipBits(ctx context.Context, n int) error {
	targets, err := findTargets(ctx, filepath.Join(d.original, sqlite.DataName))
	if err != nil {
		return err
	}

	var results bitResults
	for i := range n {
		err := d.withCopy(fmt.Sprint("bit-", i), func(dir, data string) error {
			kind := targets[d.random.IntN(len(targets))]
			offset := kind.offsets[d.random.IntN(len(kind.offsets))]
			bit := d.random.IntN(8)
			isLarge := i%4 != 0
			if err := flipBit(filepath.Join(data, sqlite.DataName), offset, bit, isLarge); err != nil {
				return err
			}
			if isLarge {
				results.large++
			}

			what := fmt.Sprintf("trial %d, bit %d of byte %d in %s", i, bit, offset, kind.name)
			return d.checkFlippedBit(ctx, what, data, filepath.Join(dir, "salvaged"), &results)
		})
		if err != nil {
			return err
		}
	}

	d.reportf("damage: %d flipped bits in rows' headers and key columns, %d of them in a file over 64 MiB: %d were harmless, %d were found at startup and %d in use",
		n, results.large, results.harmless, results.foundAtStartup, results.foundInUse)

	withLosses := slices.DeleteFunc(slices.Clone(results.losses), func(lost int) bool { return lost == 0 })
	d.reportf("damage: after a flipped bit, %d salvages refused, and %d succeeded, of which %d lost messages, %d at worst",
		results.refused, len(results.losses), len(withLosses), slices.Max(append(withLosses, 0)))
	return nil
}

// flipBit flips a bit of a database. If isLarge is true, it also appends pages, which SQLite ignores.
func flipBit(path string, offset, bit int, isLarge bool) error {
	file, err := os.ReadFile(path)
	if err != nil {
		return err
	}

	file[offset] ^= 1 << bit
	if err := os.WriteFile(path, file, 0o600); err != nil {
		return err
	}

	if isLarge {
		return os.Truncate(path, int64(max(len(file), uncheckedFileBytes)))
	}
	return nil
}

// checkFlippedBit checks that data delivers every FIFO group in order, that the store reports why any message is missing,
// and that a salvage counts the messages that it cannot recover.
func (d *damageTrial) checkFlippedBit(ctx context.Context, what, data, to string, results *bitResults) error {
	options := contents.DrainOptions{Batch: 1 + d.random.IntN(10), Groups: d.someGroups()}
	drained, openErr := contents.Drain(ctx, data, options)

	// waiting has the messages that each queue has yet to deliver, in order.
	waiting := map[string][]history.Stored{}
	for queue, all := range d.intact.Messages {
		if expires := d.load.History.Queues[queue].Retention > 0; !expires {
			waiting[queue] = slices.Concat(all, drained.Sent[queue])
		}
	}
	d.checkOrder(what, waiting, drained.Received, false)

	switch {
	case openErr != nil:
		results.foundAtStartup++
	case drained.IsReported, drained.Corrupt > 0 && drained.Failure == nil:
		results.foundInUse++
	case drained.Failure != nil || countMessages(waiting) > 0:
		d.violated("damage: %s: no corruption was reported, although %d messages are missing and the first error is %v",
			what, countMessages(waiting), drained.Failure)
		return ctx.Err()
	default:
		results.harmless++
		return ctx.Err()
	}

	return d.checkSalvagedRest(ctx, what, data, to, waiting, results)
}

// checkSalvagedRest salvages drained data, and checks that each waiting message is delivered in order or counted as lost.
func (d *damageTrial) checkSalvagedRest(ctx context.Context, what, data, to string, waiting map[string][]history.Stored, results *bitResults) error {
	report, err := d.salvage(ctx, what, data, to)
	if errors.Is(err, errRefused) {
		d.progress("damage: %s: %v", what, err)
		results.refused++
		return nil
	}
	if err != nil {
		d.violated("damage: %s: %v", what, err)
		return ctx.Err()
	}

	rest, err := contents.Drain(ctx, to, contents.DrainOptions{Batch: 100})
	if err := errors.Join(err, rest.Failure); err != nil {
		d.violated("damage: %s: after the salvage: %v", what, err)
		return ctx.Err()
	}
	d.checkOrder(what+", after the salvage", waiting, rest.Received, true)

	// The report can also count a message that was delivered, but could not be deleted.
	reported := map[string]int{}
	for _, q := range report.Queues {
		reported[q.Queue] = q.Lost
	}
	for queue, missing := range waiting {
		if len(missing) > reported[queue] {
			d.violated("damage: %s: %s lacks %d messages, but %d were reported", what, queue, len(missing), reported[queue])
		}
	}

	results.losses = append(results.losses, report.Lost)
	return nil
}

// someGroups returns the groups of about half of the FIFO queues. Their new messages must not overtake the stored messages.
func (d *damageTrial) someGroups() map[string][]string {
	groups := map[string][]string{}
	for _, queue := range slices.Sorted(maps.Keys(d.intact.Messages)) {
		if !d.load.History.Queues[queue].FIFO || d.random.IntN(2) == 0 {
			continue
		}
		for _, m := range d.intact.Messages[queue] {
			if !slices.Contains(groups[queue], m.Group) {
				groups[queue] = append(groups[queue], m.Group)
			}
		}
	}
	return groups
}

// checkOrder removes the received messages from waiting. It is a violation if a FIFO message was received before an earlier
// message of its group. If allowsGaps is true, that earlier message may be missing altogether.
func (d *damageTrial) checkOrder(what string, waiting, received map[string][]history.Stored, allowsGaps bool) {
	for queue, rest := range waiting {
		isFIFO := d.load.History.Queues[queue].FIFO
		for i, m := range received[queue] {
			at := slices.IndexFunc(rest, func(w history.Stored) bool { return w.ID == m.ID })
			if at < 0 {
				continue // it was delivered before, but could not be deleted
			}

			isOvertaken := func(earlier history.Stored) bool {
				comesLater := func(later history.Stored) bool { return later.ID == earlier.ID }
				return earlier.Group == m.Group && (!allowsGaps || slices.ContainsFunc(received[queue][i:], comesLater))
			}
			if isFIFO && slices.ContainsFunc(rest[:at], isOvertaken) {
				d.violated("damage: %s: message %s of %s has overtaken an earlier message of the group %s", what, m.ID, queue, m.Group)
			}
			rest = slices.Delete(rest, at, at+1)
		}
		waiting[queue] = rest
	}
}

func countMessages(queues map[string][]history.Stored) (n int) {
	for _, messages := range queues {
		n += len(messages)
	}
	return n
}
