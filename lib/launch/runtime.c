/* See runtime.h. */
#include "launch/runtime.h"

#include <stdio.h>
#include <string.h>

#include "apps/app_borrows.h"
#include "apps/app_engine.h"
#include "containers/abilities.h"
#include "containers/partners.h"
#include "domain/reservation.h"
#include "views/runtimes.h"

/* ---- what the definition needs ---- */

/* Return the bits MU_LACKS_... that keep an agent from starting the app. */
static uint32_t fatal_lacks(const struct mu_app *app)
{
    if (app->pod == NULL) {
        return plug_app_is_docker(app) ? MU_LACKS_DOCKER
               : app->image != NULL    ? MU_LACKS_IMAGES
                                       : MU_LACKS_COMMANDS;
    }
    uint32_t lacks = 0;
    for (size_t i = 0; i < app->pod->container_count; i++) {
        lacks |=
            app->pod->containers[i].image != NULL ? MU_LACKS_IMAGES : MU_LACKS_COMMANDS;
    }
    return lacks;
}

static bool has_command_check(const struct mu_checks *checks)
{
    bool has = false;
    for (size_t i = 0; i < checks->count; i++) {
        has = has || checks->v[i].protocol == MU_CHECK_COMMAND;
    }
    return has;
}

static bool needs_exec(const struct mu_app *app)
{
    bool needs = has_command_check(&app->checks);
    for (size_t i = 0; app->pod != NULL && i < app->pod->container_count; i++) {
        needs = needs || has_command_check(&app->pod->containers[i].checks);
    }
    return needs;
}

/* The abilities that the app needs and the host's containerizer lacks, except `judged`.
 */
static uint32_t
find_missing_abilities(const struct mu_app *app, uint32_t runtimes, uint32_t judged)
{
    bool is_docker = plug_app_is_docker(app);
    uint32_t no_exec =
        is_docker ? MU_RUNTIME_DOCKER_LACKS_EXEC : MU_RUNTIME_OTHER_LACKS_EXEC;
    uint32_t no_network =
        is_docker ? MU_RUNTIME_DOCKER_LACKS_NETWORK : MU_RUNTIME_OTHER_LACKS_NETWORK;
    if ((runtimes & no_exec) != 0 && needs_exec(app)) {
        return MU_CONTAINERIZER_EXEC;
    }
    if ((runtimes & no_network) != 0 && app->is_private) {
        return MU_CONTAINERIZER_PRIVATE_NETWORK;
    }
    uint32_t lacks = plug_docker_lacks(runtimes) & PLUG_PLACING_ABILITIES & ~judged;
    return is_docker && lacks != 0 ? lacks & plug_app_needs(app, NULL) : 0;
}

/* ---- the hosts with an engine ---- */

static bool has_disk(const struct mu_resources *all, uint32_t type)
{
    bool has = type == MU_DISK_ROOT;
    for (size_t i = 0; !has && i < all->count; i++) {
        struct resource_details d = {0};
        has = resource_details_parse(all->v[i].role, &d, NULL) == 0 &&
              d.source == (type == MU_DISK_PATH ? DISK_PATH : DISK_MOUNT);
        resource_details_release(&d);
    }
    return has;
}

static bool can_have_volumes(const struct mu_app *app,
                             const struct plug_engine_host_row *h)
{
    bool can = app->externals.count == 0 || (h->abilities & MU_CAN_ATTACH) != 0;
    for (size_t i = 0; can && i < app->disk_count; i++) {
        can = has_disk(h->resources, app->disks[i].disk);
    }
    return can;
}

static bool meets_constraints(const struct match_request *in,
                              const struct plug_engine_host_row *h,
                              size_t placed_count)
{
    const struct constraint_place place = {h->hostname, h->attributes};
    for (size_t i = 0; i < in->app->constraint_count; i++) {
        if (!constraint_allows(&in->app->constraints[i], in->app->instances, &place,
                               in->placed, placed_count)) {
            return false;
        }
    }
    return true;
}

static bool could_take(const struct match_request *in,
                       const struct plug_engine_host_row *h)
{
    return can_have_volumes(in->app, h) && meets_constraints(in, h, 0) &&
           find_missing_abilities(in->app, h->runtimes, 0) == 0;
}

void runtime_note_engine(void *engines, const void *row)
{
    struct runtime_engines *e = engines;
    const struct plug_engine_host_row *h = row;
    const struct match_request in = {.app = e->app};
    if (!could_take(&in, h)) {
        return;
    }
    if (e->hostname != NULL && strcmp(e->hostname, h->hostname) == 0) {
        e->has_named_host = true;
    } else {
        e->has_other_host = true;
    }
}

struct engine_search {
    const struct match_request *in;
    bool is_found;
    size_t placed; /* how many of the app's instances the suitable hosts have */
    /* The host that was found, or else the last suitable one. */
    char host[64];
    bool is_connected, is_certain;
};

static void on_engine_host(void *arg, const void *row)
{
    struct engine_search *s = arg;
    const struct plug_engine_host_row *h = row;
    const struct match_request *in = s->in;
    if (s->is_found || !could_take(in, h)) {
        return;
    }
    (void)snprintf(s->host, sizeof(s->host), "%s", h->hostname);
    s->is_connected = h->is_connected;
    s->is_certain = h->runtimes != 0 || (h->abilities & MU_LACKS_DOCKER) == 0;
    for (size_t i = 0; i < in->placed_count; i++) {
        s->placed += strcmp(in->placed[i].host, h->hostname) == 0;
    }
    /* Hosts that hold as many instances as the app wants also have a place for the
     * replacement of one, as soon as that one has stopped. */
    s->is_found =
        meets_constraints(in, h, in->placed_count) || s->placed >= in->app->instances;
}

/* Volumes or a partner have chosen the host already. */
static bool is_tied(const struct match_request *in)
{
    return in->is_tied || in->app->borrows.count > 0 ||
           plug_partner_name(&in->app->parameters) != NULL;
}

static bool yields(const struct match_request *in, struct match_result *out)
{
    bool is_fallback = plug_is_fallback(in->runtimes);
    if (is_tied(in) || !(is_fallback || plug_has_unconfirmed_image(in->app))) {
        return false;
    }
    struct engine_search s = {.in = in};
    int rc = in->query_master != NULL
                 ? in->query_master(in->query_arg, PLUG_Q_ENGINE_HOSTS, NULL,
                                    on_engine_host, &s)
                 : MU_E_UNSUPPORTED;
    if (!s.is_found && (rc >= 0 || !is_fallback)) {
        return false;
    }
    if (!is_fallback) {
        (void)snprintf(out->text, sizeof(out->text),
                       "the image '%.100s' may exist only in a Docker engine, and %.60s "
                       "has none; push it to a registry",
                       in->app->image, in->place.host);
        return true;
    }
    (void)snprintf(out->text, sizeof(out->text),
                   "%.60s leaves the task to %s%s, which %s Docker; "
                   "--containerizers=native makes the first an equal",
                   in->place.host, s.is_found ? s.host : "another host",
                   s.is_found && !s.is_connected ? " (away)" : "",
                   s.is_found && s.is_certain ? "has" : "may have");
    return true;
}

/* ---- the rule ---- */

static bool native_bars(const struct match_request *in, struct match_result *out)
{
    MU_AUTO_BUF(setting, 4096);
    out->needs_engine = plug_app_needs_engine(in->app, &setting);
    if (out->needs_engine) {
        (void)snprintf(out->text, sizeof(out->text),
                       "%.200s needs Docker, and %.60s is a native host",
                       mu_buf_str(&setting), in->place.host);
        return true;
    }
    out->yields = yields(in, out);
    return out->yields;
}

static void
describe_lack(const struct match_request *in, uint32_t lacks, struct match_result *out)
{
    const char *kind = "Docker", *why;
    if ((lacks & MU_LACKS_IMAGES) != 0) {
        kind = "native images";
        why = "needs the containerizer 'native', and root";
    } else if ((lacks & MU_LACKS_COMMANDS) != 0) {
        kind = "commands without an image";
        why = "has no containerizer 'native'";
    } else if (in->runtimes == 0) {
        why = "has no containerizer 'docker', or its Docker engine does not respond";
    } else if (plug_has_engine(in->runtimes)) {
        why = "uses Docker, but its Docker engine does not respond";
    } else {
        why = "has no containerizer 'docker', and cannot run such tasks natively (its "
              "log says why)";
    }
    (void)snprintf(out->text, sizeof(out->text), "%s: the agent on %.60s %s", kind,
                   in->place.host, why);
}

bool runtime_bars(const struct match_request *in, struct match_result *out)
{
    uint32_t lacks = in->abilities & fatal_lacks(in->app);
    bool is_native = lacks == MU_LACKS_DOCKER && (in->runtimes & MU_RUNTIME_NATIVE) != 0;
    if (lacks != 0 && !is_native) {
        describe_lack(in, lacks, out);
        return true;
    }
    /* native_bars() has more to say about the settings of an engine. */
    uint32_t missing =
        find_missing_abilities(in->app, in->runtimes, is_native ? PLUG_OF_ENGINE : 0);
    if (missing != 0) {
        const struct plug_ability_words words = plug_ability_words(missing);
        (void)snprintf(out->text, sizeof(out->text),
                       "%s: the containerizer on %.60s lacks the ability '%s'",
                       words.purpose, in->place.host, words.name);
        return true;
    }
    return is_native && native_bars(in, out);
}

/* ---- definitions that no host can run ---- */

/* A leader whose state store is in memory, or was restored, learns of some hosts only
 * when they return. They return at about the same time as the native ones. */
enum { RETURNS_MS = 30 * 1000 };

struct native_search {
    const struct runtime_cluster *c;
    /* Not NULL: search instead for hosts that lack an ability which this app needs. */
    const struct mu_app *needy;
    uint32_t missing;
    char host[128];      /* a native host that was found; "": none */
    bool is_settled;     /* a native host has not just returned */
    bool has_other_home; /* on a host that is not known to be native */
};

static void note_native_agent(void *arg, const void *row)
{
    struct native_search *x = arg;
    const struct mu_agent_row *a = row;
    bool is_native = (a->runtimes & MU_RUNTIME_NATIVE) != 0;
    if (x->needy != NULL) {
        x->missing = find_missing_abilities(x->needy, a->runtimes,
                                            is_native ? PLUG_OF_ENGINE : 0) &
                     PLUG_PLACING_ABILITIES;
    }
    if (x->needy != NULL ? x->missing != 0 : is_native) {
        (void)snprintf(x->host, sizeof(x->host), "%s", a->hostname);
        x->is_settled = x->is_settled || x->c->wall_ms - a->reregistered_ms >= RETURNS_MS;
    }
}

static void note_home(void *arg, const void *row)
{
    struct native_search *x = arg;
    const struct mu_home_row *h = row;
    x->host[0] = '\0';
    /* An unreachable agent has no row, and its runtime is not known. */
    (void)x->c->query(x->c->arg, MU_Q_AGENTS, h->agent_id, note_native_agent, x);
    x->has_other_home = x->has_other_home || x->host[0] == '\0';
}

/* Are all volumes of this app on native hosts? Then x->host is one of them. */
static bool has_native_volumes(struct native_search *x, const char *app_id)
{
    *x = (struct native_search){.c = x->c, .needy = x->needy};
    return x->c->query(x->c->arg, MU_Q_HOMES, app_id, note_home, x) > 0 &&
           !x->has_other_home;
}

static bool
needs_native_volumes(struct native_search *x, const struct mu_app *app, const char *like)
{
    for (size_t i = 0; i < app->borrows.count; i++) {
        const struct plug_borrow borrow = plug_borrow_at(app, i);
        if (has_native_volumes(x, borrow.lender)) {
            return true;
        }
    }
    return (app->disk_count > 0 && has_native_volumes(x, app->id)) ||
           (like != NULL && has_native_volumes(x, like));
}

static bool has_only_native_hosts(const struct runtime_cluster *c,
                                  const struct mu_app *app)
{
    struct runtime_engines engines = {.app = app};
    struct native_search x = {.c = c};
    return c->query(c->arg, PLUG_Q_ENGINE_HOSTS, NULL, runtime_note_engine, &engines) >=
               0 &&
           !engines.has_other_host &&
           c->query(c->arg, MU_Q_AGENTS, NULL, note_native_agent, &x) >= 0 &&
           x.is_settled;
}

/* The instance would stop, and could start nowhere else. */
static bool has_volumes_on_lacking_host(const struct runtime_cluster *c,
                                        const struct mu_app *app,
                                        const char *like,
                                        struct mu_buf *out_why)
{
    struct native_search x = {.c = c, .needy = app};
    bool has = needs_native_volumes(&x, app, like);
    if (has && out_why != NULL) {
        const struct plug_ability_words words = plug_ability_words(x.missing);
        (void)mu_buf_printf(
            out_why,
            "its volume is on %s, whose containerizer lacks the ability '%s' "
            "for %s. Remove the setting, or first move the volume.",
            x.host, words.name, words.purpose);
    }
    return has;
}

bool runtime_has_no_host(const struct runtime_cluster *c,
                         const struct mu_app *app,
                         const char *like,
                         struct mu_buf *out_why)
{
    MU_AUTO_BUF(setting, 4096);
    if (!plug_app_is_docker(app)) {
        return false;
    }
    if (has_volumes_on_lacking_host(c, app, like, out_why)) {
        return true;
    }
    if (!plug_app_needs_engine(app, &setting)) {
        return false;
    }
    struct native_search x = {.c = c};
    bool is_on_native_host = needs_native_volumes(&x, app, like);
    if (!is_on_native_host && !has_only_native_hosts(c, app)) {
        return false;
    }
    if (out_why != NULL) {
        (void)mu_buf_printf(
            out_why,
            "%s needs Docker, and %s%s. Remove the setting, or first run 'muster node "
            "switch %s docker'.",
            mu_buf_str(&setting),
            is_on_native_host ? "its volume is on the native host "
                              : "no host that it may use has Docker",
            is_on_native_host ? x.host : "", is_on_native_host ? x.host : "HOST");
    }
    return true;
}

void runtime_put_key(const struct mu_app *app, struct mu_buf *out)
{
    (void)mu_buf_printf(out, " %x%s", (unsigned)fatal_lacks(app),
                        needs_exec(app) ? " exec" : "");
    if (plug_app_is_docker(app)) {
        (void)mu_buf_puts(out, " (");
        uint32_t needs = plug_app_needs(app, out);
        (void)mu_buf_printf(out, ") %x %s", (unsigned)needs,
                            plug_has_unconfirmed_image(app) ? app->image : "");
    }
}
