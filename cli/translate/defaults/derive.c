/* See derive.h. */
#include "cli/translate/defaults/derive.h"

#include <string.h>
#include <strings.h>

#include "apps/applying/owners.h"
#include "cli/described.h"
#include "cli/fields.h"
#include "cli/translate/carried.h"
#include "cli/translate/networks.h"
#include "containers/compose_labels.h"
#include "containers/task_network.h"

struct stored_service {
    const struct cmp_apps *all;
    const struct cmp_app *a;
    const json_t *labels;
    const json_t *task; /* the app, or the job's `run`. NULL for a new service */
    const json_t *list; /* NULL: it has none */
};

static struct stored_service find_stored_service(const struct cmp_apps *all,
                                                 const struct cmp_app *a)
{
    if (cmp_is_new(all, a)) {
        return (struct stored_service){.all = all, .a = a};
    }
    const json_t *task = cmp_stored_task(all, a);
    return (struct stored_service){all, a, json_object_get(cmp_stored(all, a), "labels"),
                                   task, json_object_get(task, CMP_KEPT_FIELD)};
}

static bool has_field(const json_t *object, const char *key)
{
    return json_object_get(object, key) != NULL;
}

static bool lists_entry(const json_t *list, const char *entry)
{
    size_t i;
    const json_t *text;
    json_array_foreach (list, i, text) {
        if (json_is_string(text) && strcmp(json_string_value(text), entry) == 0) {
            return true;
        }
    }
    return false;
}

static enum cmp_default_state state_from(bool shows_new, bool shows_old)
{
    if (shows_new) {
        return CMP_HAS_NEW;
    }
    return shows_old ? CMP_KEEPS_OLD : CMP_LIKE_NEW;
}

static enum cmp_default_state old_unless(bool shows_new)
{
    return shows_new ? CMP_HAS_NEW : CMP_KEEPS_OLD;
}

/* ---- what a definition shows ---- */

static bool
stores_parameter(const struct stored_service *s, const char *key, const char *value)
{
    size_t i;
    const json_t *parameter;
    json_array_foreach (cmp_stored_parameters(s->all, s->a), i, parameter) {
        if (cli_is(parameter, "key", key) && cli_is(parameter, "value", value)) {
            return true;
        }
    }
    return false;
}

/* This may miss a change, but it must not see one that leaves the tasks running. */
static bool gets_new_program(const struct cmp_app *a, const json_t *stored)
{
    const json_t *docker =
        json_object_get(json_object_get(stored, "container"), "docker");
    const json_t *args = json_object_get(a->json, "args");
    const char *name;
    json_t *value;
    bool has_new_value = false;
    json_object_foreach (json_object_get(a->json, "env"), name, value) {
        const json_t *old = json_object_get(json_object_get(stored, "env"), name);
        has_new_value = has_new_value || (old != NULL && !json_equal(old, value));
    }
    /* `x-muster` is merged later, and may replace each of these members. */
    const struct cmp_node *own = cmp_get(a->service, "x-muster");
    return (has_new_value && cmp_member(own, "env") == NULL) ||
           (json_array_size(args) > 0 && cmp_member(own, "args") == NULL &&
            !json_equal(args, json_object_get(stored, "args"))) ||
           (cmp_member(own, "container") == NULL &&
            !cli_is(docker, "image", cli_text(a->docker, "image")));
}

static enum cmp_default_state order_state(const struct stored_service *s)
{
    const struct cmp_node *own = cmp_get(s->a->service, "x-muster");
    bool reruns = has_field(s->task, "rerun");
    if (has_field(s->task, "dependsOn")) {
        return CMP_HAS_NEW;
    }
    /* Without a list, a `rerun` that the file does not ask for marks version 0.4.0. */
    bool is_exact = (s->list == NULL && reruns && cmp_get(own, "rerun") == NULL) ||
                    cmp_get(own, "dependsOn") != NULL;
    for (size_t i = 0; !is_exact && i < s->all->count; i++) {
        const struct cmp_app *other = &s->all->v[i];
        if (lists_entry(json_object_get(s->task, "dependencies"), other->id) &&
            !cmp_app_names_dependency(s->a, other)) {
            return CMP_KEEPS_OLD;
        }
    }
    return state_from(reruns && cmp_get(s->a->service, "depends_on") == NULL, false);
}

static bool writes_rerun(const struct cmp_apps *all, const char *id)
{
    for (size_t i = 0; i < all->count; i++) {
        if (strcmp(all->v[i].id, id) == 0) {
            return cmp_get(all->v[i].service, "x-muster.rerun") != NULL;
        }
    }
    return false;
}

/* A service without a record of its own behaves like the project's other
            services. */
static enum cmp_default_state rerun_state(const struct stored_service *s)
{
    if (s->task != NULL && !s->a->is_job) {
        return old_unless(has_field(s->task, "rerun"));
    }
    if (has_field(s->labels, CMP_LABEL_RERUN)) {
        return CMP_HAS_NEW;
    }
    size_t k, services = 0, with = 0, without = 0;
    const json_t *app;
    json_array_foreach (s->all->cluster->apps, k, app) {
        const json_t *list = json_object_get(app, CMP_KEPT_FIELD);
        if (cli_is_volume_owner(app)) {
            continue;
        }
        services++;
        /* A stored job must not begin to run because an app has got its list. */
        if (list != NULL && s->task == NULL) {
            bool keeps = lists_entry(list, cmp_default_rows[CMP_OLD_NO_RERUN].name);
            with += !keeps;
            without += keeps;
        } else if (!writes_rerun(s->all, cli_text(app, "id"))) {
            with += has_field(app, "rerun");
            without += !has_field(app, "rerun");
        }
    }
    /* A job outlives the deletion of its group, and is then part of a new project. */
    return state_from(false,
                      services > 0 && (s->list != NULL || with == 0 || without > 0));
}

static enum cmp_default_state stop_state(const struct stored_service *s)
{
    /* The job moves into the private form, or its deleted project has left it behind. */
    if (s->a->is_job && !has_field(s->labels, CMP_LABEL_PRIVATE) &&
        cmp_has_address(s->a)) {
        return CMP_LIKE_NEW;
    }
    return old_unless(has_field(s->task, "dockerStop") ||
                      has_field(s->labels, PLUG_LABEL_DOCKER_STOP));
}

static bool has_stored_segment(const struct stored_service *s, const char *key)
{
    size_t i;
    const json_t *entry, *segments = json_object_get(s->task, "segments");
    json_array_foreach (segments, i, entry) {
        const char *name =
            json_is_string(entry) ? json_string_value(entry) : cli_text(entry, "name");
        if (strcasecmp(name, key) == 0) {
            return true;
        }
    }
    return segments == NULL && strcmp(key, "default") == 0;
}

static enum cmp_default_state file_state(const struct stored_service *s,
                                         struct cmp_default d)
{
    const json_t *file = cmp_carried_file(s->all, s->a, d.subject);
    if (d.old == CMP_OLD_VISIBLE_KEY) {
        return state_from(has_field(file, "secret"), file != NULL);
    }
    /* A blob has no `owner`, but it is no plain copy, which would lack ignored files. */
    return state_from(has_field(file, "owner") || has_field(file, "blob"),
                      file != NULL || cmp_carries_files_below(s->all, s->a, d.subject));
}

static enum cmp_default_state state_in_definition(const struct stored_service *s,
                                                  struct cmp_default d)
{
    const json_t *task = s->task, *checks = json_object_get(task, "healthChecks");
    const json_t *command = cli_find(checks, "protocol", "COMMAND");
    const json_t *aliases = json_object_get(task, "aliases");
    switch (d.old) {
    case CMP_OLD_MARATHON_CHECKS:
        return state_from(has_field(task, "whenUnhealthy"), command != NULL);
    case CMP_OLD_REPLACE_UNHEALTHY:
        return old_unless(has_field(task, "whenUnhealthy")
                              ? cli_is(task, "whenUnhealthy", "keep")
                              : command == NULL);
    case CMP_OLD_CHECK_DELAY:
        return old_unless(cli_integer(json_array_get(checks, 0), "delaySeconds") !=
                              d.old_value ||
                          gets_new_program(s->a, task));
    case CMP_OLD_LONG_GRACE:
        return old_unless(cli_integer(command, "gracePeriodSeconds") != d.old_value);
    case CMP_OLD_PORT_CHECK:
        return old_unless(cli_find(checks, "protocol", "MESOS_TCP") == NULL);
    case CMP_OLD_CAUTIOUS_ORDER:
        return order_state(s);
    case CMP_OLD_REQUIRED_JOBS:
        return old_unless(has_field(task, "dependsOn"));
    case CMP_OLD_UNLIMITED_RESTARTS:
        return state_from(has_field(task, "maxRestarts"),
                          has_field(task, "mayFinish") && !has_field(task, "rerun"));
    case CMP_OLD_UNLIMITED_RETRIES:
        return old_unless(has_field(json_object_get(task, "restart"), "retries"));
    case CMP_OLD_NO_RERUN:
        return rerun_state(s);
    case CMP_OLD_MUSTER_STOP:
        return stop_state(s);
    case CMP_OLD_STOP_LABEL:
        return state_from(has_field(task, "dockerStop"),
                          has_field(s->labels, PLUG_LABEL_DOCKER_STOP));
    case CMP_OLD_CLOSED_STDIN:
        return old_unless(cmp_carries_parameter(s->all, s->a, "open-stdin", ""));
    case CMP_OLD_IMAGE_VARIABLE:
        return state_from(stores_parameter(s, "unset-env", d.subject),
                          !has_field(json_object_get(task, "env"), d.subject));
    case CMP_OLD_NO_ENGINE_LABELS:
        return old_unless(
            cmp_carries_parameter(s->all, s->a, "label", "com.docker.compose.service="));
    case CMP_OLD_NO_CONTAINER_NAME:
        return old_unless(has_field(s->labels, PLUG_LABEL_CONTAINER_NAME));
    case CMP_OLD_PROXIED_PEERS:
        return old_unless(has_field(task, "directPeers"));
    case CMP_OLD_PROXIED_CLIENTS:
        return state_from(has_field(task, "directClients"), cmp_publishes_tcp(task));
    case CMP_OLD_DIRECT_CLIENTS:
        return old_unless(!has_field(task, "directClients"));
    case CMP_OLD_UNSHARED_NETWORK:
        return state_from(false, has_stored_segment(s, d.subject));
    case CMP_OLD_NO_FIXED_ADDRESS:
        return state_from(lists_entry(aliases, d.subject),
                          !has_field(task, "directPeers"));
    case CMP_OLD_NO_SHARED_ALIAS:
        return old_unless(lists_entry(aliases, d.subject));
    case CMP_OLD_ONLY_OWN_DNS:
        return state_from(stores_parameter(s, "dns", PLUG_LOOPBACK_RESOLVER),
                          cmp_carries_parameter(s->all, s->a, "dns", ""));
    case CMP_OLD_LARGE_MEMORY:
        return old_unless(cli_number(task, "mem") == CMP_LEAST_MB);
    case CMP_OLD_LARGE_CPU:
        return old_unless(cli_number(task, "cpus") == CMP_LEAST_CPUS);
    case CMP_OLD_CPU_WEIGHT:
        return old_unless(stores_parameter(s, "cpu-shares", "1024") !=
                          (d.old_value == 1024));
    case CMP_OLD_NO_ROLLBACK_OVER_DATA:
        return old_unless(has_field(json_object_get(task, "release"), "overData"));
    case CMP_OLD_PLAIN_COPY:
    case CMP_OLD_VISIBLE_KEY:
        return file_state(s, d);
    case CMP_OLD_NO_IGNORED_FILES: /* paths.c has compared the hashes */
    case CMP_OLD_DEFAULT_COUNT:
        break;
    }
    return CMP_KEEPS_OLD;
}

/* ---- the list ---- */

const char *cmp_default_entry(struct cmp_run *r, struct cmp_default d)
{
    const char *name = cmp_default_rows[d.old].name;
    return d.subject != NULL ? mu_arena_printf(&r->arena, "%s:%s", name, d.subject)
                             : name;
}

enum cmp_default_state cmp_default_state(const struct cmp_apps *all,
                                         const struct cmp_app *a,
                                         struct cmp_default d)
{
    const struct stored_service s = find_stored_service(all, a);
    if (s.task == NULL && d.old != CMP_OLD_NO_RERUN) {
        return CMP_LIKE_NEW;
    }
    enum cmp_default_state state = state_in_definition(&s, d);
    if (state != CMP_KEEPS_OLD) {
        return state;
    }
    bool is_listed = s.list == NULL || cmp_default_rows[d.old].is_always_derived ||
                     lists_entry(s.list, cmp_default_entry(all->r, d));
    return is_listed && !d.is_unused && !all->drops_defaults ? CMP_KEEPS_OLD
                                                             : CMP_LIKE_NEW;
}

bool cmp_defaults_are_listed(const struct cmp_apps *all, const struct cmp_app *a)
{
    return find_stored_service(all, a).list != NULL;
}

enum cmp_rerun_risk cmp_rerun_risk(const struct cmp_apps *all, const struct cmp_app *a)
{
    const struct stored_service s = find_stored_service(all, a);
    bool is_private = has_field(s.labels, CMP_LABEL_PRIVATE);
    if (a->is_job) {
        /* A job that comes from the bridge runs anyway, because its services restart. */
        bool moves = !is_private && cli_find(json_object_get(s.task, "networks"), "mode",
                                             "container/bridge") != NULL;
        return s.task != NULL && !moves ? CMP_RERUNS_ITSELF : CMP_RERUNS_NOTHING;
    }
    if (!is_private || cli_integer(s.task, "instances") == 0 ||
        has_field(s.task, "rerun")) {
        return CMP_RERUNS_NOTHING;
    }
    if (has_field(json_object_get(s.task, "release"), "before")) {
        return CMP_RERUNS_JOBS;
    }
    bool has_exited = has_field(s.task, "mayFinish") &&
                      json_array_size(json_object_get(s.task, "tasks")) == 0;
    return has_exited ? CMP_RERUNS_ITSELF : CMP_RERUNS_NOTHING;
}
