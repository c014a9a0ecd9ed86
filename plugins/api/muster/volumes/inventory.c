/* See inventory.h. */
#include "volumes/inventory.h"

#include <stdlib.h>
#include <string.h>

#include "apps/app_borrows.h"
#include "apps/app_of_task.h"
#include "apps/compose/volumes.h"
#include "apps/home_keys.h"
#include "apps/retention.h"
#include "kit/alloc.h"
#include "kit/no_work.h"
#include "master/scheduler_id.h"
#include "requests/answers.h"
#include "requests/arguments.h"
#include "rights/walls.h"

struct reading {
    const struct plug_viewer *viewer;
    struct mst_inventory *all;
    size_t of_homes; /* this many rows at the beginning are sorted by home_id */
    struct mst_scheduler_id scheduler;
};

static struct mst_volume *add(struct mst_inventory *all, const char *id, const char *path)
{
    all->v = plug_grow(all->v, all->count, &all->cap, sizeof(*all->v));
    all->v[all->count] =
        (struct mst_volume){.id = plug_strdup(id), .path = plug_strdup(path)};
    return &all->v[all->count++];
}

static void release(struct mst_volume *v)
{
    char *texts[] = {v->id,      v->app_id,  v->path, v->agent_id,  v->host, v->task_id,
                     v->home_id, v->from_id, v->role, v->disk_root, v->name};
    for (size_t i = 0; i < PLUG_COUNT_OF(texts); i++) {
        free(texts[i]);
    }
}

static void take_app(void *arg, const void *row)
{
    *(struct mu_app **)arg = mu_app_ref(((const struct mu_app_row *)row)->app);
}

/* app is NULL while the app is being deleted. */
static enum mst_volume_state
state_of(const struct mu_home_row *h, const struct mu_app *app, const char *path)
{
    if (h->is_given_up || h->restore->count > 0) {
        return h->is_given_up ? MST_RELEASING : MST_RESTORING;
    }
    return app != NULL && plug_disk_at(app, path) == NULL ? MST_DROPPED
           : h->task_id != NULL                           ? MST_USED
           : !h->is_wanted                                ? MST_IDLE
           : !h->is_made                                  ? MST_CREATING
           : app != NULL && app->holds_only               ? MST_HELD
                                                          : MST_AWAITED;
}

static void on_home(void *arg, const void *row)
{
    struct reading *r = arg;
    const struct mu_home_row *h = row;
    /* A home that waits for room has no volumes yet, so it shows those that it will get.
     */
    bool is_wish = h->volume_count == 0 && !h->is_given_up;
    struct mu_app *app = NULL;
    if (plug_view(r->viewer, MU_Q_APPS, h->app_id, take_app, &app) <= 0) {
        (void)plug_view(r->viewer, MU_Q_PODS, h->app_id, take_app, &app);
    }
    for (size_t i = 0; i < (is_wish ? h->restore->count : h->volume_count); i++) {
        struct mst_volume *v = is_wish ? add(r->all, h->id, h->restore->v[i].key)
                                       : add(r->all, h->volumes[i].persistence_id,
                                             h->volumes[i].container_path);
        v->state = state_of(h, app, v->path);
        v->is_idle = !h->is_wanted && h->task_id == NULL && h->restore->count == 0;
        v->size_milli = is_wish ? 0 : h->volumes[i].size_milli;
        v->app_id = plug_strdup(h->app_id);
        v->agent_id = plug_strdup(h->agent_id);
        v->host = plug_strdup(h->host);
        v->task_id = v->state != MST_DROPPED ? plug_strdup(h->task_id) : NULL;
        v->home_id = plug_strdup(h->id);
        v->name = plug_volume_name(app, v->path);
        v->from_id =
            h->is_given_up ? NULL : plug_strdup(mu_pairs_get(h->restore, v->path));
        v->is_used = h->task_id != NULL;
    }
    mu_app_unref(app);
}

static int by_home(const void *a, const void *b)
{
    return strcmp(((const struct mst_volume *)a)->home_id,
                  ((const struct mst_volume *)b)->home_id);
}

/* Return true if the home has rows, and note that its agent still has its volumes. */
static bool note_home(struct reading *r, const char *home_id)
{
    struct mst_volume *all = r->all->v;
    size_t low = 0, high = r->of_homes;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (strcmp(all[middle].home_id, home_id) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    for (; high < r->of_homes && strcmp(all[high].home_id, home_id) == 0; high++) {
        all[high].is_present = true;
    }
    return high > low;
}

static void on_volume(void *arg, const void *data)
{
    struct reading *r = arg;
    const struct mu_volume_row *row = data;
    bool is_kept = row->role == NULL;
    if (!is_kept && row->home_id != NULL && note_home(r, row->home_id)) {
        return;
    }
    struct plug_app_id app;
    bool is_ours =
        row->framework_id != NULL && row->home_id != NULL &&
        (strcmp(row->framework_id, r->scheduler.s) == 0 ||
         plug_view(r->viewer, MU_Q_ORPHANS, row->home_id, plug_ignore_row, NULL) > 0) &&
        plug_app_of_task(row->home_id, &app);
    if (!is_kept && !is_ours && plug_is_walled(r->viewer)) {
        return;
    }
    struct mst_volume *v = add(r->all, row->id, row->container_path);
    v->state = is_kept ? MST_KEPT : is_ours ? MST_UNKNOWN : MST_OTHER;
    v->app_id = plug_strdup(is_ours ? app.s : row->app_id);
    v->agent_id = plug_strdup(row->agent_id);
    v->host = plug_strdup(row->host);
    v->home_id = plug_strdup(row->home_id);
    v->role = plug_strdup(row->role);
    v->disk_root = plug_strdup(row->disk_root);
    v->disk = row->disk;
    v->size_milli = row->size_milli;
    v->kept_ms = row->kept_ms;
    v->until_ms = row->until_ms;
    v->is_used = row->is_used;
}

/* The scheduler remembers a home for some minutes after its volumes have gone. */
static void drop_released(const struct plug_viewer *viewer, struct mst_inventory *all)
{
    size_t count = 0;
    for (size_t i = 0; i < all->count; i++) {
        struct mst_volume *v = &all->v[i];
        struct plug_retention agent = {0};
        if (v->state == MST_RELEASING && !v->is_present) {
            plug_retention_of(viewer->core, v->agent_id, v->host, &agent);
        }
        if (agent.is_known) {
            release(v);
        } else {
            all->v[count++] = *v;
        }
    }
    all->count = count;
}

static int for_people(const void *left, const void *right)
{
    const struct mst_volume *a = left, *b = right;
    int order = (a->app_id == NULL) - (b->app_id == NULL);
    if (a->app_id != NULL && b->app_id != NULL) {
        order = strcmp(a->app_id, b->app_id);
    }
    order = order != 0 ? order : (a->kept_ms > b->kept_ms) - (a->kept_ms < b->kept_ms);
    order = order != 0 ? order : strcmp(a->host, b->host);
    order = order != 0 ? order : strcmp(a->id, b->id);
    return order != 0 ? order : strcmp(a->path, b->path);
}

static void sort(struct mst_inventory *all, int (*compare)(const void *, const void *))
{
    if (all->count > 0) {
        qsort(all->v, all->count, sizeof(*all->v), compare);
    }
}

char *mst_inventory_key(const char *id)
{
    /* Any word of the id would be correct. The longest one matches the fewest rows. */
    const char *word = id;
    size_t word_len = 0;
    for (const char *at = id; *at != '\0'; at += strcspn(at, PLUG_WORD_CHARACTERS)) {
        size_t len = strspn(at, PLUG_WORD_CHARACTERS);
        if (len > word_len) {
            word = at;
            word_len = len;
        }
        at += len;
    }
    return plug_format(PLUG_VOLUMES_WITH "%.*s", (int)word_len, word);
}

int mst_inventory_read(const struct plug_viewer *viewer,
                       const char *hint,
                       struct mst_inventory *out)
{
    mu_auto_free char *key = mst_inventory_key(hint);
    *out = (struct mst_inventory){0};
    struct reading r = {.viewer = viewer, .all = out};
    mst_scheduler_id_read(viewer, &r.scheduler);
    /* A process may run only a master, or only an app scheduler. */
    int rc = plug_view(viewer, MU_Q_HOMES, key, on_home, &r);
    if (rc < 0 && rc != MU_E_UNSUPPORTED) {
        return rc;
    }
    sort(out, by_home);
    r.of_homes = out->count;
    rc = plug_view(viewer, MU_Q_VOLUMES, key, on_volume, &r);
    drop_released(viewer, out);
    sort(out, for_people);
    return rc < 0 && rc != MU_E_UNSUPPORTED ? rc : 0;
}

void mst_inventory_release(struct mst_inventory *all)
{
    for (size_t i = 0; i < all->count; i++) {
        release(&all->v[i]);
    }
    free(all->v);
    *all = (struct mst_inventory){0};
}

bool mst_volume_has_name(const struct mst_volume *v, const char *id)
{
    return strcmp(v->id, id) == 0 || (v->state < MST_KEPT && strcmp(v->home_id, id) == 0);
}

const struct mst_volume *mst_inventory_find(struct mst *m,
                                            struct mu_http_exchange *x,
                                            const struct plug_viewer *viewer,
                                            const char *id,
                                            const char *hint,
                                            struct mst_inventory *all)
{
    char node[MST_TEXT_MAX];
    *all = (struct mst_inventory){0};
    if (!mst_get_text(m, x, "node", node)) {
        return NULL;
    }
    int rc = mst_inventory_read(viewer, hint, all);
    if (rc < 0) {
        mst_refuse_code(m, x, rc);
        return NULL;
    }
    const struct mst_volume *found = NULL;
    for (size_t i = 0; i < all->count; i++) {
        const struct mst_volume *v = &all->v[i];
        if (!mst_volume_has_name(v, id) ||
            (node[0] != '\0' && strcmp(v->agent_id, node) != 0 &&
             strcmp(v->host, node) != 0)) {
            continue;
        }
        /* Other frameworks choose their ids, which are unique only for a role on a host.
         */
        if (found != NULL && (v->state >= MST_KEPT || found->state >= MST_KEPT)) {
            mst_refuse(m, x, 409,
                       "Several volumes have the id '%.256s'. Name the node too. If they "
                       "are on one node, use DESTROY_VOLUMES of the operator API.",
                       id);
            return NULL;
        }
        found = v;
    }
    if (found == NULL) {
        mst_refuse(m, x, 404,
                   "No volume with the id '%.256s' is known. Kept volumes are known only "
                   "while their agent is connected.",
                   id);
    }
    return found;
}

bool mst_may_change(struct mst *m,
                    struct mu_http_exchange *x,
                    const struct plug_viewer *viewer,
                    const char *app_id)
{
    bool may = plug_may(viewer, MU_ACTION_VIEW_APPS, app_id) &&
               plug_may(viewer, MU_ACTION_CHANGE_APPS, app_id);
    if (!may) {
        mst_refuse(m, x, 403,
                   "You may not change the volumes of %.1024s: your role or --acls does "
                   "not allow it.",
                   app_id);
        return false;
    }
    MU_AUTO_BUF(why, 4096);
    int status = app_id != NULL ? plug_wall_data_refusal(viewer, app_id, &why) : 0;
    if (status != 0) {
        mst_refuse(m, x, status, "%s", mu_buf_str(&why));
    }
    return status == 0;
}

struct pending {
    struct mst *m;
    struct mu_http_exchange *x; /* NULL: the client is gone */
    struct mst_object answer;
    mst_finish_cb finish; /* may be NULL */
};

static void on_client_gone(void *arg)
{
    ((struct pending *)arg)->x = NULL;
}

static void on_result(void *arg, const struct mu_command_result *r)
{
    struct pending *p = arg;
    struct mst *m = p->m;
    if (p->x != NULL) {
        m->host->http_on_close(p->x, NULL, NULL);
    }
    if (p->x != NULL && r->status == 0) {
        if (p->finish != NULL) {
            p->finish(&p->answer.w, r);
        }
        mst_object_reply(&p->answer, m, p->x);
    } else {
        mst_object_drop(&p->answer);
    }
    if (p->x != NULL && r->status != 0) {
        int status = r->status == MU_E_NOT_FOUND  ? 404
                     : r->status == MU_E_CONFLICT ? 409
                                                  : 503;
        mst_refuse(m, p->x, status, "%s", r->text);
    }
    free(p);
    plug_jobs_end(&m->jobs);
}

void mst_submit(struct mst *m,
                struct mu_http_exchange *x,
                struct mu_command_request *cmd,
                struct mst_object *answer)
{
    mst_submit_with(m, x, cmd, answer, NULL);
}

void mst_submit_with(struct mst *m,
                     struct mu_http_exchange *x,
                     struct mu_command_request *cmd,
                     struct mst_object *answer,
                     mst_finish_cb finish)
{
    struct pending *p = PLUG_NEW(struct pending);
    struct mu_error err = {0};
    *p = (struct pending){m, x, *answer, finish};
    p->answer.w.out = &p->answer.body;
    cmd->struct_size = sizeof(*cmd);
    cmd->principal = m->host->http_request_of(x)->principal;
    plug_jobs_begin(&m->jobs);
    m->host->http_on_close(x, on_client_gone, p);
    int rc = m->core->submit(m->core, cmd, on_result, p, &err);
    if (rc < 0) {
        on_result(p, &(struct mu_command_result){.status = rc, .text = err.text});
    }
}
