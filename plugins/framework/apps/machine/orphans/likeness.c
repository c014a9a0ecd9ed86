/* See likeness.h. */
#include "machine/orphans/likeness.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/parse.h"
#include "base/vec.h"
#include "containers/compose_labels.h"
#include "containers/images/ids.h"
#include "containers/linux_info.h"
#include "domain/reservation.h"
#include "domain/task.h"
#include "domain/texts.h"
#include "launch/task_info.h"
#include "machine/homes/numbers.h"
#include "machine/machine.h"
#include "machine/roles.h"
#include "machine/tasks/executor_info.h"
#include "machine/tasks/pod_info.h"

#define UUID_LEN 36u
#define UUID_VERSION_AT 14u

/* ---- ids and labels ---- */

bool likeness_read_label(const struct mu_resource *r,
                         const struct scheduler *s,
                         struct home_label *out)
{
    struct resource_details d = {0};
    if (!reservation_is_dynamic(r->role) ||
        resource_details_parse(r->role, &d, NULL) < 0) {
        return false;
    }
    const struct reservation *last = &d.v[d.count - 1];
    const char *id = mu_pairs_get(&last->labels, "marathon_task_id");
    const char *framework = mu_pairs_get(&last->labels, "marathon_framework_id");
    const char *dot = id != NULL ? strrchr(id, '.') : NULL;
    /* Marathon uses the same labels. But the uuid in its label holds a time (version 1),
     * and ours is random (version 4). */
    bool is_ours = dot != NULL && framework != NULL && strlen(id) < sizeof(out->id) &&
                   texts_equal(last->principal, s->cfg.principal) &&
                   strlen(dot + 1) == UUID_LEN && dot[1 + UUID_VERSION_AT] == '4' &&
                   mu_app_of_task(id, out->app_id) &&
                   MU_ID_SET(&out->home_id, "home", dot + 1, NULL) == 0 &&
                   MU_ID_SET(&out->framework_id, "framework", framework, NULL) == 0;
    if (is_ours) {
        mu_auto_free char *group = roles_group_name(out->app_id);
        const struct mu_app plain = {.disk_count = 1};
        is_ours = strcmp(last->role, roles_of_app(s, &plain)) == 0 ||
                  (!s->cfg.has_remote_master && texts_equal(last->role, group));
        (void)snprintf(out->id, sizeof(out->id), "%s", id);
    }
    resource_details_release(&d);
    return is_ours;
}

/* This undoes mu_uuid_make_time(). */
int64_t likeness_time_of(const char *id)
{
    const uint64_t steps_before_1970 = UINT64_C(0x01b21dd213814000);
    size_t len = strlen(id);
    const char *uuid = id + (len > UUID_LEN ? len - UUID_LEN : 0);
    if (len <= UUID_LEN || uuid[UUID_VERSION_AT] != '1') {
        return 0;
    }
    static const char hex[] = "0123456789abcdef";
    char digits[16];
    (void)snprintf(digits, sizeof(digits), "%.3s%.4s%.8s", uuid + 15, uuid + 9, uuid);
    uint64_t steps = 0;
    const char *c = digits;
    for (; *c != '\0' && strchr(hex, *c) != NULL; c++) {
        steps = steps * 16 + (uint64_t)(strchr(hex, *c) - hex);
    }
    bool is_time = *c == '\0' && steps >= steps_before_1970;
    return is_time ? (int64_t)((steps - steps_before_1970) / 10000) : 0;
}

/* ---- ports ---- */

static bool is_port_list(const struct mu_resource *r)
{
    return r->type == MU_VALUE_RANGES && strcmp(r->name, "ports") == 0;
}

/* Does the variable name a port by its position? In a pod, the variables of the host
 * ports are in the order of the definition. */
static bool names_port(const char *key)
{
    return strncmp(key, "EP_HOST_", strlen("EP_HOST_")) == 0 ||
           (strncmp(key, "PORT", 4) == 0 && isdigit((unsigned char)key[4]));
}

uint16_t *likeness_ports_of(const struct orphan *o, size_t *out_count)
{
    MU_VEC(uint16_t) ports = {0};
    for (size_t i = 0; i < o->resources.count; i++) {
        const struct mu_resource *r = &o->resources.v[i];
        for (size_t k = 0; is_port_list(r) && k < r->range_count; k++) {
            for (uint64_t p = r->ranges[k].begin;
                 p <= r->ranges[k].end && p <= UINT16_MAX; p++) {
                MU_VEC_PUSH(&ports, (uint16_t)p);
            }
        }
    }
    /* The resources do not have the order of the ports, but the variables do. */
    static const struct mu_pairs none;
    const struct mu_pairs *env =
        o->parts.count > 0 ? &o->parts.v[0].info->command.env : &none;
    size_t placed = 0;
    for (size_t i = 0; i < env->count; i++) {
        uint64_t port;
        if (!names_port(env->v[i].key) ||
            mu_parse_u64(env->v[i].value, &port, NULL) < 0) {
            continue;
        }
        for (size_t k = placed; k < ports.count; k++) {
            if (ports.v[k] == port) {
                ports.v[k] = ports.v[placed];
                ports.v[placed++] = (uint16_t)port;
                break;
            }
        }
    }
    *out_count = ports.count;
    return ports.v;
}

bool likeness_pick_ports(const struct orphan *o,
                         const struct mu_app *def,
                         struct ports_pick *out)
{
    struct mu_strings roles = {0};
    for (size_t i = 0; i < o->resources.count; i++) {
        mu_strings_add(&roles, o->resources.v[i].role);
    }
    struct mu_prng prng;
    mu_prng_seed(&prng, 0);
    int rc = ports_pick(def, &o->resources, &roles, &prng, out, NULL);
    mu_strings_release(&roles);
    if (rc < 0) {
        return false;
    }
    size_t count, wanted = 0;
    mu_auto_free uint16_t *own = likeness_ports_of(o, &count);
    for (size_t i = 0; i < out->count; i++) {
        wanted += out->host[i] != 0;
    }
    /* A task keeps the order that it has, if its fixed ports are in their places. */
    bool keeps = !o->is_home && wanted == count;
    for (size_t i = 0, k = 0; keeps && i < out->count; i++) {
        uint16_t fixed;
        keeps = !ports_wants(def, i, &fixed) || fixed == 0 || fixed == own[k];
        k += out->host[i] != 0;
    }
    for (size_t i = 0, k = 0; keeps && i < out->count; i++) {
        out->host[i] = out->host[i] != 0 ? own[k++] : 0;
    }
    return true;
}

/* ---- volumes ---- */

bool likeness_has_volumes_of(const struct orphan *o, const struct mu_app *def)
{
    size_t volumes = 0, named = 0;
    for (size_t i = 0; i < o->resources.count; i++) {
        const char *role = o->resources.v[i].role;
        struct resource_details d = {0};
        if (!reservation_is_volume(role) || resource_details_parse(role, &d, NULL) < 0) {
            continue;
        }
        volumes++;
        for (size_t k = 0; k < def->disk_count; k++) {
            named += texts_equal(def->disks[k].container_path, d.container_path);
        }
        resource_details_release(&d);
    }
    /* A home also has the volumes that its app has dropped. */
    return named == def->disk_count && (named == volumes || (o->is_home && named > 0));
}

/* ---- descriptions ---- */

/* These variables differ although the app is the same: it gets a new version and may get
 * other service ports, its labels may come in another order, and its group may change. */
static bool may_differ(const char *key)
{
    return strcmp(key, "MARATHON_APP_VERSION") == 0 ||
           strcmp(key, "MARATHON_APP_LABELS") == 0 ||
           strcmp(key, "MARATHON_APP_ENFORCE_GROUP_ROLE") == 0 ||
           (strncmp(key, "PORT_", 5) == 0 && isdigit((unsigned char)key[5]) &&
            key[5 + strspn(key + 5, "0123456789")] == '\0');
}

static bool same_env(const struct mu_pairs *a, const struct mu_pairs *b)
{
    struct mu_omap rest = {0};
    for (size_t i = 0; i < a->count; i++) {
        if (!may_differ(a->v[i].key)) {
            mu_omap_put(&rest, a->v[i].key, a->v[i].value);
        }
    }
    bool same = true;
    for (size_t i = 0; same && i < b->count; i++) {
        same = may_differ(b->v[i].key) ||
               texts_equal(mu_omap_remove(&rest, b->v[i].key), b->v[i].value);
    }
    same = same && rest.count == 0;
    mu_omap_release(&rest);
    return same;
}

/* An agent without --switch_user removes the user. */
static bool same_command(const struct mu_command *runs, const struct mu_command *wanted)
{
    return texts_equal(runs->value, wanted->value) && runs->shell == wanted->shell &&
           (runs->user == NULL || texts_equal(runs->user, wanted->user)) &&
           mu_strings_equal(&runs->args, &wanted->args) &&
           mu_uris_equal(&runs->uris, &wanted->uris) &&
           same_env(&runs->env, &wanted->env);
}

/* The agent gives a Docker container its default grace period. */
static bool same_grace(const struct mu_task_info *runs, const struct mu_task_info *wanted)
{
    return wanted->has_kill_grace
               ? runs->has_kill_grace && runs->kill_grace_ms == wanted->kill_grace_ms
               : !runs->has_kill_grace || runs->container.type == MU_CONTAINER_DOCKER;
}

/* The result borrows the list. Its last item may only say how old the definition is. */
static struct mu_pairs own_parameters(const struct mu_container_info *c)
{
    struct mu_pairs own = c->parameters;
    own.count -=
        own.count > 0 && strcmp(own.v[own.count - 1].key, PLUG_MAY_RUN_UNCONFINED) == 0;
    return own;
}

static bool same_container(const struct mu_container_info *a,
                           const struct mu_container_info *b)
{
    /* Without a type, the agent gets none of the other members. */
    if (a->type == MU_CONTAINER_NONE || b->type == MU_CONTAINER_NONE) {
        return a->type == b->type;
    }
    const struct mu_pairs of_a = own_parameters(a), of_b = own_parameters(b);
    /* a runs. If b has no digest, any digest of its tag will do. */
    bool is_pin =
        a->image != NULL && b->image != NULL && plug_image_is_pin_of(a->image, b->image);
    bool same =
        a->type == b->type && (is_pin || texts_equal(a->image, b->image)) &&
        a->network == b->network && texts_equal(a->network_name, b->network_name) &&
        a->privileged == b->privileged && (is_pin || a->force_pull == b->force_pull) &&
        texts_pairs_same_order(&of_a, &of_b) && a->ports.count == b->ports.count;
    for (size_t i = 0; same && i < a->ports.count; i++) {
        const struct mu_port_mapping *x = &a->ports.v[i], *y = &b->ports.v[i];
        same = x->host_port == y->host_port && x->container_port == y->container_port &&
               strcmp(x->protocol, y->protocol) == 0;
    }
    return same;
}

/* Is this the path of a persistent or an external volume? */
static bool is_mounted_by_agent(const struct mu_app *def, const char *path)
{
    bool is = mu_pairs_get(&def->borrows, path) != NULL;
    /* The persistent volumes of a pod are volumes of its executor. */
    for (size_t i = 0; def->pod == NULL && i < def->disk_count; i++) {
        is = is || texts_equal(def->disks[i].container_path, path);
    }
    for (size_t i = 0; i < def->externals.count; i++) {
        is = is || texts_equal(def->externals.v[i].container_path, path);
    }
    return is;
}

/* The agent adds some volumes to the description that it reports. */
static bool same_volumes(const struct mu_volumes *runs,
                         const struct mu_volumes *wanted,
                         const struct mu_app *def)
{
    struct mu_volumes given[2] = {0};
    for (size_t side = 0; side < 2; side++) {
        const struct mu_volumes *all = side == 0 ? runs : wanted;
        for (size_t i = 0; i < all->count; i++) {
            if (!is_mounted_by_agent(def, all->v[i].container_path)) {
                MU_VEC_PUSH(&given[side], all->v[i]); /* borrowed */
            }
        }
    }
    bool same = mu_volumes_equal(&given[0], &given[1]);
    MU_VEC_RELEASE(&given[0]);
    MU_VEC_RELEASE(&given[1]);
    return same;
}

/* The master has only the hash of a long text if an agent has reported the task. */
static bool same_files(const struct mu_files *a, const struct mu_files *b)
{
    bool same = a->count == b->count;
    for (size_t i = 0; same && i < a->count; i++) {
        const struct mu_task_file *x = &a->v[i], *y = &b->v[i];
        char x_room[TASK_FILE_BRIEF], y_room[TASK_FILE_BRIEF];
        same = x->kind == y->kind && x->mode == y->mode &&
               texts_equal(x->path, y->path) &&
               texts_equal(task_file_brief(x, x_room), task_file_brief(y, y_room));
    }
    return same;
}

/* A secret that is not stored yet is no difference. The task may have a value that was
 * lost with the registry, and its successor could not start without one. */
static bool has_wanted_pins(const struct mu_pairs *has, const struct mu_pairs *wanted)
{
    for (size_t i = 0; i < wanted->count; i++) {
        const char *pin = mu_pairs_get(has, wanted->v[i].key);
        if (pin == NULL || strcmp(pin, wanted->v[i].value) != 0) {
            return false;
        }
    }
    return true;
}

/* A delay matters only at a task's start. And `muster apply` chooses it by the stored
 * app, which is lost. */
static bool same_checks(const struct mu_checks *a, const struct mu_checks *b)
{
    bool is_same = a->count == b->count;
    for (size_t i = 0; is_same && i < a->count; i++) {
        struct mu_check x = a->v[i];
        x.delay_ms = b->v[i].delay_ms;
        is_same = mu_checks_equal(&(struct mu_checks){.v = &x, .count = 1},
                                  &(struct mu_checks){.v = &b->v[i], .count = 1});
    }
    return is_same;
}

/* a runs, and b is wanted. The variables hold the amounts of the resources, so these need
 * no comparison. */
/* A task of an earlier release runs without the label for its confinement. */
static bool same_labels(const struct mu_pairs *runs, const struct mu_pairs *wanted)
{
    struct mu_pairs rest = {0};
    bool is_confined = mu_pairs_get(runs, PLUG_LABEL_CONFINED) != NULL;
    for (size_t i = 0; i < wanted->count; i++) {
        if (is_confined || strcmp(wanted->v[i].key, PLUG_LABEL_CONFINED) != 0) {
            mu_pairs_add(&rest, wanted->v[i].key, wanted->v[i].value);
        }
    }
    /* These labels follow from versions that the scheduler has lost. */
    static const char *const keys[] = {PLUG_LABEL_EARLIER_IMAGE, PLUG_LABEL_IMAGE_SINCE};
    for (size_t i = 0; i < MU_COUNT_OF(keys); i++) {
        const char *value = mu_pairs_get(runs, keys[i]);
        if (value != NULL) {
            mu_pairs_set(&rest, keys[i], value);
        }
    }
    bool same = mu_pairs_equal(runs, &rest);
    mu_pairs_release(&rest);
    return same;
}

static bool same_task(const struct mu_task_info *a, const struct mu_task_info *b)
{
    bool same_executor =
        a->executor == NULL || b->executor == NULL
            ? a->executor == b->executor
            : same_container(&a->executor->container, &b->executor->container) &&
                  same_command(&a->executor->command, &b->executor->command) &&
                  mu_volumes_equal(&a->executor->container.volumes,
                                   &b->executor->container.volumes) &&
                  mu_resources_equal(&a->executor->resources, &b->executor->resources);
    return same_executor && same_command(&a->command, &b->command) &&
           same_container(&a->container, &b->container) &&
           same_labels(&a->labels, &b->labels) && same_grace(a, b) &&
           same_checks(&a->checks, &b->checks) &&
           mu_pairs_equal(&a->secret_env, &b->secret_env) &&
           same_files(&a->files, &b->files) &&
           has_wanted_pins(&a->secret_versions, &b->secret_versions) &&
           a->limits.cpus_milli == b->limits.cpus_milli &&
           a->limits.mem_milli == b->limits.mem_milli &&
           mu_external_volumes_equal(&a->externals, &b->externals);
}

static void
describe(const struct task_place *place, const struct orphan *o, struct mu_operation *out)
{
    if (place->app->pod != NULL) {
        pod_info_build(place, &o->resources, out);
        return;
    }
    struct mu_resources all = {0};
    mu_resources_copy(&all, &o->resources);
    struct mu_task_info *info = app_task_build(place, &all);
    mu_operation_add_task(out, info);
    mu_task_info_unref(info);
}

bool likeness_runs(const struct scheduler_config *cfg,
                   const struct orphan *o,
                   const struct mu_app *def)
{
    struct ports_pick ports = {0};
    if (o->parts.count == 0 || !likeness_pick_ports(o, def, &ports)) {
        return false;
    }
    uint32_t number = numbers_of_task(o->parts.v[0].info);
    struct task_place place = {
        .app = def,
        .host = orphan_host_name(o->host),
        .default_user = cfg->user,
        .bridge_name = cfg->bridge_name,
        .host_ports = ports.host,
        .port_count = ports.count,
        .has_number = number != HOME_NO_NUMBER,
        .number = number,
    };
    (void)snprintf(place.task_id.s, sizeof(place.task_id.s), "%s", o->id);
    struct mu_operation wanted = {0};
    describe(&place, o, &wanted);
    size_t equal = 0;
    for (size_t i = 0; i < o->parts.count; i++) {
        for (size_t k = 0; k < wanted.task_count; k++) {
            const struct mu_task_info *runs = o->parts.v[i].info;
            equal += strcmp(runs->id.s, wanted.tasks[k]->id.s) == 0 &&
                     same_task(runs, wanted.tasks[k]) &&
                     same_volumes(&runs->container.volumes,
                                  &wanted.tasks[k]->container.volumes, def);
        }
    }
    /* A container of def that does not run may have finished, or may be new. Nothing
     * tells which, and only a replacement is right in both cases. */
    bool same = equal == o->parts.count && equal == wanted.task_count;
    mu_operation_release(&wanted);
    ports_pick_release(&ports);
    return same;
}
