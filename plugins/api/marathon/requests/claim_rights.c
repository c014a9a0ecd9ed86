/* See claim_rights.h. */
#include "requests/claim_rights.h"

#include "apps/app_ports.h"
#include "kit/alloc.h"
#include "kit/list.h"
#include "requests/name_rights.h"
#include "requests/task_users.h"
#include "rights/verdict.h"
#include "rights/walls.h"
#include "services/traffic/labels.h"

struct claim_check {
    const struct plug_viewer *v;
    struct mu_buf *out;
    int status;
    /* The scheduler's flags. It chooses service ports from port_min to port_max - 1. */
    char *framework_name;
    uint64_t port_min, port_max;
    bool may_have_chosen_ports; /* false until it has been checked */
    /* The definition that is being checked, and the stored one's claims, sorted. */
    struct mu_app *app;
    struct mu_strings had;
};

/* Return false if the person may claim everything. */
static bool
claim_check_begin(struct claim_check *c, const struct plug_viewer *v, struct mu_buf *out)
{
    bool may_have_ports = plug_may(v, MU_ACTION_CLAIM_PORTS, NULL);
    if (may_have_ports && plug_may(v, MU_ACTION_CLAIM_HOSTS, NULL) &&
        plug_may(v, MU_ACTION_CHANGE_APPS, NULL) && !plug_is_walled(v)) {
        return false;
    }
    const char *name = mu_core_flag(v->core, "framework_name").text;
    int64_t port_min = mu_core_flag(v->core, "local_port_min").number;
    int64_t port_max = mu_core_flag(v->core, "local_port_max").number;
    *c = (struct claim_check){.v = v,
                              .out = out,
                              .framework_name =
                                  plug_strdup(name != NULL ? name : "marathon"),
                              .port_min = port_min > 0 ? (uint64_t)port_min : 10000,
                              .port_max = port_max > 0 ? (uint64_t)port_max : 20000,
                              .may_have_chosen_ports = may_have_ports};
    return true;
}

static char *claim_key(const struct plug_claim *claim)
{
    return plug_format("%d %s %s", claim->is_port,
                       claim->object != NULL ? claim->object : "", claim->detail);
}

static void on_stored_claim(void *arg, const struct plug_claim *claim)
{
    char *key = claim_key(claim);
    mu_strings_add(arg, key);
    free(key);
}

static bool has_service_port(const struct mu_app *app, uint16_t port)
{
    bool has = false;
    for (size_t i = 0; !has && i < plug_port_count(app); i++) {
        has = plug_port_at(app, i).service_port == port;
    }
    return has;
}

/* Most files leave the service ports to the scheduler, and applying such a file again
 * claims nothing new. So follow the scheduler's rule (apps/service_ports.c): it first
 * hands out the stored ports of its range that the new definition does not name. */
static void reuse_service_ports(const struct claim_check *c, const struct mu_app *stored)
{
    struct mu_app *app = c->app;
    size_t next = 0;
    for (size_t i = 0; app->pod == NULL && i < plug_port_count(app); i++) {
        uint16_t *slot = app->network_mode == MU_APP_NET_HOST
                             ? &app->ports[i].port
                             : &app->mappings[i].service_port;
        for (; *slot == 0 && next < plug_port_count(stored); next++) {
            uint16_t port = plug_port_at(stored, next).service_port;
            if (port >= c->port_min && port < c->port_max &&
                !has_service_port(app, port)) {
                *slot = port;
            }
        }
    }
}

static void on_stored_definition(void *arg, const void *row)
{
    struct claim_check *c = arg;
    const struct mu_app *stored = ((const struct mu_app_row *)row)->app;
    plug_claims_read(stored, c->framework_name, on_stored_claim, &c->had);
    if (c->had.count > 0) {
        qsort(c->had.v, c->had.count, sizeof(*c->had.v), plug_compare_texts);
    }
    reuse_service_ports(c, stored);
}

static bool may_have_chosen_ports(struct claim_check *c)
{
    for (uint64_t port = c->port_min; !c->may_have_chosen_ports && port < c->port_max;
         port++) {
        char text[24];
        (void)snprintf(text, sizeof(text), "%u", (unsigned)port);
        if (!plug_may(c->v, MU_ACTION_CLAIM_PORTS, text)) {
            return false;
        }
    }
    c->may_have_chosen_ports = true;
    return true;
}

/* `alias` is NULL for the name that the id gives. */
static void check_name(struct claim_check *c, const char *alias, const char *member)
{
    mu_auto_free char *id =
        c->status == 0 ? mrt_name_obstacle(c->v, c->app->id, alias) : NULL;
    if (id != NULL) {
        c->status = 403;
        (void)mu_buf_printf(
            c->out,
            "You may not claim the name%s%s, which '%s' of the %s '%s' "
            "asks for. It belongs to "
            "those who may change '%s'. Choose another, or ask an "
            "administrator for %s.",
            alias != NULL ? " " : "", alias != NULL ? alias : "",
            strlen(member) <= 200 ? member : "labels",
            c->app->pod != NULL ? "pod" : "app", c->app->id, id,
            plug_remedy(c->v, "a rule for 'change_apps' in --acls", "more --apps"));
    }
}

static void
note_refused_claim(struct claim_check *c, const struct plug_claim *claim, bool is_chosen)
{
    if (claim->is_port && claim->object != NULL && !is_chosen) {
        mu_auto_free char *setting = plug_format("ports=%s", claim->object);
        plug_note_refused(c->v, setting,
                          "All groups share the public ports. An administrator can add "
                          "this one to your --ports.");
    } else {
        bool is_label = strcasestr(claim->member, "traefik.") != NULL;
        plug_note_refused(c->v, is_label ? "labels" : "x-muster", mu_buf_str(c->out));
    }
}

static void on_new_claim(void *arg, const struct plug_claim *claim)
{
    struct claim_check *c = arg;
    char *key = claim_key(claim);
    bool is_kept =
        c->had.count > 0 && bsearch(&key, c->had.v, c->had.count, sizeof(*c->had.v),
                                    plug_compare_texts) != NULL;
    free(key);
    if (!is_kept && claim->alias != NULL) {
        check_name(c, claim->alias, claim->member);
        /* A role has the names of its groups without --hosts. Compose needs them. */
        is_kept = plug_is_walled(c->v);
    }
    bool is_chosen =
        claim->is_port && claim->object != NULL && strcmp(claim->object, "0") == 0;
    if (c->status != 0 || is_kept ||
        (is_chosen
             ? may_have_chosen_ports(c)
             : plug_may(c->v,
                        claim->is_port ? MU_ACTION_CLAIM_PORTS : MU_ACTION_CLAIM_HOSTS,
                        claim->object))) {
        return;
    }
    c->status = 403;
    (void)mu_buf_puts(c->out, "You may not claim ");
    if (is_chosen) {
        (void)mu_buf_printf(c->out, "every service port from %u to %u",
                            (unsigned)c->port_min, (unsigned)c->port_max - 1);
    } else if (claim->object == NULL) {
        (void)mu_buf_puts(c->out, claim->is_port ? "every public port" : "every host");
    } else {
        (void)mu_buf_printf(c->out, "the %s %s", claim->is_port ? "public port" : "host",
                            claim->object);
    }
    (void)mu_buf_printf(
        c->out,
        ", which '%s' of the %s '%s' asks for. %sAn administrator can allow it with %s.",
        strlen(claim->member) <= 200 ? claim->member : "labels",
        c->app->pod != NULL ? "pod" : "app", c->app->id,
        is_chosen ? "Name a service port that you may claim. "
        : claim->object == NULL && !claim->is_port
            ? "A rule with Host() in each alternative needs only those hosts. "
            : "",
        claim->is_port
            ? plug_remedy(c->v, "a rule for 'claim_ports' in --acls", "your --ports")
            : plug_remedy(c->v, "a rule for 'claim_hosts' in --acls", "your --hosts"));
    if (plug_is_walled(c->v)) {
        note_refused_claim(c, claim, is_chosen);
    }
}

static void check_definition(struct claim_check *c, const struct mu_app *app)
{
    c->app = mu_app_clone(app);
    if (c->v->core->query(c->v->core, app->pod != NULL ? MU_Q_PODS : MU_Q_APPS, app->id,
                          on_stored_definition, c) <= 0) {
        check_name(c, NULL, "id");
    }
    plug_claims_read(c->app, c->framework_name, on_new_claim, c);
    mu_strings_release(&c->had);
    mu_app_unref(c->app);
}

int mrt_claims_refusal(const struct plug_viewer *v,
                       const struct mu_app *const *apps,
                       size_t count,
                       struct mu_buf *out)
{
    struct claim_check c;
    if (count == 0 || !claim_check_begin(&c, v, out)) {
        return 0;
    }
    for (size_t i = 0; i < count && c.status == 0; i++) {
        check_definition(&c, apps[i]);
    }
    free(c.framework_name);
    return c.status;
}

/* ---- undoing a deployment ---- */

struct undo_search {
    const char *id;
    int64_t version_ms; /* of the deployment */
    struct mu_strings app_ids;
    struct mu_app *before;
};

static void on_undone(void *arg, const void *row)
{
    struct undo_search *s = arg;
    const struct mu_deployment_row *d = row;
    for (size_t i = 0; i < d->affected_count && strcmp(d->id, s->id) == 0; i++) {
        s->version_ms = d->version_ms;
        mu_strings_add(&s->app_ids, d->affected[i]);
    }
}

static void on_earlier_version(void *arg, const void *row)
{
    struct undo_search *s = arg;
    const struct mu_app *app = ((const struct mu_app_row *)row)->app;
    if (app->version_ms < s->version_ms &&
        (s->before == NULL || app->version_ms > s->before->version_ms)) {
        mu_app_unref(s->before);
        s->before = mu_app_ref(app);
    }
}

int mrt_undo_claims_refusal(const struct plug_viewer *v,
                            const char *deployment_id,
                            struct mu_buf *out)
{
    struct claim_check c;
    struct undo_search s = {.id = deployment_id};
    if (!claim_check_begin(&c, v, out)) {
        return 0;
    }
    (void)v->core->query(v->core, MU_Q_DEPLOYMENTS, NULL, on_undone, &s);
    for (size_t i = 0; i < s.app_ids.count && c.status == 0; i++) {
        /* A deleted app has no versions. It comes back as it was, without a check. */
        (void)v->core->query(v->core, MU_Q_APP_VERSIONS, s.app_ids.v[i],
                             on_earlier_version, &s);
        (void)v->core->query(v->core, MU_Q_POD_VERSIONS, s.app_ids.v[i],
                             on_earlier_version, &s);
        if (s.before != NULL) {
            c.status = mrt_wall_refusal(v, s.before, out);
            check_definition(&c, s.before);
        }
        mu_app_unref(s.before);
        s.before = NULL;
    }
    mu_strings_release(&s.app_ids);
    free(c.framework_name);
    return c.status;
}
