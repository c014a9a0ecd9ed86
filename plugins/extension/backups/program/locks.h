/* Decides whether the holder of a restic lock is gone.
 *
 * restic's own `unlock` trusts a lock for 30 minutes if any process has its pid, which is
 * likely after a reboot. No host can prove anything about another host's lock. */
#ifndef BACKUPS_PROGRAM_LOCKS_H
#define BACKUPS_PROGRAM_LOCKS_H

#include <jansson.h>

/* `lock` is the output of `restic cat lock`. In doubt, the result is false. */
bool locks_holder_is_gone(const json_t *lock);
/* Will restic trust the lock for some more minutes? */
bool locks_is_recent(const json_t *lock);

#endif
