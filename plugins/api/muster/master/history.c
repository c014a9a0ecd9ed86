/* See history.h. */
#include "master/history.h"

#include <stdlib.h>
#include <string.h>

#include "common/alloc.h"
#include "common/app_of_task.h"
#include "common/json_members.h"
#include "master/app_row.h"
#include "master/leader.h"
#include "master/task_row.h"
#include "requests/answers.h"
#include "requests/arguments.h"

enum { EVENTS_KEPT = 1000, DEPLOYMENTS_KEPT = 100, ACTIONS_SHOWN = 20, REASON_MAX = 500 };

struct past_event {
    int64_t at_ms;
    const char *kind;
    bool is_bad;
    char *app; /* NULL: the event is about several apps */
    char *task, *text;
};

struct past_deployment {
    char *id;
    int64_t version_ms, ended_ms;
    char *why;       /* NULL: it has succeeded */
    bool has_failed; /* a release of it */
    char *undoes;    /* NULL: it is no rollback */
    bool is_given_up, is_automatic;
    struct past_action {
        uint32_t kind;
        char *app;
    } * actions;
    size_t count;
};

/* Both lists are rings. The counts include the entries that have been overwritten. */
struct mst_history {
    struct mu_watch *watch;
    int64_t since_ms;
    struct past_event events[EVENTS_KEPT];
    struct past_deployment deployments[DEPLOYMENTS_KEPT];
    uint64_t event_count, deployment_count;
    /* A release has just failed, so the end of its deployment follows at once. */
    bool has_failed;
};

/* ---- remembering ---- */

static void forget_event(struct past_event *e)
{
    free(e->app);
    free(e->task);
    free(e->text);
    *e = (struct past_event){0};
}

static void forget_deployment(struct past_deployment *d)
{
    for (size_t i = 0; i < d->count; i++) {
        free(d->actions[i].app);
    }
    free(d->actions);
    free(d->id);
    free(d->why);
    free(d->undoes);
    *d = (struct past_deployment){0};
}

static void forget_history(struct mst_history *h)
{
    for (size_t i = 0; i < EVENTS_KEPT; i++) {
        forget_event(&h->events[i]);
    }
    for (size_t i = 0; i < DEPLOYMENTS_KEPT; i++) {
        forget_deployment(&h->deployments[i]);
    }
    h->event_count = h->deployment_count = 0;
    h->since_ms = 0;
}

/* Takes `text`. */
static struct past_event *add_event(
    struct mst_history *h, int64_t at_ms, const char *kind, const char *app, char *text)
{
    struct past_event *e = &h->events[h->event_count++ % EVENTS_KEPT];
    forget_event(e);
    e->at_ms = at_ms;
    e->kind = kind;
    e->app = app != NULL ? plug_strdup(app) : NULL;
    e->text = text;
    return e;
}

/* The sentence is "NAME WHAT on HOST: REASON." `reason` may be NULL. */
static void add_task_event(struct mst_history *h,
                           const struct mu_event *ev,
                           const char *what,
                           const char *reason,
                           bool is_bad)
{
    struct plug_task_name name;
    const struct mu_app_task_row *t = ev->task;
    size_t len = reason != NULL ? strnlen(reason, REASON_MAX) : 0;
    /* Do not cut a character in two, and do not double the full stop. */
    while (len > 0 && ((reason[len] & 0xc0) == 0x80 || strchr(".\n", reason[len - 1]))) {
        len--;
    }
    char *text =
        plug_format("%s %s on %s%s%.*s.", plug_task_name(t->id, &name), what, t->host,
                    len > 0 ? ": " : "", (int)len, len > 0 ? reason : "");
    struct past_event *e =
        add_event(h, ev->wall_ms, ev->type == MU_EV_STATUS_UPDATE ? "task" : "health",
                  t->app_id, text);
    e->is_bad = is_bad;
    /* The instance of a pod is no task. Only its containers are. */
    e->task = t->app->pod == NULL ? plug_strdup(t->id) : NULL;
}

static void add_status(struct mst_history *h, const struct mu_event *ev)
{
    enum mu_task_state state = (enum mu_task_state)ev->task->state;
    if (state == MU_TASK_RUNNING) {
        add_task_event(h, ev, "runs", NULL, false);
    } else if (state == MU_TASK_KILLED) {
        add_task_event(h, ev, "was stopped", NULL, false);
    } else if (state == MU_TASK_FINISHED) {
        add_task_event(h, ev, "has finished", NULL, false);
    } else if (state == MU_TASK_FAILED || state == MU_TASK_ERROR) {
        add_task_event(h, ev, "has failed", ev->text, true);
    } else if (state == MU_TASK_UNREACHABLE) {
        add_task_event(h, ev, "cannot be reached", ev->text, true);
    } else if (mu_task_state_is_terminal(state)) {
        add_task_event(h, ev, "was lost", ev->text, true);
    }
}

/* Is d a rollback that no user has asked for? A new leader does not know. */
static bool is_automatic_rollback(const struct mst_history *h,
                                  const struct mu_deployment_row *d)
{
    for (size_t i = 0; d->undoes != NULL && i < DEPLOYMENTS_KEPT; i++) {
        const struct past_deployment *past = &h->deployments[i];
        if (past->is_given_up && strcmp(past->id, d->undoes) == 0) {
            return true;
        }
    }
    return false;
}

static void
add_deployment_event(struct mst_history *h, const struct mu_event *ev, const char *what)
{
    const struct mu_deployment_row *d = ev->deployment;
    const char *app = d->affected_count == 1 ? d->affected[0] : NULL;
    const char *kind = is_automatic_rollback(h, d) ? "automatic rollback"
                       : d->undoes != NULL         ? "rollback"
                                                   : "deployment";
    char *text = app != NULL ? plug_format("The %s of %s %s.", kind, app, what)
                             : plug_format("The %s of %zu apps %s.", kind,
                                           d->affected_count, what);
    add_event(h, ev->wall_ms, "deployment", app, text)->is_bad =
        ev->type == MU_EV_DEPLOYMENT_FAILED;
}

static int by_app_and_kind(const void *one, const void *other)
{
    const struct past_action *a = one, *b = other;
    int order = strcmp(a->app, b->app);
    return order != 0 ? order : (int)a->kind - (int)b->kind;
}

/* Keep one action for each app. A new app is started and then scaled, and MU_ACTION_START
 * sorts first. */
static void keep_actions(struct past_deployment *out, const struct mu_deployment_row *d)
{
    size_t count = 0;
    for (size_t i = 0; i < d->step_count; i++) {
        count += d->steps[i].count;
    }
    out->actions = plug_alloc_array(count + 1, sizeof(*out->actions));
    count = 0;
    for (size_t i = 0; i < d->step_count; i++) {
        for (size_t k = 0; k < d->steps[i].count; k++) {
            const struct mu_deployment_action *a = &d->steps[i].actions[k];
            out->actions[count++] = (struct past_action){a->kind, plug_strdup(a->app_id)};
        }
    }
    qsort(out->actions, count, sizeof(*out->actions), by_app_and_kind);
    for (size_t i = 0; i < count; i++) {
        if (out->count > 0 &&
            strcmp(out->actions[out->count - 1].app, out->actions[i].app) == 0) {
            free(out->actions[i].app);
        } else {
            out->actions[out->count++] = out->actions[i];
        }
    }
}

static void add_deployment(struct mst_history *h, const struct mu_event *ev)
{
    /* The request has changed nothing that runs. */
    if (ev->deployment->step_count == 0) {
        return;
    }
    bool has_failed = ev->type == MU_EV_DEPLOYMENT_FAILED;
    struct past_deployment *d = &h->deployments[h->deployment_count++ % DEPLOYMENTS_KEPT];
    forget_deployment(d);
    d->id = plug_strdup(ev->deployment->id);
    d->version_ms = ev->deployment->version_ms;
    d->ended_ms = ev->wall_ms;
    d->why = has_failed ? plug_format("It was %s.", ev->text) : NULL;
    d->has_failed = h->has_failed || ev->deployment->phase == MU_PHASE_PAUSED;
    d->is_given_up = h->has_failed;
    d->is_automatic = is_automatic_rollback(h, ev->deployment);
    d->undoes =
        ev->deployment->undoes != NULL ? plug_strdup(ev->deployment->undoes) : NULL;
    keep_actions(d, ev->deployment);
    add_deployment_event(h, ev,
                         h->has_failed ? "was given up"
                         : has_failed  ? "was cancelled"
                                       : "has succeeded");
}

static void remember_event(void *arg, const struct mu_event *ev)
{
    struct mst_history *h = arg;
    h->since_ms = h->since_ms != 0 ? h->since_ms : ev->wall_ms;
    switch (ev->type) {
    case MU_EV_LEADERSHIP_LOST:
        /* If this master leads again, its lists would have a gap. */
        forget_history(h);
        break;
    case MU_EV_STATUS_UPDATE:
        add_status(h, ev);
        break;
    case MU_EV_INSTANCE_HEALTH_CHANGED:
        if (ev->task->has_healthy) {
            bool is_bad = !ev->task->healthy;
            add_task_event(h, ev, is_bad ? "is unhealthy" : "is healthy",
                           is_bad ? mst_failed_check(ev->task) : NULL, is_bad);
        }
        break;
    case MU_EV_HEALTH_KILL:
        add_task_event(h, ev, "is replaced, because it is unhealthy", ev->text, true);
        break;
    case MU_EV_DEPLOYMENT_INFO:
        if (ev->deployment->current_step == 1) {
            add_deployment_event(h, ev, "has begun");
        }
        break;
    case MU_EV_DEPLOYMENT_SUCCESS:
    case MU_EV_DEPLOYMENT_FAILED:
        add_deployment(h, ev);
        break;
    case MU_EV_RELEASE_FAILED:
        add_event(h, ev->wall_ms, "deployment", ev->app_id,
                  plug_format("The release of %s has failed. %s", ev->app_id, ev->text))
            ->is_bad = true;
        break;
    case MU_EV_APP_TERMINATED:
        (void)add_event(h, ev->wall_ms, "app", ev->app_id,
                        plug_format("%s is deleted.", ev->app_id));
        break;
    default:
        break;
    }
    h->has_failed =
        ev->type == MU_EV_RELEASE_FAILED && ev->deployment->phase != MU_PHASE_PAUSED;
}

void mst_history_start(struct mst *m)
{
    if ((m->roles & MU_ROLE_SCHEDULER) != 0) {
        m->history = PLUG_NEW(struct mst_history);
        m->history->watch = m->core->watch(m->core, remember_event, m->history);
    }
}

void mst_history_stop(struct mst *m)
{
    if (m->history == NULL) {
        return;
    }
    if (m->history->watch != NULL) {
        m->core->unwatch(m->history->watch);
    }
    forget_history(m->history);
    free(m->history);
    m->history = NULL;
}

/* ---- the answer ---- */

struct history_filter {
    struct plug_viewer viewer;
    char app[MST_TEXT_MAX]; /* an app or a group, without slashes at its ends; "": all */
    uint64_t limit;
};

static bool is_asked_for(const struct history_filter *f, const char *app)
{
    size_t len = strlen(f->app);
    if (app == NULL) {
        return len == 0 && f->viewer.sees_apps;
    }
    bool is_below = len == 0 || (strncmp(app + 1, f->app, len) == 0 &&
                                 (app[len + 1] == '\0' || app[len + 1] == '/'));
    return is_below &&
           (f->viewer.sees_apps || plug_may(&f->viewer, MU_ACTION_VIEW_APPS, app));
}

bool mst_history_find(const struct mst *m,
                      const struct plug_viewer *v,
                      const char *id,
                      bool *out_was_cancelled)
{
    const struct history_filter f = {.viewer = *v};
    for (size_t i = 0; m->history != NULL && i < DEPLOYMENTS_KEPT; i++) {
        const struct past_deployment *d = &m->history->deployments[i];
        for (size_t k = 0; k < d->count && strcmp(d->id, id) == 0; k++) {
            if (is_asked_for(&f, d->actions[k].app)) {
                *out_was_cancelled = d->why != NULL;
                return true;
            }
        }
    }
    return false;
}

/* Returns false if the deployment has no app that the filter lets through. */
static bool write_past_deployment(struct mu_jw *w,
                                  const struct history_filter *f,
                                  const struct past_deployment *d)
{
    size_t shown[ACTIONS_SHOWN], count = 0;
    for (size_t i = 0; i < d->count; i++) {
        if (is_asked_for(f, d->actions[i].app) && count++ < ACTIONS_SHOWN) {
            shown[count - 1] = i;
        }
    }
    if (count == 0) {
        return false;
    }
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "id", d->id);
    mst_write_time(w, "version", d->version_ms);
    mst_write_time(w, "ended", d->ended_ms);
    mu_jw_kv_string(w, "result",
                    d->why == NULL  ? "succeeded"
                    : d->has_failed ? "failed"
                                    : "cancelled");
    plug_kv_optional(w, "why", d->why);
    plug_kv_optional(w, "undoes", d->undoes);
    if (d->is_automatic) {
        mu_jw_kv_bool(w, "automatic", true);
    }
    plug_kv_array(w, "actions");
    for (size_t i = 0; i < count && i < ACTIONS_SHOWN; i++) {
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "action", mst_action_name(d->actions[shown[i]].kind));
        mu_jw_kv_string(w, "app", d->actions[shown[i]].app);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
    plug_kv_uint(w, "app_count", count);
    mu_jw_object_end(w);
    return true;
}

static bool write_past_event(struct mu_jw *w,
                             const struct history_filter *f,
                             const struct past_event *e)
{
    if (!is_asked_for(f, e->app)) {
        return false;
    }
    mu_jw_object_begin(w);
    mst_write_time(w, "at", e->at_ms);
    mu_jw_kv_string(w, "kind", e->kind);
    if (e->is_bad) {
        mu_jw_kv_bool(w, "bad", true);
    }
    plug_kv_optional(w, "app", e->app);
    plug_kv_optional(w, "task", e->task);
    mu_jw_kv_string(w, "text", e->text);
    mu_jw_object_end(w);
    return true;
}

static void write_history(struct mu_jw *w,
                          const struct history_filter *f,
                          const struct mst_history *h)
{
    uint64_t shown = 0;
    mst_write_time(w, "since", h->since_ms);
    plug_kv_array(w, "deployments");
    for (uint64_t n = 1;
         n <= h->deployment_count && n <= DEPLOYMENTS_KEPT && shown < f->limit; n++) {
        shown += write_past_deployment(
            w, f, &h->deployments[(h->deployment_count - n) % DEPLOYMENTS_KEPT]);
    }
    mu_jw_array_end(w);
    shown = 0;
    plug_kv_array(w, "events");
    for (uint64_t n = 1; n <= h->event_count && n <= EVENTS_KEPT && shown < f->limit;
         n++) {
        shown += write_past_event(w, f, &h->events[(h->event_count - n) % EVENTS_KEPT]);
    }
    mu_jw_array_end(w);
}

void mst_on_history(void *arg,
                    struct mu_http_exchange *x,
                    const struct mu_http_request *req)
{
    struct mst *m = arg;
    struct history_filter f = {.limit = EVENTS_KEPT};
    struct mst_object o;
    if (!mst_lead(m, x, mst_on_history) || !mst_get_text(m, x, "app", f.app) ||
        !mst_get_number(m, x, "limit", EVENTS_KEPT, &f.limit)) {
        return;
    }
    if (m->history == NULL) {
        mst_refuse_code(m, x, MU_E_UNSUPPORTED);
        return;
    }
    size_t slashes = strspn(f.app, "/"), len = strlen(f.app + slashes);
    memmove(f.app, f.app + slashes, len + 1);
    while (len > 0 && f.app[len - 1] == '/') {
        f.app[--len] = '\0';
    }
    mst_viewer_init(m, req, &f.viewer);
    mst_object_begin(&o);
    write_history(&o.w, &f, m->history);
    mst_object_reply(&o, m, x);
}
