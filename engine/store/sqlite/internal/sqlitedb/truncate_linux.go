package sqlitedb

/*
#define _GNU_SOURCE
#define _FILE_OFFSET_BITS 64
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

// The first fields of sqlite3_vfs, which are part of SQLite's interface. The
// weak declaration lets cgo link this file alone, as it does to inspect it.
struct vfs {
	int version, file_size, path_size;
	struct vfs *next;
	const char *name;
	void *data;
	void (*methods[13])(void);
	int (*set_system_call)(struct vfs *, const char *name, void (*call)(void));
};
extern struct vfs *sqlite3_vfs_find(const char *) __attribute__((weak));

enum { INDEX_HEADER = 136, INDEX_SIZE = 8 * 32768, INDEX_CUT = 3 };

static int truncate_less(int fd, off_t size)
{
	static const char none[INDEX_HEADER];
	struct stat file;
	if (fstat(fd, &file))
		return -1;
	if (file.st_size == size)
		return 0;
	if (size != INDEX_CUT)
		return ftruncate(fd, size);
	if (fallocate(fd, 0, 0, INDEX_SIZE) && file.st_size < INDEX_HEADER)
		return ftruncate(fd, size);
	return pwrite(fd, none, sizeof none, 0) == sizeof none ? 0 : -1;
}

static int install(void)
{
	struct vfs *files = sqlite3_vfs_find ? sqlite3_vfs_find("unix") : 0;
	return files && files->version >= 3 &&
		files->set_system_call(files, "ftruncate", (void (*)(void))truncate_less) == 0;
}
*/
import "C"

import "sync"

// TruncateLess stops SQLite from truncating files needlessly, and reports
// whether it succeeded. Two truncations would release space that deletions need
// on a full disk (see datafile.Reserve):
//
//   - A checkpoint truncates the data file to its current size, which frees the
//     blocks beyond its end. This becomes a no-op.
//   - The first connection truncates the WAL index to 3 bytes to force a
//     rebuild. Clearing the header has the same effect, so we do that. We also
//     allocate the whole index, enough for a WAL of 32,000 pages.
var TruncateLess = sync.OnceValue(func() bool { return C.install() != 0 })
