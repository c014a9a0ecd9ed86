/* Decides what a deploy, a rollback or a restore does to a writable bind mount. The model
 * is `git pull`: the release's files are added, replaced and deleted, and nothing that
 * the service has written is touched. The CLI and the extension `folders` carry it out.
 *
 * A path has three versions: `base` in the volume's manifest (manifest.h),
 * `target` in the release, and the one that is found in the volume. The functions do no
 * I/O. The merge asks for the facts that it needs, in a few rounds:
 *
 *     while (!merge_decide(&m))
 *         for each of m.questions: run the order, and merge_learn() each entry it returns
 *
 * Any thread. */
#ifndef PLUG_MOUNTS_MERGE_H
#define PLUG_MOUNTS_MERGE_H

#include "base/vec.h"
#include "containers/volume_files.h"

enum merge_outcome {
    MERGE_NOTHING,
    MERGE_WRITE, /* create, replace or delete. A directory is deleted only if it is empty
                  */
    MERGE_HELD,  /* the change is skipped, because its directory has a conflict */
    /* Conflicts. The path and its entry in the manifest stay. */
    MERGE_CHANGED,    /* the service has changed it too; `other` may belong with it */
    MERGE_OPEN,       /* the service has the file open for writing */
    MERGE_HAS_LOG,    /* the service has written `other`, which may be this file's log */
    MERGE_IS_LOG,     /* the file may be a log of the service's database `other` */
    MERGE_IS_PART,    /* the file may belong with `other`, which has the service's data */
    MERGE_NOT_EMPTY,  /* a file would replace a directory that has `other` */
    MERGE_AMONG_DATA, /* a deletion below a listed path that has the service's `other` */
    MERGE_AMBIGUOUS,  /* the entry `is_fill`, and the volume is not new */
};

struct merge_step {
    enum merge_outcome outcome;
    const char *other;
    const struct vf_entry *base;  /* NULL if the manifest lacks the path */
    const struct vf_entry *found; /* NULL if the merge did not need it */
};

struct merge_entries {
    struct vf_entry *v; /* sorted by path */
    size_t count, cap;
};

struct merge_paths {
    const char **v;
    size_t count, cap;
};

/* The caller sets the first group of fields, and keeps owning them. */
struct merge {
    /* An interrupted merge leaves an entry with two versions, `was` and `hash`. */
    struct merge_entries base;
    /* The hash VF_ABSENT deletes a path. Paths without an entry are left alone.
     * The merge turns this list into the manifest to store before the first change:
     * `was` is the path's version now, and `hash` the one that it gets. */
    struct merge_entries target;
    struct merge_paths listed; /* the paths in `sendIgnored`; "" is the whole mount */
    /* The release wins at these paths. Below them, it wins conflicts over texts, and may
     * delete among the service's files. */
    struct merge_paths overwritten;
    bool is_new; /* the volume has no files and no manifest */

    struct merge_entries questions; /* VF_STAT and VF_LIST orders */
    struct merge_entries found;     /* the responses to VF_STAT */
    struct merge_step *steps;       /* one for each entry of `target` */

    struct merge_entries listing, asked;
    /* The sent files of one directory that the service has changed or opened, and that
     * the release lacks. */
    const char *used_directory;
    struct merge_paths used;
    MU_VEC(char *) texts;
};

/* Before the first merge_decide(): delete the service's files that `overwritten` names
 * together with their database. */
void merge_add_overwritten_logs(struct merge *m);
/* Also look at this path, before the first merge_decide(). `path` is borrowed. */
void merge_ask(struct merge *m, const char *path);
/* Returns true if the steps are final, and false if there are new questions. */
bool merge_decide(struct merge *m);
/* Copies what it needs. A path without a response counts as unreadable. */
void merge_learn(struct merge *m, const struct vf_entry *question, struct vf_entry fact);
void merge_release(struct merge *m);

void merge_sort(struct merge_entries *list);
/* NULL if the list lacks the path. */
struct vf_entry *merge_find(const struct merge_entries *list, const char *path);
/* The same for a series of paths in ascending order. *io_at starts as 0. */
struct vf_entry *
merge_find_next(const struct merge_entries *list, size_t *io_at, const char *path);
/* The first of `paths` that is `path` or a directory above it, or NULL. */
const char *merge_path_above(const struct merge_paths *paths, const char *path);

/* Whether the conflict is over a text that both versions have, such as settings. That is
 * no part of a database, so it does not keep a bad release's other files in place. */
bool merge_is_edit(const struct merge_step *step, const char *target_hash);

static inline bool merge_is_conflict(enum merge_outcome outcome)
{
    return outcome >= MERGE_CHANGED;
}

#endif
