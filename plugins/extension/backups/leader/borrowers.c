/* See borrowers.h. */
#include "leader/borrowers.h"

#include "apps/app_borrows.h"
#include "apps/moves.h"
#include "kit/alloc.h"

/* ---- before the move ---- */

struct borrower_list {
    const char *lender;
    json_t *runs; /* a boolean for each id */
};

static void list_borrower(void *arg, const void *data)
{
    const struct borrower_list *l = arg;
    const struct mu_app_row *row = data;
    if (plug_borrows_from(row->app, l->lender, NULL) && !row->app->holds_only) {
        json_object_set_new(l->runs, row->app->id, json_boolean(row->running > 0));
    }
}

/* Does the app use volumes on that agent, besides those of the lender? */
static bool has_other_volumes_on(const struct bk_env *env,
                                 const char *id,
                                 const char *lender,
                                 const char *agent_id)
{
    struct mu_app *app = bk_app(env, id);
    json_auto_t *own = bk_homes(env, id);
    bool has = bk_find(own, HOME.agent, agent_id) != NULL;
    for (size_t i = 0; app != NULL && i < app->borrows.count; i++) {
        const struct plug_borrow b = plug_borrow_at(app, i);
        json_auto_t *lent = bk_homes(env, b.lender);
        has |=
            strcmp(b.lender, lender) != 0 && bk_find(lent, HOME.agent, agent_id) != NULL;
    }
    mu_app_unref(app);
    return has;
}

void bk_borrowers_note(const struct bk_env *env, json_t *record)
{
    json_auto_t *all = json_object();
    json_t *awaited = json_array();
    struct borrower_list l = {plug_get_text(record, OPERATION.app), all};
    (void)env->core->query(env->core, MU_Q_APPS, NULL, list_borrower, &l);
    for (void *at = json_object_iter(all); at != NULL;
         at = json_object_iter_next(all, at)) {
        const char *id = json_object_iter_key(at);
        /* In a row of moves, the one that brings an app's last volume waits for it. An
         * app that is down for another reason must not fail the move. */
        if (!has_other_volumes_on(env, id, l.lender,
                                  plug_get_text(record, OPERATION.source)) &&
            (json_is_true(json_object_get(all, id)) ||
             has_other_volumes_on(env, id, l.lender,
                                  plug_get_text(record, OPERATION.target)))) {
            json_array_append_new(awaited, json_string(id));
        }
    }
    plug_set(record, OPERATION.borrowers, awaited);
}

/* ---- after the switch ---- */

struct borrower_look {
    const json_t *record;
    enum bk_borrowers state;
    char *text;
};

static void judge_borrower(void *arg, const void *data)
{
    struct borrower_look *l = arg;
    const struct mu_app_row *row = data;
    if (row->running > 0 || row->app->instances == 0) {
        return;
    }
    const struct mu_task_failure *f = row->last_failure;
    bool has_failed = f != NULL &&
                      f->wall_ms >= plug_get_number(l->record, OPERATION.began) &&
                      plug_has_text(l->record, OPERATION.target, f->agent_id);
    bool is_stranger =
        plug_is_stranger(row->app->id, plug_get_text(l->record, OPERATION.app));
    bool has_cause = has_failed && !is_stranger && f->message != NULL;
    l->state = row->staged > 0 ? BK_BORROWER_LAUNCHES
               : has_failed    ? BK_BORROWER_FAILS
                               : BK_BORROWER_WAITS;
    l->text = mu_xasprintf("%s shares the volumes, and has not started on %s%s%s",
                           is_stranger ? "an app of another group" : row->app->id,
                           plug_get_text(l->record, OPERATION.to), has_cause ? ": " : "",
                           has_cause ? f->message : "");
}

enum bk_borrowers bk_borrowers_look(const struct bk_env *env, json_t *record, char **text)
{
    json_t *ids = plug_get(record, OPERATION.borrowers);
    enum bk_borrowers worst = BK_BORROWERS_RUN;
    for (size_t i = json_array_size(ids); i-- > 0;) {
        struct borrower_look l = {.record = record};
        const char *id = json_string_value(json_array_get(ids, i));
        int rc = env->core->query(env->core, MU_Q_APPS, id != NULL ? id : "",
                                  judge_borrower, &l);
        if (rc < 0 && rc != MU_E_NOT_FOUND) {
            l.state = BK_BORROWER_LAUNCHES;
            l.text = mu_xstrdup("the leader does not know yet whether the apps that "
                                "share the volumes are running");
        }
        if (l.state == BK_BORROWERS_RUN) {
            json_array_remove(ids, i);
        } else if (l.state > worst) {
            worst = l.state;
            mu_text_set(text, l.text);
        }
        free(l.text);
    }
    return worst;
}

/* ---- after the operation ---- */

struct users_look {
    const struct bk_env *env;
    const json_t *record;
    uint64_t waited_ms;
    enum bk_readiness worst;
    char **id;
};

static void find_closed_port(void *arg, const void *row)
{
    struct bk_app_facts *f = arg;
    f->has_closed_port |= ((const struct mu_app_task_row *)row)->closed_port != 0;
}

static void judge_user(void *arg, const void *data)
{
    struct users_look *l = arg;
    const struct mu_app_row *row = data;
    const struct mu_app *app = row->app;
    const char *owner = plug_get_text(l->record, OPERATION.app);
    int64_t ended_ms = plug_get_number(l->record, OPERATION.ended);
    /* The operation does not answer for a later change of the app. */
    if ((strcmp(app->id, owner) != 0 && !plug_borrows_from(app, owner, NULL)) ||
        app->holds_only || app->version_ms > ended_ms) {
        return;
    }
    uint32_t finished = row->ended - row->given_up;
    struct bk_app_facts f = {
        .wanted = app->instances > finished ? app->instances - finished : 0,
        .running = row->running,
        .healthy = row->healthy,
        .unhealthy = row->unhealthy,
        .has_failed = row->last_failure != NULL && row->last_failure->wall_ms >= ended_ms,
        .waited_ms = l->waited_ms};
    for (size_t i = 0; i < app->checks.count; i++) {
        f.has_check |= app->checks.v[i].purpose == MU_CHECK_HEALTH;
    }
    /* A pod has no such rows, and nobody watches its ports. */
    (void)l->env->core->query(l->env->core, MU_Q_APP_TASKS, app->id, find_closed_port,
                              &f);
    enum bk_readiness own = bk_judge_readiness(&f);
    if (own > l->worst) {
        l->worst = own;
        mu_text_set(l->id, app->id);
    }
}

enum bk_readiness bk_users_look(const struct bk_env *env,
                                const json_t *record,
                                uint64_t waited_ms,
                                char **out_id)
{
    struct users_look l = {env, record, waited_ms, BK_READY, out_id};
    int rc = env->core->query(env->core, MU_Q_APPS, NULL, judge_user, &l);
    rc = rc < 0 ? rc : env->core->query(env->core, MU_Q_PODS, NULL, judge_user, &l);
    return rc < 0 ? BK_GETS_READY : l.worst;
}
