/* See app_json.h. Each encoder is directly above its decoder. Add a new member to both.
 * Enums are stored as numbers, so their values must never change. */
#include "records/app_json.h"

#include <stdlib.h>
#include <string.h>

#include <muster/compose_source.h>

#include "apps/app_confinement.h"
#include "apps/compose/codec_write.h"
#include "base/alloc.h"
#include "codec/volume_json.h"
#include "domain/app/app.h"
#include "domain/linux_info.h"
#include "domain/texts.h"
#include "records/app_extra_json.h"
#include "records/migrate/definitions.h"
#include "records/pod_json.h"

/* ---- persistent volumes ---- */

static void disks_encode(struct mu_jw *w, const char *key, const struct mu_app *a)
{
    if (a->disk_count == 0) {
        return;
    }
    mu_jw_key(w, key);
    mu_jw_array_begin(w);
    for (size_t i = 0; i < a->disk_count; i++) {
        const struct mu_persistent_volume *v = &a->disks[i];
        mu_jw_object_begin(w);
        mu_jw_opt_text(w, "path", v->container_path);
        mu_jw_opt_uint(w, "disk", v->disk);
        mu_jw_opt_int(w, "size", v->size_milli);
        mu_jw_opt_int(w, "max_size", v->max_size_milli);
        mu_jw_key(w, "constraints");
        mu_jw_array_begin(w);
        for (size_t k = 0; k < v->constraint_count; k++) {
            mu_jw_object_begin(w);
            mu_jw_opt_text(w, "field", v->constraints[k].field);
            mu_jw_opt_uint(w, "op", v->constraints[k].op);
            mu_jw_opt_text(w, "value", v->constraints[k].value);
            mu_jw_object_end(w);
        }
        mu_jw_array_end(w);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
}

static void
disks_decode(struct mu_jr *r, const struct mu_jv *o, const char *key, struct mu_app *a)
{
    mu_jv_foreach(e, mu_jr_objects(r, o, key))
    {
        struct mu_persistent_volume *v = mu_app_add_disk(a);
        v->container_path = mu_jr_strdup(r, e, "path");
        /* Refuse numbers above the last value of each enum, so that no `switch` sees an
         * unknown value. */
        v->disk = (uint32_t)mu_jr_uint(r, e, "disk", MU_DISK_MOUNT);
        v->size_milli = mu_jr_int(r, e, "size");
        v->max_size_milli = mu_jr_int(r, e, "max_size");
        mu_jv_foreach(x, mu_jr_array(r, e, "constraints"))
        {
            struct mu_constraint *c = mu_persistent_volume_add_constraint(v);
            c->field = mu_jr_strdup(r, x, "field");
            c->op = (uint32_t)mu_jr_uint(r, x, "op", MU_OP_IS);
            c->value = mu_jr_strdup(r, x, "value");
        }
        if (v->container_path == NULL || v->disk == 0) {
            mu_jr_fail(r, key, "a path and the kind of a disk were expected");
        }
    }
}

/* The lists are Marathon's portDefinitions and portMappings. */
static void ports_encode(struct mu_jw *w, const struct mu_app *a)
{
    /* Write both lists. The app's network mode decides which list is used. See
     * ports_defined() in lib/launch/ports.h. */
    mu_jw_key(w, "ports");
    mu_jw_array_begin(w);
    for (size_t i = 0; i < a->port_count; i++) {
        const struct mu_port_definition *p = &a->ports[i];
        mu_jw_object_begin(w);
        mu_jw_kv_int(w, "port", p->port);
        mu_jw_opt_text(w, "proto", p->protocol);
        mu_jw_opt_text(w, "name", p->name);
        mu_jw_key(w, "labels");
        mu_pairs_encode(w, &p->labels);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
    mu_jw_key(w, "mappings");
    mu_jw_array_begin(w);
    for (size_t i = 0; i < a->mapping_count; i++) {
        const struct mu_app_port_mapping *p = &a->mappings[i];
        mu_jw_object_begin(w);
        mu_jw_kv_int(w, "cont", p->container_port);
        /* The host port 0 means any free port. This is not the same as having no host
         * port. */
        if (p->has_host_port) {
            mu_jw_kv_int(w, "host", p->host_port);
        }
        mu_jw_kv_int(w, "service", p->service_port);
        mu_jw_opt_text(w, "proto", p->protocol);
        mu_jw_opt_text(w, "name", p->name);
        mu_jw_key(w, "labels");
        mu_pairs_encode(w, &p->labels);
        mu_jw_key(w, "nets");
        mu_strings_encode(w, &p->network_names);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
}

static void ports_decode(struct mu_jr *r, const struct mu_jv *o, struct mu_app *a)
{
    mu_jv_foreach(e, mu_jr_array(r, o, "ports"))
    {
        struct mu_port_definition *p = mu_app_add_port(a);
        p->port = (uint16_t)mu_jr_uint(r, e, "port", UINT16_MAX);
        p->protocol = mu_jr_strdup(r, e, "proto");
        p->name = mu_jr_strdup(r, e, "name");
        mu_pairs_decode(r, e, "labels", &p->labels);
    }
    mu_jv_foreach(e, mu_jr_array(r, o, "mappings"))
    {
        struct mu_app_port_mapping *p = mu_app_add_mapping(a);
        p->container_port = (uint16_t)mu_jr_uint(r, e, "cont", UINT16_MAX);
        p->has_host_port = mu_jv_get(e, "host") != NULL;
        p->host_port = (uint16_t)mu_jr_uint(r, e, "host", UINT16_MAX);
        p->service_port = (uint16_t)mu_jr_uint(r, e, "service", UINT16_MAX);
        p->protocol = mu_jr_strdup(r, e, "proto");
        p->name = mu_jr_strdup(r, e, "name");
        mu_pairs_decode(r, e, "labels", &p->labels);
        mu_strings_decode(r, e, "nets", &p->network_names);
    }
}

/* Marathon's name for `pull` is docker.forcePullImage, and its name for `params` is
 * docker.parameters. */
static void container_encode(struct mu_jw *w, const struct mu_app *a)
{
    if (!a->has_container) {
        if (a->parameters.count > 0) { /* the linuxInfo of a pod */
            mu_jw_key(w, "linux");
            mu_pairs_encode(w, &a->parameters);
        }
        return;
    }
    mu_jw_key(w, "container");
    mu_jw_object_begin(w);
    mu_jw_kv_int(w, "type", a->container_type);
    mu_jw_opt_text(w, "image", a->image);
    mu_jw_opt_true(w, "pull", a->force_pull);
    mu_jw_opt_true(w, "privileged", a->privileged);
    mu_jw_key(w, "params");
    mu_pairs_encode(w, &a->parameters);
    mu_jw_opt_true(w, "enforced", linux_info_has_rights(a) && !a->may_run_unconfined);
    mu_jw_key(w, "volumes");
    mu_volumes_encode(w, &a->volumes);
    mu_jw_object_end(w);
}

static void container_decode(struct mu_jr *r, const struct mu_jv *o, struct mu_app *a)
{
    const struct mu_jv *c = mu_jr_object(r, o, "container");
    if (c == NULL) {
        mu_pairs_decode(r, o, "linux", &a->parameters);
        return;
    }
    a->has_container = true;
    /* Refuse a number above the last value of the enum, so that no `switch` sees an
     * unknown value. */
    a->container_type = (uint32_t)mu_jr_uint(r, c, "type", MU_CONTAINER_MESOS);
    a->image = mu_jr_strdup(r, c, "image");
    a->force_pull = mu_jr_bool(r, c, "pull");
    a->privileged = mu_jr_bool(r, c, "privileged");
    mu_pairs_decode(r, c, "params", &a->parameters);
    /* Older versions do not write this member. */
    a->may_run_unconfined = linux_info_has_rights(a) && !mu_jr_bool(r, c, "enforced");
    mu_volumes_decode(r, c, "volumes", &a->volumes);
}

/* Marathon's name for `roles` is acceptedResourceRoles, and its name for `deps` is
 * dependencies. */
static void placement_encode(struct mu_jw *w, const struct mu_app *a)
{
    mu_jw_key(w, "constraints");
    mu_jw_array_begin(w);
    for (size_t i = 0; i < a->constraint_count; i++) {
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "field", a->constraints[i].field);
        mu_jw_kv_int(w, "op", a->constraints[i].op);
        mu_jw_opt_text(w, "value", a->constraints[i].value);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
    /* An empty list of accepted roles is not the same as no list. */
    mu_jw_opt_true(w, "has_roles", a->has_accepted_roles);
    mu_jw_key(w, "roles");
    mu_strings_encode(w, &a->accepted_roles);
    mu_jw_opt_text(w, "role", a->role);
    mu_jw_key(w, "deps");
    mu_strings_encode(w, &a->dependencies);
}

static void placement_decode(struct mu_jr *r, const struct mu_jv *o, struct mu_app *a)
{
    mu_jv_foreach(e, mu_jr_array(r, o, "constraints"))
    {
        struct mu_constraint *c = mu_app_add_constraint(a);
        c->field = mu_jr_strdup(r, e, "field");
        /* The operators begin with 1, so 0 means that the member is absent. */
        c->op = (uint32_t)mu_jr_uint(r, e, "op", MU_OP_IS);
        c->value = mu_jr_strdup(r, e, "value");
        if (c->field == NULL || c->op == 0) {
            mu_jr_fail(r, "constraints", "a field and an operator were expected");
        }
    }
    a->has_accepted_roles = mu_jr_bool(r, o, "has_roles");
    mu_strings_decode(r, o, "roles", &a->accepted_roles);
    a->role = mu_jr_strdup(r, o, "role");
    mu_strings_decode(r, o, "deps", &a->dependencies);
}

/* Marathon calls these members upgradeStrategy, backoffSeconds, backoffFactor,
 * maxLaunchDelaySeconds, taskKillGracePeriodSeconds, unreachableStrategy and
 * killSelection. */
static void timing_encode(struct mu_jw *w, const struct mu_app *a)
{
    mu_jw_kv_int(w, "min_health", a->upgrade.min_health_ppm);
    mu_jw_kv_int(w, "max_over", a->upgrade.max_over_ppm);
    mu_jw_kv_int(w, "backoff", (int64_t)a->backoff_ms);
    mu_jw_kv_int(w, "factor", a->backoff_factor_milli);
    mu_jw_kv_int(w, "max_delay", (int64_t)a->max_launch_delay_ms);
    /* If the app sets no grace period, its tasks get the agent's default. A period of 0
     * is a real setting, so 0 is written too. */
    if (a->has_kill_grace) {
        mu_jw_kv_int(w, "grace", (int64_t)a->kill_grace_ms);
    }
    mu_jw_opt_true(w, "unreachable_off", a->unreachable.disabled);
    mu_jw_kv_int(w, "inactive", (int64_t)a->unreachable.inactive_after_ms);
    mu_jw_kv_int(w, "expunge", (int64_t)a->unreachable.expunge_after_ms);
    mu_jw_opt_true(w, "oldest", a->kill_oldest_first);
    /* The scheduler sets these times, and a new leader needs them. */
    mu_jw_kv_int(w, "version", a->version_ms);
    mu_jw_kv_int(w, "scaled", a->last_scaling_ms);
    mu_jw_kv_int(w, "changed", a->last_config_ms);
}

static void timing_decode(struct mu_jr *r, const struct mu_jv *o, struct mu_app *a)
{
    /* Shares are in millionths, so 1000000 means 100 %. */
    a->upgrade.min_health_ppm = (uint32_t)mu_jr_uint(r, o, "min_health", 1000000);
    a->upgrade.max_over_ppm = (uint32_t)mu_jr_uint(r, o, "max_over", 1000000);
    a->backoff_ms = mu_jr_uint(r, o, "backoff", INT64_MAX);
    a->backoff_factor_milli = (uint32_t)mu_jr_uint(r, o, "factor", UINT32_MAX);
    a->max_launch_delay_ms = mu_jr_uint(r, o, "max_delay", INT64_MAX);
    a->has_kill_grace = mu_jv_get(o, "grace") != NULL;
    a->kill_grace_ms = mu_jr_uint(r, o, "grace", INT64_MAX);
    a->unreachable.disabled = mu_jr_bool(r, o, "unreachable_off");
    a->unreachable.inactive_after_ms = mu_jr_uint(r, o, "inactive", INT64_MAX);
    a->unreachable.expunge_after_ms = mu_jr_uint(r, o, "expunge", INT64_MAX);
    a->kill_oldest_first = mu_jr_bool(r, o, "oldest");
    a->version_ms = mu_jr_int(r, o, "version");
    a->last_scaling_ms = mu_jr_int(r, o, "scaled");
    a->last_config_ms = mu_jr_int(r, o, "changed");
}

static char *loopback_name(const struct mu_exposed *e)
{
    return mu_xasprintf("%u/%s", e->public_port,
                        texts_equal(e->protocol, "udp") ? "udp" : "tcp");
}

static void exposed_encode(struct mu_jw *w, const struct mu_app *a)
{
    if (a->exposed_count == 0) {
        return;
    }
    mu_jw_key(w, "exposed");
    mu_jw_array_begin(w);
    for (size_t i = 0; i < a->exposed_count; i++) {
        const struct mu_exposed *e = &a->exposed[i];
        mu_jw_object_begin(w);
        mu_jw_opt_text(w, "name", e->port_name);
        mu_jw_kv_int(w, "index", e->port_index);
        mu_jw_kv_int(w, "as", e->as);
        /* The key of the public port tells its kind. */
        const char *key = texts_equal(e->protocol, "udp") ? "udp" : "public";
        mu_auto_free char *name = loopback_name(e);
        for (size_t k = 0; k < a->loopback_ports.count; k++) {
            key = texts_equal(a->loopback_ports.v[k], name) ? "loopback" : key;
        }
        mu_jw_kv_int(w, key, e->public_port);
        if (!texts_equal(key, "public")) {
            mu_jw_kv_int(w, "public", 0);
        }
        mu_jw_opt_text(w, "host", e->host);
        mu_jw_opt_text(w, "path", e->path);
        mu_jw_opt_text(w, "proto", e->protocol);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
}

static void exposed_decode(struct mu_jr *r, const struct mu_jv *o, struct mu_app *a)
{
    mu_pairs_decode(r, o, "exposed_options", &a->exposed_options);
    mu_jv_foreach(item, mu_jr_array(r, o, migrate_exposed_key(o)))
    {
        struct mu_exposed *e = mu_app_add_exposed(a);
        e->port_name = mu_jr_strdup(r, item, "name");
        e->port_index = (uint32_t)mu_jr_uint(r, item, "index", UINT16_MAX);
        e->as = (uint16_t)mu_jr_uint(r, item, "as", UINT16_MAX);
        e->public_port = (uint16_t)mu_jr_uint(r, item, "public", UINT16_MAX);
        e->host = mu_jr_strdup(r, item, "host");
        e->path = mu_jr_strdup(r, item, "path");
        e->protocol = mu_jr_strdup(r, item, "proto");
        if (mu_jv_get(item, "loopback") != NULL) {
            e->public_port = (uint16_t)mu_jr_uint(r, item, "loopback", UINT16_MAX);
            mu_auto_free char *name = loopback_name(e);
            mu_strings_add(&a->loopback_ports, name);
        } else if (mu_jv_get(item, "udp") != NULL) {
            e->public_port = (uint16_t)mu_jr_uint(r, item, "udp", UINT16_MAX);
        }
    }
}

static void owners_encode(struct mu_jw *w, const struct mu_app *a)
{
    mu_jw_opt_true(w, "knows_owners", a->knows_owners);
    if (a->manual_settings.count > 0) {
        mu_jw_key(w, "manual_settings");
        mu_strings_encode(w, &a->manual_settings);
    }
}

static void owners_decode(struct mu_jr *r, const struct mu_jv *o, struct mu_app *a)
{
    a->knows_owners = mu_jr_bool(r, o, "knows_owners");
    mu_strings_decode(r, o, "manual_settings", &a->manual_settings);
}

static void
compose_mount_decode(struct mu_jr *r, const struct mu_jv *o, struct mu_compose *c)
{
    struct mu_compose_mount *m = mu_compose_add_mount(c, &(struct mu_compose_mount){0});
    const char *target = mu_jr_string(r, o, "target");
    m->target = mu_xstrdup(target != NULL ? target : "");
    m->source = mu_jr_strdup(r, o, "source");
    m->volume = mu_jr_strdup(r, o, "volume");
    m->kind =
        plug_compose_word_value(plug_compose_kind_words(), mu_jr_string(r, o, "kind"));
    m->sharing = plug_compose_word_value(plug_compose_sharing_words(),
                                         mu_jr_string(r, o, "sharing"));
    mu_strings_decode(r, o, "writers", &m->writers);
}

static void compose_decode(struct mu_jr *r, const struct mu_jv *app, struct mu_app *a)
{
    const struct mu_jv *o = mu_jr_object(r, app, "compose");
    if (o == NULL) {
        return;
    }
    struct mu_compose *c = mu_compose_create();
    c->project = mu_jr_strdup(r, o, "project");
    c->service = mu_jr_strdup(r, o, "service");
    c->directory = mu_jr_strdup(r, o, "directory");
    mu_compose_set_source(c, mu_jr_string(r, app, "display_source"));
    c->only_owns_volumes = mu_jr_bool(r, o, "onlyVolumes");
    c->is_private = mu_jr_bool(r, o, "private");
    c->is_derived = mu_jr_bool(r, o, "derived");
    c->stops_before_jobs = mu_jr_bool(r, o, "stopsBeforeJobs");
    c->restarts_only_as_server = mu_jr_bool(r, o, "restartsOnlyAsServer");
    mu_jv_foreach(item, mu_jr_objects(r, o, "ports"))
    {
        mu_compose_add_port(
            c, (struct mu_compose_port){(uint16_t)mu_jr_uint(r, item, "port", UINT16_MAX),
                                        mu_jr_bool(r, item, "udp")});
    }
    mu_jv_foreach(item, mu_jr_objects(r, o, "mounts"))
    {
        compose_mount_decode(r, item, c);
    }
    mu_app_set_compose(a, c);
}

static void starts_encode(struct mu_jw *w, const struct mu_app *a)
{
    mu_jw_opt_uint(w, "when_unhealthy", a->when_unhealthy);
    mu_jw_opt_true(w, "reruns", a->reruns);
    if (a->anonymous_volumes.count > 0) {
        mu_jw_key(w, "anonymous_volumes");
        mu_pairs_encode(w, &a->anonymous_volumes);
    }
    if (a->has_max_restarts) {
        mu_jw_kv_int(w, "max_restarts", a->max_restarts);
    }
    if (a->has_kept_defaults) {
        mu_jw_key(w, "kept_defaults");
        mu_strings_encode(w, &a->kept_defaults);
    }
    if (a->depends_on_count == 0) {
        return;
    }
    mu_jw_key(w, "depends_on");
    mu_jw_array_begin(w);
    for (size_t i = 0; i < a->depends_on_count; i++) {
        const struct mu_dependency *d = &a->depends_on[i];
        mu_jw_object_begin(w);
        mu_jw_opt_text(w, "app", d->app_id);
        mu_jw_opt_text(w, "job", d->job_id);
        mu_jw_opt_true(w, "healthy", d->needs_health);
        mu_jw_opt_true(w, "optional", d->is_optional);
        mu_jw_opt_true(w, "restarts", d->restarts);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
}

static void starts_decode(struct mu_jr *r, const struct mu_jv *o, struct mu_app *a)
{
    a->when_unhealthy =
        (uint32_t)mu_jr_uint(r, o, "when_unhealthy", MU_UNHEALTHY_REPLACE);
    a->reruns = mu_jr_bool(r, o, "reruns");
    mu_pairs_decode(r, o, "anonymous_volumes", &a->anonymous_volumes);
    a->has_max_restarts = mu_jv_get(o, "max_restarts") != NULL;
    a->max_restarts = (uint32_t)mu_jr_uint(r, o, "max_restarts", INT32_MAX);
    a->has_kept_defaults = mu_jv_get(o, "kept_defaults") != NULL;
    mu_strings_decode(r, o, "kept_defaults", &a->kept_defaults);
    mu_jv_foreach(item, mu_jr_array(r, o, "depends_on"))
    {
        mu_auto_free char *app_id = mu_jr_strdup(r, item, "app");
        mu_auto_free char *job_id = mu_jr_strdup(r, item, "job");
        const struct mu_dependency d = {app_id, job_id, mu_jr_bool(r, item, "healthy"),
                                        mu_jr_bool(r, item, "optional"),
                                        mu_jr_bool(r, item, "restarts")};
        mu_app_add_depends_on(a, &d);
    }
}

static void fields_encode(struct mu_jw *w, const struct mu_app *a)
{
    if (a->field_count == 0) {
        return;
    }
    mu_jw_key(w, "fields");
    mu_jw_array_begin(w);
    for (size_t i = 0; i < a->field_count; i++) {
        const struct mu_app_field *f = &a->fields[i];
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "name", f->name);
        mu_jw_kv_string(w, "json", f->json);
        mu_jw_opt_uint(w, "traits", f->traits);
        mu_jw_opt_uint(w, "min", f->min_instances);
        mu_jw_opt_uint(w, "max", f->max_instances);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
}

static void fields_decode(struct mu_jr *r, const struct mu_jv *o, struct mu_app *a)
{
    mu_jv_foreach(item, mu_jr_array(r, o, "fields"))
    {
        const struct mu_app_field f = {
            .name = mu_jr_string(r, item, "name"),
            .json = mu_jr_string(r, item, "json"),
            .traits = (uint32_t)mu_jr_uint(r, item, "traits", UINT32_MAX),
            .min_instances = (uint32_t)mu_jr_uint(r, item, "min", UINT32_MAX),
            .max_instances = (uint32_t)mu_jr_uint(r, item, "max", UINT32_MAX)};
        if (f.name == NULL || f.json == NULL) {
            mu_jr_fail(r, "fields", "each needs a name and a value");
            return;
        }
        mu_app_add_field(a, &f);
    }
}

static void release_policy_encode(struct mu_jw *w, const struct mu_app *a)
{
    const struct mu_release_policy *p = &a->release;
    if (!p->is_set) {
        return;
    }
    mu_jw_key(w, "release");
    mu_jw_object_begin(w);
    mu_jw_opt_true(w, "by_hand", p->promotes_by_hand);
    mu_jw_opt_true(w, "pauses", p->pauses_on_failure);
    mu_jw_opt_true(w, "over_data", a->rolls_back_over_data);
    mu_jw_opt_uint(w, "canaries", p->canaries);
    mu_jw_opt_uint(w, "watch", p->watch_ms);
    mu_jw_opt_uint(w, "deadline", p->deadline_ms);
    mu_jw_opt_uint(w, "traffic_action", a->traffic_action);
    mu_jw_opt_uint(w, "traffic_min_requests", a->traffic_min_requests);
    mu_jw_opt_uint(w, "traffic_slow_ms", a->traffic_slow_ms);
    if (a->jobs_before.count > 0) {
        mu_jw_key(w, "before");
        mu_strings_encode(w, &a->jobs_before);
    }
    mu_jw_object_end(w);
}

static void
release_policy_decode(struct mu_jr *r, const struct mu_jv *o, struct mu_app *a)
{
    struct mu_release_policy *out = &a->release;
    const struct mu_jv *p = mu_jr_object(r, o, "release");
    if (p != NULL) {
        out->is_set = true;
        out->promotes_by_hand = mu_jr_bool(r, p, "by_hand");
        out->pauses_on_failure = mu_jr_bool(r, p, "pauses");
        a->rolls_back_over_data = mu_jr_bool(r, p, "over_data");
        out->canaries = (uint32_t)mu_jr_uint(r, p, "canaries", UINT32_MAX);
        out->watch_ms = mu_jr_uint(r, p, "watch", INT64_MAX);
        out->deadline_ms = mu_jr_uint(r, p, "deadline", INT64_MAX);
        a->traffic_action = (uint32_t)mu_jr_uint(r, p, "traffic_action", MU_TRAFFIC_OFF);
        a->traffic_min_requests =
            (uint32_t)mu_jr_uint(r, p, "traffic_min_requests", UINT32_MAX);
        a->traffic_slow_ms = (uint32_t)mu_jr_uint(r, p, "traffic_slow_ms", UINT32_MAX);
        mu_strings_decode(r, p, "before", &a->jobs_before);
    }
}

/* Most definitions have none of these lists, and their records do not name them. */
static void list_encode(struct mu_jw *w, const char *key, const struct mu_pairs *list)
{
    if (list->count > 0) {
        mu_jw_key(w, key);
        mu_pairs_encode(w, list);
    }
}

/* Without `private`, a network with the name of the private one is an ordinary one. */
static void reach_encode(struct mu_jw *w, const struct mu_app *a)
{
    mu_jw_opt_true(w, "private", a->is_private);
    list_encode(w, "segments", &a->segments);
    /* An empty list is not the same as no list. */
    if (a->has_reachable_from) {
        mu_jw_key(w, "reachable_from");
        mu_strings_encode(w, &a->reachable_from);
    }
    if (a->aliases.count > 0) {
        mu_jw_key(w, "aliases");
        mu_strings_encode(w, &a->aliases);
    }
    if (a->shared_networks.count > 0) {
        mu_jw_key(w, "shared_networks");
        mu_strings_encode(w, &a->shared_networks);
    }
    mu_jw_opt_true(w, "direct_peers", a->direct_peers);
    mu_jw_opt_true(w, "direct_clients", a->direct_clients);
}

static void reach_decode(struct mu_jr *r, const struct mu_jv *o, struct mu_app *a)
{
    a->is_private = mu_jr_bool(r, o, "private");
    mu_pairs_decode(r, o, "segments", &a->segments);
    a->has_reachable_from = mu_jv_get(o, "reachable_from") != NULL;
    mu_strings_decode(r, o, "reachable_from", &a->reachable_from);
    mu_strings_decode(r, o, "aliases", &a->aliases);
    mu_strings_decode(r, o, "shared_networks", &a->shared_networks);
    a->direct_peers = mu_jr_bool(r, o, "direct_peers");
    a->direct_clients = mu_jr_bool(r, o, "direct_clients");
}

void app_encode_members(struct mu_jw *w, const struct mu_app *a)
{
    mu_jw_kv_string(w, "id", a->id);
    mu_jw_opt_text(w, "cmd", a->cmd);
    /* An empty list of arguments is not the same as no list. */
    if (a->has_args) {
        mu_jw_key(w, "args");
        mu_strings_encode(w, &a->args);
    }
    mu_jw_opt_text(w, "user", a->user);
    mu_jw_key(w, "env");
    mu_pairs_encode(w, &a->env);
    mu_jw_key(w, "labels");
    mu_pairs_encode(w, &a->labels);
    mu_jw_kv_int(w, "instances", a->instances);
    mu_jw_kv_int(w, "cpus", a->cpus_milli);
    mu_jw_kv_int(w, "mem", a->mem_milli);
    mu_jw_kv_int(w, "disk", a->disk_milli);
    /* Marathon counts GPUs in whole numbers, unlike the resources above. */
    mu_jw_kv_int(w, "gpus", a->gpus);
    mu_jw_opt_text(w, "executor", a->executor);
    mu_jw_key(w, "fetch");
    mu_uris_encode(w, &a->fetch);
    mu_jw_kv_int(w, "net", a->network_mode);
    mu_jw_key(w, "nets");
    mu_strings_encode(w, &a->network_names);
    mu_jw_opt_true(w, "require_ports", a->require_ports);
    ports_encode(w, a);
    container_encode(w, a);
    placement_encode(w, a);
    timing_encode(w, a);
    pod_encode(w, a->pod);
    mu_jw_opt_true(w, "confined", plug_app_is_confined(a));
    disks_encode(w, "disks", a);
    externals_encode(w, "externals", &a->externals);
    list_encode(w, "secret_volumes", &a->secret_volumes);
    list_encode(w, "pull_secrets", &a->pull_secrets);
    list_encode(w, "protocols", &a->endpoint_protocols);
    mu_jw_opt_text(w, "volume_order", a->volume_order);
    exposed_encode(w, a);
    list_encode(w, "exposed_options", &a->exposed_options);
    reach_encode(w, a);
    files_encode(w, "files", &a->files);
    release_policy_encode(w, a);
    fields_encode(w, a);
    starts_encode(w, a);
    list_encode(w, "borrows", &a->borrows);
    mu_jw_opt_true(w, "holds_only", a->holds_only);
    mu_jw_opt_true(w, "fills_volumes", a->fills_volumes);
    mu_jw_opt_true(w, "may_finish", a->may_finish);
    mu_jw_opt_true(w, "docker_stop", a->docker_stop);
    mu_jw_opt_true(w, "may_end_at_start", a->may_end_at_start);
    mu_jw_opt_true(w, "quick_failover", a->quick_failover);
    mu_jw_opt_true(w, "keeps_spread", a->keeps_spread);
    mu_jw_opt_true(w, "never_twice", a->never_twice);
    mu_jw_opt_text(w, "backup", a->backup_json);
    owners_encode(w, a);
    plug_compose_write(w, a->compose);
    mu_jw_opt_text(w, "display_source", mu_compose_get_source(a->compose));
    mu_jw_opt_true(w, "every_host", a->every_host);
    list_encode(w, "secret_versions", &a->secret_versions);
    list_encode(w, "image_digests", &a->image_digests);
    list_encode(w, "image_warnings", &a->image_warnings);
    mu_auto_free char *extra = app_extra_encode(a);
    mu_jw_opt_text(w, "extra", extra);
}

void app_encode(struct mu_jw *w, const struct mu_app *a)
{
    mu_jw_object_begin(w);
    app_encode_members(w, a);
    mu_jw_object_end(w);
}

struct mu_app *app_decode(struct mu_jr *r, const struct mu_jv *o)
{
    const char *id = migrate_app_id(r, o);
    if (id == NULL) {
        mu_jr_fail(r, "id", "an app needs one");
        return NULL;
    }
    /* The record has all values, so the lines below overwrite each default of
     * mu_app_create(). */
    struct mu_app *a = mu_app_create();
    mu_app_clear_ports(a);
    free(a->id);
    a->id = mu_xstrdup(id);
    a->cmd = mu_jr_strdup(r, o, "cmd");
    a->has_args = mu_jv_get(o, "args") != NULL;
    mu_strings_decode(r, o, "args", &a->args);
    a->user = mu_jr_strdup(r, o, "user");
    mu_pairs_decode(r, o, "env", &a->env);
    mu_pairs_decode(r, o, "labels", &a->labels);
    a->instances = (uint32_t)mu_jr_uint(r, o, "instances", UINT32_MAX);
    a->cpus_milli = mu_jr_int(r, o, "cpus");
    a->mem_milli = mu_jr_int(r, o, "mem");
    a->disk_milli = mu_jr_int(r, o, "disk");
    a->gpus = (uint32_t)mu_jr_uint(r, o, "gpus", UINT32_MAX);
    /* mu_app_create() has set a default. */
    free(a->executor);
    a->executor = mu_jr_strdup(r, o, "executor");
    mu_uris_decode(r, o, "fetch", &a->fetch);
    a->network_mode = (uint32_t)mu_jr_uint(r, o, "net", MU_APP_NET_NONE);
    mu_strings_decode(r, o, "nets", &a->network_names);
    a->require_ports = mu_jr_bool(r, o, "require_ports");
    ports_decode(r, o, a);
    container_decode(r, o, a);
    placement_decode(r, o, a);
    timing_decode(r, o, a);
    /* Decode `extra` after `env`, because a plain variable replaces a secret of the same
     * name. See read_secrets() in app_extra_json.c. */
    app_extra_decode(r, mu_jr_string(r, o, "extra"), a);
    pod_decode(r, o, a);
    /* Releases up to 0.6.0 do not write this member. For an app with rights of its own,
     * `enforced` has decided. */
    if (plug_app_needs_confinement(a) && !linux_info_has_rights(a)) {
        a->may_run_unconfined = !mu_jr_bool(r, o, "confined");
    }
    disks_decode(r, o, "disks", a);
    externals_decode(r, o, "externals", &a->externals);
    mu_pairs_decode(r, o, "secret_volumes", &a->secret_volumes);
    mu_pairs_decode(r, o, "pull_secrets", &a->pull_secrets);
    mu_pairs_decode(r, o, "protocols", &a->endpoint_protocols);
    a->volume_order = mu_jr_strdup(r, o, "volume_order");
    exposed_decode(r, o, a);
    reach_decode(r, o, a);
    files_decode(r, o, "files", &a->files);
    release_policy_decode(r, o, a);
    fields_decode(r, o, a);
    starts_decode(r, o, a);
    mu_pairs_decode(r, o, "borrows", &a->borrows);
    a->holds_only = mu_jr_bool(r, o, "holds_only");
    a->fills_volumes = mu_jr_bool(r, o, "fills_volumes");
    a->may_finish = mu_jr_bool(r, o, "may_finish");
    a->docker_stop = mu_jr_bool(r, o, "docker_stop");
    a->may_end_at_start = mu_jr_bool(r, o, "may_end_at_start");
    a->quick_failover = mu_jr_bool(r, o, "quick_failover");
    a->keeps_spread = mu_jr_bool(r, o, "keeps_spread");
    a->never_twice = mu_jr_bool(r, o, "never_twice");
    a->backup_json = mu_jr_strdup(r, o, "backup");
    owners_decode(r, o, a);
    compose_decode(r, o, a);
    a->every_host = mu_jr_bool(r, o, "every_host");
    mu_pairs_decode(r, o, "secret_versions", &a->secret_versions);
    mu_pairs_decode(r, o, "image_digests", &a->image_digests);
    mu_pairs_decode(r, o, "image_warnings", &a->image_warnings);
    app_pod_collect_checks(a);
    if (r->status < 0) {
        mu_app_unref(a);
        return NULL;
    }
    migrate_app(a);
    return a;
}
