/* Remembers the directory of a journal, so that the journal can create the directory
 * again if it is deleted while the process runs. The calls block. Any thread may call
 * them, but only one thread at a time. */
#ifndef MU_JOURNAL_JOURNAL_PLACE_H
#define MU_JOURNAL_JOURNAL_PLACE_H

#include <sys/types.h>

#include <muster/error.h>

struct journal_place {
    char *dir; /* without symbolic links; NULL: not known */
    dev_t device;
};

/* Remember the directory of path. The directory must exist. */
void journal_place_init(struct journal_place *p, const char *path);
/* Create the directory again, together with missing parents.
 * Errors: -ENOENT (the directory is not known), -EXDEV (the path is on another file
 * system, so the original file system is not mounted), -EPERM (a directory on the path
 * belongs to another user, who may have created it to get our files), errno codes. */
MU_NODISCARD int journal_place_make(const struct journal_place *p);
/* p may be zeroed. */
void journal_place_release(struct journal_place *p);

#endif
