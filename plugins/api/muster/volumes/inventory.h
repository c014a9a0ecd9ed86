/* The list of all volumes that a user may see. It is a copy, so it stays valid while a
 * handler queries the core again. */
#ifndef MST_VOLUMES_INVENTORY_H
#define MST_VOLUMES_INVENTORY_H

#include "instance.h"
#include "requests/answers.h"

/* docs/reference/muster-api.md explains the states. The first eight belong to homes of
 * apps. */
enum mst_volume_state {
    MST_USED,
    MST_AWAITED,
    MST_CREATING,
    MST_IDLE,
    MST_HELD,
    MST_DROPPED,
    MST_RESTORING,
    MST_RELEASING,
    MST_KEPT,
    MST_UNKNOWN,
    MST_OTHER
};

struct mst_volume { /* owns its strings; NULL: it has none */
    enum mst_volume_state state;
    char *id, *app_id, *path, *agent_id, *host, *task_id;
    char *home_id;
    char *name;    /* for messages; only before MST_KEPT */
    char *from_id; /* MST_RESTORING: the kept volume */
    char *role;    /* MST_UNKNOWN, MST_OTHER: with the details */
    char *disk_root;
    uint32_t disk; /* with disk_root: from MST_KEPT on */
    int64_t size_milli, kept_ms, until_ms;
    bool is_used;
    bool is_idle;    /* its app wants no instance there */
    bool is_present; /* MST_RELEASING: the agent still has it */
};

struct mst_inventory {
    struct mst_volume *v;
    size_t count, cap;
};

/* Return a key with PLUG_VOLUMES_WITH for the id of a group, an app, a home or a volume.
 * The caller frees it. */
char *mst_inventory_key(const char *id);
/* `hint` is such an id, or "" for all volumes. The list may lack volumes that do not
 * belong to that id.
 *
 * The list is sorted by app, and volumes without an app come last. Returns 0, or the
 * error of a query. The caller releases `out` in any case. */
int mst_inventory_read(const struct plug_viewer *viewer,
                       const char *hint,
                       struct mst_inventory *out);
void mst_inventory_release(struct mst_inventory *all);
/* Return true if `id` is the id of v, or of the instance that has v. */
bool mst_volume_has_name(const struct mst_volume *v, const char *id);
/* Find the volume that the request's path and its parameter `node` name. If there is not
 * exactly one, answer the request and return NULL. The caller releases `all` in any case.
 * `hint` is as for mst_inventory_read(). */
const struct mst_volume *mst_inventory_find(struct mst *m,
                                            struct mu_http_exchange *x,
                                            const struct plug_viewer *viewer,
                                            const char *id,
                                            const char *hint,
                                            struct mst_inventory *all);
/* Return true if the user may change this app. Otherwise answer the request. */
bool mst_may_change(struct mst *m,
                    struct mu_http_exchange *x,
                    const struct plug_viewer *viewer,
                    const char *app_id);

/* A request about volumes that waits for the core. */

/* Submit the command. If it succeeds, answer with `answer`. Takes over `answer`. */
void mst_submit(struct mst *m,
                struct mu_http_exchange *x,
                struct mu_command_request *cmd,
                struct mst_object *answer);
/* The same, but finish() adds members of the successful result to the answer. */
typedef void (*mst_finish_cb)(struct mu_jw *w, const struct mu_command_result *r);
void mst_submit_with(struct mst *m,
                     struct mu_http_exchange *x,
                     struct mu_command_request *cmd,
                     struct mst_object *answer,
                     mst_finish_cb finish);

#endif
