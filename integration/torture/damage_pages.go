//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"queues/engine/store/sqlite"
)

const (
	damagedPageBytes   = 4096
	damagedSectorBytes = 512
)

// pageDamages are the ways in which a page is damaged.
var pageDamages = []string{"zeros", "random bytes", "a sector of zeros", "another page"}

// pageResults summarizes the salvages of damaged pages.
type pageResults struct {
	// losses has the number of lost messages for each salvage that succeeded.
	losses  []int
	refused int
	// withResets counts the salvages in which messages lost their delivery state.
	withResets int
	// foundLater counts the encrypted large bodies whose damage only their download found.
	foundLater int
}

// damagePages damages one page in each of n copies of the data, and salvages each copy.
func (d *damageTrial) damagePages(ctx context.Context, n int) error {
	var results pageResults
	for i := range n {
		err := d.withCopy(fmt.Sprint("page-", i), func(dir, data string) error {
			what, err := d.damagePage(filepath.Join(data, sqlite.DataName), i)
			if err != nil {
				return err
			}
			return d.checkSalvage(ctx, what, data, filepath.Join(dir, "salvaged"), &results)
		})
		if err != nil {
			return err
		}
	}

	if len(results.losses) == 0 {
		d.violated("damage: all %d salvages refused", n)
		return nil
	}

	slices.Sort(results.losses)
	losses := results.losses
	withLosses := slices.DeleteFunc(slices.Clone(losses), func(lost int) bool { return lost == 0 })
	d.reportf("damage: %d damaged pages: %d salvages refused, and %d succeeded, of which %d lost messages and %d reset deliveries",
		n, results.refused, len(losses), len(withLosses), results.withResets)
	d.reportf("damage: of %d messages, a salvage lost %d at the median and %d at worst; %d encrypted large bodies were found corrupt only by their download",
		d.intact.Total, losses[len(losses)/2], losses[len(losses)-1], results.foundLater)
	return nil
}

// damagePage damages a random page of a database, and describes the damage. Most pages hold parts of long bodies, so
// two of three trials choose among the pages of tables and indexes.
func (d *damageTrial) damagePage(path string, trial int) (string, error) {
	file, err := os.ReadFile(path)
	if err != nil {
		return "", err
	}

	// These first bytes mark the pages of B-trees: https://www.sqlite.org/fileformat.html#b_tree_pages
	treeTypes := []byte{2, 5, 10, 13}
	pages := slices.Collect(slices.Chunk(file, damagedPageBytes))
	var candidates []int
	for i, page := range pages {
		if trial%3 == 0 || slices.Contains(treeTypes, page[0]) {
			candidates = append(candidates, i)
		}
	}

	index := candidates[d.random.IntN(len(candidates))]
	page := pages[index]
	kind := pageDamages[trial%len(pageDamages)]
	switch kind {
	case "zeros":
		clear(page)
	case "random bytes":
		for i := range page {
			page[i] = byte(d.random.Uint32())
		}
	case "a sector of zeros":
		clear(page[d.random.IntN(damagedPageBytes/damagedSectorBytes)*damagedSectorBytes:][:damagedSectorBytes])
	case "another page":
		copy(page, pages[candidates[d.random.IntN(len(candidates))]])
	}

	return fmt.Sprintf("trial %d, page %d with %s", trial, index+1, kind), os.WriteFile(path, file, 0o600)
}

// checkSalvage salvages data, and checks that the report counts every missing message.
func (d *damageTrial) checkSalvage(ctx context.Context, what, data, to string, results *pageResults) error {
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

	found, err := d.read(ctx, to)
	if err != nil {
		d.violated("damage: %s: after the salvage: %v", what, err)
		return ctx.Err()
	}

	// A salvage has no keys, so it reports encrypted large bodies as unchecked.
	reported := map[string]int{}
	for _, m := range found.Corrupt {
		reported[m.Queue.Name]++
	}
	if len(found.Corrupt) > report.Unchecked {
		d.violated("damage: %s: the salvage kept %d corrupt messages, and reported %d as unchecked", what, len(found.Corrupt), report.Unchecked)
	}

	hasResets := false
	for _, q := range report.Queues {
		reported[q.Queue] += q.Lost
		hasResets = hasResets || q.Reset > 0
	}

	for queue, missing := range d.missingFrom(what, found) {
		expires := d.load.History.Queues[queue].Retention > 0
		if len(missing) != reported[queue] && !expires {
			d.violated("damage: %s: %s lacks %d messages, but %d were reported", what, queue, len(missing), reported[queue])
		}
	}

	results.losses = append(results.losses, report.Lost+len(found.Corrupt))
	results.foundLater += len(found.Corrupt)
	if hasResets {
		results.withResets++
	}
	return nil
}
