/* See targets.h. This file decides when the cluster is saved, and has the routes. */
#include "targets/targets.h"

#include <errno.h>

#include <muster/time.h>

#include "kit/administrator.h"
#include "kit/alloc.h"
#include "machine/pruning.h"
#include "targets/address.h"
#include "targets/errands.h"
#include "targets/probes.h"

enum {
    TICK_MS = 1000,
    SOON_MS = 2000,
    REST_MS = 10 * 1000, /* after a save, so that many backups share the next one */
    RETRY_MS = 60 * 1000,
    HOUR_MS = 3600 * 1000,
    DAY_MS = 24 * HOUR_MS,
    NIGHT_MS = 4 * HOUR_MS, /* UTC */
    OVERDUE_MS = DAY_MS + 2 * HOUR_MS,
    /* An agent could guess a short password from that of its repository. */
    PASSWORD_MIN = 16,
    BODY_MAX = 32 * 1024,
};

static int64_t now_of(const struct bk_env *env)
{
    return (int64_t)env->host->now_ms(env->host);
}

static json_t *state_of(const struct bk_env *env, const char *name)
{
    return env->targets != NULL ? json_object_get(env->targets->states, name) : NULL;
}

bool bk_target_exists(const struct bk_env *env, const char *target)
{
    return state_of(env, target) != NULL;
}

const char *bk_target_first(const struct bk_env *env)
{
    return json_object_iter_key(json_object_iter(env->targets->states));
}

json_t *bk_target_repository(struct bk_env *env,
                             const char *target,
                             const char *name,
                             struct mu_error *err)
{
    json_auto_t *open = bk_record_open(env, target, err);
    return open != NULL ? bk_record_repository(open, name, err) : NULL;
}

struct users {
    const char *target;
    json_t *ids; /* NULL: only count the apps */
};

static void note_user(void *arg, const void *row)
{
    const struct users *u = arg;
    const struct mu_app *app = ((const struct mu_app_row *)row)->app;
    if (u->ids != NULL && app->backup_json != NULL) {
        json_auto_t *backup = json_loads(app->backup_json, 0, NULL);
        if (strcmp(plug_get_text(backup, POLICY.to), u->target) == 0) {
            (void)json_array_append_new(u->ids, json_string(app->id));
        }
    }
}

/* Returns the number of all apps, or an error. */
static int find_users(const struct bk_env *env, const char *target, json_t *out_ids)
{
    return env->core->query(env->core, MU_Q_APPS, NULL, note_user,
                            &(struct users){target, out_ids});
}

/* ---- saving the cluster ---- */

static void save_by(json_t *state, int64_t due_ms)
{
    if (due_ms < plug_get_number(state, TARGET_STATE.due)) {
        plug_set(state, TARGET_STATE.due, json_integer(due_ms));
    }
}

void bk_target_save_soon(struct bk_env *env, const char *target, bool is_awaited)
{
    save_by(state_of(env, target), now_of(env) + (is_awaited ? 0 : SOON_MS));
    if (is_awaited) {
        plug_set(state_of(env, target), TARGET_STATE.awaited, json_integer(1));
    }
}

static bool is_saving(const struct bk_env *env, const char *name)
{
    return plug_get_number(state_of(env, name), TARGET_STATE.due) <=
               now_of(env) + SOON_MS ||
           bk_errand_exists(env, "save", name);
}

const char *
bk_target_save_since(const struct bk_env *env, const char *target, int64_t wall_ms)
{
    const json_t *state = state_of(env, target);
    return state == NULL                                           ? NULL
           : plug_get_number(state, TARGET_STATE.saved) >= wall_ms ? "saved"
           : is_saving(env, target)                                ? "saving"
           : plug_get_text(state, TARGET_STATE.failure)[0] != '\0' ? "failed"
                                                                   : NULL;
}

static void on_saved(struct bk_errand *e)
{
    const struct mu_host *host = e->env->host;
    json_t *state = state_of(e->env, e->name);
    /* A `due` of 0 shows that the target has changed during this save. */
    if (e->error.code == -ECANCELED || plug_get_number(state, TARGET_STATE.due) == 0) {
        return;
    }
    plug_set(state, TARGET_STATE.rest, json_integer(now_of(e->env) + REST_MS));
    (void)json_object_update_new(
        state,
        json_pack("{s:o, s:s}", TARGET_STATE.failure.key,
                  bk_string(e->error.code < 0 ? e->error.text : ""),
                  TARGET_STATE.pruning.key, plug_get_text(e->result, RESULT.pruning)));
    plug_set(state, TARGET_STATE.snapshot,
             bk_string(plug_get_text(e->result, RESULT.snapshot)));
    /* Also after a failure: a standby may own files that it has not shared yet. */
    bk_probe_standbys(e->env, e->name, state);
    if (e->error.code < 0) {
        host->log(host, MU_WARN, "the cluster was not saved", "target=%s reason=%s",
                  e->name, e->error.text);
        save_by(state, now_of(e->env) + RETRY_MS);
        return;
    }
    host->log(host, MU_INFO, "the cluster was saved", "target=%s backup=%s", e->name,
              plug_get_text(e->result, RESULT.snapshot));
    json_auto_t *record =
        json_pack("{s:O}", SAVED.saved.key, plug_get(e->order, ORDER.began));
    (void)json_object_update(state, record);
    bk_record_put(e->env, BK_SAVED_KEY, e->name, record, NULL, NULL);
}

static void save(struct bk_env *env, const char *name, json_t *state)
{
    int apps = find_users(env, name, NULL);
    if (apps < 0) {
        return; /* the scheduler is loading; if that lasts, the save becomes overdue */
    }
    json_int_t wall_ms = env->host->wall_ms(env->host);
    plug_set(state, TARGET_STATE.due,
             json_integer(now_of(env) + DAY_MS - (wall_ms - NIGHT_MS) % DAY_MS));
    plug_set(state, TARGET_STATE.awaited, json_integer(0));
    struct bk_errand e = {.env = env, .done = on_saved};
    (void)snprintf(e.name, sizeof(e.name), "%s", name);
    e.open = bk_record_open(env, name, &e.error);
    e.error.code = e.open != NULL ? 0 : e.error.code;
    e.order = json_pack("{s:s, s:s, s:i, s:I, s:{s:i, s:i, s:i, s:i}}", ORDER.step.key,
                        "save", ORDER.target.key, name, ORDER.apps.key, apps,
                        ORDER.began.key, wall_ms, ORDER.keep.key, KEEP.last.key, 10,
                        KEEP.daily.key, 14, KEEP.weekly.key, 8, KEEP.monthly.key, 12);
    /* For a full target. The cluster's state has neither tests nor a guard of sizes. */
    plug_set(e.order, ORDER.scope, json_integer(BK_PRUNE_ANY));
    plug_set(e.order, ORDER.judged, json_integer(wall_ms));
    bk_errand_begin(&e);
}

static bool is_probe_due(const struct bk_env *env, const char *name, const json_t *state)
{
    return env->records.is_loaded &&
           plug_get_number(state, TARGET_STATE.probeDue) <= now_of(env) &&
           !is_saving(env, name);
}

static void on_tick(void *arg)
{
    struct bk_env *env = arg;
    json_auto_t *states = json_copy(env->targets->states);
    const char *name;
    json_t *state;
    env->targets->timer = json_object_size(states) > 0
                              ? env->host->timer_start(env->host, TICK_MS, on_tick, env)
                              : NULL;
    json_object_foreach (states, name, state) {
        if (env->records.is_loaded &&
            plug_get_number(state, TARGET_STATE.due) <= now_of(env) &&
            (plug_get_number(state, TARGET_STATE.rest) <= now_of(env) ||
             plug_get_number(state, TARGET_STATE.awaited) != 0) &&
            !env->targets->is_reading && !bk_errand_exists(env, "save", name)) {
            save(env, name, state);
        } else if (is_probe_due(env, name, state)) {
            bk_probe_standbys(env, name, state);
        } else if (plug_get_number(state, TARGET_STATE.opened) + REST_MS <= now_of(env)) {
            /* This notices a new key of the secrets. */
            plug_set(state, TARGET_STATE.opened, json_integer(now_of(env)));
            json_decref(bk_record_open(env, name, &(struct mu_error){0}));
        }
    }
}

static void watch(struct bk_env *env, const char *name, int64_t due_ms)
{
    struct bk_targets *t = env->targets;
    json_t *state = bk_record_get(env, BK_SAVED_KEY, name);
    state = state != NULL ? state : json_object();
    plug_set(state, TARGET_STATE.due, json_integer(due_ms));
    plug_set(state, TARGET_STATE.since, json_integer(env->host->wall_ms(env->host)));
    (void)json_object_set_new(t->states, name, state);
    env->host->timer_cancel(env->host, t->timer);
    t->timer = env->host->timer_start(env->host, 0, on_tick, env);
}

/* Return a phrase, or NULL. The caller frees it. */
static char *problem_of(const struct bk_env *env, const json_t *state)
{
    int64_t age_ms =
        env->host->wall_ms(env->host) -
        plug_get_number(state, plug_get_number(state, TARGET_STATE.saved) != 0
                                   ? TARGET_STATE.saved
                                   : TARGET_STATE.since);
    if (plug_get_text(state, TARGET_STATE.failure)[0] != '\0') {
        return mu_xasprintf("the cluster was not saved: %s",
                            plug_get_text(state, TARGET_STATE.failure));
    }
    if (age_ms > OVERDUE_MS) {
        return mu_xasprintf("the cluster was not saved for %d hours",
                            (int)(age_ms / HOUR_MS));
    }
    if (plug_get_text(state, TARGET_STATE.unusable)[0] != '\0') {
        return mu_xstrdup(plug_get_text(state, TARGET_STATE.unusable));
    }
    return plug_get_text(state, TARGET_STATE.pruning)[0] != '\0'
               ? mu_xasprintf("old saves were not removed: %s",
                              plug_get_text(state, TARGET_STATE.pruning))
               : NULL;
}

/* ---- routes ---- */

static bool
admit(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct bk_env *env = arg;
    if (!bk_admit(env, x, req)) {
        return false;
    }
    if (!plug_administers(env->host, req->principal)) {
        bk_refuse(env, x, 403,
                  "A target gets all apps and their secrets, so targets are only for "
                  "administrators: your role or --acls does not allow it.");
        return false;
    }
    if (env->records.sealing == NULL) {
        bk_refuse(env, x, 501, "Targets need the plugin 'secrets' on the masters.");
    }
    return env->records.sealing != NULL;
}

static json_t *describe(const struct bk_env *env, const char *name)
{
    const json_t *state = state_of(env, name);
    json_auto_t *record = bk_record_get(env, BK_TARGET_KEY, name);
    mu_auto_free char *problem = problem_of(env, state);
    /* `target add` waits for this, and then reports the problem. */
    bool is_busy =
        is_saving(env, name) || plug_get_number(state, TARGET_STATE.probes) > 0;
    char saved[MU_TIME_TEXT];
    mu_time_format(plug_get_number(state, TARGET_STATE.saved), saved);
    json_t *apps = json_array();
    (void)find_users(env, name, apps); /* none while the scheduler loads */
    return json_pack("{s:s, s:s, s:s, s:o, s:s*, s:b, s:s*}", TARGET_ROW.name.key, name,
                     TARGET_ROW.url.key, plug_get_text(record, TARGET.url),
                     TARGET_ROW.hostKey.key, plug_get_text(record, TARGET.hostKey),
                     TARGET_ROW.apps.key, apps, TARGET_ROW.saved.key,
                     plug_get_number(state, TARGET_STATE.saved) != 0 ? saved : NULL,
                     TARGET_ROW.saving.key, is_busy, TARGET_ROW.problem.key, problem);
}

/* A definition must name a target. Its address is of no use for that. */
static json_t *
describe_briefly(const struct bk_env *env, const char *name, const char *principal)
{
    json_t *apps = json_array();
    (void)find_users(env, name, apps); /* none while the scheduler loads */
    for (size_t i = json_array_size(apps); i-- > 0;) {
        if (!env->host->may(env->host, principal, MU_ACTION_VIEW_APPS,
                            json_string_value(json_array_get(apps, i)))) {
            (void)json_array_remove(apps, i);
        }
    }
    return json_pack("{s:s, s:o}", TARGET_ROW.name.key, name, TARGET_ROW.apps.key, apps);
}

static void
on_list(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct bk_env *env = arg;
    bool is_brief =
        plug_has_role(req->principal) && !plug_administers(env->host, req->principal);
    if (!(is_brief ? bk_admit : admit)(env, x, req)) {
        return;
    }
    const char *name;
    json_t *state, *list = json_array();
    json_auto_t *states = json_copy(env->targets->states);
    json_object_foreach (states, name, state) {
        (void)json_array_append_new(list,
                                    is_brief ? describe_briefly(env, name, req->principal)
                                             : describe(env, name));
    }
    bk_reply(env, x, 200, json_pack("{s:o}", "targets", list));
}

struct change {
    struct bk_env *env;
    struct mu_http_exchange *x;
    bool is_removal;
};

static void on_changed(void *arg, int status, const char *text)
{
    mu_auto_free struct change *c = arg;
    struct bk_env *env = c->env;
    const char *name = env->host->http_request_of(c->x)->params[0];
    if (status < 0) {
        bk_refuse(env, c->x, 504, "The change may not be stored: %s. Repeat it.", text);
    } else if (c->is_removal) {
        (void)json_object_del(env->targets->states, name);
        bk_record_put(env, BK_SAVED_KEY, name, NULL, NULL, NULL);
        bk_reply(env, c->x, 200, json_pack("{s:s}", "removed", name));
    } else {
        watch(env, name, 0);
        bk_reply(env, c->x, 200, describe(env, name));
    }
}

static void change(struct bk_env *env, struct mu_http_exchange *x, const json_t *record)
{
    const struct change c = {env, x, record == NULL};
    bk_record_put(env, BK_TARGET_KEY, env->host->http_request_of(x)->params[0], record,
                  on_changed, mu_xmemdup(&c, sizeof(c)));
}

static void refuse_errand(const struct bk_errand *e, int status)
{
    bk_refuse(e->env, e->x, e->error.code == -ECANCELED ? 503 : status,
              "The target cannot be used: %s.", e->error.text);
}

/* Put the request's members into e->open. Returns 0, or an HTTP status with e->error. */
static int read_request(struct bk_errand *e, const char *own_member)
{
    const struct mu_http_request *req = e->env->host->http_request_of(e->x);
    json_auto_t *body = req->body_len <= BODY_MAX ? json_loads(req->body, 0, NULL) : NULL;
    const char *url, *unused;
    struct bk_address address;
    if (json_unpack(body, "{s:s, s?s, s?s, s?s!}", OPEN_TARGET.url.key, &url,
                    OPEN_TARGET.login.key, &unused, OPEN_TARGET.password.key, &unused,
                    own_member, &unused) < 0) {
        (void)mu_fail(&e->error, MU_E_INVALID,
                      "the body must be JSON of at most 32 KB, with the text 'url', and "
                      "perhaps 'login', 'password' and '%s'",
                      own_member);
        return 400;
    }
    if (strcmp(url, plug_get_text(e->open, OPEN_TARGET.url)) != 0) {
        (void)json_object_del(e->open,
                              OPEN_TARGET.login.key); /* it is for another server */
    }
    (void)json_object_update(e->open, body);
    const char *password = plug_get_text(e->open, OPEN_TARGET.password);
    if (bk_address_parse(url, plug_get_text(e->open, OPEN_TARGET.login), &address,
                         &e->error) < 0) {
        return 400;
    }
    if (strlen(password) < PASSWORD_MIN || strpbrk(password, "\r\n") != NULL) {
        (void)mu_fail(&e->error, MU_E_INVALID,
                      "it needs its password (--password-file), which is one line of at "
                      "least %d bytes",
                      PASSWORD_MIN);
        return plug_get(e->open, OPEN_TARGET.password) == NULL ? 428 : 400;
    }
    if (bk_errand_exists(e->env, plug_get_text(e->order, ORDER.step), e->name)) {
        (void)mu_fail(&e->error, MU_E_CONFLICT,
                      "the leader still works on an earlier request, so try again later");
        return 409;
    }
    return 0;
}

static void begin_or_refuse(struct bk_errand *e, int refusal)
{
    if (refusal == 0) {
        bk_errand_begin(e);
        return;
    }
    refuse_errand(e, refusal);
    json_decref(e->open);
    json_decref(e->order);
}

static void on_checked(struct bk_errand *e)
{
    (void)json_object_set(e->open, OPEN_TARGET.hostKey.key,
                          plug_get(e->result, RESULT.hostKey));
    json_auto_t *record =
        e->error.code < 0 ? NULL : bk_record_seal(e->env, e->name, e->open, &e->error);
    if (record == NULL) {
        refuse_errand(e, 424);
    } else {
        change(e->env, e->x, record);
    }
}

static void
on_put(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct bk_env *env = arg;
    struct bk_errand e = {.env = env, .x = x, .done = on_checked};
    const char *name = req->params[0];
    size_t len = strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-");
    if (len == 0 || len >= sizeof(e.name) || name[len] != '\0' || name[0] == '-') {
        bk_refuse(env, x, 400,
                  "A target's name has up to 63 small letters, digits and hyphens, and "
                  "begins with no hyphen.");
        return;
    }
    memcpy(e.name, name, len);
    json_auto_t *old = bk_record_get(env, BK_TARGET_KEY, name);
    /* If the key of the secrets is lost, the request must bring login and password. */
    e.open = bk_record_open(env, name, &(struct mu_error){0});
    e.open = e.open != NULL ? e.open : json_object();
    (void)json_object_del(e.open, OPEN_TARGET.hostKey.key);
    plug_set(e.open, OPEN_TARGET.origin,
             json_integer(old != NULL ? plug_get_number(old, TARGET.origin)
                                      : env->host->wall_ms(env->host)));
    e.order = json_pack("{s:s}", ORDER.step.key, "check");
    int refusal = read_request(&e, OPEN_TARGET.replace.key);
    bool stays =
        old != NULL && strcmp(plug_get_text(e.open, OPEN_TARGET.replace), "url") != 0;
    plug_set(e.order, ORDER.mustExist, json_boolean(stays));
    if (refusal == 0 && stays &&
        strcmp(plug_get_text(old, TARGET.url), plug_get_text(e.open, OPEN_TARGET.url)) !=
            0) {
        (void)mu_fail(&e.error, MU_E_EXISTS,
                      "'%s' has another URL, which only --replace changes", name);
        refusal = 409;
    }
    /* 428 asks the client to make a password, which is wrong for a target that has one.
     */
    begin_or_refuse(&e, refusal == 428 && old != NULL ? 400 : refusal);
}

static void
on_delete(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct bk_env *env = arg;
    const char *name = req->params[0];
    json_auto_t *apps = json_array();
    if (!bk_target_exists(env, name)) {
        bk_refuse(env, x, 404, "There is no target '%s'.", name);
    } else if (find_users(env, name, apps) < 0) {
        bk_refuse(env, x, 503, "The leader has not loaded the apps. Try again.");
    } else if (json_array_size(apps) > 0) {
        bk_refuse(env, x, 409,
                  "The app %s names the target '%s'. Change its 'backup' first.",
                  json_string_value(json_array_get(apps, 0)), name);
    } else {
        change(env, x, NULL);
    }
}

/* The client restores the file, because it can ask its user first. */
static void on_recovered(struct bk_errand *e)
{
    static const struct mu_http_header headers[] = {
        {"Content-Type", "application/octet-stream"}, {"Cache-Control", "no-store"}};
    const struct plug_records *r = &e->env->records;
    if (e->error.code < 0 ||
        r->sealing->add_keys(r->sealer, mu_buf_str(&e->keys), &e->error) < 0) {
        refuse_errand(e, 424);
        return;
    }
    e->state.max += sizeof(e->name);
    (void)mu_buf_printf(&e->state, "\n%.63s", plug_get_text(e->result, RESULT.target));
    e->env->host->http_reply(e->x, 200, headers, MU_COUNT_OF(headers), e->state.data,
                             e->state.len);
}

static void
on_recover(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct bk_errand e = {.env = arg, .x = x, .done = on_recovered};
    (void)req;
    e.open = json_pack("{s:s}", OPEN_TARGET.backup.key, "latest");
    e.order = json_pack("{s:s}", ORDER.step.key, "recover");
    int refusal = read_request(&e, OPEN_TARGET.backup.key);
    (void)json_object_set(e.order, ORDER.snapshot.key,
                          plug_get(e.open, OPEN_TARGET.backup));
    begin_or_refuse(&e, refusal);
}

/* ---- the part ---- */

static int targets_start(struct bk_env *env, struct mu_error *err)
{
    struct bk_targets *t = env->targets = PLUG_NEW(struct bk_targets);
    t->states = json_object();
    t->calls = (struct plug_calls){env->host, env->core, .jobs = &env->jobs};
    static const char one[] = BK_PATH "/targets/{name}";
    static const struct plug_route lists[] = {
        {"GET", BK_PATH "/targets", MU_ACTION_CHANGE_APPS, PLUG_AT_LEADER, on_list},
        {"POST", BK_PROBE_PATH, MU_ACTION_REGISTER_MASTERS,
         PLUG_AT_ANY_MASTER | PLUG_MASTER_PORT_ONLY, bk_probe_on_request},
    };
    static const struct plug_route rows[] = {
        {"PUT", one, MU_ACTION_CHANGE, PLUG_AT_LEADER, on_put},
        {"DELETE", one, MU_ACTION_CHANGE, PLUG_AT_LEADER, on_delete},
        {"POST", BK_PATH "/recovery", MU_ACTION_CHANGE, PLUG_AT_LEADER, on_recover},
    };
    const struct plug_route_table tables[] = {
        {PLUG_ROWS(lists), .arg = env},
        {PLUG_ROWS(rows), .arg = env, .admit = admit},
    };
    return plug_routes_add_all(&env->routes, tables, MU_COUNT_OF(tables), err);
}

/* Each new leader saves, because the one before it may have owed a save. */
static void on_entry(void *arg, const char *key, const void *value, size_t len)
{
    (void)value, (void)len; /* the save reports an entry that cannot be read */
    watch(arg, key + strlen(BK_TARGET_KEY), now_of(arg) + SOON_MS);
}

static void targets_loaded(struct bk_env *env, bool is_restored)
{
    (void)is_restored;
    (void)plug_records_list(&env->records, BK_TARGET_KEY, on_entry, env,
                            NULL); /* or `lost` */
}

static void targets_lost(struct bk_env *env)
{
    env->host->timer_cancel(env->host, mu_steal(&env->targets->timer));
    (void)json_object_clear(env->targets->states);
    bk_errands_cancel(env);
}

static void targets_problems(struct bk_env *env, const struct mu_problem_reader *reader)
{
    const char *name;
    json_t *state;
    json_object_foreach (env->targets->states, name, state) {
        mu_auto_free char *problem = problem_of(env, state);
        if (problem != NULL) {
            mu_auto_free char *text =
                mu_xasprintf("backup target '%s': %s", name, problem);
            mu_auto_free char *key = mu_xasprintf("target/%s", name);
            const struct mu_finding f = {
                .key = key, .text = text, .command = "muster backup target list"};
            reader->tell(reader->arg, &f, NULL);
        }
    }
}

static void targets_destroy(struct bk_env *env)
{
    json_decref(env->targets->states);
    free(env->targets);
}

const struct bk_part bk_targets_part = {.roles = MU_ROLE_MASTER | MU_ROLE_SCHEDULER,
                                        .start = targets_start,
                                        .loaded = targets_loaded,
                                        .lost = targets_lost,
                                        .problems = targets_problems,
                                        .stop = bk_probes_stop,
                                        .destroy = targets_destroy};
