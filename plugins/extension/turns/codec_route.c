/* See codec_route.h. */
#include "codec_route.h"

#include "base/vec.h"
#include "interfaces/turns.h"
#include "kit/alloc.h"
#include "kit/codec_routes.h"
#include "rights/viewer.h"

enum turn_step { STEP_LOOK, STEP_TAKE, STEP_RENEW, STEP_END, STEP_COUNT };

struct turn_request {
    struct trn *t;
    struct mu_http_exchange *x;
    enum turn_step step;
    const json_t *paths;
    struct trn_turn turn;
    int64_t seen_ms, now_ms;
};

static void
reply_state(struct trn *t, struct mu_http_exchange *x, const char *state, const char *app)
{
    plug_reply(t->host, x, 200,
               json_pack("{s:s, s:I, s:s*}", "state", state, "now",
                         (json_int_t)t->host->wall_ms(t->host), "app", app));
}

static void
refuse_for_store(struct trn *t, struct mu_http_exchange *x, int rc, const char *text)
{
    bool may_pass =
        rc == MU_E_NOT_LEADER || rc == MU_E_UNAVAILABLE || rc == MU_E_UNKNOWN_OUTCOME;
    mu_auto_free char *message = plug_format("The turns are not available: %s.", text);
    plug_reply(t->host, x, may_pass ? 503 : 501,
               json_pack("{s:s, s:o}", "state", may_pass ? "loading" : "off", "message",
                         plug_string(message)));
}

/* ---- changes by others ---- */

struct version_list {
    struct trn_version *v;
    size_t count, cap;
    char *made_by; /* of the last element */
};

static void list_version(void *arg, const void *data)
{
    struct version_list *all = arg;
    const struct mu_app_row *row = data;
    const char *rollback =
        row->release_failure != NULL ? row->release_failure->rollback_id : NULL;
    if (all->made_by != NULL && rollback != NULL) {
        all->v[all->count - 1].is_rollback = strcmp(all->made_by, rollback) == 0;
    }
    const struct trn_version version = {.app = mu_app_ref(row->app),
                                        .was_given_up =
                                            row->release == MU_RELEASE_FAILED ||
                                            row->release == MU_RELEASE_CANCELLED};
    MU_VEC_PUSH(all, version);
    mu_text_set(&all->made_by, row->made_by);
}

/* Returns 1 if the app has changed, 0 if not, or an error. */
static int check_versions(const struct turn_request *q, const char *id)
{
    const struct mu_core *core = q->t->core;
    struct version_list versions = {0};
    struct trn_turns all = {0};
    int rc = core->query(core, MU_Q_APP_VERSIONS, id, list_version, &versions);
    if (rc == MU_E_NOT_FOUND) {
        rc = core->query(core, MU_Q_POD_VERSIONS, id, list_version, &versions);
    }
    bool is_changed = false;
    if (versions.count > 0 && versions.v[0].app->version_ms > q->turn.ticket) {
        rc = trn_records_read(&q->t->records, &all, NULL);
        is_changed = trn_is_changed(versions.v, versions.count,
                                    trn_known_until(&all, q->turn.ticket, id), q->now_ms);
    }
    for (size_t i = 0; i < versions.count; i++) {
        mu_app_unref(versions.v[i].app);
    }
    free(versions.made_by);
    MU_VEC_RELEASE(&versions);
    MU_VEC_RELEASE(&all);
    return rc < 0 && rc != MU_E_NOT_FOUND ? rc : is_changed;
}

/* If this returns false, the request has been answered. */
static bool check_for_changes(const struct turn_request *q)
{
    for (size_t i = 0; i < json_array_size(q->paths); i++) {
        const char *id = json_string_value(json_array_get(q->paths, i));
        int rc = check_versions(q, id);
        if (rc < 0) {
            refuse_for_store(q->t, q->x, rc, "the app scheduler is not ready");
            return false;
        }
        if (rc > 0) {
            reply_state(q->t, q->x, "changed", id);
            return false;
        }
    }
    return true;
}

/* ---- requests that wait for a commit ---- */

struct trn_waiter {
    struct trn *t;
    struct mu_http_exchange *x;
};

static void
on_turn(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req);

static void drop_turn_waiter(void *arg)
{
    mu_auto_free struct trn_waiter *w = arg;
    size_t at = 0;
    while (w->t->waiters.v[at] != w) {
        at++;
    }
    MU_VEC_REMOVE(&w->t->waiters, at);
}

/* With the answer `busy`, one client's stream of requests could starve all others. */
static void add_turn_waiter(struct trn *t, struct mu_http_exchange *x)
{
    struct trn_waiter *w = PLUG_NEW(struct trn_waiter);
    *w = (struct trn_waiter){t, x};
    MU_VEC_PUSH(&t->waiters, w);
    t->host->http_on_close(x, drop_turn_waiter, w);
}

static struct mu_http_exchange *next_turn_waiter(struct trn *t)
{
    struct mu_http_exchange *x = t->waiters.v[0]->x;
    t->host->http_on_close(x, NULL, NULL);
    drop_turn_waiter(t->waiters.v[0]);
    return x;
}

/* ---- the steps ---- */

static void on_committer_left(void *arg)
{
    ((struct trn *)arg)->committer = NULL;
}

static void on_turn_stored(void *arg, int status, const char *text)
{
    struct trn *t = arg;
    struct mu_http_exchange *x = mu_steal(&t->committer);
    t->is_committing = false;
    if (x != NULL && status < 0) {
        refuse_for_store(t, x, status, text);
    } else if (x != NULL) {
        reply_state(t, x, "free", NULL);
    }
    while (!t->is_committing && t->waiters.count > 0) {
        x = next_turn_waiter(t);
        on_turn(t, x, t->host->http_request_of(x));
    }
}

static void note_newest_version(void *newest_ms, const void *row)
{
    int64_t *ms = newest_ms,
            version_ms = ((const struct mu_app_row *)row)->app->version_ms;
    *ms = version_ms > *ms ? version_ms : *ms;
}

/* Each command takes a millisecond of its own as its version, so a release with secrets
 * runs ahead of the clock. Its versions must still lie within its turn. */
static int64_t end_of_turn(const struct turn_request *q)
{
    enum { LEAD_MAX_MS = 5000 }; /* more than this is a change of the clock */
    const struct mu_core *core = q->t->core;
    int64_t end_ms = q->now_ms;
    for (size_t i = 0; i < json_array_size(q->paths); i++) {
        const char *id = json_string_value(json_array_get(q->paths, i));
        if (core->query(core, MU_Q_APP_VERSIONS, id, note_newest_version, &end_ms) < 0) {
            /* A job has no versions. */
            (void)core->query(core, MU_Q_POD_VERSIONS, id, note_newest_version, &end_ms);
        }
    }
    return end_ms - q->now_ms <= LEAD_MAX_MS ? end_ms : q->now_ms;
}

static void store_turn(struct turn_request *q)
{
    struct trn *t = q->t;
    struct mu_error err;
    MU_ASSERT(!t->is_committing);
    q->turn.until_ms = q->step == STEP_END ? end_of_turn(q) : q->now_ms + PLUG_TURN_MS;
    t->is_committing = true;
    t->committer = q->x;
    t->host->http_on_close(q->x, on_committer_left, t);
    int rc = trn_records_write(&t->records, &q->turn, on_turn_stored, t, &err);
    if (rc < 0) {
        t->is_committing = false;
        refuse_for_store(t, mu_steal(&t->committer), rc, err.text);
    }
}

static void take_step(struct turn_request *q)
{
    static const char *const states[] = {[TRN_FREE] = "free",
                                         [TRN_OVERTAKEN] = "overtaken",
                                         [TRN_STALE] = "stale",
                                         [TRN_BUSY] = "busy"};
    struct trn_turns all = {0};
    struct mu_error err;
    int rc = trn_records_read(&q->t->records, &all, &err);
    if (rc < 0) {
        refuse_for_store(q->t, q->x, rc, err.text);
        return;
    }
    bool has_begun = q->step == STEP_RENEW || q->step == STEP_END;
    enum trn_verdict verdict =
        trn_judge(&all, &q->turn, has_begun ? q->now_ms : q->seen_ms, q->now_ms);
    q->turn.since_ms = q->now_ms;
    for (size_t i = 0; has_begun && i < all.count; i++) {
        if (all.v[i].ticket == q->turn.ticket) {
            q->turn.since_ms = all.v[i].since_ms;
        }
    }
    MU_VEC_RELEASE(&all);
    if (verdict == TRN_FREE && !has_begun && !check_for_changes(q)) {
        return;
    }
    if (verdict != TRN_FREE || q->step == STEP_LOOK) {
        reply_state(q->t, q->x, states[verdict], NULL);
    } else {
        store_turn(q);
    }
}

/* ---- the requests ---- */

static enum turn_step parse_turn_step(const char *text)
{
    static const char *const names[STEP_COUNT] = {"look", "take", "renew", "end"};
    enum turn_step step = STEP_LOOK;
    while (step < STEP_COUNT && strcmp(text, names[step]) != 0) {
        step++;
    }
    return step;
}

/* If this returns NULL, the request has been answered. */
static struct trn_name *read_names(struct turn_request *q,
                                   const struct mu_http_request *req)
{
    struct plug_viewer viewer;
    size_t count = json_array_size(q->paths);
    mu_auto_free struct trn_name *names = plug_alloc_array(count + 1, sizeof(*names));
    plug_viewer_init(&viewer, q->t->host, q->t->core, req);
    for (size_t i = 0; i < count; i++) {
        const char *path = json_string_value(json_array_get(q->paths, i));
        if (path == NULL || path[0] != '/' || strlen(path) >= MU_APP_ID_MAX) {
            plug_refuse(q->t->host, q->x, 400,
                        "'paths' must list ids such as /shop/web.");
            return NULL;
        }
        if (!plug_may(&viewer, MU_ACTION_VIEW_APPS, path) ||
            !plug_may(&viewer, MU_ACTION_CHANGE_APPS, path)) {
            plug_refuse(q->t->host, q->x, 403,
                        "You may not change %s: your role or --acls does not allow it.",
                        path);
            return NULL;
        }
        names[i] = trn_name_of(path);
    }
    qsort(names, count, sizeof(*names), trn_name_compare);
    for (size_t i = 0; i < count; i++) {
        if (i == 0 || trn_name_compare(&names[i], &names[i - 1]) != 0) {
            names[q->turn.name_count++] = names[i];
        }
    }
    q->turn.names = names;
    return mu_steal(&names);
}

static void
on_turn(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct trn *t = arg;
    /* A request that has waited for a commit may belong to the next leader. */
    if (!plug_to_leader(&t->routes.to_leader, x, on_turn, arg)) {
        return;
    }
    if (t->is_committing) {
        add_turn_waiter(t, x);
        return;
    }
    json_auto_t *body = json_loadb(req->body, req->body_len, 0, NULL);
    struct turn_request q = {.t = t,
                             .x = x,
                             .step = parse_turn_step(plug_text(body, "step")),
                             .paths = json_object_get(body, "paths"),
                             .turn.ticket = plug_number(body, "ticket"),
                             .seen_ms = plug_number(body, "seen"),
                             .now_ms = t->host->wall_ms(t->host)};
    if (q.step == STEP_COUNT || q.turn.ticket <= 0 || json_array_size(q.paths) == 0 ||
        json_array_size(q.paths) > TRN_NAMES_MAX) {
        plug_refuse(t->host, x, 400,
                    "The body needs a 'ticket', 1 to 30,000 'paths', and the 'step' "
                    "look, take, renew or end.");
        return;
    }
    /* The clock of the last leader may have been a little ahead. */
    if (q.turn.ticket > t->last_ticket && q.turn.ticket > q.now_ms + PLUG_TURN_MS) {
        plug_refuse(t->host, x, 409,
                    "The ticket lies in the future. Check the masters' clocks, and "
                    "repeat the command.");
        return;
    }
    mu_auto_free struct trn_name *names = read_names(&q, req);
    if (names != NULL) {
        take_step(&q);
    }
}

static void
on_ticket(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct trn *t = arg;
    struct trn_turns all = {0};
    (void)req;
    /* Tickets rise also if the clock falls. Until the store is loaded, the clock is
     * enough. */
    (void)trn_records_read(&t->records, &all, NULL);
    if (all.count > 0 && all.v[all.count - 1].ticket > t->last_ticket) {
        t->last_ticket = all.v[all.count - 1].ticket;
    }
    MU_VEC_RELEASE(&all);
    int64_t now_ms = t->host->wall_ms(t->host);
    t->last_ticket = now_ms > t->last_ticket ? now_ms : t->last_ticket + 1;
    plug_reply(t->host, x, 200,
               json_pack("{s:I, s:I}", "ticket", (json_int_t)t->last_ticket, "now",
                         (json_int_t)now_ms));
}

int trn_routes_add(struct trn *t, struct mu_error *err)
{
    static const struct plug_route rows[] = {
        {"GET", "/muster/turns", MU_ACTION_CHANGE_APPS, PLUG_AT_LEADER, on_ticket},
        {"POST", "/muster/turns", MU_ACTION_CHANGE_APPS, PLUG_AT_LEADER, on_turn},
    };
    const struct plug_route_table table = {PLUG_ROWS(rows), .arg = t};
    return plug_routes_add(&t->routes, &table, err);
}

void trn_routes_stop(struct trn *t)
{
    plug_routes_stop(&t->routes);
    while (t->waiters.count > 0) {
        refuse_for_store(t, next_turn_waiter(t), MU_E_NOT_LEADER, "the master stops");
    }
    MU_VEC_RELEASE(&t->waiters);
}
