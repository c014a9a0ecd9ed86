/* See setting.h. */
#include "machine/secrets/setting.h"

#include <inttypes.h>
#include <stdio.h>

#include "apps/secret_names.h"
#include "base/alloc.h"
#include "base/vec.h"
#include "machine/deployments/deployments.h"
#include "machine/machine.h"
#include "machine/secrets/pins.h"
#include "machine/secrets/values.h"
#include "machine/tasks/tasks.h"

#define USERS_TEXT_MAX 150u /* the rest of the refusal must fit into an error */
#define SWEPT_MAX 1000u     /* values in one commit */

static int refuse_missing_secret(const char *name, struct outcome *o)
{
    return mu_fail(&o->err, MU_E_NOT_FOUND, "There is no stored secret '%.200s'.", name);
}

/* ---- set ---- */

static int
check_new_value(const struct scheduler *s, bool is_new, size_t len, struct outcome *o)
{
    if (is_new && s->secrets.by_name.count >= SECRETS_COUNT_MAX) {
        return mu_fail(&o->err, MU_E_LIMIT,
                       "The cluster stores %u secrets, which is the limit. Delete some.",
                       SECRETS_COUNT_MAX);
    }
    if (s->secrets.sealed_bytes + len > SECRETS_BYTES_MAX) {
        return mu_fail(&o->err, MU_E_LIMIT,
                       "The stored secrets and their old values would need more than %u "
                       "MiB, which is the limit. Delete some.",
                       SECRETS_BYTES_MAX / (1024 * 1024));
    }
    return 0;
}

/* Is a running deployment still bringing the app to its present value of the secret? */
static bool is_getting_value(const struct sched_app *a, const char *name, const char *pin)
{
    const struct mu_app *from =
        a->deployment != NULL ? a->deployment->changes[a->change].from : NULL;
    struct mu_app *moved = from != NULL ? pins_move(from, name, pin) : NULL;
    bool is_getting = moved != NULL && pins_have_name(a->def, name);
    mu_app_unref(moved);
    return is_getting;
}

/* An instance that reads the secret from a file may have to stop first, and its successor
 * may have no other host. The person who sets a secret does not expect that outage. */
static int check_agents_get_secrets(const struct scheduler *s,
                                    const struct mu_app *old,
                                    struct mu_error *err)
{
    mu_omap_foreach (e, &app_get(s, old->id)->tasks) {
        const struct sched_task *t = e->value;
        const struct known_host *h =
            t->phase != TASK_ENDED ? mu_omap_get(&s->hosts.all, t->agent->id.s) : NULL;
        if (h != NULL && (h->all.abilities & MU_GETS_SECRETS) == 0) {
            return mu_fail(
                err, MU_E_INVALID,
                "'%.50s' uses this secret, and runs on %.50s, whose agent "
                "cannot get stored secrets. Upgrade that agent first, and keep "
                "'secrets' in its --api.",
                old->id, h->all.hostname);
        }
    }
    return 0;
}

static int roll_secret_users(struct scheduler *s,
                             struct proposal *p,
                             const char *name,
                             int64_t ms,
                             struct mu_error *err)
{
    int rc = 0;
    char pin[24];
    (void)snprintf(pin, sizeof(pin), "%" PRId64, ms);
    mu_omap_foreach (e, &s->tree) {
        const struct mu_app *old = e->value;
        struct mu_app *app = pins_move(old, name, pin);
        if (app != NULL) {
            rc = rc < 0 ? rc : check_agents_get_secrets(s, old, err);
            app->version_ms = app->last_config_ms = app->last_scaling_ms =
                p->deployment->version_ms;
            proposal_add_change(p, app->id, old, app);
            MU_VEC_PUSH(&p->results, app);
        } else if (is_getting_value(app_get(s, old->id), name, pin)) {
            /* A client repeats a request that got no answer, and must still wait. */
            MU_VEC_PUSH(&p->results, mu_app_ref(old));
            proposal_note_under_way(s, p, old->id);
        }
    }
    return rc;
}

/* Does d only deploy apps that lack this secret, and that have no new instance up? Then
 * the deployment that brings the secret does all its work. */
static bool awaits_secret(const struct scheduler *s,
                          const struct proposal *p,
                          const struct deployment *d,
                          const char *name)
{
    bool awaits = d->change_count > 0 && d->victims.count == 0;
    for (size_t i = 0; i < d->change_count && awaits; i++) {
        const struct sched_app *a = app_get(s, d->changes[i].app_id);
        awaits = proposal_has_app(p, d->changes[i].app_id) && a->deployment == d &&
                 !pins_have_name(a->def, name) && a->tally.n[0][CLASS_UP] == 0;
    }
    return awaits;
}

/* The key was replaced. The ids are a name, a sealed text and a version, for each value.
 * The versions stay, so no pin moves. A value that is gone must not come back. */
static void propose_resealed(const struct scheduler *s, struct proposal *p)
{
    const struct mu_strings *ids = &p->command->ids;
    for (size_t i = 0; i < ids->count; i += 3) {
        const struct secret_value *v =
            secret_value_get(mu_omap_get(&s->secrets.by_name, ids->v[i]), ids->v[i + 2]);
        if (v != NULL) {
            secrets_record(&p->secrets, ids->v[i], v->version_ms, v->selected_ms,
                           ids->v[i + 1]);
        }
    }
}

void secrets_propose_set(struct scheduler *s, struct proposal *p, struct outcome *o)
{
    const struct queued_command *c = p->command;
    struct plug_secret_name name;
    if (c->ids.count > 0 && c->ids.count % 3 == 0) {
        propose_resealed(s, p);
        return;
    }
    if (c->ids.count != 2 || !plug_secret_name(c->ids.v[0], &name)) {
        o->status = mu_fail(&o->err, MU_E_INVALID, PLUG_SECRET_NAME_RULE);
        return;
    }
    const char *sealed = c->ids.v[1];
    const struct sched_secret *secret = secret_of_source(s, name.s);
    if (s->cfg.has_remote_master) {
        o->status =
            mu_fail(&o->err, MU_E_INVALID,
                    "This app scheduler runs apart from the master, so agents "
                    "cannot get stored secrets from it. Use their --secrets_dir.");
    } else if (sealed[0] == '\0' && secret == NULL) {
        o->status = refuse_missing_secret(name.s, o);
    } else if (sealed[0] != '\0') {
        o->status = check_new_value(s, secret == NULL, strlen(sealed), o);
    }
    if (o->status != 0) {
        return;
    }
    int64_t version_ms = p->deployment->version_ms;
    if (sealed[0] != '\0' && c->type == MU_CMD_SECRET_STAGE) {
        secrets_record(&p->secrets, name.s, version_ms,
                       secret != NULL ? SECRET_STAGED_MS : version_ms, sealed);
        return;
    }
    if (sealed[0] != '\0') {
        secrets_record(&p->secrets, name.s, version_ms, 0, sealed);
    } else if (secret != NULL) {
        version_ms = secret->v[0].version_ms;
    }
    if (!c->create_only && c->type == MU_CMD_SECRET_SET) {
        o->status = roll_secret_users(s, p, name.s, version_ms, &o->err);
    }
    mu_list_each (const struct deployment, d, &s->deployments, link) {
        if (awaits_secret(s, p, d, name.s)) {
            MU_VEC_PUSH(&p->cancelled, d->id);
        }
    }
}

void secrets_propose_select(const struct scheduler *s,
                            struct proposal *p,
                            int64_t now_ms,
                            struct outcome *o)
{
    const struct mu_strings *ids = &p->command->ids;
    for (size_t i = 0; i + 2 < ids->count; i += 3) {
        const char *name = ids->v[i];
        const struct sched_secret *secret = mu_omap_get(&s->secrets.by_name, name);
        const struct secret_value *wanted = secret_value_get(secret, ids->v[i + 2]);
        if (secret == NULL || wanted == NULL) {
            o->status = mu_fail(&o->err, MU_E_NOT_FOUND,
                                "That value of the secret '%.200s' is not kept.", name);
            return;
        }
        const struct secret_value *current = &secret->v[0];
        if (current == wanted) {
            continue;
        }
        if (strcmp(current->version, ids->v[i + 1]) != 0) {
            o->status = mu_fail(&o->err, MU_E_CONFLICT,
                                "Somebody has just set the secret '%.200s'.", name);
            return;
        }
        /* The mark keeps the replaced value for a rollback, even if no app pins it. */
        if (current->selected_ms == 0) {
            secrets_record(&p->secrets, name, current->version_ms, current->version_ms,
                           current->sealed);
        }
        secrets_record(&p->secrets, name, wanted->version_ms, now_ms, wanted->sealed);
    }
}

/* ---- old values ---- */

/* Jobs pin no values, so the latest values of releases stay without a pin. Staged values
 * are counted separately, so that refused releases cannot displace the way back. */
static bool
is_kept_for_release(const struct sched_secret *secret, size_t index, int64_t now_ms)
{
    enum { KEPT_MAX = 10, STAGED_MS = 3600 * 1000 };
    bool is_staged = secret->v[index].selected_ms == SECRET_STAGED_MS;
    if (is_staged && now_ms - secret->v[index].version_ms > STAGED_MS) {
        return false;
    }
    size_t newer = 0;
    for (size_t i = 1; i < index; i++) {
        int64_t ms = secret->v[i].selected_ms;
        newer += ms != 0 && (ms == SECRET_STAGED_MS) == is_staged;
    }
    return secret->v[index].selected_ms != 0 && newer < KEPT_MAX;
}

static void note_pinned(const struct mu_app *app, struct mu_omap *pinned)
{
    for (size_t i = 0; app != NULL && i < app->secret_versions.count; i++) {
        mu_omap_put(pinned, app->secret_versions.v[i].value, pinned);
    }
}

/* Append the removals of the old values that nothing pins. */
static void find_unpinned(const struct scheduler *s, struct record_list *out)
{
    struct mu_omap pinned = {0};
    mu_omap_foreach (e, &s->apps) {
        const struct sched_app *a = e->value;
        for (size_t i = 0; i < a->versions.count; i++) {
            note_pinned(a->versions.v[i], &pinned);
        }
        /* The tasks of a deleted app outlive its versions. */
        mu_omap_foreach (t, &a->tasks) {
            note_pinned(((const struct sched_task *)t->value)->def, &pinned);
        }
    }
    mu_list_each (const struct deployment, d, &s->deployments, link) {
        for (size_t i = 0; i < d->change_count; i++) {
            note_pinned(d->changes[i].from, &pinned);
        }
    }
    mu_omap_foreach (e, &s->secrets.by_name) {
        const struct sched_secret *secret = e->value;
        for (size_t i = 1; i < secret->count && out->count < SWEPT_MAX; i++) {
            if (mu_omap_get(&pinned, secret->v[i].version) == NULL &&
                !is_kept_for_release(secret, i, s->now.wall_ms)) {
                secrets_record(out, e->key, secret->v[i].version_ms, 0, NULL);
            }
        }
    }
    mu_omap_release(&pinned);
}

bool secrets_need_sweep(struct scheduler *s)
{
    if (!s->secrets.may_sweep || s->commands.in_flight || s->commands.count > 0) {
        return false;
    }
    s->secrets.may_sweep = false;
    bool has_old_values = false;
    mu_omap_foreach (e, &s->secrets.by_name) {
        has_old_values = has_old_values || ((struct sched_secret *)e->value)->count > 1;
    }
    struct record_list removals = {0};
    if (has_old_values) {
        find_unpinned(s, &removals);
    }
    bool is_needed = removals.count > 0;
    record_list_release(&removals);
    return is_needed;
}

/* ---- delete ---- */

/* The app needs the secret while it names it, while a deployment can go back to it, and
 * while an instance has it. */
static bool needs_secret(const struct sched_app *a, const char *name)
{
    const struct scheduler_change *c =
        a->deployment != NULL ? &a->deployment->changes[a->change] : NULL;
    if (pins_have_name(a->def, name) ||
        (c != NULL && (pins_have_name(c->from, name) || pins_have_name(c->back, name)))) {
        return true;
    }
    mu_omap_foreach (e, &a->tasks) {
        const struct sched_task *t = e->value;
        if (t->phase != TASK_ENDED && pins_have_name(t->def, name)) {
            return true;
        }
    }
    return false;
}

static int
check_secret_unused(const struct scheduler *s, const char *name, struct outcome *o)
{
    MU_AUTO_BUF(users, APP_ID_MAX + 32);
    size_t count = 0, named = 0;
    mu_omap_foreach (e, &s->apps) {
        if (needs_secret(e->value, name) &&
            (count++ == 0 || users.len + strlen(e->key) < USERS_TEXT_MAX)) {
            (void)mu_buf_printf(&users, "%s%s", named++ > 0 ? ", " : "", e->key);
        }
    }
    if (count > named) {
        (void)mu_buf_printf(&users, " and %zu more", count - named);
    }
    return count == 0 ? 0
                      : mu_fail(&o->err, MU_E_CONFLICT,
                                "The secret is in use. Take it out of these apps, and "
                                "wait for their deployments: %s.",
                                mu_buf_str(&users));
}

void secrets_propose_delete(struct scheduler *s, struct proposal *p, struct outcome *o)
{
    const struct mu_strings *ids = &p->command->ids;
    struct plug_secret_name name;
    if (ids->count == 0) {
        find_unpinned(s, &p->secrets);
        return;
    }
    const struct sched_secret *secret = secret_of_source(s, ids->v[0]);
    if (secret == NULL || !plug_secret_name(ids->v[0], &name)) {
        o->status = refuse_missing_secret(ids->v[0], o);
        return;
    }
    o->status = check_secret_unused(s, name.s, o);
    for (size_t i = 0; i < secret->count; i++) {
        secrets_record(&p->secrets, name.s, secret->v[i].version_ms, 0, NULL);
    }
}

/* ---- storing ---- */

void secrets_record_proposal(const struct proposal *p, struct record_list *out)
{
    for (size_t i = 0; i < p->secrets.count; i++) {
        const struct scheduler_secret_record *r = p->secrets.v[i].secret;
        secrets_record(out, r->name, r->version_ms, r->selected_ms, r->sealed);
    }
}

void secrets_apply(struct scheduler *s, const struct proposal *p)
{
    for (size_t i = 0; i < p->secrets.count; i++) {
        secrets_take_record(s, &p->secrets.v[i]);
    }
}
