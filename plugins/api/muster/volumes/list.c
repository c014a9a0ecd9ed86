/* See list.h. */
#include "volumes/list.h"

#include <string.h>

#include "apps/app_borrows.h"
#include "apps/applying/owners.h"
#include "apps/compose/volumes.h"
#include "apps/home_keys.h"
#include "apps/retention.h"
#include "interfaces/volume_usage.h"
#include "kit/alloc.h"
#include "kit/json_members.h"
#include "kit/no_work.h"
#include "master/leader.h"
#include "master/survey.h"
#include "requests/answers.h"
#include "requests/arguments.h"
#include "views/absence.h"
#include "volumes/inventory.h"

/* Write what a deletion of the app would do with the data on this agent. */
static void write_retention(struct mu_jw *w,
                            const struct mu_core *core,
                            const char *agent_id,
                            const char *host)
{
    struct plug_retention r;
    plug_retention_of(core, agent_id, host, &r);
    if (r.is_known) {
        mu_jw_kv_int(w, "keptSeconds", (int64_t)((r.ms + 999) / 1000));
        plug_kv_optional(w, "notKept", r.ms == 0 ? r.why_not : NULL);
    }
}

/* ---- the volumes of one app ---- */

struct writer {
    struct mu_jw *w;
    const struct plug_viewer *viewer;
    const struct mu_app *app; /* NULL in the list of all volumes */
};

/* A "home" is the agent that an instance is bound to, together with the instance's
 * volumes on that agent. The state "waiting" also covers an instance whose host is away.
 * The member `waiting` of the app gives the reason. */
static const char *
state_of(const struct mu_home_row *h, const struct mu_app *app, const char *path)
{
    return plug_disk_at(app, path) == NULL ? "dropped"
           : h->task_id != NULL            ? "used"
           : !h->is_wanted                 ? "kept"
           : !h->is_made                   ? "creating"
           : app->holds_only               ? "held"
                                           : "waiting";
}

/* A task on a host without news is not known to use the volume. */
static void
write_volume_state(const struct writer *wr, const char *state, const char *agent_id)
{
    bool is_away = plug_agent_is_away(wr->viewer->core, agent_id);
    mu_jw_kv_string(wr->w, "state",
                    is_away && strcmp(state, "used") == 0 ? "waiting" : state);
    if (is_away) {
        mu_jw_kv_bool(wr->w, "hostAway", true);
    }
}

static void
write_volume_usage(const struct writer *wr, const char *agent_id, const char *id)
{
    const struct mu_host *host = wr->viewer->host;
    void *instance;
    const struct plug_volume_usage_calls *usage =
        host->find_interface(host, PLUG_VOLUME_USAGE_INTERFACE, &instance);
    int64_t bytes = usage != NULL ? usage->bytes_of(instance, agent_id, id) : -1;
    if (bytes >= 0 && !plug_agent_is_away(wr->viewer->core, agent_id)) {
        mu_jw_kv_int(wr->w, "used", bytes);
    }
}

static void on_home(void *arg, const void *row)
{
    const struct writer *wr = arg;
    struct mu_jw *w = wr->w;
    const struct mu_home_row *h = row;
    for (size_t i = 0; i < h->volume_count; i++) {
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "path", h->volumes[i].container_path);
        mst_write_bytes(w, "size", h->volumes[i].size_milli);
        write_volume_usage(wr, h->agent_id, h->volumes[i].persistence_id);
        write_volume_state(wr, state_of(h, wr->app, h->volumes[i].container_path),
                           h->agent_id);
        plug_kv_optional(w, "task", h->task_id);
        mu_jw_kv_string(w, "node", h->agent_id);
        mu_jw_kv_string(w, "host", h->host);
        mu_jw_kv_string(w, "id", h->volumes[i].persistence_id);
        write_retention(w, wr->viewer->core, h->agent_id, h->host);
        mu_jw_object_end(w);
    }
}

void mst_write_volumes(struct mu_jw *w,
                       const struct plug_viewer *viewer,
                       const struct mu_app *app)
{
    /* The app may have dropped all its volumes. */
    if (app->disk_count == 0 &&
        plug_view(viewer, MU_Q_HOMES, app->id, plug_ignore_row, NULL) <= 0) {
        return;
    }
    plug_kv_array(w, "volumes");
    (void)plug_view(viewer, MU_Q_HOMES, app->id, on_home,
                    &(struct writer){.w = w, .viewer = viewer, .app = app});
    mu_jw_array_end(w);
}

char *mst_format_misplaced(const struct plug_viewer *viewer, const struct mu_home_row *h)
{
    bool is_alone = plug_view(viewer, MU_Q_HOMES, h->app_id, plug_ignore_row, NULL) == 1;
    return plug_format("%s stays with its volumes on %s, which does not meet its "
                       "constraints ('muster volume move %s --to=HOST' moves it)",
                       h->app_id, h->host,
                       is_alone ? h->app_id : h->volumes[0].persistence_id);
}

static void on_misplaced(void *arg, const void *row)
{
    const struct writer *wr = arg;
    const struct mu_home_row *h = row;
    if (h->volume_count > 0 && strcmp(wr->app->id, h->app_id) == 0) {
        mu_auto_free char *text = mst_format_misplaced(wr->viewer, h);
        mu_jw_string(wr->w, text);
    }
}

void mst_write_misplaced(struct mu_jw *w,
                         const struct plug_viewer *viewer,
                         const struct mu_app *app)
{
    if (app->disk_count > 0 && app->constraint_count > 0) {
        (void)plug_view(viewer, MU_Q_HOMES, PLUG_HOMES_MISPLACED, on_misplaced,
                        &(struct writer){.w = w, .viewer = viewer, .app = app});
    }
}

/* ---- all volumes ---- */

struct volume_naming {
    struct mu_jw *w;
    const char *path;
    uint32_t kind; /* enum mu_compose_mount_kind */
    bool is_idle;
};

static void write_facts_of_app(void *arg, const void *row)
{
    struct volume_naming *n = arg;
    const struct mu_app *app = ((const struct mu_app_row *)row)->app;
    if (plug_only_owns_volumes(app)) {
        mu_jw_kv_bool(n->w, "onlyVolumes", true);
    }
    /* Beside running instances, an idle volume is that of a surplus replica. */
    if (n->is_idle && app->instances == 0) {
        mu_jw_kv_bool(n->w, "current", true);
    }
    n->kind = plug_volume_meaning(app, n->path).kind;
    mu_auto_free char *name = plug_volume_name(app, n->path);
    if (strcmp(name, n->path) != 0) {
        mu_jw_kv_string(n->w, "name", name);
    }
}

static void write_volume(const struct writer *wr, const struct mst_volume *v)
{
    static const char *const states[] = {
        [MST_USED] = "used",           [MST_AWAITED] = "waiting",
        [MST_CREATING] = "creating",   [MST_IDLE] = "idle",
        [MST_RESTORING] = "restoring", [MST_RELEASING] = "releasing",
        [MST_HELD] = "held",           [MST_DROPPED] = "dropped",
        [MST_KEPT] = "kept",           [MST_UNKNOWN] = "unknown",
        [MST_OTHER] = "other"};
    struct mu_jw *w = wr->w;
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "id", v->id);
    write_volume_state(wr, states[v->state], v->agent_id);
    plug_kv_optional(w, "app", v->app_id);
    plug_kv_optional(w, "instance", v->app_id != NULL ? v->home_id : NULL);
    mu_jw_kv_string(w, "path", v->path);
    struct volume_naming naming = {w, v->path, plug_volume_meaning(NULL, v->path).kind,
                                   v->state == MST_IDLE};
    if (v->app_id != NULL) {
        (void)plug_view(wr->viewer, MU_Q_APPS, v->app_id, write_facts_of_app, &naming);
    }
    mu_jw_kv_string(w, "kind", plug_compose_kind_words()[naming.kind]);
    mst_write_bytes(w, "size", v->size_milli);
    write_volume_usage(wr, v->agent_id, v->id);
    mu_jw_kv_string(w, "node", v->agent_id);
    mu_jw_kv_string(w, "host", v->host);
    plug_kv_optional(w, "task", v->task_id);
    plug_kv_optional(w, "from", v->from_id);
    if (v->state < MST_RELEASING) {
        write_retention(w, wr->viewer->core, v->agent_id, v->host);
    }
    mst_write_time(w, "keptAt", v->kept_ms);
    mst_write_time(w, "keptUntil", v->until_ms);
    if (v->role != NULL) {
        char *role = plug_copy(v->role, strcspn(v->role, " "));
        mu_jw_kv_string(w, "role", role);
        free(role);
        mu_jw_kv_bool(w, "inUse", v->is_used);
    }
    mu_jw_object_end(w);
}

/* Return true if the app has this id, or is in the group with this id. */
static bool is_below(const char *app_id, const char *id)
{
    id += id[0] == '/';
    size_t len = strlen(id);
    len -= len > 0 && id[len - 1] == '/';
    return app_id != NULL && app_id[0] == '/' && strncmp(app_id + 1, id, len) == 0 &&
           (len == 0 || app_id[len + 1] == '\0' || app_id[len + 1] == '/');
}

struct request {
    struct mst_survey survey;
    struct mst_array away_hosts;
    char app[MST_TEXT_MAX];
};

static void on_agent(void *arg, const void *row)
{
    struct request *rq = arg;
    const struct mu_agent_row *a = row;
    struct plug_retention r;
    plug_retention_of(rq->survey.m->core, a->id, a->hostname, &r);
    if (!r.is_known) {
        mu_jw_string(&rq->away_hosts.w, a->hostname);
    }
}

static enum mst_progress answer(struct mst_survey *s)
{
    struct request *rq = (struct request *)s;
    struct mst_inventory all;
    int rc = mst_inventory_read(&s->cluster.viewer, rq->app, &all);
    if (rc < 0) {
        mst_inventory_release(&all);
        mst_refuse_code(s->m, s->x, rc);
        return MST_ANSWERED;
    }
    struct mst_object o;
    struct writer wr = {&o.w, &s->cluster.viewer, NULL};
    mst_object_begin(&o);
    plug_kv_array(&o.w, "volumes");
    for (size_t i = 0; i < all.count; i++) {
        if (rq->app[0] == '\0' || is_below(all.v[i].app_id, rq->app)) {
            write_volume(&wr, &all.v[i]);
        }
    }
    mu_jw_array_end(&o.w);
    mst_array_write(&rq->away_hosts, &o.w, "awayHosts");
    mst_object_reply(&o, s->m, s->x);
    mst_inventory_release(&all);
    return MST_ANSWERED;
}

static void release(struct mst_survey *s)
{
    mst_array_drop(&((struct request *)s)->away_hosts);
}

void mst_on_volumes(void *arg,
                    struct mu_http_exchange *x,
                    const struct mu_http_request *req)
{
    (void)req;
    if (!mst_lead(arg, x, mst_on_volumes)) {
        return;
    }
    struct request *rq = mst_survey_create(arg, x, mst_on_volumes, sizeof(*rq));
    if (!mst_get_text(arg, x, "app", rq->app)) {
        mst_survey_destroy(&rq->survey);
        return;
    }
    rq->survey.answer = answer;
    rq->survey.release = release;
    mst_array_begin(&rq->away_hosts);
    /* A process without a master has neither view. */
    mst_cluster_plan(&rq->survey.cluster, MU_Q_AGENTS, NULL, on_agent, rq);
    mst_cluster_plan(&rq->survey.cluster, MU_Q_UNREACHABLE_AGENTS, NULL, on_agent, rq);
    mst_survey_run(&rq->survey);
}
