/* See local_volumes.h. */
#include "agent/driver/disk/local_volumes.h"

#include <errno.h>
#include <stdio.h>

#include "agent/driver/disk/keeper.h"
#include "agent/driver/disk/kept_store.h"
#include "agent/driver/disk/volumes.h"
#include "base/alloc.h"
#include "system/file.h"

static bool has_volume(const struct mu_resources *r, const char *id)
{
    bool found = false;
    struct resource_details d;
    for (size_t i = 0; !found && i < r->count; i++) {
        if (reservation_is_volume(r->v[i].role) &&
            resource_details_parse(r->v[i].role, &d, NULL) == 0) {
            found = strcmp(d.volume_id, id) == 0;
            resource_details_release(&d);
        }
    }
    return found;
}

static bool local_uses(void *instance, const struct mu_task_info *t, const char *id)
{
    (void)instance;
    for (size_t i = 0; i < t->borrowed_volumes.count; i++) {
        if (strcmp(t->borrowed_volumes.v[i].value, id) == 0) {
            return true;
        }
    }
    return has_volume(&t->resources, id) ||
           (t->executor != NULL && has_volume(&t->executor->resources, id));
}

static int local_watch(void *instance, const struct mu_volume_watcher *w, void *arg)
{
    struct local_volumes *l = instance;
    if (w != NULL && l->watcher != NULL) {
        return MU_E_EXISTS;
    }
    l->watcher = w;
    l->arg = arg;
    return 0;
}

static struct kept_volume kept_of_row(const struct mu_volume_row *v)
{
    return (struct kept_volume){.id = mu_xstrdup(v->id),
                                .app_id = mu_xstrdup(v->app_id),
                                .container_path = mu_xstrdup(v->container_path),
                                .home_id = mu_xstrdup(v->home_id),
                                .source = v->disk_root == NULL       ? DISK_WORK_DIR
                                          : v->disk == MU_DISK_MOUNT ? DISK_MOUNT
                                                                     : DISK_PATH,
                                .root = mu_xstrdup(v->disk_root),
                                .size_milli = v->size_milli,
                                .kept_ms = v->kept_ms};
}

struct disk_search {
    struct mu_volume_row *volume;
    const char *problem;
};

static void find_disk(void *arg, const void *row)
{
    struct disk_search *s = arg;
    const struct mu_agent_row *a = row;
    const char *root = s->volume->disk_root;
    struct resource_details d;
    for (size_t i = 0; i < a->total_detailed->count; i++) {
        if (resource_details_parse(a->total_detailed->v[i].role, &d, NULL) < 0) {
            continue;
        }
        if (d.root != NULL && strcmp(d.root, root) == 0) {
            s->volume->disk = kept_source_row(&d, 0).disk;
            s->problem =
                d.source == DISK_MOUNT && !file_is_mount(root) ? "is not mounted" : NULL;
        }
        resource_details_release(&d);
    }
    /* The volume's task could replace the plugin's directory with a link. */
    struct mu_strings taken = {0};
    volumes_directories(a->work_dir, a->total_detailed, &taken);
    for (size_t i = 0; i < taken.count; i++) {
        if (strcmp(taken.v[i], root) == 0) {
            s->problem = "belongs to one volume as a whole. Choose another host";
        }
    }
    mu_strings_release(&taken);
}

static int local_place(void *instance,
                       struct mu_volume_row *v,
                       struct mu_buf *out,
                       struct mu_error *err)
{
    const struct local_volumes *l = instance;
    v->disk = MU_DISK_ROOT;
    if (v->disk_root != NULL) {
        struct disk_search s = {v, "is not in --resources"};
        (void)agent_query(l->machine, MU_Q_LOCAL_AGENT, NULL, find_disk, &s);
        if (s.problem != NULL) {
            return mu_fail(err, MU_E_UNAVAILABLE, "the disk '%s' %s", v->disk_root,
                           s.problem);
        }
    }
    /* A new volume on a MOUNT disk steps aside for a name like that of kept data. */
    struct kept_volume k = kept_of_row(v);
    mu_auto_free char *data = kept_store_data(l->work_dir, &k);
    kept_volume_release(&k);
    (void)mu_buf_printf(out, "%s.part", data);
    return 0;
}

static int local_keep(void *instance,
                      const struct mu_volume_row *v,
                      const char *directory,
                      struct mu_error *err)
{
    const struct local_volumes *l = instance;
    if (!kept_id_is_valid(v->id)) {
        return mu_fail(err, MU_E_INVALID, "'%s' is no id of a kept volume", v->id);
    }
    struct kept_volume k = kept_of_row(v);
    int64_t least_ms = v->until_ms - v->kept_ms;
    k.retention_ms =
        least_ms > (int64_t)l->retention_ms ? (uint64_t)least_ms : l->retention_ms;
    mu_auto_free char *data = kept_store_data(l->work_dir, &k);
    int rc = kept_store_write(l->work_dir, &k, err);
    if (rc == 0 && rename(directory, data) < 0) {
        rc = mu_fail(err, -errno, "move data to '%s': %s", data, mu_strerror(-errno));
        kept_store_forget(l->work_dir, k.id);
    }
    kept_volume_release(&k);
    return rc < 0 ? rc : file_sync_parent(data, err);
}

static void local_report(void *instance)
{
    keeper_look_now(((struct local_volumes *)instance)->keeper);
}

const struct mu_local_volume_calls local_volumes_calls = {sizeof(local_volumes_calls),
                                                          local_uses,
                                                          local_watch,
                                                          local_place,
                                                          local_keep,
                                                          local_report};
