/* Reads and writes small files. The calls block, and any thread may make them. They
 * allocate nothing and need only the C library, so muster-container uses them too, even
 * between fork and exec. Errors are negative errno values. A `dir` is the descriptor of a
 * directory, or AT_FDCWD. */
#ifndef PLUG_FILES_H
#define PLUG_FILES_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

/* Close fd, unless it is negative. For descriptors whose closing cannot lose data. */
void plug_close(int fd);
/* Read until the end of the file, or until out has `size` bytes. Returns the length. */
ssize_t plug_read_fd(int fd, char *out, size_t size);
/* Read at most size - 1 bytes of a file, and add a NUL. Returns the length. */
ssize_t plug_read_file(int dir, const char *path, char *out, size_t size);
int plug_write_all(int fd, const char *data, size_t len);
/* Write the file `fresh`, and rename it to `name`. A power failure leaves either the old
 * file or the whole new one, and the new one once this has returned. */
int plug_replace_file(int dir,
                      const char *fresh,
                      const char *name,
                      mode_t mode,
                      const char *data,
                      size_t len);
/* Make the names in a directory durable. */
int plug_sync_dir(const char *path);
/* Read a decimal number in a text of the kernel, and move *at past the number and the
 * blanks after it. A minus sign is skipped. Returns 0 if there is no number. */
uint64_t plug_scan_u64(const char **at);

/* Call `visit` for each writable mount below the directory `dir`, which is a path without
 * links. `type` names the file system. Stops at the first negative result and returns it.
 * Does not touch the mounted file systems. */
int plug_writable_mounts_below(const char *dir,
                               int (*visit)(void *arg,
                                            const char *path,
                                            const char *type),
                               void *arg);

#endif
