/* Opens and creates files below a container's root directory, for a process that is
 * outside the container.
 *
 * The image's author controls the symbolic links in that directory. A link such as "/etc
 * -> /" must not lead out of the container, so every path is resolved as a process in the
 * container would see it. The container may run meanwhile (siblings.h). If the container
 * changes a part of the path during a call, the call may fail or return another of the
 * container's files. But the call never returns a file outside the container. */
#ifndef NAT_HELPER_INSIDE_H
#define NAT_HELPER_INSIDE_H

#include <limits.h>
#include <stdbool.h>

/* Open the path with O_PATH. root_fd is the container's root directory. Returns a
 * descriptor, or -1 with errno. */
int nat_inside_open(int root_fd, const char *path);
/* The fallback of nat_inside_open() for kernels before 5.6, which do not have
 * openat2(). */
int nat_inside_walk(int root_fd, const char *path);
/* Write the path without links, ".." and the leading slash. Its parts need not exist.
 * Returns 0, or -1 with errno. */
int nat_inside_resolve(int root_fd, const char *path, char out[PATH_MAX]);
/* Like nat_inside_open(), but create the missing parts of the path, also behind a link.
 * The last part becomes a directory if is_dir is true, and an empty file otherwise. */
int nat_inside_make(int root_fd, const char *path, bool is_dir);
/* Create the file `name` in `dir`, and return a descriptor for writing. An existing file
 * or link of that name is removed first. */
int nat_inside_create(int root_fd, const char *dir, const char *name);

#endif
