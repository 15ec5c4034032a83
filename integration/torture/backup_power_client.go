//go:build linux

package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"

	"queues/integration/torture/powercut"
)

// cutClient simulates a kill and a power loss of the backup client after each
// recorded call. A copy under its final name must be complete and durable, an
// acknowledged copy must have that name, and an incomplete one must be rejected.
func (t *backupPowerTrial) cutClient(ctx context.Context, random *rand.Rand, one *recordedBackup, records []powercut.Record) error {
	w := powercut.NewFileSystem()
	look := 1 + len(records)/8
	if t.Short {
		look = 1 + len(records)/3
	}

	for i := range records {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err := w.Apply(&records[i]); err != nil {
			return err
		}

		answered := one.data != nil && i == len(records)-1
		kill := &powercut.Survival{Mode: "all", Random: random}
		for _, s := range []*powercut.Survival{kill, powercut.NewSurvival(random)} {
			image := w.Image(s)
			where := fmt.Sprintf("%s: the client, after record %d of %d, %v", t.name, i+1, len(records), s)
			if text := checkBackupFile(image, one.data, answered); text != "" {
				t.violated("%s: %s", where, text)
				return image.Write(filepath.Join(t.dir, "evidence"))
			}
			t.images["states of a client's directory"]++
			near := one.data != nil && len(records)-i < 10
			name, taken := image[copyName]
			if i%look == 0 || near && !t.Short || taken && len(name) == 0 {
				if err := t.checkPartial(ctx, where, image, one.data); err != nil {
					return err
				}
			}
		}
	}

	return nil
}

// checkBackupFile checks that the backup file in an image equals made, and that it exists if it was
// acknowledged. It returns a description of the problem, or "".
func checkBackupFile(image powercut.Image, made []byte, answered bool) string {
	b, there := image[copyName]
	switch {
	case answered && !there:
		return "an acknowledged backup is missing"
	case there && made == nil:
		return "the backup failed but its file exists"
	case there && len(b) == 0 && !answered:
		// Without hard links, the name is reserved before the copy is renamed to
		// it. Nobody mistakes an empty file for a copy.
	case there && !bytes.Equal(b, made):
		return fmt.Sprintf("the backup is incomplete: %d bytes, want %d", len(b), len(made))
	}
	return ""
}

// checkPartial checks the temporary files and the empty placeholder that a
// client has left. They must be rejected even if complete, since nothing proves
// that.
func (t *backupPowerTrial) checkPartial(ctx context.Context, where string, image powercut.Image, made []byte) error {
	for name, b := range image {
		if made != nil && bytes.Equal(b, made) && name == copyName {
			continue
		}

		dir := filepath.Join(t.dir, "partial")
		if err := errors.Join(os.RemoveAll(dir), powercut.Image{name: b}.Write(dir)); err != nil {
			return err
		}

		if !t.isRejected(ctx, filepath.Join(dir, name), filepath.Join(t.dir, "restored")) {
			t.violated("%s: %s is incomplete (%d bytes of %d) but was accepted as a backup", where, name, len(b), len(made))
			return nil
		}
		t.images["rejected partial backups"]++
	}
	return nil
}
