/* Opens files below a directory whose content a task controls, such as its sandbox.
 *
 * The real path of the file must be below the real path of the directory. So neither ".."
 * nor a symbolic link can lead out of the directory. Any thread may call the function,
 * which blocks. */
#ifndef PLUG_SANDBOX_FILE_H
#define PLUG_SANDBOX_FILE_H

#include <muster/task.h>

/* Open directory/path with the flags of open(2), by default for reading. Returns the
 * descriptor or a negative errno code. -ENOENT: the path cannot be followed to its end.
 * -EXDEV: the path leads out of the directory. */
int plug_open_below(const char *directory, const char *path, int flags);

/* Reads the names in a directory that a task controls. Any thread may call the function,
 * which blocks. */

/* Add the entries of the open directory fd to `names`, sorted and without "." and "..". A
 * program can create millions of files, so the argument `most` limits how many names are
 * kept. fd stays open. Returns the total number of entries (also those not kept), or a
 * negative errno code. */
int64_t plug_read_names(int fd, size_t most, struct mu_strings *names);

/* Like openat(), but a device gives EACCES. Root in a Docker container can make device
 * files, and some devices act when they are opened, such as a watchdog. */
int plug_open_no_device(int dir, const char *path, int flags);

#endif
