/* Resolves the volumes of a task against each other. Pure; any thread.
 *
 * A relative host path means "what the task sees at this path in its sandbox". So if
 * another volume is mounted at "data", the host paths "data", "./data" and "data/sub"
 * lead into that volume, and the host path "." brings that volume along. The order in
 * which the task lists its volumes does not matter. A path into a read-only volume is
 * read-only. In a task group, "../../" leads to the executor's sandbox, and is resolved
 * against the executor's volumes. Any other ".." is refused. */
#ifndef MU_AGENT_DRIVER_MOUNTS_PLAN_H
#define MU_AGENT_DRIVER_MOUNTS_PLAN_H

#include <muster/error.h>
#include <muster/task.h>

#include "base/vec.h"

/* Each volume is compared with all others, so their number is limited. */
#define MOUNTS_MAX 1000

/* The path base/below. Tasks can write to base, so `below` must not be trusted. */
struct mount_place {
    char *base;  /* absolute; NULL: no place */
    char *below; /* relative, without "." and ".."; "": base itself */
    /* If base is a sandbox, the way to it from the task's sandbox: "" or "../../".
     * Otherwise NULL. */
    const char *way;
    bool is_read_only; /* base is a read-only volume */
};

struct planned_mount {
    char *container_path;
    struct mount_place source; /* no place: the volume has no host path */
    /* The mount point, if the containerizer may be unable to create it. */
    struct mount_place point;
    bool read_only;
    bool is_in_files; /* `point` lies in read-only files, which no engine fills */
    bool is_alias;    /* its relative host path leads into another volume */
};

struct mount_plan {
    MU_VEC(struct planned_mount) mounts; /* each one after those that contain it */
};

/* The caller releases `out`, also after a failure. Errors: MU_E_INVALID, MU_E_LIMIT. */
MU_NODISCARD int mount_plan_make(const struct mu_task_info *task,
                                 const char *sandbox,
                                 struct mount_plan *out,
                                 struct mu_error *err);
void mount_plan_release(struct mount_plan *plan);
/* Replace `out` with the planned volumes. Their paths have not been checked for links. */
void mount_plan_list(const struct mount_plan *plan, struct mu_volumes *out);
/* The host path for a containerizer: relative if the place is inside a sandbox, and NULL
 * if there is no place. The caller frees it. */
char *mount_place_format(const struct mount_place *p);

/* The path without "." and without repeated or final slashes. The caller frees it. */
char *mount_path_clean(const char *path);
/* If the clean path `path` is `dir` or lies below it, return the rest of the path.
 * Otherwise return NULL. */
const char *mount_path_below(const char *path, const char *dir);
/* The sandbox of the executor, if the task is in a group. Otherwise NULL. The caller
 * frees it. */
char *mount_group_sandbox(const struct mu_task_info *task, const char *sandbox);

#endif
