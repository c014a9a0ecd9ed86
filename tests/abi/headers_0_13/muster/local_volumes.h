/* The interface "local_volumes", since 0.10: for a plugin that copies the persistent
 * volumes of this process's agent, or brings data to it.
 *
 * The core offers it in each agent (find_interface() in host.h). Loop thread, unless a
 * comment says otherwise. */
#ifndef MU_LOCAL_VOLUMES_H
#define MU_LOCAL_VOLUMES_H

#include <muster/kind/api.h>

MU_EXTERN_C_BEGIN

#define MU_LOCAL_VOLUMES_INTERFACE "local_volumes"

/* These run in the middle of the agent's work. Of the core, they may call only uses(). */
struct mu_volume_watcher {
    uint32_t struct_size;
    /* The agent is about to prepare or to launch this task. */
    void (*starts)(void *arg, const struct mu_task_info *task);
    /* The agent is about to signal or to destroy this container. */
    void (*ends)(void *arg, const char *container_id);
    /* Return true if the plugin has kept the container frozen within the last ago_ms. The
     * result of a check then does not count. */
    bool (*was_frozen)(void *arg, const char *container_id, uint64_t ago_ms);
};

struct mu_local_volume_calls {
    uint32_t struct_size;
    /* Does the task or its executor have or borrow the volume with this persistence id?
     */
    bool (*uses)(void *instance, const struct mu_task_info *task, const char *volume_id);
    /* w is borrowed, and NULL ends the watch. MU_E_EXISTS: there is a watcher already. */
    int (*watch)(void *instance, const struct mu_volume_watcher *w, void *arg);
    /* Append to out a path on the disk v->disk_root where the plugin can make a directory
     * to collect data, and set v->disk. The path contains v->id, and no task sees it. Its
     * parent may be missing. The plugin removes the directory. */
    int (*place)(void *instance,
                 struct mu_volume_row *v,
                 struct mu_buf *out,
                 struct mu_error *err);
    /* Make `directory`, which lies below such a path and is synced, a kept volume. v has
     * a new id of lower-case letters and digits, app_id, home_id, container_path,
     * size_milli, disk, disk_root and kept_ms. It is kept for --volume_retention, but at
     * least to until_ms. The call blocks. Any thread. */
    int (*keep)(void *instance,
                const struct mu_volume_row *v,
                const char *directory,
                struct mu_error *err);
    /* Tell the master of the results of keep(). */
    void (*report)(void *instance);
};

MU_EXTERN_C_END
#endif
