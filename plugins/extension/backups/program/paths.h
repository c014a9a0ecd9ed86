/* Moves files inside restored trees. Tasks have written these trees, so no call follows a
 * link, and no path may have an empty name, "." or "..". */
#ifndef BACKUPS_PATHS_H
#define BACKUPS_PATHS_H

#include <stdbool.h>

bool paths_is_plain(const char *path);
/* Rename `from` below the directory `from_top` to `to` below `to_top`, and make the
 * directories above `to`. A `to` without a slash is a whole volume, and must be a
 * directory. Returns a negative errno. -ENOENT: there is no such file or directory. */
int paths_move(const char *from_top,
               const char *from,
               const char *to_top,
               const char *to);

#endif
