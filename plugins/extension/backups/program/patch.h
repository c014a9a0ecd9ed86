/* Brings the copy of a large file up to date by writing the blocks that differ. For a
 * database's files, that is several times as quick as rsync, which also searches for
 * blocks that have moved. After a failure, the caller removes the copy. */
#ifndef BACKUPS_PATCH_H
#define BACKUPS_PATCH_H

#include <fcntl.h>
#include <stdbool.h>

/* The task may put a link or a FIFO in a file's place at any time. */
#define OPEN_SOURCE (O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)

bool patch_file(const char *from, const char *to);
/* The same if the socket `peer` leads to patch_serve(). `below` is the path in the
 * volume, and begins with a slash. A failure of the socket shuts it down. */
bool patch_from_peer(int peer, const char *below, const char *to);
void patch_end(int peer);
/* Answer until the peer calls patch_end(). */
void patch_serve(int peer, const char *volume);

#endif
