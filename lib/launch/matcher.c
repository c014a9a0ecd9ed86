/* See matcher.h. Marathon's summary of the queue lists every reason for which it refuses
 * an offer. So this file has all of Marathon's reasons, although two never occur here:
 * maintenance windows and scarce resources. */
#include "launch/matcher.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include <muster/time.h>

#include "apps/app_executor.h"
#include "apps/app_secrets.h"
#include "base/check.h"
#include "base/decimal.h"
#include "containers/images/pins.h"
#include "containers/partners.h"
#include "domain/linux_info.h"
#include "domain/message.h"
#include "launch/constraints.h"
#include "launch/ports.h"
#include "launch/runtime.h"

static const char *const reason_names[MATCH_REASON_COUNT] = {
    [MATCH_ROLE] = "UnfulfilledRole",
    [MATCH_CONSTRAINT] = "UnfulfilledConstraint",
    [MATCH_RESERVATION] = "NoCorrespondingReservationFound",
    [MATCH_MAINTENANCE] = "AgentMaintenance",
    [MATCH_CPUS] = "InsufficientCpus",
    [MATCH_MEMORY] = "InsufficientMemory",
    [MATCH_DISK] = "InsufficientDisk",
    [MATCH_GPUS] = "InsufficientGpus",
    [MATCH_PORTS] = "InsufficientPorts",
    [MATCH_SCARCE] = "DeclinedScarceResources",
};

const char *match_reason_name(enum match_reason r)
{
    MU_PRE(r < MATCH_REASON_COUNT);
    return reason_names[r];
}

static void roles_of(const struct match_request *in, struct mu_strings *out)
{
    /* An app with persistent volumes reserves its resources, and only unreserved
     * resources can be reserved. */
    if (in->app->disk_count > 0) {
        mu_strings_add(out, "*");
        return;
    }
    if (in->app->has_accepted_roles) {
        mu_strings_copy(out, &in->app->accepted_roles);
        return;
    }
    /* Marathon's default: an app without acceptedResourceRoles uses the resources of its
     * own role, and unreserved ones. */
    const char *role = in->app->role != NULL ? in->app->role : in->role;
    if (strcmp(role, "*") != 0) {
        mu_strings_add(out, role);
    }
    mu_strings_add(out, "*");
}

/* Return true if some of the offer belongs to an accepted role. */
static bool has_role(const struct mu_resources *free, const struct mu_strings *roles)
{
    for (size_t i = 0; i < free->count; i++) {
        if (roles_accept(roles, free->v[i].role)) {
            return true;
        }
    }
    return false;
}

static int64_t available(const struct mu_resources *free,
                         const struct mu_strings *roles,
                         const char *name)
{
    int64_t sum = 0;
    for (size_t i = 0; i < free->count; i++) {
        const struct mu_resource *r = &free->v[i];
        if (r->type == MU_VALUE_SCALAR && strcmp(r->name, name) == 0 &&
            roles_accept(roles, r->role) &&
            __builtin_add_overflow(sum, r->scalar_milli, &sum)) {
            /* The sum does not fit into 64 bits, so it is certainly enough. */
            return INT64_MAX;
        }
    }
    return sum;
}

/* Take reserved resources first, because other frameworks can use the unreserved ones. */
static void take_scalar(const struct match_request *in,
                        const struct mu_strings *roles,
                        const char *name,
                        int64_t wanted,
                        struct mu_resources *out)
{
    for (int unreserved = 0; unreserved <= 1; unreserved++) {
        for (size_t i = 0; i < in->free->count && wanted > 0; i++) {
            const struct mu_resource *r = &in->free->v[i];
            if (r->type != MU_VALUE_SCALAR || strcmp(r->name, name) != 0 ||
                !roles_accept(roles, r->role) ||
                (strcmp(r->role, "*") == 0) != (unreserved == 1)) {
                continue;
            }
            int64_t part = r->scalar_milli < wanted ? r->scalar_milli : wanted;
            /* The sum is at most the amount that the app wants, so it cannot overflow. */
            int rc = mu_resources_add_scalar(out, name, r->role, part, NULL);
            MU_ASSERT(rc == 0);
            wanted -= part;
        }
    }
}

static void refuse(struct match_result *out, enum match_reason reason, const char *text)
{
    out->reason = reason;
    (void)snprintf(out->text, sizeof(out->text), "%s", text);
}

struct scalar {
    enum match_reason reason;
    const char *name, *word;
    bool is_size; /* in MiB */
    int64_t wanted;
};

static void refuse_scalar(const struct scalar *x,
                          int64_t there,
                          const char *host,
                          struct match_result *out)
{
    char want[MU_SIZE_TEXT], have[MU_SIZE_TEXT], text[160];
    const char *unit = "";
    mu_size_format(x->wanted, want);
    mu_size_format(there, have);
    /* Sizes are rounded. If the two rounded sizes look equal, print the exact numbers. */
    if (!x->is_size || strcmp(want, have) == 0) {
        (void)mu_milli_format(x->wanted, false, want);
        (void)mu_milli_format(there, false, have);
        unit = x->is_size ? " MB" : "";
    }
    (void)snprintf(text, sizeof(text), "%s: an instance needs %s%s, but %s offers %s%s",
                   x->word, want, unit, host, have, unit);
    refuse(out, x->reason, text);
}

static bool match_scalars(const struct match_request *in,
                          const struct mu_strings *roles,
                          struct match_result *out)
{
    const struct scalar scalars[] = {
        {MATCH_CPUS, "cpus", "cpus", false,
         in->app->cpus_milli + in->app->executor_cpus_milli},
        {MATCH_MEMORY, "mem", "memory", true,
         in->app->mem_milli + in->app->executor_mem_milli},
        {MATCH_DISK, "disk", "disk", true,
         in->app->disk_milli + in->app->executor_disk_milli},
        {MATCH_GPUS, "gpus", "gpus", false, (int64_t)in->app->gpus * 1000},
    };
    for (size_t i = 0; i < sizeof(scalars) / sizeof(scalars[0]); i++) {
        int64_t there = available(in->free, roles, scalars[i].name);
        if (there < scalars[i].wanted) {
            refuse_scalar(&scalars[i], there, in->place.host, out);
            return false;
        }
        /* Collect what the instance takes. match_offer() drops it if a later check
         * fails. */
        take_scalar(in, roles, scalars[i].name, scalars[i].wanted, &out->resources);
    }
    return true;
}

static bool has_files(const struct mu_app *app)
{
    return app->secret_volumes.count > 0 || app->pull_secrets.count > 0;
}

/* Return the settings that an agent must be able to enforce. */
static const struct mu_pairs *enforced_linux_info(const struct mu_app *app)
{
    static const struct mu_pairs none;
    return app->container_type == MU_CONTAINER_DOCKER || linux_info_is_optional(app)
               ? &none
               : &app->parameters;
}

/* Return whether a secret of the app is not stored in the cluster. */
static bool needs_secrets_dir(const struct mu_app *app)
{
    if (app->secrets.count + app->files.count == 0) {
        return false;
    }
    struct mu_strings used = {0};
    size_t stored = 0;
    plug_app_secrets(app, PLUG_SECRETS_USED, &used);
    for (size_t i = 0; i < app->secret_versions.count; i++) {
        stored += plug_secrets_have(&used, app->secret_versions.v[i].key);
    }
    bool yes = stored < used.count;
    mu_strings_release(&used);
    return yes;
}

/* Only root can mount a file at an absolute path of a native container. */
static bool mounts_files(const struct mu_app *app)
{
    bool yes = false;
    for (size_t i = 0; i < app->files.count; i++) {
        yes = yes || app->files.v[i].path[0] == '/';
    }
    return yes && app->container_type != MU_CONTAINER_DOCKER;
}

static bool is_limited(const struct mu_limits *l)
{
    return l->cpus_milli != 0 || l->mem_milli != 0;
}

static bool has_limits(const struct mu_app *app)
{
    bool yes = is_limited(&app->limits);
    for (size_t i = 0; app->pod != NULL && i < app->pod->container_count; i++) {
        yes = yes || is_limited(&app->pod->containers[i].limits);
    }
    return yes;
}

/* All agents support networks for Docker containers. Only newer agents support networks
 * for native containers. */
static bool has_native_network(const struct mu_app *app)
{
    return app->network_mode != MU_APP_NET_HOST &&
           app->container_type != MU_CONTAINER_DOCKER;
}

/* An agent of Mesos would start the task without its secrets and volumes, and
 * would ignore the task's resource limits. So refuse the offers of such an agent for apps
 * that use these features. Apps with checks can run on such an agent, but the checks do
 * not run. */
static bool match_abilities(const struct match_request *in, struct match_result *out)
{
    const char *obstacle =
        linux_info_obstacle(enforced_linux_info(in->app), in->abilities);
    const struct {
        uint32_t ability;
        bool is_needed;
        const char *what, *why;
    } needs[] = {
        {MU_CAN_SECRETS,
         (in->abilities & MU_CAN_SECRETS) == 0 && needs_secrets_dir(in->app),
         "secrets that are not stored", "has no --secrets_dir"},
        {MU_GETS_SECRETS, in->app->secret_versions.count > 0, "stored secrets",
         "lacks the plugin 'secrets'"},
        {MU_CAN_WRITE_FILES, in->app->files.count > 0, "files", "does not support them"},
        {0,
         (in->abilities & MU_LACKS_ROOT) != 0 &&
             (in->abilities & MU_LACKS_CONFINEMENT) == 0 && mounts_files(in->app),
         "files with absolute paths", "is not root"},
        {MU_CAN_FILES, has_files(in->app), "secret volumes and pullConfig",
         "does not support them"},
        {MU_CAN_LIMIT, has_limits(in->app), "resource limits", "does not support them"},
        {0, obstacle != NULL, "linuxInfo", obstacle},
        {MU_CAN_GROUP, in->app->pod != NULL, "pods", "cannot run them"},
        {MU_CAN_RESERVE, in->app->disk_count > 0, "persistent volumes",
         "does not support them"},
        {MU_CAN_ATTACH, in->app->externals.count > 0, "external volumes",
         "has no --volume_program"},
        /* A Mesos agent reports no abilities at all, but it supports networks. */
        {MU_CAN_NETWORK, has_native_network(in->app) && in->abilities != 0,
         "container networks", "does not support them"},
    };
    for (size_t i = 0; i < sizeof(needs) / sizeof(needs[0]); i++) {
        if (needs[i].is_needed && (in->abilities & needs[i].ability) == 0) {
            char text[160];
            bool has_version = in->version != NULL;
            (void)snprintf(text, sizeof(text), "%s: the agent on %.80s %s%s%.20s%s",
                           needs[i].what, in->place.host, needs[i].why,
                           has_version ? " (version " : "",
                           has_version ? in->version : "", has_version ? ")" : "");
            /* Marathon's list has no reason for a missing ability. MATCH_CONSTRAINT is
             * the closest. */
            refuse(out, MATCH_CONSTRAINT, text);
            out->missed_ability = needs[i].ability;
            return false;
        }
    }
    return true;
}

bool match_kind(const struct match_request *in, struct match_result *out)
{
    const struct mu_app *app = in->app;
    const char *host = in->place.host;
    uint32_t abilities = in->abilities;
    /* An agent without MU_CAN_FILES gives the containers of a pod a directory of the
     * sandbox in place of a persistent volume, and the data would be lost. This check is
     * here because it also holds for homes that exist. abilities 0: not known yet. */
    if (app->disk_count > 0 && (app->pod != NULL || has_files(app)) && abilities != 0 &&
        (abilities & MU_CAN_FILES) == 0) {
        out->reason = MATCH_CONSTRAINT;
        (void)snprintf(out->text, sizeof(out->text),
                       "%s: the agent on %.60s does not support them",
                       app->pod != NULL ? "persistent volumes of pods"
                                        : "secret volumes and pullConfig",
                       host);
        return false;
    }
    /* The same holds for an app with a home that gets files or stored secrets later. */
    uint32_t needed = (app->files.count > 0 ? MU_CAN_WRITE_FILES : 0u) |
                      (app->secret_versions.count > 0 ? MU_GETS_SECRETS : 0u);
    if (app->disk_count > 0 && abilities != 0 && (needed & ~abilities) != 0) {
        out->reason = MATCH_CONSTRAINT;
        (void)snprintf(
            out->text, sizeof(out->text),
            (needed & ~abilities & MU_CAN_WRITE_FILES) != 0
                ? "files: the agent on %.60s does not support them"
                : "stored secrets: the agent on %.60s lacks the plugin 'secrets'",
            host);
        return false;
    }
    if (plug_app_has_executor(app) && abilities != 0 &&
        (abilities & MU_CAN_EXECUTE) == 0) {
        out->reason = MATCH_CONSTRAINT;
        (void)snprintf(
            out->text, sizeof(out->text),
            "custom executor: the agent on %.60s needs the plugin mesos_v1 or mesos_v0",
            host);
        return false;
    }
    if (runtime_bars(in, out)) {
        out->reason = MATCH_CONSTRAINT;
        return false;
    }
    return true;
}

bool match_borrowing(const struct match_request *in, struct match_result *out)
{
    bool can = (in->app->borrows.count == 0 && !in->app->fills_volumes) ||
               (in->abilities & MU_CAN_LEND) != 0;
    if (!can) {
        out->reason = MATCH_CONSTRAINT;
        (void)snprintf(out->text, sizeof(out->text),
                       "%s: the agent on %.60s does not support that",
                       in->app->borrows.count > 0 ? "shared volumes" : "fillVolumes",
                       in->place.host);
    }
    return can;
}

bool match_network(const struct match_request *in, struct match_result *out)
{
    MU_AUTO_BUF(text, 8192);
    if (!launch_network_bars(in->network, in->app, in->agent_id, &text)) {
        return true;
    }
    refuse(out, MATCH_CONSTRAINT, mu_buf_str(&text));
    return false;
}

static bool match_constraints(const struct match_request *in, struct match_result *out)
{
    for (size_t i = 0; i < in->app->constraint_count; i++) {
        const struct mu_constraint *c = &in->app->constraints[i];
        /* All constraints must be met, so the first one that is not met decides. */
        if (!constraint_allows(c, in->app->instances, &in->place, in->placed,
                               in->placed_count)) {
            char text[160];
            (void)snprintf(text, sizeof(text),
                           "%.60s does not meet the constraint %.24s %s%s%.36s",
                           in->place.host, c->field, mu_constraint_op_name(c->op),
                           c->value != NULL ? " " : "", c->value != NULL ? c->value : "");
            refuse(out, MATCH_CONSTRAINT, text);
            return false;
        }
    }
    return true;
}

static bool match_ports(const struct match_request *in,
                        const struct mu_strings *roles,
                        struct mu_prng *prng,
                        struct match_result *out)
{
    struct mu_error err;
    if (ports_pick(in->app, in->free, roles, prng, &out->ports, &err) != 0) {
        char text[160];
        (void)snprintf(text, sizeof(text), "ports: an instance needs %.64s on %.64s",
                       err.text, in->place.host);
        refuse(out, MATCH_PORTS, text);
        out->missed_port = ports_missed(in->app, in->free, roles);
        return false;
    }
    int rc = mu_resources_add(&out->resources, &out->ports.taken, NULL);
    MU_ASSERT(rc == 0);
    return true;
}

enum match_relevance match_relevance(const struct match_request *in,
                                     const struct match_result *refusal)
{
    struct match_result unused;
    if (!match_constraints(in, &unused)) {
        return MATCH_WRONG_HOST;
    }
    return refusal->yields || refusal->needs_engine ? MATCH_SECOND_BEST : MATCH_OBSTACLE;
}

struct match_request match_request_for(const struct mu_app *app,
                                       const struct mu_offer *agent)
{
    return (struct match_request){
        .app = app,
        .free = &agent->resources,
        .place = {agent->hostname != NULL ? agent->hostname : agent->agent_id.s,
                  &agent->attributes},
        .abilities = agent->abilities,
        .version = agent->version,
        .agent_id = agent->agent_id.s,
        .runtimes = agent->runtimes,
    };
}

void match_offer(const struct match_request *in,
                 struct mu_prng *prng,
                 struct match_result *out)
{
    *out = (struct match_result){0};
    struct mu_strings roles = {0};
    roles_of(in, &roles);
    if (!has_role(in->free, &roles)) {
        char text[160];
        (void)snprintf(text, sizeof(text),
                       "role: %s offered no resources with a role that the app accepts",
                       in->place.host);
        refuse(out, MATCH_ROLE, text);
    } else {
        out->matched = match_kind(in, out) && match_abilities(in, out) &&
                       match_constraints(in, out) && match_borrowing(in, out) &&
                       match_network(in, out) && match_scalars(in, &roles, out) &&
                       match_ports(in, &roles, prng, out);
    }
    mu_strings_release(&roles);
    /* Checks that succeeded before the failed one have already added resources. */
    if (!out->matched) {
        mu_resources_release(&out->resources);
        ports_pick_release(&out->ports);
    }
}

bool match_host(const struct match_request *in)
{
    struct match_result unused = {0};
    struct mu_strings roles = {0};
    roles_of(in, &roles);
    bool is_fit = has_role(in->free, &roles) && match_kind(in, &unused) &&
                  match_abilities(in, &unused);
    mu_strings_release(&roles);
    return is_fit;
}

static void put_name(const char *name, struct mu_buf *out)
{
    /* The length keeps two different lists of names from giving the same key. */
    (void)mu_buf_printf(out, " %zu:%s", strlen(name), name);
}

void match_put_key(const struct mu_app *app, struct mu_buf *out)
{
    /* If an app has constraints or persistent volumes, a match also depends on where its
     * other instances or its reserved volumes are. So the app gets a key of its own. */
    if (app->constraint_count > 0 || app->disk_count > 0 || app->borrows.count > 0 ||
        plug_partner_name(&app->parameters) != NULL) {
        (void)mu_buf_puts(out, app->id);
        return;
    }
    /* match_abilities() only asks whether there are limits, secrets, volumes and
     * networks. Their values make no difference. */
    (void)mu_buf_printf(out, "%" PRId64 " %" PRId64 " %" PRId64 " %" PRIu32 " %d%d%d%d%d",
                        app->cpus_milli + app->executor_cpus_milli,
                        app->mem_milli + app->executor_mem_milli,
                        app->disk_milli + app->executor_disk_milli, app->gpus,
                        needs_secrets_dir(app), has_limits(app), app->pod != NULL,
                        app->externals.count > 0, has_native_network(app));
    (void)mu_buf_printf(out, " %x", linux_info_needs(enforced_linux_info(app)));
    runtime_put_key(app, out);
    (void)mu_buf_puts(out, has_files(app) ? " files" : "");
    (void)mu_buf_puts(out, app->files.count == 0 ? ""
                           : mounts_files(app)   ? " mounts"
                                                 : " texts");
    (void)mu_buf_puts(out, app->secret_versions.count > 0 ? " stored" : "");
    (void)mu_buf_puts(out, plug_app_has_executor(app) ? " executor" : "");
    (void)mu_buf_puts(out, app->is_private ? " private" : "");
    (void)mu_buf_puts(out, plug_images_are_pending(app) ? " pending" : "");
    ports_put_key(app, out);
    if (app->has_accepted_roles) {
        (void)mu_buf_puts(out, " roles");
        for (size_t i = 0; i < app->accepted_roles.count; i++) {
            put_name(app->accepted_roles.v[i], out);
        }
    }
    if (app->role != NULL) {
        (void)mu_buf_puts(out, " role");
        put_name(app->role, out);
    }
}

void match_result_release(struct match_result *r)
{
    mu_resources_release(&r->resources);
    ports_pick_release(&r->ports);
    *r = (struct match_result){0};
}
