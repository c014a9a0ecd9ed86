/* See task.h.
 *
 * A task can appear in two views of the core. The master's view is read first, because it
 * also has ended tasks and the tasks of other frameworks. The app scheduler's view then
 * adds the members that the master does not know. */
#include "master/task.h"

#include <stdlib.h>
#include <string.h>

#include "apps/app_of_task.h"
#include "apps/check_left_out.h"
#include "apps/task_key.h"
#include "kit/json_members.h"
#include "master/app_row.h"
#include "master/leader.h"
#include "master/scheduler_id.h"
#include "master/task_row.h"
#include "requests/answers.h"
#include "requests/task_names.h"
#include "rights/commands.h"
#include "views/absence.h"

struct writer {
    struct mu_jw *w;
    struct plug_viewer viewer;
    struct plug_task_key key;
    char *host; /* of the task; NULL: not known */
    struct mst_scheduler_id scheduler;
    const char *id;
    bool found;
    bool hides_commands;
    bool is_unknown; /* so the results of its checks are out of date */
    /* The task from the master's view, to which add_known() adds the app scheduler's
     * members. NULL after add_known() has written the task. */
    struct mst_task_view *view;
};

static const char *shown_command(const struct writer *wr, const char *command)
{
    return command != NULL && wr->hides_commands ? PLUG_HIDDEN : command;
}

static void write_check(const struct writer *wr,
                        const struct mu_check *c,
                        const struct mu_check_result *r)
{
    struct mu_jw *w = wr->w;
    static const char *const purposes[] = {"", "health", "readiness", "general"};
    static const char *const protocols[] = {"", "http", "https", "tcp", "command"};
    mu_jw_object_begin(w);
    /* A newer core may know kinds of checks that this plugin does not know. */
    mu_jw_kv_string(w, "purpose",
                    purposes[c->purpose <= MU_CHECK_GENERAL ? c->purpose : 0]);
    mu_jw_kv_string(w, "protocol",
                    protocols[c->protocol <= MU_CHECK_COMMAND ? c->protocol : 0]);
    plug_kv_optional(w, "path", c->path);
    plug_kv_optional(w, "command", shown_command(wr, c->command));
    if (c->port != 0) {
        mu_jw_kv_int(w, "port", c->port);
    }
    /* Before the first result, it is not known whether the check passes. */
    if (r != NULL && r->is_known) {
        mu_jw_kv_bool(w, "good", r->is_good);
        mu_jw_kv_int(w, "failures", r->failures);
        mst_write_time(w, "first_success", r->first_success_ms);
        mst_write_time(w, "last_success", r->last_success_ms);
        mst_write_time(w, "last_failure", r->last_failure_ms);
    }
    if (r != NULL && plug_check_is_left_out(r)) {
        mu_jw_kv_bool(w, "left_out", true);
    }
    if (r != NULL) {
        plug_kv_optional(w, "why", r->cause);
    }
    mu_jw_object_end(w);
}

static void write_checks(const struct writer *wr,
                         const struct mu_checks *checks,
                         const struct mu_check_result *results,
                         size_t result_count)
{
    struct mu_jw *w = wr->w;
    plug_kv_array(w, "checks");
    for (size_t i = 0; i < checks->count; i++) {
        write_check(wr, &checks->v[i], i < result_count ? &results[i] : NULL);
    }
    mu_jw_array_end(w);
}

static void add_known(struct writer *wr, const struct mst_task_view *known)
{
    mst_write_known_task(wr->w, wr->view, known);
    wr->view = NULL; /* written */
}

static void on_app_task(void *arg, const void *row)
{
    struct writer *wr = arg;
    const struct mu_app_task_row *t = row;
    if (strcmp(t->id, wr->id) != 0) {
        return;
    }
    static const struct mu_checks none = {0};
    struct mst_task_view known;
    mst_view_app_task(t, &known);
    known.port = mst_judge_port(t, wr->viewer.host->wall_ms(wr->viewer.host));
    add_known(wr, &known);
    write_checks(wr, t->app != NULL ? &t->app->checks : &none, t->checks,
                 wr->is_unknown ? 0 : t->check_count);
}

/* Add what the app scheduler knows about a container of a pod. */
static void on_instance(void *arg, const void *row)
{
    struct writer *wr = arg;
    const struct mu_app_task_row *t = row;
    for (size_t i = 0; i < t->container_count && wr->view != NULL; i++) {
        const struct mu_container_row *c = &t->containers[i];
        struct mst_task_view known;
        if (strcmp(c->task_id, wr->id) != 0) {
            continue;
        }
        mst_view_container(t, i, &known);
        add_known(wr, &known);
        write_checks(wr, &c->definition->checks, c->checks,
                     wr->is_unknown ? 0 : c->check_count);
    }
}

static void write_statuses(struct mu_jw *w, const struct mu_task_row *t)
{
    char state[32];
    plug_kv_array(w, "statuses");
    for (size_t i = 0; i < t->status_count; i++) {
        const struct mu_task_status *s = &t->statuses[i];
        mst_state_name(s->state, state);
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "state", state);
        mst_write_time(w, "at", s->wall_ms);
        /* Most statuses have neither a message nor a reason. Leave out empty strings. */
        plug_kv_optional(w, "message", s->message[0] != '\0' ? s->message : NULL);
        plug_kv_optional(w, "reason", s->reason[0] != '\0' ? s->reason : NULL);
        if (s->has_healthy) {
            mu_jw_kv_bool(w, "healthy", s->healthy);
        }
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
}

static void write_warnings(struct mu_jw *w, const char *lines)
{
    plug_kv_array(w, "warnings");
    while (lines != NULL && *lines != '\0') {
        size_t len = strcspn(lines, "\n");
        mu_jw_string_len(w, lines, len);
        lines += len + (lines[len] == '\n' ? 1 : 0);
    }
    mu_jw_array_end(w);
}

static void take_host(void *arg, const void *row)
{
    mu_text_set(arg, ((const struct mu_agent_row *)row)->hostname);
}

static void on_task(void *arg, const void *row)
{
    struct writer *wr = arg;
    const struct mu_task_row *t = row;
    struct mst_task_view v;
    struct plug_app_id app;
    /* Several tasks may have used the same id. Take the first, because live tasks are
     * listed before ended tasks. */
    if (wr->found || strcmp(t->info->id.s, wr->id) != 0) {
        return;
    }
    wr->found = true;
    wr->hides_commands = !plug_sees_task_commands(&wr->viewer, t->info);
    mst_view_task(t, &v);
    /* A task has only the id of its agent. People look for the name of the host. */
    (void)plug_view(&wr->viewer, MU_Q_AGENTS, v.node, take_host, &wr->host);
    v.host = wr->host;
    v.is_unknown = wr->is_unknown = plug_agent_is_away(wr->viewer.core, v.node);
    wr->view = &v;
    if (mst_scheduler_has(&wr->viewer, &wr->scheduler, v.framework) &&
        plug_app_of_task(v.id, &app)) {
        v.app_id = app.s;
        (void)plug_view(&wr->viewer, MU_Q_APP_TASKS, wr->key.s, on_app_task, wr);
        (void)plug_view(&wr->viewer, MU_Q_POD_INSTANCES, wr->key.s, on_instance, wr);
        mst_write_may_change(wr->w, &wr->viewer, app.s);
    }
    /* The app scheduler does not know this task. It belongs to another framework, or it
     * has ended. */
    if (wr->view != NULL) {
        mst_write_task_members(wr->w, &v);
    }
    plug_kv_optional(wr->w, "image", t->info->container.image);
    plug_kv_optional(wr->w, "cmd", shown_command(wr, t->info->command.value));
    write_statuses(wr->w, t);
    write_warnings(wr->w, t->info->warnings);
    mst_write_limits(wr->w, t->info);
}

/* A new leader's master does not know the tasks of a host that has not returned. */
static void on_unreported(void *arg, const void *row)
{
    struct writer *wr = arg;
    const struct mu_app_task_row *t = row;
    struct mst_task_view v;
    mst_view_app_task(t, &v);
    for (size_t i = 0; i < t->container_count && strcmp(v.id, wr->id) != 0; i++) {
        mst_view_container(t, i, &v);
    }
    if (wr->found || strcmp(v.id, wr->id) != 0 ||
        (!t->is_unknown && t->state != MU_TASK_UNREACHABLE)) {
        return;
    }
    wr->found = true;
    v.framework = wr->scheduler.s;
    mst_write_task_members(wr->w, &v);
    mst_write_may_change(wr->w, &wr->viewer, t->app_id);
    write_statuses(wr->w, &(struct mu_task_row){0});
    write_warnings(wr->w, NULL);
}

static void answer(struct mst *m, struct mu_http_exchange *x, const char *task_id)
{
    const struct mu_http_request *req = m->host->http_request_of(x);
    struct mst_object o;
    struct writer wr = {.w = &o.w, .id = task_id};
    mst_object_begin(&o);
    mst_viewer_init(m, req, &wr.viewer);
    mst_scheduler_id_read(&wr.viewer, &wr.scheduler);
    (void)plug_view(&wr.viewer, MU_Q_TASKS, plug_task_key(task_id, &wr.key), on_task,
                    &wr);
    if (!wr.found) {
        (void)plug_view(&wr.viewer, MU_Q_APP_TASKS, wr.key.s, on_unreported, &wr);
        (void)plug_view(&wr.viewer, MU_Q_POD_INSTANCES, wr.key.s, on_unreported, &wr);
    }
    if (wr.found) {
        mst_object_reply(&o, m, x);
    } else {
        mst_object_drop(&o);
        mst_refuse(m, x, 404,
                   "No task with the id '%.256s' is known. The master remembers only the "
                   "last tasks that have ended.",
                   req->params[0]);
    }
    free(wr.host);
}

void mst_on_task(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    (void)req;
    if (mst_lead(arg, x, mst_on_task)) {
        mst_find_task(arg, x, mst_on_task, answer);
    }
}
