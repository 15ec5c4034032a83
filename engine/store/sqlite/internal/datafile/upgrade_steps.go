package datafile

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"queues/engine/store/sqlite/internal/sqlitedb"
	"queues/engine/system"
)

// withOld calls use with a read-only connection to the old data.
func (u *upgrade) withOld(use func(*sqlitedb.Conn) error) error {
	c, err := openReadOnly(u.from)
	if err != nil {
		return err
	}
	err = c.Exec("PRAGMA temp_store = FILE")
	if err == nil {
		err = use(c)
	}
	return errors.Join(err, c.Close())
}

// withNew calls use with a connection to the new file. It needs no journal and no syncs:
// after any failure the file is thrown away.
func (u *upgrade) withNew(use func(*sqlitedb.Conn) error) error {
	c, err := sqlitedb.Open(u.to, "journal_mode = OFF", "synchronous = OFF", "temp_store = FILE", upgradeCache)
	if err != nil {
		return err
	}
	return errors.Join(use(c), c.Close())
}

// measure refuses an upgrade for which there is no room.
func (u *upgrade) measure(context.Context) error {
	return u.withOld(func(c *sqlitedb.Conn) error {
		pages, pagesErr := c.Int("SELECT page_count - freelist_count FROM pragma_page_count, pragma_freelist_count")
		messages, err := u.folder.o.Legacy.Count(c)
		if err := errors.Join(pagesErr, err); err != nil {
			return err
		}
		u.messages.Store(messages)
		u.need = pages*PageSize + messages*messageGrowth + upgradeSpare
		free, known := system.FreeSpace(filepath.Dir(u.to))
		if known && free < u.need {
			return u.errRoom(fmt.Sprintf("there are %d MiB", free>>20))
		}
		return nil
	})
}

// checkOld comes before the copy, which would not notice a message that an index lacks.
func (u *upgrade) checkOld(ctx context.Context) error {
	return u.withOld(func(c *sqlitedb.Conn) error { return errors.Join(checkPages(ctx, c, fullCheck), checkMeta(c)) })
}

// retireWAL checkpoints and removes the WAL of legacy data, as a clean stop would have. The
// old file then has all the data, and the new one finds no WAL that is not its own.
func (f *File) retireWAL(context.Context) error {
	if size, err := sizeOf(f.path + "-wal"); err != nil || size < 0 {
		return err
	}
	if err := f.connect(); err != nil {
		return err
	}
	defer func() {
		f.Discard()
		f.Conn = nil
	}()
	if err := f.Conn.Exec("PRAGMA checkpoint_fullfsync = ON"); err != nil {
		return err
	}
	busy, err := f.Conn.Int("PRAGMA wal_checkpoint(FULL)")
	if err != nil {
		return err
	}
	if busy != 0 {
		return errOpenElsewhere
	}
	return f.folder.noteClosed()
}

var errOpenElsewhere = errors.New("its WAL does not go away: another program, such as sqlite3 or Litestream, may have the data open")

// copy writes the new file.
func (u *upgrade) copy(ctx context.Context) error {
	file, err := os.OpenFile(u.to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	if err := errors.Join(inheritOwner(file, u.from), file.Close()); err != nil {
		return err
	}
	return u.withOld(func(from *sqlitedb.Conn) error {
		return u.withNew(func(to *sqlitedb.Conn) error { return u.copyRows(ctx, from, to) })
	})
}

func (u *upgrade) copyRows(ctx context.Context, from, to *sqlitedb.Conn) error {
	secret, secretErr := readSecret(from)
	copied, copiedErr := readNumber(from, metaCopied)
	renewed, err := readNumber(from, metaRenewed)
	if err := errors.Join(secretErr, copiedErr, err, setLayout(to)); err != nil {
		return err
	}
	if err := createTables(to, secret); err != nil {
		return err
	}
	if err := to.Exec("BEGIN"); err != nil {
		return err
	}
	renewed, err = u.folder.o.Legacy.Copy(ctx, LegacyCopy{From: from, To: to, Renewed: renewed, Copied: &u.copied})
	if err != nil {
		return err
	}
	for key, value := range map[string]int64{metaCopied: copied, metaRenewed: renewed} {
		if value == 0 {
			continue
		}
		if err := putNumber(to, key, value); err != nil {
			return err
		}
	}
	return to.Exec("COMMIT")
}

func (u *upgrade) checkNew(ctx context.Context) error {
	return u.withNew(func(c *sqlitedb.Conn) error { return checkAll(ctx, c, u.folder.o.Rules) })
}

// sync finishes the new file and makes it durable.
func (u *upgrade) sync(context.Context) error {
	if err := u.withNew(enterWAL); err != nil {
		return err
	}
	file, err := os.OpenFile(u.to, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	return errors.Join(file.Sync(), file.Close())
}

// keepAndReplace gives the old file a second name, and the new one its first.
func (u *upgrade) keepAndReplace(ctx context.Context) error {
	kept, err := u.keep(ctx)
	if err != nil {
		return err
	}
	if err := u.replace(); err != nil {
		return errors.Join(err, os.Remove(kept)) // or each attempt might leave a copy
	}
	return nil
}

func (u *upgrade) replace() error {
	// A power cut must neither lose the second name nor bring back the old WAL. That has the
	// same secret as the new file, so no check would keep SQLite from applying it.
	if err := errors.Join(system.SyncFolder(filepath.Dir(u.from)), u.folder.fault("upgrade:rename")); err != nil {
		return err
	}
	size, err := sizeOf(u.from + "-wal")
	if err != nil {
		return err
	}
	if size >= 0 {
		return errOpenElsewhere
	}
	return system.Rename(u.to, u.from)
}
