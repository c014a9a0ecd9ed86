/* See history.h. */
#include "master/history.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <muster/store.h>

#include "apps/app_of_task.h"
#include "base/parse.h"
#include "kit/alloc.h"
#include "kit/json_members.h"
#include "master/app_row.h"
#include "master/leader.h"
#include "master/task_row.h"
#include "requests/answers.h"
#include "requests/arguments.h"

enum { EVENTS_KEPT = 1000, DEPLOYMENTS_KEPT = 100, ACTIONS_SHOWN = 20, REASON_MAX = 500 };

struct past_event {
    int64_t at_ms;
    char *kind;
    bool is_bad, has_crashed, lacked_memory; /* each only with the previous one */
    char *app;                               /* NULL: the event is about several apps */
    char *task, *text;
    size_t reason_at; /* where text quotes a task or a check; 0: nowhere */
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
    uint64_t app_count; /* the store may lack some of the actions */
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
    const struct mu_host *host;
    const struct mu_store_calls *store; /* NULL: none */
    struct mu_store *part;
    bool is_loaded, is_saving; /* is_loaded: the lists include the stored entries */
    uint64_t events_saved, deployments_saved; /* the counts of the latest commit */
    uint64_t save_ms;                         /* the earliest time for the next commit */
    struct mu_timer *timer;
};

/* ---- remembering ---- */

static void forget_event(struct past_event *e)
{
    free(e->kind);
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
    h->is_loaded = false;
    if (h->timer != NULL) {
        h->host->timer_cancel(h->host, mu_steal(&h->timer));
    }
}

/* Takes `text`. */
static struct past_event *add_event(
    struct mst_history *h, int64_t at_ms, const char *kind, const char *app, char *text)
{
    struct past_event *e = &h->events[h->event_count++ % EVENTS_KEPT];
    forget_event(e);
    e->at_ms = at_ms;
    e->kind = plug_strdup(kind);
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
    e->has_crashed = is_bad && ev->has_crashed;
    e->lacked_memory = e->has_crashed && ev->lacked_memory;
    e->reason_at = len > 0 ? strlen(text) - len - strlen(": .") : 0;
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

/* Is d a rollback that no user has asked for? */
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
    d->app_count = d->count;
    add_deployment_event(h, ev,
                         h->has_failed ? "was given up"
                         : has_failed  ? "was cancelled"
                                       : "has succeeded");
}

/* ---- the store ----
 *
 * The keys mirror the rings, so none is ever deleted. "~0" has the format and the
 * counts. The next keys have PAGE slots of the events each, and the rest one deployment.
 * A value is a row of fields, each of which ends with a 0 byte. Backups lack these keys,
 * so masters of all versions can restore them, and a restore does not erase what has
 * happened. */

enum {
    PAGE = 20,
    PAGES = EVENTS_KEPT / PAGE,
    KEYS = 1 + PAGES + DEPLOYMENTS_KEPT,
    TEXT_STORED = 1000,
    ACTIONS_BYTES = 16 * 1024, /* of one deployment */
    STORED_BYTES = 8 * 1024 * 1024,
    GATHER_MS = 100,
    PAUSE_MS = 1000, /* between two commits */
};

/* The functions named pass_* encode to `out`. If that is NULL, they decode. */
struct fields {
    struct mu_buf *out;
    const char *at, *end; /* after a fault, `at` is NULL */
};

static void pass_text(struct fields *f, char **text)
{
    if (f->out != NULL) {
        (void)mu_buf_printf(f->out, "%.*s%c", TEXT_STORED, *text != NULL ? *text : "", 0);
    } else if (f->at != NULL && f->at < f->end) {
        *text = f->at[0] != '\0' ? plug_strdup(f->at) : NULL;
        f->at += strlen(f->at) + 1; /* a 0 byte follows each value of the store */
    } else {
        f->at = NULL;
    }
}

static void pass_needed(struct fields *f, char **text)
{
    pass_text(f, text);
    f->at = *text != NULL ? f->at : NULL;
}

static int64_t pass_number(struct fields *f, int64_t number)
{
    mu_auto_free char *text = f->out != NULL ? plug_format("%" PRId64, number) : NULL;
    pass_needed(f, &text);
    if (f->at != NULL && (mu_parse_i64(text, &number, NULL) < 0 || number < 0)) {
        f->at = NULL;
    }
    return number;
}

/* A reason is left out, because a task or its check may have printed a secret. */
static void pass_event(struct fields *f, struct past_event *e)
{
    mu_auto_free char *own =
        e->reason_at > 0 ? plug_format("%.*s.", (int)e->reason_at, e->text) : NULL;
    e->at_ms = pass_number(f, e->at_ms);
    /* Older masters read each level above 0 as is_bad. */
    int64_t level = pass_number(f, e->is_bad + e->has_crashed + e->lacked_memory);
    e->is_bad = level >= 1;
    e->has_crashed = level >= 2;
    e->lacked_memory = level == 3;
    pass_needed(f, &e->kind);
    pass_text(f, &e->app);
    pass_text(f, &e->task);
    pass_needed(f, own != NULL ? &own : &e->text);
}

static void pass_deployment(struct fields *f, struct past_deployment *d)
{
    pass_needed(f, &d->id);
    d->version_ms = pass_number(f, d->version_ms);
    d->ended_ms = pass_number(f, d->ended_ms);
    pass_text(f, &d->why);
    pass_text(f, &d->undoes);
    d->has_failed = pass_number(f, d->has_failed) != 0;
    d->is_given_up = pass_number(f, d->is_given_up) != 0;
    d->is_automatic = pass_number(f, d->is_automatic) != 0;
    d->app_count = (uint64_t)pass_number(f, (int64_t)d->app_count);
    for (size_t i = 0, cap = 0;
         f->out != NULL ? i < d->count && f->out->len < ACTIONS_BYTES
                        : f->at != NULL && f->at < f->end;
         i++) {
        if (f->out == NULL) {
            d->actions = plug_grow(d->actions, d->count, &cap, sizeof(*d->actions));
            d->actions[d->count++] = (struct past_action){0};
        }
        d->actions[i].kind = (uint32_t)pass_number(f, d->actions[i].kind);
        pass_needed(f, &d->actions[i].app);
    }
}

static void pass_value(struct fields *f, struct mst_history *h, unsigned key)
{
    if (key == 0) {
        f->at = pass_number(f, 1) == 1 ? f->at : NULL; /* the format */
        h->since_ms = pass_number(f, h->since_ms);
        h->event_count = (uint64_t)pass_number(f, (int64_t)h->event_count);
        h->deployment_count = (uint64_t)pass_number(f, (int64_t)h->deployment_count);
    } else if (key > PAGES) {
        pass_deployment(f, &h->deployments[key - 1 - PAGES]);
    } else {
        for (unsigned i = (key - 1) * PAGE; i < key * PAGE && i < h->event_count; i++) {
            pass_event(f, &h->events[i]);
        }
    }
}

/* Has the value of a key changed since the counts were `events` and `deployments`? */
static bool has_changed(const struct mst_history *h,
                        unsigned key,
                        uint64_t events,
                        uint64_t deployments)
{
    if (key > PAGES) {
        uint64_t slot = key - 1 - PAGES + DEPLOYMENTS_KEPT;
        return (slot - deployments % DEPLOYMENTS_KEPT) % DEPLOYMENTS_KEPT <
               h->deployment_count - deployments;
    }
    return key == 0 || (h->event_count > events &&
                        (key - 1 + PAGES - events / PAGE % PAGES) % PAGES <=
                            (h->event_count - 1) / PAGE - events / PAGE);
}

static void on_save_history(void *arg);

/* Each ended deployment also adds an event. */
static void save_later(struct mst_history *h)
{
    if (h->is_loaded && !h->is_saving && h->timer == NULL &&
        h->event_count > h->events_saved) {
        uint64_t now_ms = h->host->now_ms(h->host);
        uint64_t wait_ms =
            h->save_ms > now_ms + GATHER_MS ? h->save_ms - now_ms : GATHER_MS;
        h->timer = h->host->timer_start(h->host, wait_ms, on_save_history, h);
    }
}

static void on_history_saved(void *arg, int status, const char *text)
{
    struct mst_history *h = arg;
    h->is_saving = false;
    if (status < 0) {
        h->events_saved = h->deployments_saved = 0; /* the next commit has all keys */
    }
    if (status < 0 && status != MU_E_UNKNOWN_OUTCOME && status != MU_E_NOT_LEADER) {
        h->host->log(h->host, MU_WARN, "cannot store the history", "error=%s", text);
    }
    h->save_ms = h->host->now_ms(h->host) + (status == 0 ? PAUSE_MS : 10 * PAUSE_MS);
    save_later(h);
}

static void on_save_history(void *arg)
{
    struct mst_history *h = arg;
    struct mu_registry_op ops[KEYS];
    char names[KEYS][8], *values[KEYS];
    size_t count = 0;
    struct mu_error err;
    h->timer = NULL;
    for (unsigned key = 0; key < KEYS; key++) {
        if (has_changed(h, key, h->events_saved, h->deployments_saved)) {
            struct mu_buf value;
            mu_buf_init(&value, MU_REGISTRY_VALUE_MAX);
            pass_value(&(struct fields){.out = &value}, h, key);
            (void)snprintf(names[count], sizeof(names[count]), "~%u", key);
            ops[count] = (struct mu_registry_op){names[count], value.data, value.len};
            values[count++] = value.data;
        }
    }
    h->events_saved = h->event_count;
    h->deployments_saved = h->deployment_count;
    h->is_saving = true;
    int rc = h->store->commit(h->part, ops, count, on_history_saved, h, &err);
    if (rc < 0) {
        on_history_saved(h, rc, err.text);
    }
    while (count > 0) {
        free(values[--count]);
    }
}

/* Move the entries of h behind those of `older`, and then all of them back. */
static void put_in_front(struct mst_history *h, struct mst_history *older)
{
    for (uint64_t n = h->event_count > EVENTS_KEPT ? h->event_count - EVENTS_KEPT : 0;
         n < h->event_count; n++) {
        struct past_event *e = &older->events[older->event_count++ % EVENTS_KEPT];
        forget_event(e);
        *e = h->events[n % EVENTS_KEPT];
    }
    for (uint64_t n = h->deployment_count > DEPLOYMENTS_KEPT
                          ? h->deployment_count - DEPLOYMENTS_KEPT
                          : 0;
         n < h->deployment_count; n++) {
        struct past_deployment *d =
            &older->deployments[older->deployment_count++ % DEPLOYMENTS_KEPT];
        forget_deployment(d);
        *d = h->deployments[n % DEPLOYMENTS_KEPT];
    }
    memcpy(h->events, older->events, sizeof(h->events));
    memcpy(h->deployments, older->deployments, sizeof(h->deployments));
    h->event_count = older->event_count;
    h->deployment_count = older->deployment_count;
    h->since_ms = older->since_ms != 0 ? older->since_ms : h->since_ms;
}

static void on_history_loaded(void *arg, bool is_restored)
{
    struct mst_history *h = arg;
    mu_auto_free struct mst_history *stored = PLUG_NEW(struct mst_history);
    (void)is_restored;
    for (unsigned key = 0; key < KEYS; key++) {
        char name[8];
        struct mu_slice value = {"", 0};
        (void)snprintf(name, sizeof(name), "~%u", key);
        int rc = h->store->get(h->part, name, &value, NULL);
        struct fields f = {NULL, value.data, (const char *)value.data + value.len};
        if (has_changed(stored, key, 0, 0) && (key > 0 || rc > 0)) {
            pass_value(&f, stored, key);
        }
        if (rc < 0 || f.at == NULL) {
            mu_auto_free char *why = plug_format(
                "the key '%s' of the history is damaged, or has a newer format", name);
            if (rc >= 0) {
                h->store->report_damage(h->part, why);
            }
            forget_history(stored);
            return;
        }
    }
    h->events_saved = stored->event_count;
    h->deployments_saved = stored->deployment_count;
    put_in_front(h, stored);
    h->is_loaded = true;
    h->save_ms = 0;
    save_later(h);
}

static void on_history_lost(void *arg)
{
    struct mst_history *h = arg;
    if (h->is_loaded) {
        forget_history(h);
    }
}

/* Without the store, each leader begins with empty lists. */
static void open_store(struct mst_history *h, const struct mu_host *host)
{
    const struct mu_store_user user = {sizeof(user), STORED_BYTES, on_history_loaded,
                                       on_history_lost, h};
    void *instance;
    h->host = host;
    h->store = host->find_interface(host, MU_STORE_INTERFACE, &instance);
    if (h->store != NULL && h->store->open(instance, host, &user, &h->part, NULL) < 0) {
        h->store = NULL;
    }
}

/* ---- events of the app scheduler ---- */

static void remember_event(void *arg, const struct mu_event *ev)
{
    struct mst_history *h = arg;
    h->since_ms = h->since_ms != 0 ? h->since_ms : ev->wall_ms;
    switch (ev->type) {
    case MU_EV_LEADERSHIP_LOST:
        /* Another leader may add to the stored lists. */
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
    case MU_EV_RELEASE_FAILED: {
        struct past_event *e = add_event(
            h, ev->wall_ms, "deployment", ev->app_id,
            plug_format("The release of %s has failed. %s", ev->app_id, ev->text));
        e->is_bad = true;
        e->reason_at = strlen(e->text) - strlen(ev->text) - strlen(". ");
        break;
    }
    case MU_EV_APP_TERMINATED:
        (void)add_event(h, ev->wall_ms, "app", ev->app_id,
                        plug_format("%s is deleted.", ev->app_id));
        break;
    default:
        break;
    }
    h->has_failed =
        ev->type == MU_EV_RELEASE_FAILED && ev->deployment->phase != MU_PHASE_PAUSED;
    save_later(h);
}

void mst_history_start(struct mst *m)
{
    if ((m->roles & MU_ROLE_SCHEDULER) != 0) {
        m->history = PLUG_NEW(struct mst_history);
        m->history->watch = m->core->watch(m->core, remember_event, m->history);
        open_store(m->history, m->host);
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
    if (m->history->store != NULL) {
        m->history->store->close(m->history->part);
    }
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

bool mst_history_each_failure(
    const struct mst *m,
    void (*cb)(void *arg, const char *app_id, int64_t at_ms, bool lacked_memory),
    void *arg)
{
    const struct mst_history *h = m->history;
    for (uint64_t n = 0; h->is_loaded && n < EVENTS_KEPT; n++) {
        const struct past_event *e = &h->events[(h->event_count + n) % EVENTS_KEPT];
        if (e->has_crashed && e->app != NULL) {
            cb(arg, e->app, e->at_ms, e->lacked_memory);
        }
    }
    return h->is_loaded;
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
    plug_kv_uint(w, "app_count", is_asked_for(f, NULL) ? d->app_count : count);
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
