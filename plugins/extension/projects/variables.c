/* See variables.h. */
#include "variables.h"

#include <errno.h>

#include <muster/sealing.h>

#include "apps/app_secrets.h"
#include "apps/applying/owners.h"
#include "apps/compose/wording.h"
#include "apps/project_secrets.h"
#include "apps/secret_names.h"
#include "codec_records.h"
#include "codec_variable_uses.h"
#include "kit/texts.h"
#include "peers/older/masters.h"
#include "releases/record.h"

/* Each deploy records its spans again, so the oldest ones only serve rollbacks. */
enum { BOOK_SPANS_MAX = 500 };

/* The current value of one of the project's secrets. */
struct held_secret {
    char *version, *sealed;
    struct mu_buf value;
    bool is_open;
};

/* A service or job gets a variable through a secret. The texts are borrowed. */
struct variable_use {
    const char *id, *secret, *variable;
    const struct prj_app *app; /* NULL for a job */
    bool is_outdated;
};

struct variable_survey {
    const struct prj *p;
    const struct prj_project *j;
    const struct plug_viewer *v;
    struct mu_omap secrets; /* name -> struct held_secret */
    MU_VEC(struct variable_use) uses;
    struct mu_pairs referrers; /* variable -> id, from the origins */
    struct mu_error *err;
    int rc;
};

/* ---- secrets ---- */

/* The variable of this project that the secret is, or copies. NULL: none. */
static const char *
variable_named_by(const char *project, const char *secret, enum plug_secret_kind kind)
{
    const struct plug_project_secret parsed = plug_project_secret_parse(secret);
    bool is_own = (size_t)parsed.project_len == strlen(project + 1) &&
                  prj_is_secret_of(project, secret);
    return parsed.kind == kind && is_own ? parsed.key : NULL;
}

/* The first row of a secret has its current value. */
static void hold_secret(void *arg, const void *data)
{
    struct variable_survey *s = arg;
    const struct mu_secret_row *row = data;
    if (prj_is_secret_of(s->j->id, row->name) &&
        mu_omap_get(&s->secrets, row->name) == NULL) {
        struct held_secret *h = MU_NEW(struct held_secret);
        h->version = mu_xstrdup(row->version);
        h->sealed = mu_xstrdup(row->sealed);
        mu_buf_init(&h->value, MU_HTTP_BODY_MAX);
        (void)mu_omap_put(&s->secrets, row->name, h);
    }
}

/* After a failure, the value is empty and s->rc has the error. */
static struct mu_slice held_value(struct variable_survey *s, const char *name)
{
    struct held_secret *h = mu_omap_get(&s->secrets, name);
    void *instance;
    const struct mu_sealing_calls *sealing =
        s->p->host->find_interface(s->p->host, MU_SEALING_INTERFACE, &instance);
    if (!h->is_open && s->rc == 0 &&
        (sealing == NULL ||
         sealing->open(instance, name, h->sealed, &h->value, NULL) < 0)) {
        s->rc = mu_fail(s->err, MU_E_CONFLICT,
                        "The leader cannot decrypt the secret %.200s. 'muster secret "
                        "list' says why.",
                        name);
    }
    h->is_open = true;
    return (struct mu_slice){mu_buf_str(&h->value), h->value.len};
}

/* Fill `out` with the spans of the secret's current value, in their order. */
static void
find_spans(struct variable_survey *s, const char *secret, struct prj_spans *out)
{
    const struct held_secret *h = mu_omap_get(&s->secrets, secret);
    const char *copied = variable_named_by(s->j->id, secret, PLUG_SECRET_VARIABLE_COPY);
    if (h != NULL && copied != NULL) {
        mu_auto_free char *variable =
            mu_xasprintf("%s" PLUG_STORED_VARIABLES "%s", s->j->id + 1, copied);
        prj_spans_add(out, &(struct prj_span){.variable = variable,
                                              .len = held_value(s, secret).len});
    }
    size_t end = 0;
    for (size_t i = 0; h != NULL && copied == NULL && i < s->j->book.spans.count; i++) {
        const struct prj_span *span = &s->j->book.spans.v[i];
        if (strcmp(span->secret, secret) != 0 || strcmp(span->version, h->version) != 0) {
            continue;
        }
        size_t len = held_value(s, secret).len;
        if (span->start >= end && span->start <= len && span->len <= len - span->start) {
            prj_spans_add(out, span);
            end = span->start + span->len;
        }
    }
}

static bool has_other_value(struct variable_survey *s,
                            const char *secret,
                            const struct prj_span *span)
{
    const struct mu_slice stored = held_value(s, span->variable);
    const char *deployed = held_value(s, secret).data;
    return stored.len != span->len ||
           memcmp(stored.data, deployed + span->start, span->len) != 0;
}

/* ---- users ---- */

static bool is_own_member(const struct variable_survey *s, const char *id)
{
    mu_auto_free char *project = prj_innermost_project(id);
    return plug_same_text(project, s->j->id) && prj_may_see(s->v, id);
}

static void find_uses_by(struct variable_survey *s,
                         const char *id,
                         const struct mu_app *task,
                         const struct prj_app *app)
{
    struct mu_strings secrets = {0};
    plug_app_secrets(task, PLUG_SECRETS_USED, &secrets);
    for (size_t i = 0; i < secrets.count; i++) {
        const struct mu_omap_entry *secret = mu_omap_find(&s->secrets, secrets.v[i]);
        struct prj_spans spans = {0};
        find_spans(s, secrets.v[i], &spans);
        for (size_t k = 0; k < spans.count; k++) {
            const struct mu_omap_entry *variable =
                mu_omap_find(&s->secrets, spans.v[k].variable);
            if (variable == NULL) {
                continue;
            }
            /* A job pins nothing. An app may have been rolled back alone. */
            const struct held_secret *h = secret->value;
            bool has_old_pin =
                app != NULL &&
                !plug_same_text(mu_pairs_get(&task->secret_versions, secret->key),
                                h->version);
            const struct variable_use use = {
                id, secret->key, plug_project_secret_parse(variable->key).key, app,
                has_old_pin || has_other_value(s, secret->key, &spans.v[k])};
            MU_VEC_PUSH(&s->uses, use);
        }
        prj_spans_release(&spans);
    }
    mu_strings_release(&secrets);
}

static void note_referrer(void *arg, const char *id, const char *variable)
{
    struct variable_survey *s = arg;
    const struct prj_app *app = prj_survey_app(&s->j->survey, id);
    if (prj_may_see(s->v, id) && (app == NULL || !plug_only_owns_volumes(app->now))) {
        mu_pairs_add(&s->referrers, variable, id);
    }
}

static void survey_variables(struct variable_survey *s)
{
    const struct prj_survey *all = &s->j->survey;
    const struct mu_core *core = s->p->from.core;
    if (core->query(core, MU_Q_SECRETS, NULL, hold_secret, s) < 0) {
        s->rc = mu_fail(s->err, MU_E_UNAVAILABLE,
                        "The leader has not loaded the secrets yet.");
    }
    for (size_t i = 0; i < all->apps.count; i++) {
        const struct mu_app *app = all->apps.v[i].now;
        if (is_own_member(s, app->id) && !plug_only_owns_volumes(app)) {
            find_uses_by(s, app->id, app, &all->apps.v[i]);
        }
    }
    for (size_t i = 0; i < all->jobs.count; i++) {
        const struct job *job = all->jobs.v[i].now;
        if (!job->is_once && is_own_member(s, job->id)) {
            find_uses_by(s, job->id, job->task, NULL);
        }
    }
    prj_each_variable_in(s->j, note_referrer, s);
}

static void release_variable_survey(struct variable_survey *s)
{
    mu_omap_foreach (e, &s->secrets) {
        struct held_secret *h = e->value;
        prj_value_wipe(&h->value);
        free(h->version);
        free(h->sealed);
        free(h);
    }
    mu_omap_release(&s->secrets);
    MU_VEC_RELEASE(&s->uses);
    mu_pairs_release(&s->referrers);
}

/* A new pin would run the service again, and it may be one that seeds a database. But a
 * service that has failed may wait for just this value. */
static bool has_finished(const struct prj_app *a)
{
    return a != NULL && a->ended >= a->instances && a->ended > 0 && a->given_up == 0;
}

/* ---- states ---- */

static const char *name_of_user(const struct variable_survey *s, const char *id)
{
    const struct prj_app *app = prj_survey_app(&s->j->survey, id);
    const struct job *job = prj_survey_job(&s->j->survey, id);
    if (app != NULL) {
        return plug_app_name(app->now);
    }
    return job != NULL ? plug_app_name(job->task) : id;
}

static bool is_being_released(const struct prj *p, const char *secret)
{
    for (size_t i = 0; i < p->releases.count; i++) {
        if (prj_secret_change_get(&p->releases.v[i]->changes.secrets, secret) != NULL) {
            return true;
        }
    }
    return false;
}

static enum prj_variable_state state_of_use(const struct variable_survey *s,
                                            const struct variable_use *use)
{
    if (use->is_outdated) {
        return has_finished(use->app) ? PRJ_VARIABLE_NEEDS_UP : PRJ_VARIABLE_PENDING;
    }
    return is_being_released(s->p, use->secret) ? PRJ_VARIABLE_DEPLOYING
                                                : PRJ_VARIABLE_DEPLOYED;
}

static void raise_state(struct prj_variable *variable, enum prj_variable_state state)
{
    variable->state = state > variable->state ? state : variable->state;
}

/* The result borrows from `why`. */
static struct prj_variable
judge_variable(const struct variable_survey *s, const char *name, struct mu_buf *why)
{
    struct prj_variable variable = {.name = name};
    struct mu_strings judged = {0};
    for (size_t i = 0; i < s->uses.count; i++) {
        const struct variable_use *use = &s->uses.v[i];
        if (strcmp(use->variable, name) != 0) {
            continue;
        }
        enum prj_variable_state state = state_of_use(s, use);
        if (state == PRJ_VARIABLE_NEEDS_UP && !plug_is_listed(&judged, use->id)) {
            (void)mu_buf_printf(why,
                                "%s%s has exited, so it gets %s only at the next "
                                "'muster compose up'.",
                                why->len > 0 ? " " : "", name_of_user(s, use->id), name);
        }
        raise_state(&variable, state);
        variable.is_deployable |= !has_finished(use->app);
        mu_strings_add(&judged, use->id);
    }
    MU_AUTO_BUF(detached, SIZE_MAX);
    for (size_t i = 0; i < s->referrers.count; i++) {
        const struct mu_pair *referrer = &s->referrers.v[i];
        if (strcmp(referrer->key, name) == 0 &&
            !plug_is_listed(&judged, referrer->value)) {
            (void)mu_buf_printf(&detached, "%s%s", detached.len > 0 ? ", " : "",
                                name_of_user(s, referrer->value));
            mu_strings_add(&judged, referrer->value);
        }
    }
    mu_strings_release(&judged);
    if (detached.len > 0) {
        (void)mu_buf_printf(
            why,
            "%sThe last deploy of %s did not use the stored %s. Run 'muster "
            "compose up' without it in the shell and in .env files.",
            why->len > 0 ? " " : "", mu_buf_str(&detached), name);
        raise_state(&variable, PRJ_VARIABLE_NEEDS_UP);
    }
    variable.why = why->len > 0 ? mu_buf_str(why) : NULL;
    return variable;
}

int prj_variables_each(const struct prj *p,
                       const struct prj_project *j,
                       const struct plug_viewer *v,
                       prj_variable_cb cb,
                       void *arg)
{
    struct variable_survey s = {.p = p, .j = j, .v = v};
    survey_variables(&s);
    mu_omap_foreach (e, &s.secrets) {
        const char *name = variable_named_by(j->id, e->key, PLUG_SECRET_VARIABLE);
        mu_auto_free char *as_app = mu_xasprintf("/%s", e->key);
        if (s.rc == 0 && name != NULL && prj_may_see(v, as_app)) {
            MU_AUTO_BUF(why, SIZE_MAX);
            const struct prj_variable variable = judge_variable(&s, name, &why);
            cb(arg, &variable);
        }
    }
    release_variable_survey(&s);
    return s.rc;
}

/* ---- the plan ---- */

static bool is_ordered(const struct prj_order *order, const char *variable)
{
    return order->variables.count == 0 || plug_is_listed(&order->variables, variable);
}

/* A variable that somebody has named must not be left out in silence. */
static int check_ordered(const struct variable_survey *s,
                         const struct prj_order *order,
                         struct prj_plan *plan)
{
    for (size_t i = 0; i < order->variables.count; i++) {
        mu_auto_free char *secret = mu_xasprintf("%s" PLUG_STORED_VARIABLES "%s",
                                                 s->j->id + 1, order->variables.v[i]);
        if (mu_omap_get(&s->secrets, secret) == NULL) {
            return mu_fail(s->err, MU_E_NOT_FOUND,
                           "The project %.60s has no stored variable %.128s.",
                           s->j->id + 1, order->variables.v[i]);
        }
    }
    mu_omap_foreach (e, &s->secrets) {
        const char *name = variable_named_by(s->j->id, e->key, PLUG_SECRET_VARIABLE);
        if (name == NULL || !is_ordered(order, name)) {
            continue;
        }
        MU_AUTO_BUF(why, SIZE_MAX);
        const struct prj_variable variable = judge_variable(s, name, &why);
        if (variable.is_deployable && !plug_may(s->v, MU_ACTION_USE_SECRETS, e->key)) {
            return mu_fail(s->err, -EACCES, "You may not use the variable %s.", name);
        }
        bool is_named = order->variables.count > 0;
        if (is_named && variable.state == PRJ_VARIABLE_UNUSED) {
            return mu_fail(
                s->err, MU_E_CONFLICT,
                "Nothing is deployed, because no deployed service uses %s. "
                "Refer to it in the Compose file, and run 'muster compose up'.",
                name);
        }
        if (is_named && variable.why != NULL && !variable.is_deployable) {
            return mu_fail(s->err, MU_E_CONFLICT, "Nothing is deployed. %s",
                           variable.why);
        }
        if (variable.why != NULL) {
            prj_plan_warn(plan, mu_xstrdup(variable.why));
        }
    }
    return 0;
}

/* Add the secret's new value to the plan, unless it is the current one. */
static void plan_secret_value(struct variable_survey *s,
                              const struct prj_order *order,
                              const char *secret,
                              struct prj_plan *plan)
{
    struct prj_value next = {0};
    const struct mu_slice old = held_value(s, secret);
    size_t copied = 0;
    bool changes = false;
    mu_buf_init(&next.bytes, SIZE_MAX);
    find_spans(s, secret, &next.spans);
    for (size_t i = 0; i < next.spans.count; i++) {
        struct prj_span *span = &next.spans.v[i];
        struct mu_slice part = {(const char *)old.data + span->start, span->len};
        if (mu_omap_get(&s->secrets, span->variable) != NULL &&
            is_ordered(order, plug_project_secret_parse(span->variable).key)) {
            changes |= has_other_value(s, secret, span);
            part = held_value(s, span->variable);
        }
        (void)mu_buf_append(&next.bytes, (const char *)old.data + copied,
                            span->start - copied);
        copied = span->start + span->len;
        span->start = next.bytes.len;
        span->len = part.len;
        (void)mu_buf_append(&next.bytes, part.data, part.len);
    }
    (void)mu_buf_append(&next.bytes, (const char *)old.data + copied, old.len - copied);
    if (changes) {
        const struct held_secret *h = mu_omap_get(&s->secrets, secret);
        prj_secret_changes_add(&plan->secrets, secret, h->version, "");
        MU_VEC_PUSH(&plan->values, next);
    } else {
        prj_value_release(&next);
    }
}

static void plan_pin(const struct variable_use *use, struct prj_plan *plan)
{
    const struct prj_app_step *step = prj_plan_step_of(plan, use->id);
    if (step == NULL) {
        step = prj_plan_app(plan, PRJ_VERB_REPIN, use->app->now, use->app->now);
    }
    bool is_new = prj_secret_change_get(&plan->secrets, use->secret) != NULL;
    mu_pairs_set(&step->after->secret_versions, use->secret,
                 is_new ? PLUG_PIN_NEXT : PLUG_PIN_NEWEST);
}

int prj_plan_variables(const struct prj *p,
                       const struct prj_project *j,
                       const struct plug_viewer *v,
                       const struct prj_order *order,
                       struct prj_plan *plan,
                       struct mu_error *err)
{
    if (plug_has_older_master(p->from.core, "0.7.0")) {
        return mu_fail(err, MU_E_CONFLICT,
                       "Deploying variables needs version 0.7.0 on all masters. Upgrade "
                       "them, or run 'muster compose up'.");
    }
    struct variable_survey s = {.p = p, .j = j, .v = v, .err = err};
    survey_variables(&s);
    s.rc = s.rc < 0 ? s.rc : check_ordered(&s, order, plan);
    for (size_t i = 0; i < s.uses.count && s.rc == 0; i++) {
        const struct variable_use *use = &s.uses.v[i];
        if (!is_ordered(order, use->variable) ||
            state_of_use(&s, use) != PRJ_VARIABLE_PENDING) {
            continue;
        }
        if (prj_secret_change_get(&plan->secrets, use->secret) == NULL) {
            plan_secret_value(&s, order, use->secret, plan);
        }
        if (use->app != NULL) {
            plan_pin(use, plan);
        }
    }
    release_variable_survey(&s);
    return s.rc;
}

void prj_plan_take_staged(struct prj_plan *plan, size_t index, const char *version)
{
    struct prj_secret_change *change = &plan->secrets.v[index];
    mu_text_set(&change->after, version);
    for (size_t i = 0; i < plan->apps.count; i++) {
        struct mu_pairs *pins = &plan->apps.v[i].after->secret_versions;
        if (plug_same_text(mu_pairs_get(pins, change->name), PLUG_PIN_NEXT)) {
            mu_pairs_set(pins, change->name, PLUG_PIN_NEWEST);
        }
    }
}

/* ---- the book ---- */

static void record_spans_in(struct prj *p,
                            struct prj_project *j,
                            const struct prj_span *place,
                            const struct prj_spans *spans)
{
    struct prj_spans *old = &j->book.spans, all = {0};
    for (size_t i = 0; i < old->count; i++) {
        const struct prj_span *span = &old->v[i];
        if (old->count - i + spans->count <= BOOK_SPANS_MAX &&
            (strcmp(span->secret, place->secret) != 0 ||
             (strcmp(span->version, place->version) != 0 &&
              prj_secret_has_version(&p->from, span->secret, span->version)))) {
            prj_spans_add(&all, span);
        }
    }
    for (size_t i = 0; i < spans->count && i < BOOK_SPANS_MAX; i++) {
        struct prj_span span = spans->v[i];
        span.secret = place->secret;
        span.version = place->version;
        if (variable_named_by(j->id, span.variable, PLUG_SECRET_VARIABLE) != NULL) {
            prj_spans_add(&all, &span);
        }
    }
    bool has_any = old->count + all.count > 0;
    prj_spans_release(old);
    *old = all;
    if (has_any) {
        prj_records_write(p, j, NULL);
    }
}

void prj_spans_record(struct prj *p,
                      const char *secret,
                      const char *version,
                      const struct prj_spans *spans)
{
    if (version == NULL || plug_project_secret_parse(secret).kind != PLUG_SECRET_PLAIN) {
        return;
    }
    mu_auto_free char *path = mu_xasprintf("/%s", secret), *own = mu_xstrdup(version);
    struct mu_strings around = {0};
    prj_projects_around(path, &around);
    for (size_t i = 0; i < around.count; i++) {
        struct prj_project *j = mu_omap_get(&p->projects, around.v[i]);
        if (j != NULL && prj_records_read(p, j) == 0) {
            record_spans_in(p, j, &(struct prj_span){.secret = path + 1, .version = own},
                            spans);
        }
    }
    mu_strings_release(&around);
}
