/* See codec_replace.h. */
#include "volumes/codec_replace.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>

#include <jansson.h>

#include <muster/local_volumes.h>

#include "apps/applying/sent_record.h"
#include "containers/volume_files.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "kit/json_members.h"
#include "kit/tree.h"
#include "master/agents.h"
#include "master/leader.h"
#include "requests/arguments.h"
#include "volumes/contents.h"
#include "volumes/inventory.h"

void mst_on_volume_replace(void *arg,
                           struct mu_http_exchange *x,
                           const struct mu_http_request *req)
{
    struct mst *m = arg;
    struct mst_inventory all;
    if (!mst_lead(m, x, mst_on_volume_replace)) {
        return;
    }
    const struct mst_volume *v = mst_volume_find_writable(m, x, req, &all);
    if (v != NULL) {
        json_auto_t *facts =
            json_pack("{sssssssI}", "app", v->app_id, "instance", v->home_id, "path",
                      v->path, "size_milli", (json_int_t)v->size_milli);
        mu_auto_free char *text = json_dumps(facts, JSON_COMPACT);
        mst_pass_with_body(m, x, v->agent_id, text, mst_volume_veto_late_answer);
    }
    mst_inventory_release(&all);
}

/* ---- on an agent ---- */

struct replacement {
    struct mst *m;
    struct mu_http_exchange *x; /* NULL: the client has left */
    const struct mu_local_volume_calls *local;
    void *instance;
    json_t *facts;
    struct mu_volume_row kept; /* borrows from this struct */
    char kept_id[16];
    char *directory, *disk_root;
    char *part;          /* the new content, in `directory` */
    struct mu_buf aside; /* its path while the volume is renamed */
    bool has_kept;
    struct mu_error err;
};

static void replacement_destroy(struct replacement *r)
{
    json_decref(r->facts);
    free(r->directory);
    free(r->disk_root);
    free(r->part);
    mu_buf_release(&r->aside);
    free(r);
}

static int rename_directory(const char *from, const char *to, struct mu_error *err)
{
    int rc = rename(from, to) < 0 ? -errno : 0;
    return rc < 0 ? mu_fail(err, rc, "rename '%s': %s", from, mu_strerror(rc)) : 0;
}

static int take_part_aside(struct replacement *r)
{
    struct stat st;
    const char *aside = mu_buf_str(&r->aside);
    mu_auto_free char *above = plug_copy(aside, (size_t)(strrchr(aside, '/') - aside));
    (void)mkdir(above, 0700); /* it usually exists */
    int rc = rename_directory(r->part, aside, &r->err);
    /* A task may have left a link with that name. It cannot reach the new path. */
    if (rc == 0 && (lstat(aside, &st) < 0 || !S_ISDIR(st.st_mode))) {
        rc = mu_fail(&r->err, -ENOTDIR, "the part is not a directory");
    }
    return rc;
}

static void replace_directory(void *arg)
{
    struct replacement *r = arg;
    const char *aside = mu_buf_str(&r->aside);
    int rc = take_part_aside(r);
    if (rc == 0) {
        plug_sent_put_back(r->directory);
        /* This succeeds only for an empty volume, which has nothing to keep. */
        r->has_kept = rename(aside, r->directory) < 0;
    }
    if (r->has_kept) {
        rc = r->local->keep(r->instance, &r->kept, r->directory, &r->err);
        /* keep() can also fail after it has moved the directory. */
        if (rc == 0 || access(r->directory, F_OK) < 0) {
            rc = rename_directory(aside, r->directory, &r->err);
        }
    }
    plug_sent_put_aside(r->directory);
    mu_auto_free char *above = plug_format("%s/..", r->directory);
    if (rc < 0) {
        (void)plug_tree_remove(AT_FDCWD, aside, NULL, NULL); /* the client has a copy */
    } else if ((rc = plug_sync_dir(above)) < 0) {
        (void)mu_fail(&r->err, rc, "sync '%s': %s", above, mu_strerror(rc));
    }
}

static void on_replacer_left(void *arg)
{
    ((struct replacement *)arg)->x = NULL;
}

static void on_replaced(void *arg)
{
    struct replacement *r = arg;
    r->m->has_file_job = false;
    r->local->report(r->instance);
    if (r->x != NULL && r->err.code < 0) {
        mst_refuse(r->m, r->x, 409, "Replacing the volume has failed: %s.", r->err.text);
    } else if (r->x != NULL) {
        struct mst_object o;
        mst_object_begin(&o);
        plug_kv_optional(&o.w, "kept", r->has_kept ? r->kept_id : NULL);
        mst_object_reply(&o, r->m, r->x);
    }
    replacement_destroy(r);
}

/* A volume is DISK/volumes/roles/ROLE/ID, unless it has a whole disk. */
static void find_disk_root(void *arg, const void *row)
{
    struct replacement *r = arg;
    const char *work_dir = ((const struct mu_agent_row *)row)->work_dir;
    mu_auto_free char *usual = plug_format("%s/volumes/roles/", work_dir);
    const char *end = strstr(r->directory, "/volumes/roles/");
    if (strncmp(r->directory, usual, strlen(usual)) != 0) {
        r->disk_root = plug_copy(r->directory, end != NULL ? (size_t)(end - r->directory)
                                                           : strlen(r->directory));
    }
}

static int describe_kept(struct replacement *r, const struct mu_http_request *req)
{
    const struct mu_host *host = r->m->host;
    struct mu_volume_row *k = &r->kept;
    json_int_t size_milli = 0;
    r->facts = json_loadb(req->body, req->body_len, 0, NULL);
    if (json_unpack(r->facts, "{sssssssI}", "app", &k->app_id, "instance", &k->home_id,
                    "path", &k->container_path, "size_milli", &size_milli) < 0) {
        return mu_fail(&r->err, MU_E_INVALID, "only a master can describe the volume");
    }
    (void)snprintf(r->kept_id, sizeof(r->kept_id), "%012" PRIx64,
                   host->random(host) >> 16);
    (void)r->m->core->query(r->m->core, MU_Q_LOCAL_AGENT, NULL, find_disk_root, r);
    k->id = r->kept_id;
    k->size_milli = size_milli;
    k->disk_root = r->disk_root;
    k->kept_ms = k->until_ms = host->wall_ms(host);
    r->local = host->find_interface(host, MU_LOCAL_VOLUMES_INTERFACE, &r->instance);
    return r->local->place(r->instance, k, &r->aside, &r->err);
}

void mst_on_local_volume_replace(void *arg,
                                 struct mu_http_exchange *x,
                                 const struct mu_http_request *req)
{
    struct mst *m = arg;
    char part[MST_TEXT_MAX];
    if (!mst_get_text(m, x, "part", part)) {
        return;
    }
    if (strncmp(part, VF_PART, strlen(VF_PART)) != 0 || strchr(part, '/') != NULL) {
        mst_refuse(m, x, 400, "'part' must be a name that begins with '" VF_PART "'.");
        return;
    }
    char *directory = mst_volume_find_local(m, x, true, NULL);
    if (directory == NULL) {
        return;
    }
    struct replacement *r = PLUG_NEW(struct replacement);
    *r = (struct replacement){.m = m,
                              .x = x,
                              .directory = directory,
                              .part = plug_format("%s/%s", directory, part),
                              .aside = {.max = SIZE_MAX / 2}};
    if (describe_kept(r, req) < 0) {
        mst_refuse(m, x, 409, "The volume cannot be replaced: %s.", r->err.text);
    } else if (mst_volume_begin_job(m, x)) {
        m->host->http_on_close(x, on_replacer_left, r);
        plug_jobs_work(&m->jobs, replace_directory, on_replaced, r);
        return;
    }
    replacement_destroy(r);
}
