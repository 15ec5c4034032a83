package backup

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

const timeLayout = "20060102T150405Z"

// backupName also matches the names that the v1.0.0 release candidates wrote: a series of eight digits, or
// only a time.
var backupName = regexp.MustCompile(`^queues-(?:([0-9a-f]{8}|[0-9a-f]{16})-([0-9]{6,18})-)?([0-9]{8}T[0-9.]{6,10}Z)\.db$`)

// File describes a backup file.
type File struct {
	Path string
	// taken is when the backup began, by the wall clock.
	taken        time.Time
	series       string
	number, size int64
}

// Series returns the ID in the names of one data directory's backups. secret is the store's secret, and
// location must differ between the data and its copies. The first half depends only on the secret, and is the
// ID that the release candidates used.
func Series(secret [32]byte, location string) string {
	store := sha256.Sum256(append([]byte("backup name "), secret[:]...))
	place := sha256.Sum256([]byte(location))
	return fmt.Sprintf("%x%x", store[:4], place[:4])
}

// List returns the backups in a directory, newest first within each series. It ignores other files.
func List(dir string) ([]File, error) {
	entries, err := os.ReadDir(dir)
	var files []File
	for _, entry := range entries {
		parts := backupName.FindStringSubmatch(entry.Name())
		if parts == nil || !entry.Type().IsRegular() {
			continue
		}
		info, statErr := entry.Info()
		taken, timeErr := time.Parse(timeLayout, parts[3])
		if statErr != nil || timeErr != nil {
			continue
		}
		number, _ := strconv.ParseInt(parts[2], 10, 64) // zero if the name has only a time
		files = append(files, File{Path: filepath.Join(dir, entry.Name()), taken: taken, series: parts[1], number: number, size: info.Size()})
	}
	slices.SortFunc(files, func(a, b File) int { return cmp.Or(cmp.Compare(b.number, a.number), b.taken.Compare(a.taken)) })
	return files, err
}

// Newest returns the path of the newest backup in a directory. It fails if the backups come from several data
// directories, because the newest file may then be the backup of an empty server or of a copy.
func Newest(dir string) (string, error) {
	files, err := List(dir)
	if err != nil {
		return "", err
	}
	if len(files) == 0 {
		return "", fmt.Errorf("found no scheduled backups in %s; specify the backup file", dir)
	}
	newest := files[0]
	var seen, paths []string
	isAmbiguous := false
	for _, f := range files {
		if slices.Contains(seen, f.series) {
			continue
		}
		for _, other := range seen {
			// A series continues the shorter series that a release candidate wrote for the same store.
			continues := strings.HasPrefix(other, f.series) || strings.HasPrefix(f.series, other)
			isAmbiguous = isAmbiguous || !continues
		}
		seen, paths = append(seen, f.series), append(paths, f.Path)
		if f.taken.After(newest.taken) {
			newest = f
		}
	}
	if isAmbiguous {
		return "", fmt.Errorf("%s contains backups of several data directories, such as an original and its restored copy; "+
			"specify the file to restore. The newest backups of each are:\n  %s", dir, strings.Join(paths, "\n  "))
	}
	return newest.Path, nil
}
