/* See verdict.h. */
#include "rights/verdict.h"

#include "apps/app_borrows.h"
#include "apps/app_secrets.h"
#include "apps/job_view.h"
#include "containers/partners.h"
#include "interfaces/approvals.h"
#include "kit/alloc.h"
#include "rights/settings.h"

enum { NOTED_SETTINGS_MAX = 20 };

enum finding { NOT_ASKED, FOUND_SAFE, FOUND_UNSAFE };

struct hearing {
    const struct plug_case *c;
    int status;
    enum finding partners; /* this takes a walk, so a definition asks only once */
};

void plug_note_refused(const struct plug_viewer *v,
                       const char *setting,
                       const char *reason)
{
    if (v->refused != NULL && v->refused->count < NOTED_SETTINGS_MAX &&
        mu_pairs_get(v->refused, setting) == NULL) {
        mu_pairs_add(v->refused, setting, reason);
    }
}

bool plug_has_only_own(const struct plug_viewer *v,
                       const struct mu_app *app,
                       struct mu_buf *why)
{
    struct mu_strings sources = {0};
    plug_app_secrets(app, PLUG_SECRETS_NAMED, &sources);
    for (size_t i = 0; why->len == 0 && i < sources.count; i++) {
        if (!plug_may(v, MU_ACTION_USE_SECRETS, sources.v[i])) {
            (void)mu_buf_printf(why, "has the secret '%.200s', which your --apps lack.",
                                sources.v[i]);
        }
    }
    mu_strings_release(&sources);
    for (size_t i = 0; why->len == 0 && i < app->borrows.count; i++) {
        const struct plug_borrow b = plug_borrow_at(app, i);
        if (!plug_may(v, MU_ACTION_CHANGE_APPS, b.lender)) {
            (void)mu_buf_printf(why, "uses a volume of '%s', which you may not change.",
                                b.lender);
        }
    }
    return why->len == 0;
}

/* ---- approvals ---- */

static const struct plug_approval_calls *approvals_of(const struct mu_host *host,
                                                      void **out_instance)
{
    return host != NULL && host->find_interface != NULL
               ? host->find_interface(host, PLUG_APPROVALS_INTERFACE, out_instance)
               : NULL;
}

/* Compose copies a service's settings into the jobs SERVICE-run-X and
 * SERVICE-pre-start-N. Return that service's id, or else the case's own. The caller frees
 * it. */
static char *service_of(const struct plug_case *c)
{
    for (const char *at = strrchr(c->id, '/'); c->is_job && at != NULL;
         at = strchr(at + 1, '-')) {
        if (strncmp(at, "-run-", 5) == 0 || strncmp(at, "-pre-start-", 11) == 0) {
            return plug_copy(c->id, (size_t)(at - c->id));
        }
    }
    return plug_strdup(c->id);
}

static int approval_status(const struct plug_case *c, const char *setting)
{
    void *instance = NULL;
    const struct plug_approval_calls *calls = approvals_of(c->v->host, &instance);
    mu_auto_free char *service = service_of(c);
    const char *const ids[] = {c->id, c->like, service};
    for (size_t i = 0; calls != NULL && i < PLUG_COUNT_OF(ids); i++) {
        /* An approval is for the service's own deployers, and not for a group that only
         * lends it a volume or a secret. */
        if (ids[i] == NULL || !plug_may(c->v, MU_ACTION_CHANGE_APPS, ids[i])) {
            continue;
        }
        enum plug_approval found = calls->find(instance, ids[i], setting);
        if (found != PLUG_NOT_APPROVED) {
            return found == PLUG_APPROVED ? 0 : 503;
        }
    }
    return 403;
}

/* ---- harms that depend on the cluster ---- */

static void skip_row(void *arg, const void *row)
{
    (void)arg;
    (void)row;
}

/* Muster's agents follow no link out of a volume. A scheduler without a master of its own
 * cannot list agents, and they may be those of Mesos. */
static bool are_parts_safe(const struct hearing *h)
{
    const struct mu_core *core = h->c->v->core;
    return core->query(core, MU_Q_AGENTS, NULL, skip_row, NULL) >= 0;
}

static void hear_harm(void *arg, const struct plug_harm *harm);

/* Does the harm only lead to other containers of this app's group? */
static bool leads_to_partners(const char *app_id, const struct plug_harm *harm)
{
    mu_auto_free char *name = plug_own_volume_name(app_id, "");
    mu_auto_free char *start = plug_setting_format("volumes", name);
    return harm->kind == PLUG_HARM_PARTNER ||
           (harm->kind == PLUG_HARM_SETTING &&
            strncmp(harm->setting, start, strlen(start)) == 0);
}

struct partner_search {
    const char *app_id;
    bool is_partner;
};

static void note_partner(void *arg, const struct plug_harm *harm)
{
    struct partner_search *s = arg;
    s->is_partner |= leads_to_partners(s->app_id, harm);
}

static void hear_partner(struct hearing *h, const struct mu_app *other, bool is_job)
{
    struct partner_search s = {.app_id = other->id};
    if (strcmp(plug_sibling_id(other->id, "").s, plug_sibling_id(h->c->id, "").s) == 0) {
        plug_harms_find(other, &(struct plug_harm_reader){note_partner, &s});
    }
    if (!s.is_partner) {
        return;
    }
    MU_AUTO_BUF(why, 2048);
    const struct plug_case c = {.v = h->c->v, .id = other->id, .is_job = is_job};
    struct hearing inner = {.c = &c, .partners = FOUND_SAFE};
    plug_harms_find(other, &(struct plug_harm_reader){hear_harm, &inner});
    if (inner.status != 0 || !plug_may(c.v, MU_ACTION_CHANGE_APPS, other->id) ||
        !plug_has_only_own(c.v, other, &why)) {
        h->partners = FOUND_UNSAFE;
    }
}

static void on_heard_app(void *arg, const void *row)
{
    hear_partner(arg, ((const struct mu_app_row *)row)->app, false);
}

static void on_heard_job(void *arg, const void *row)
{
    hear_partner(arg, ((const struct plug_job_row *)row)->task, true);
}

/* Containers that share processes, memory or a volume control each other. Both sides have
 * such a parameter, so it is enough that the person controls all of the group that have
 * one. */
static bool are_partners_safe(struct hearing *h)
{
    const struct mu_core *core = h->c->v->core;
    if (h->partners == NOT_ASKED) {
        h->partners = FOUND_SAFE;
        int jobs = core->query(core, PLUG_Q_JOB, NULL, on_heard_job, h);
        if (core->query(core, MU_Q_APPS, NULL, on_heard_app, h) < 0 ||
            (jobs < 0 && jobs != MU_E_UNSUPPORTED)) {
            h->partners = FOUND_UNSAFE;
        }
    }
    return h->partners == FOUND_SAFE;
}

/* ---- the verdict ---- */

static bool is_approvable(const struct plug_harm *harm)
{
    return (harm->kind == PLUG_HARM_SETTING || harm->kind == PLUG_HARM_PARTNER) &&
           plug_setting_gives(harm->setting) != NULL;
}

/* What an administrator can do, with a blank before it. The caller frees it. */
static char *remedy_of(const struct hearing *h, const struct plug_harm *harm)
{
    void *instance = NULL;
    if (!is_approvable(harm) || approvals_of(h->c->v->host, &instance) == NULL) {
        return plug_strdup("");
    }
    mu_auto_free char *service = service_of(h->c);
    mu_auto_free char *command = plug_setting_command(service, harm->setting);
    return plug_format(" An administrator can approve it: %s", command);
}

static void explain_harm(const struct hearing *h, const struct plug_harm *harm)
{
    const struct plug_case *c = h->c;
    mu_auto_free char *remedy = remedy_of(h, harm);
    /* A text that is cut could end inside a character. */
    mu_auto_free char *member = harm->name != NULL && strlen(harm->name) <= 200
                                    ? plug_format("%s '%s'", harm->member, harm->name)
                                    : plug_strdup(harm->member);
    if (c->why != NULL && c->why->len == 0) {
        (void)mu_buf_printf(c->why, "has %s. %s%s", member, harm->advice, remedy);
    }
    if (c->lead == NULL) {
        return;
    }
    /* The advice for a network is in the words of an app. */
    const char *key = harm->setting != NULL ? harm->setting : "x-muster";
    const char *advice = c->is_stored ? "Ask one to apply the file without it."
                         : strncmp(key, "network", 7) == 0
                             ? "Leave it out, and publish 'ports'."
                             : harm->advice;
    mu_auto_free char *reason =
        harm->setting != NULL ? plug_format("%s %s%s", c->lead, advice, remedy)
                              : plug_format("%s It has %s. %s", c->lead, member, advice);
    plug_note_refused(c->v, key, reason);
}

static void hear_harm(void *arg, const struct plug_harm *harm)
{
    struct hearing *h = arg;
    if ((harm->kind == PLUG_HARM_PART && are_parts_safe(h)) ||
        (leads_to_partners(h->c->id, harm) && are_partners_safe(h))) {
        return;
    }
    int status = is_approvable(harm) ? approval_status(h->c, harm->setting) : 403;
    if (status == 403) {
        explain_harm(h, harm);
    } else if (status == 503 && h->c->why != NULL && h->c->why->len == 0) {
        (void)mu_buf_puts(
            h->c->why,
            "needs an approval, and the leader has not loaded those. Try again.");
    }
    h->status = h->status != 0 ? h->status : status;
}

int plug_verdict(const struct plug_case *c, const struct mu_app *app)
{
    struct hearing h = {.c = c};
    plug_harms_find(app, &(struct plug_harm_reader){hear_harm, &h});
    return h.status;
}

int plug_verdict_like(const struct plug_case *c,
                      const struct mu_app *task,
                      const struct mu_app *like)
{
    struct hearing h = {.c = c};
    plug_harms_find_like(task, like, &(struct plug_harm_reader){hear_harm, &h});
    return h.status;
}

int plug_verdict_of_run(const struct plug_case *c, const struct mu_task_info *t)
{
    struct hearing h = {.c = c};
    plug_harms_find_in_run(t, &(struct plug_harm_reader){hear_harm, &h});
    return h.status;
}

int plug_verdict_of_harm(const struct plug_case *c, const struct plug_harm *harm)
{
    struct hearing h = {.c = c};
    hear_harm(&h, harm);
    return h.status;
}
