/* The folder of secure_dir.h belongs to the master's user, who could put links to any
 * file there. So root must not follow paths in that folder with its own rights.
 *
 * From AS_OWNER_OF(dir) to the end of the block, a thread of root opens files with the
 * rights of the owner of dir. For other users, and without dir, nothing changes. */
#ifndef MU_JOIN_AS_OWNER_H
#define MU_JOIN_AS_OWNER_H

#include <stdbool.h>
#include <sys/types.h>

struct as_owner {
    bool is_changed;
    uid_t uid; /* the ids from before */
    gid_t gid;
};

struct as_owner as_owner_begin(const char *dir);
void as_owner_end(const struct as_owner *before);

#define AS_OWNER_OF(dir)                                                                 \
    __attribute__((cleanup(as_owner_end), unused)) const struct as_owner as_owner =      \
        as_owner_begin(dir)

#endif
