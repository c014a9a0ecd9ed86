/* See orphans.h. */
#include "master/orphans.h"

#include <string.h>

#include "kit/json_members.h"
#include "master/leader.h"
#include "requests/answers.h"
#include "requests/task_names.h"
#include "views/absence.h"
#include "volumes/inventory.h"

/* The sentence in the status names at most this many apps. */
#define NAMES_MAX 3

/* ---- the list ---- */

struct orphan_writer {
    struct mu_jw *w;
    const struct mu_core *core;
};

static void write_orphan(void *arg, const void *row)
{
    const struct orphan_writer *writer = arg;
    struct mu_jw *w = writer->w;
    const struct mu_orphan_row *o = row;
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "id", o->id);
    mu_jw_kv_string(w, "kind", o->is_task ? "task" : "volumes");
    plug_kv_optional(w, "app", o->app_id);
    mu_jw_kv_string(w, "node", o->agent_id);
    mu_jw_kv_string(w, "host", o->host);
    if (o->is_task) {
        bool is_unknown =
            o->state == MU_TASK_RUNNING && plug_agent_is_away(writer->core, o->agent_id);
        mu_jw_kv_string(w, "state",
                        mu_task_state_name(is_unknown ? MU_TASK_UNKNOWN : o->state));
        mst_write_time(w, "staged", o->staged_ms);
    }
    plug_kv_array(w, "volumes");
    for (size_t i = 0; i < o->volume_count; i++) {
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "id", o->volumes[i].persistence_id);
        mu_jw_kv_string(w, "path", o->volumes[i].container_path);
        mst_write_bytes(w, "size", o->volumes[i].size_milli);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
    mu_jw_kv_string(w, "why", o->why);
    mu_jw_object_end(w);
}

void mst_on_orphans(void *arg,
                    struct mu_http_exchange *x,
                    const struct mu_http_request *req)
{
    struct mst *m = arg;
    struct mst_object o;
    struct plug_viewer viewer;
    if (!mst_lead(m, x, mst_on_orphans)) {
        return;
    }
    mst_viewer_init(m, req, &viewer);
    mst_object_begin(&o);
    plug_kv_array(&o.w, "orphans");
    int rc = plug_view(&viewer, MU_Q_ORPHANS, NULL, write_orphan,
                       &(struct orphan_writer){&o.w, m->core});
    mu_jw_array_end(&o.w);
    if (rc < 0) {
        mst_object_drop(&o);
        mst_refuse_code(m, x, rc);
    } else {
        mst_object_reply(&o, m, x);
    }
}

/* ---- the status ---- */

struct count {
    size_t tasks, volumes;
    struct mu_strings apps; /* at most NAMES_MAX + 1 */
};

static void count_orphan(void *arg, const void *row)
{
    struct count *c = arg;
    const struct mu_orphan_row *o = row;
    c->tasks += o->is_task;
    /* A reservation without a volume counts too, because it holds resources. */
    c->volumes += o->is_task ? 0 : o->volume_count > 0 ? o->volume_count : 1;
    /* The rows are sorted by app. */
    if (o->app_id != NULL && c->apps.count <= NAMES_MAX &&
        (c->apps.count == 0 || strcmp(c->apps.v[c->apps.count - 1], o->app_id) != 0)) {
        mu_strings_add(&c->apps, o->app_id);
    }
}

void mst_put_orphan_problem(struct mu_buf *text, const struct plug_viewer *viewer)
{
    struct count c = {0};
    if (plug_view(viewer, MU_Q_ORPHANS, NULL, count_orphan, &c) <= 0) {
        return;
    }
    (void)mu_buf_puts(text, "the state store does not know ");
    if (c.tasks > 0) {
        (void)mu_buf_printf(text, "%zu task%s%s", c.tasks, c.tasks == 1 ? "" : "s",
                            c.volumes > 0 ? " and " : "");
    }
    if (c.volumes > 0) {
        (void)mu_buf_printf(text, "%zu volume%s", c.volumes, c.volumes == 1 ? "" : "s");
    }
    for (size_t i = 0; i < c.apps.count; i++) {
        (void)mu_buf_printf(text, "%s%s", i == 0 ? " of " : ", ",
                            i < NAMES_MAX ? c.apps.v[i] : "...");
    }
    (void)mu_buf_puts(text, " ('muster orphan list' says what to do)");
    mu_strings_release(&c.apps);
}

/* ---- deletion ---- */

struct permission {
    struct plug_viewer viewer;
    bool may;
};

static void ask_permission(void *arg, const void *row)
{
    struct permission *p = arg;
    /* Without an app, the person needs the permission for all apps. */
    p->may = plug_may(&p->viewer, MU_ACTION_CHANGE_APPS,
                      ((const struct mu_orphan_row *)row)->app_id);
}

void mst_on_orphan_delete(void *arg,
                          struct mu_http_exchange *x,
                          const struct mu_http_request *req)
{
    struct mst *m = arg;
    struct permission p = {0};
    if (!mst_lead(m, x, mst_on_orphan_delete)) {
        return;
    }
    struct mu_task_id whole;
    const char *id = mst_get_task(m, x, MU_Q_ORPHANS, &whole);
    if (id == NULL) {
        return;
    }
    mst_viewer_init(m, req, &p.viewer);
    int rc = plug_view(&p.viewer, MU_Q_ORPHANS, id, ask_permission, &p);
    if (rc < 0) {
        mst_refuse_code(m, x, rc);
        return;
    }
    if (rc == 0) {
        mst_refuse(m, x, 404,
                   "There is no orphan '%.300s'. It may have ended, or its app may have "
                   "adopted it.",
                   id);
        return;
    }
    if (!p.may) {
        mst_refuse(m, x, 403,
                   "You may not change this app: your role or --acls does not allow it.");
        return;
    }
    struct mu_command_request command = {
        .type = MU_CMD_ORPHANS_DELETE, .ids = &id, .id_count = 1};
    struct mst_object answer;
    mst_object_begin(&answer);
    mst_submit(m, x, &command, &answer);
}
