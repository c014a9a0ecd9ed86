/* See task_names.h. */
#include "requests/task_names.h"

#include <stdio.h>
#include <string.h>

#include "apps/app_of_task.h"
#include "apps/task_key.h"
#include "kit/hops.h"
#include "kit/json_members.h"
#include "master/survey.h"
#include "requests/answers.h"
#include "rights/task_place.h"

enum { CANDIDATES_MAX = 5 };

struct name_search {
    enum mu_query_type view;
    const char *name;
    bool is_id; /* a task has the name as its whole id */
    struct mu_task_id found[CANDIDATES_MAX];
    size_t count;
};

static const char *id_of_row(enum mu_query_type view, const void *row)
{
    return view == MU_Q_TASKS     ? ((const struct mu_task_row *)row)->info->id.s
           : view == MU_Q_ORPHANS ? ((const struct mu_orphan_row *)row)->id
                                  : ((const struct mu_local_task_row *)row)->info->id.s;
}

static void compare_id(struct name_search *s, const char *id)
{
    struct plug_task_name name;
    s->is_id = s->is_id || strcmp(id, s->name) == 0;
    bool is_new =
        s->count < CANDIDATES_MAX && strcmp(plug_task_name(id, &name), s->name) == 0;
    /* Several tasks may have used the same id. */
    for (size_t i = 0; i < s->count && is_new; i++) {
        is_new = strcmp(s->found[i].s, id) != 0;
    }
    if (is_new) {
        (void)snprintf(s->found[s->count++].s, sizeof(s->found[0].s), "%s", id);
    }
}

static void compare_name(void *arg, const void *row)
{
    struct name_search *s = arg;
    compare_id(s, id_of_row(s->view, row));
}

static void compare_stored_name(void *arg, const void *row)
{
    const struct mu_app_task_row *t = row;
    for (size_t i = 0; i < t->container_count; i++) {
        compare_id(arg, t->containers[i].task_id);
    }
    if (t->container_count == 0) {
        compare_id(arg, t->id);
    }
}

static void
refuse_ambiguous(struct mst *m, struct mu_http_exchange *x, const struct name_search *s)
{
    struct mst_object o;
    struct mu_buf text;
    mu_buf_init(&text, 4096);
    (void)mu_buf_printf(&text, "Several tasks have the name '%s'. Use one of these ids",
                        s->name);
    mst_object_begin(&o);
    plug_kv_array(&o.w, "candidates");
    for (size_t i = 0; i < s->count; i++) {
        mu_jw_string(&o.w, s->found[i].s);
        (void)mu_buf_printf(&text, "%s %s", i == 0 ? ":" : ",", s->found[i].s);
    }
    mu_jw_array_end(&o.w);
    mu_jw_kv_string(&o.w, "message", mu_buf_str(&text));
    mu_buf_release(&text);
    mst_object_reply_with(&o, m, x, 409);
}

/* Return the id that the search has found, or NULL if the request has been refused. */
static const char *conclude(struct mst *m,
                            struct mu_http_exchange *x,
                            const struct name_search *s,
                            struct mu_task_id *room)
{
    if (s->is_id || s->count == 0) {
        return s->name;
    }
    if (s->count > 1) {
        refuse_ambiguous(m, x, s);
        return NULL;
    }
    *room = s->found[0];
    return room->s;
}

const char *mst_get_task(struct mst *m,
                         struct mu_http_exchange *x,
                         enum mu_query_type view,
                         struct mu_task_id *room)
{
    const struct mu_http_request *req = m->host->http_request_of(x);
    struct name_search s = {.view = view, .name = req->params[0]};
    struct plug_app_id app;
    struct plug_viewer viewer;
    /* An agent trusts its master, which has checked the permission for this very text as
     * an id. A framework can choose an id that is the short name of another task. So the
     * agent must not read the text as a name. */
    bool is_checked =
        view == MU_Q_LOCAL_TASKS &&
        mu_http_header_get(req->headers, req->header_count, PLUG_PASSED_BY) != NULL;
    /* Most requests have a whole id, and need no search. */
    if (is_checked || plug_app_of_task(s.name, &app)) {
        return s.name;
    }
    mst_viewer_init(m, req, &viewer);
    /* If this query fails, so does the caller's. */
    (void)plug_view(&viewer, view, NULL, compare_name, &s);
    return conclude(m, x, &s, room);
}

struct task_search {
    struct mst_survey survey;
    struct name_search names;
    mst_task_cb found;
};

static enum mst_progress on_searched(struct mst_survey *survey)
{
    struct task_search *s = (struct task_search *)survey;
    struct mu_task_id room;
    const char *id = conclude(survey->m, survey->x, &s->names, &room);
    if (id != NULL) {
        s->found(survey->m, survey->x, id);
    }
    return MST_ANSWERED;
}

void mst_find_task(struct mst *m,
                   struct mu_http_exchange *x,
                   mu_http_handler_cb handler,
                   mst_task_cb found)
{
    struct task_search *s = mst_survey_create(m, x, handler, sizeof(*s));
    const char *name = m->host->http_request_of(x)->params[0];
    struct plug_app_id app;
    struct plug_task_key key;
    s->names = (struct name_search){.view = MU_Q_TASKS, .name = name};
    s->found = found;
    s->survey.answer = on_searched;
    /* Most requests have a whole id, and need no search. */
    if (!plug_app_of_task(name, &app)) {
        (void)plug_view(&s->survey.cluster.viewer, MU_Q_TASKS, plug_task_key(name, &key),
                        compare_name, &s->names);
        if (!s->names.is_id) {
            mst_cluster_plan(&s->survey.cluster, MU_Q_TASKS, NULL, compare_name,
                             &s->names);
            mst_cluster_plan_unreported(&s->survey.cluster, NULL, compare_stored_name,
                                        &s->names);
        }
    }
    mst_survey_run(&s->survey);
}

bool mst_may_read_old_run(const struct plug_viewer *v, const char *task_id)
{
    struct plug_app_id app;
    return plug_app_of_task(task_id, &app) && plug_may_read_forgotten(v, app.s) &&
           (v->sees_apps || !plug_is_task_of_run(task_id));
}
