package backup

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

const timeLayout = "20060102T150405Z"

// backupName matches the name of a scheduled backup. Its groups are the series, the number and the time.
var backupName = regexp.MustCompile(`^queues-([0-9a-f]{16})-([0-9]{6,18})-([0-9]{8}T[0-9]{6}Z)\.db$`)

// File describes a backup file.
type File struct {
	Path string
	// taken is when the backup began, by the wall clock.
	taken  time.Time
	series string
	number int64
	size   int64
}

// Series returns the ID in the names of one data directory's backups. secret is the store's secret, and
// location must differ between the data and its copies.
func Series(secret [32]byte, location string) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "backup name %x %s", secret, location))
	return fmt.Sprintf("%x", sum[:8])
}

// List returns the backups in a directory, newest first within each series. It ignores other files.
func List(dir string) ([]File, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}

	var files []File
	for _, entry := range entries {
		parts := backupName.FindStringSubmatch(entry.Name())
		if parts == nil || !entry.Type().IsRegular() {
			continue
		}

		info, err := entry.Info()
		if err != nil {
			continue
		}

		taken, err := time.Parse(timeLayout, parts[3])
		if err != nil {
			continue
		}

		number, _ := strconv.ParseInt(parts[2], 10, 64) // the pattern allows only valid numbers
		files = append(files, File{
			Path:   filepath.Join(dir, entry.Name()),
			taken:  taken,
			series: parts[1],
			number: number,
			size:   info.Size(),
		})
	}

	slices.SortFunc(files, func(a, b File) int { return cmp.Or(cmp.Compare(b.number, a.number), b.taken.Compare(a.taken)) })
	return files, nil
}

// Newest returns the path of the newest backup in a directory. It fails if the backups come from several data
// directories, because the newest file may then be the backup of an empty server or of a copy. It also fails if
// a manual backup is newer, because its name does not say which data it has.
func Newest(dir string) (string, error) {
	files, err := List(dir)
	if err != nil {
		return "", err
	}
	if len(files) == 0 {
		return "", fmt.Errorf("found no scheduled backups in %s; specify the backup file", dir)
	}

	var seen, paths []string
	for _, f := range files {
		if !slices.Contains(seen, f.series) {
			seen, paths = append(seen, f.series), append(paths, f.Path)
		}
	}
	if len(paths) > 1 {
		return "", fmt.Errorf("%s contains backups of several data directories, such as an original and its restored copy; "+
			"specify the file to restore. The newest backups of each are:\n  %s", dir, strings.Join(paths, "\n  "))
	}

	manual, err := newerManualBackups(dir, paths[0])
	if err != nil {
		return "", err
	}
	if len(manual) > 0 {
		return "", fmt.Errorf("%s contains manual backups that are newer than its scheduled backups; "+
			"specify the file to restore. The manual backups and the newest scheduled backup are:\n  %s", dir, strings.Join(append(manual, paths[0]), "\n  "))
	}

	return paths[0], nil
}

// newerManualBackups returns the paths of the other databases in a directory that were written after a scheduled
// backup. It ignores hidden files, which are incomplete copies.
func newerManualBackups(dir, scheduled string) (paths []string, err error) {
	newest, err := os.Stat(scheduled)
	if err != nil {
		return nil, err
	}

	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}

	for _, entry := range entries {
		if !entry.Type().IsRegular() || backupName.MatchString(entry.Name()) || strings.HasPrefix(entry.Name(), ".") {
			continue
		}

		path := filepath.Join(dir, entry.Name())
		if info, err := entry.Info(); err == nil && info.ModTime().After(newest.ModTime()) && isDatabase(path) {
			paths = append(paths, path)
		}
	}
	return paths, nil
}

// isDatabase reports whether a file begins as a SQLite database does. A file that cannot be read may be one.
func isDatabase(path string) bool {
	const header = "SQLite format 3\x00"
	file, err := os.Open(path)
	if err != nil {
		return true
	}
	defer func() { _ = file.Close() }() // it was only read

	start, err := io.ReadAll(io.LimitReader(file, int64(len(header))))
	return err != nil || string(start) == header
}
