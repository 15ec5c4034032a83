//go:build unix

package configfile

import (
	"io/fs"
	"os"
	"strings"
	"syscall"
	"testing"
)

// entry is a file that belongs to somebody.
type entry struct {
	fs.FileInfo
	mode  fs.FileMode
	owner uint32
	group uint32
}

func (e entry) Mode() fs.FileMode { return e.mode }
func (e entry) Sys() any          { return &syscall.Stat_t{Uid: e.owner, Gid: e.group} }

// A user's private group counts as that user. Root has none.
func TestOthersCanWrite(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		entry
		want bool
	}{
		"Owner":            {entry{mode: 0o755, owner: 1000, group: 100}, false},
		"Everybody":        {entry{mode: 0o602, owner: 1000, group: 1000}, true},
		"Group":            {entry{mode: 0o660, owner: 1000, group: 100}, true},
		"GroupOfItsOwner":  {entry{mode: 0o660, owner: 1000, group: 1000}, false},
		"GroupOfRoot":      {entry{mode: 0o660}, true},
		"GroupOnlyReading": {entry{mode: 0o640, owner: 1000, group: 100}, false},
	} {
		if got := othersCanWrite(test.entry); got != test.want {
			t.Errorf("%s: othersCanWrite = %v, want %v", name, got, test.want)
		}
	}
}

// In a directory like /tmp, anybody may have planted a file that another user
// owns.
func TestForeignFileInStickyDirectoryIsRejected(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := os.Chmod(dir, 0o777|fs.ModeSticky); err != nil {
		t.Fatal(err)
	}
	self := uint32(os.Geteuid())
	for _, owner := range []uint32{0, self} {
		if err := checkDirectory(dir, "keys.yaml", entry{owner: owner}); err != nil {
			t.Errorf("checkDirectory for a file of user %d = %v, want nil", owner, err)
		}
	}
	if err := checkDirectory(dir, "keys.yaml", entry{owner: self + 1}); err == nil || !strings.Contains(err.Error(), "keys.yaml belongs to user") {
		t.Errorf("checkDirectory for a file of another user = %v, want an error that names the owner", err)
	}
}

func TestAdviceCoversFileSystemsThatIgnoreChmod(t *testing.T) {
	t.Parallel()
	for mode, want := range map[fs.FileMode]bool{0o777: true, 0o757: false} {
		dir := t.TempDir()
		if err := os.Chmod(dir, mode); err != nil {
			t.Fatal(err)
		}

		_, _, err := Read(dir + "/keys.yaml")
		if err == nil || strings.Contains(err.Error(), "home directory") != want {
			t.Errorf("Read in a directory with mode %o = %v; want an error, with advice on the home directory: %t", mode, err, want)
		}
	}
}
