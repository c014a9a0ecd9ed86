/* See deploy.h. */
#include "cli/translate/deploy.h"

#include <math.h>
#include <string.h>
#include <strings.h>

#include "base/alloc.h"
#include "cli/fields.h"
#include "cli/translate/carried.h"
#include "cli/translate/postponed.h"
#include "cli/translate/starts/restarts.h"
#include "cli/translate/values.h"

/* Compose reserves nothing and limits nothing. An app must reserve something, so these
 * amounts are small, and they are no limits. */
#define RESERVED_CPUS 0.1
#define RESERVED_MB 64.0
#define BYTES_OF_MB 1048576.0
/* The defaults of Swarm. */
#define WATCH_MS 5000.0

static double instance_count(const struct cmp_app *a)
{
    return cmp_number(a->service, "deploy.replicas", cmp_number(a->service, "scale", 1));
}

/* A service may give an amount under two keys. Returns 0 if it gives none. */
static double amount_of(struct cmp_run *r,
                        const struct cmp_app *a,
                        const char *key,
                        const char *older_key)
{
    double older = cmp_number(a->service, older_key, 0);
    double amount = cmp_number(a->service, key, older);
    if (older > 0 && amount != older) {
        cmp_error(r, cmp_get(a->service, older_key),
                  "'%s' and '%s' differ. Remove one of them.", older_key, key);
    }
    return fmax(amount, 0);
}

/* Write the reserved amount, and its limit. */
static void write_amount(
    struct cmp_app *a, const char *name, double reserved, double limit, double usual)
{
    reserved = reserved > 0 ? reserved : limit > 0 ? fmin(usual, limit) : usual;
    cmp_json_set(a->json, name, cmp_json_number(reserved));
    cmp_json_set(json_object_get(a->json, "resourceLimits"), name,
                 limit > 0 ? cmp_json_number(limit) : json_string("unlimited"));
}

void cmp_sizes_write(struct cmp_run *r, struct cmp_app *a)
{
    const struct cmp_node *mode = cmp_get(a->service, "deploy.mode");
    if (mode != NULL && !a->is_job && strstr(mode->text, "-job") != NULL) {
        cmp_error(r, mode,
                  "Muster cannot do 'mode: %s' unless another service waits for this one "
                  "with 'condition: service_completed_successfully'. Add that, or use "
                  "'muster job run'.",
                  mode->text);
    }
    (void)amount_of(r, a, "deploy.replicas", "scale");
    if (!cmp_is(a->service, "deploy.mode", "global")) {
        cmp_json_set(a->json, "instances", cmp_json_number(instance_count(a)));
    } else if (instance_count(a) != 1) {
        cmp_error(r, mode,
                  "'mode: global' runs one instance on each host. Remove 'replicas'.");
    } else {
        cmp_json_set(a->json, "everyHost", json_true());
    }
    /* These members get their values below, and keep this order. */
    cmp_json_set(a->json, "cpus", json_null());
    cmp_json_set(a->json, "mem", json_null());
    cmp_json_set(a->json, "resourceLimits", json_object());
    write_amount(a, "cpus",
                 cmp_number(a->service, "deploy.resources.reservations.cpus", 0),
                 amount_of(r, a, "deploy.resources.limits.cpus", "cpus"), RESERVED_CPUS);
    write_amount(
        a, "mem",
        ceil(amount_of(r, a, "deploy.resources.reservations.memory", "mem_reservation") /
             BYTES_OF_MB),
        ceil(amount_of(r, a, "deploy.resources.limits.memory", "mem_limit") /
             BYTES_OF_MB),
        RESERVED_MB);
}

/* The weight on a busy host would shrink with the reservation. It stays that of
 * RESERVED_CPUS. But a file's own 'cpu_shares' are relative to Docker's default. */
static void write_weight(struct cmp_apps *all, struct cmp_app *a)
{
    if (cmp_get(a->service, "cpu_shares") != NULL) {
        return;
    }
    bool is_relative = false;
    for (size_t i = 0; i < all->count; i++) {
        is_relative |= cmp_get(all->v[i].service, "cpu_shares") != NULL;
    }
    /* An edit of one service must not restart all others, which a deployer may not even
     * be allowed to change. */
    bool was_relative = cmp_carries_parameter(all, a, "cpu-shares", "1024");
    if (!cmp_rides_along(all, a, was_relative == is_relative)) {
        is_relative = was_relative;
    }
    cmp_app_parameter(a, "cpu-shares", is_relative ? "1024" : "102");
}

/* cmp_sizes_write() runs before the stored services are read. */
static void shrink_sizes(struct cmp_apps *all, struct cmp_app *a)
{
    const struct cmp_node *own =
        cmp_get(a->service, a->is_job ? "x-muster.run" : "x-muster");
    const struct cmp_node *stated = cmp_get(a->service, "deploy.resources.reservations");
    /* With this member, a reservation may be the limit too. */
    if (cmp_member(own, "resourceLimits") != NULL) {
        return;
    }
    if (cmp_number(stated, "memory", cmp_number(a->service, "mem_reservation", 0)) <= 0 &&
        cmp_member(own, "mem") == NULL && cli_number(a->json, "mem") > CMP_LEAST_MB) {
        cmp_json_set(a->json, "mem", cmp_json_number(CMP_LEAST_MB));
    }
    if (cmp_number(stated, "cpus", 0) <= 0 && cmp_member(own, "cpus") == NULL &&
        cli_number(a->json, "cpus") > CMP_LEAST_CPUS) {
        cmp_json_set(a->json, "cpus", cmp_json_number(CMP_LEAST_CPUS));
        write_weight(all, a);
    }
}

/* ---- hosts ---- */

static char *without_blanks(const char *text, size_t len)
{
    size_t start = strspn(text, " ");
    while (len > start && text[len - 1] == ' ') {
        len--;
    }
    return mu_xstrndup(text + start, len > start ? len - start : 0);
}

/* FIELD == VALUE or FIELD != VALUE */
static void
write_constraint(struct cmp_run *r, struct cmp_app *a, const struct cmp_node *rule)
{
    const char *sign = rule->text + strcspn(rule->text, "=!");
    if (sign[0] == '\0' || sign[1] != '=') {
        cmp_error(r, rule, "A constraint is FIELD == VALUE or FIELD != VALUE.");
        return;
    }
    mu_auto_free char *field = without_blanks(rule->text, (size_t)(sign - rule->text));
    mu_auto_free char *value = without_blanks(sign + 2, strlen(sign + 2));
    const char *label = strstr(field, ".labels.");
    if (strcmp(field, "node.role") == 0) {
        cmp_warn(r, rule,
                 "'node.role' has no effect, because every agent runs tasks. Use "
                 "node.hostname or node.labels.NAME.");
        return;
    }
    if (strcmp(field, "node.platform.os") == 0 &&
        (strcasecmp(value, "linux") == 0) == (sign[0] == '=')) {
        return; /* all hosts meet it */
    }
    if (label == NULL && strcmp(field, "node.hostname") != 0) {
        cmp_error(
            r, rule,
            "Muster cannot choose hosts by '%s'. Use node.hostname, or node.labels.NAME "
            "with the agents' --attributes.",
            field);
        return;
    }
    if (label == NULL && sign[0] == '=') {
        a->named_host = mu_arena_printf(&r->arena, "%s", value);
    }
    MU_AUTO_BUF(pattern, 2 * CMP_TEXT_MAX);
    for (const char *c = value; *c != '\0'; c++) {
        (void)mu_buf_printf(&pattern, "%s%c",
                            strchr("\\^$.|?*+()[]{}", *c) != NULL ? "\\" : "", *c);
    }
    cmp_json_add(a->json, "constraints",
                 json_pack("[sss]",
                           label != NULL ? label + strlen(".labels.") : "hostname",
                           sign[0] == '=' ? "LIKE" : "UNLIKE", mu_buf_str(&pattern)));
}

/* ---- restarts and updates ---- */

static void write_delays(struct cmp_app *a)
{
    double delay_ms = cmp_number(a->service, "deploy.restart_policy.delay", -1);
    if (delay_ms >= 0) {
        cmp_json_set(a->json, "backoffSeconds", cmp_json_number(ceil(delay_ms / 1000)));
        cmp_json_set(a->json, "backoffFactor", json_integer(1));
    }
    cmp_json_set(
        a->json, "taskKillGracePeriodSeconds",
        cmp_json_number(
            ceil(cmp_number(a->service, "stop_grace_period", CMP_STOP_GRACE_MS) / 1000)));
}

static void
write_upgrade(struct cmp_run *r, struct cmp_app *a, const struct cmp_node *update)
{
    const struct cmp_node *order = cmp_get(update, "order"),
                          *parallelism = cmp_get(update, "parallelism");
    bool starts_first = cmp_is(update, "order", "start-first");
    bool is_global = cmp_is(a->service, "deploy.mode", "global");
    if (is_global && parallelism != NULL && strcmp(parallelism->text, "1") != 0) {
        cmp_warn(
            r, parallelism,
            "'parallelism' has no effect. A global service is updated host by host.");
    }
    if (starts_first && a->has_persistent_volume) {
        cmp_warn(
            r, order,
            "'start-first' has no effect. An instance with a volume must stop first.");
    }
    bool is_never_twice = cmp_is(a->service, "x-muster.neverTwice", "true");
    if (starts_first && is_never_twice) {
        cmp_error(r, order,
                  "'start-first' would run the service twice, which 'neverTwice' "
                  "forbids. Remove one of them.");
    }
    bool stops_first = a->has_persistent_volume || is_never_twice ||
                       (order != NULL ? !starts_first : a->must_stop_first);
    if (!stops_first && (is_global || (order == NULL && parallelism == NULL))) {
        return;
    }
    /* Otherwise a host that comes back would run the old instance and its successor. */
    if (stops_first && json_object_get(a->json, "borrows") != NULL) {
        cmp_json_set(a->json, "unreachableStrategy", json_string("disabled"));
    }
    /* As a share of one replica, a release would stop all autoscaled instances at once.
     */
    double fewest = fmax(cmp_number(a->service, "x-muster.autoscale.min", 1), 1);
    double count = fmax(instance_count(a), fewest),
           at_once = cmp_number(update, "parallelism", 1);
    at_once = at_once < 1 || at_once > count ? count : at_once;
    /* The scheduler rounds the first share up, and the second one down. */
    double stays =
        stops_first && !is_global ? floor((count - at_once) * 10000 / count) / 10000 : 1;
    double extra = stops_first ? 0 : ceil(at_once * 10000 / count) / 10000;
    cmp_json_set(a->json, "upgradeStrategy",
                 json_pack("{soso}", "minimumHealthCapacity", cmp_json_number(stays),
                           "maximumOverCapacity", cmp_json_number(extra)));
}

/* A rollback that the file asks for also applies to a service whose data may have
 * changed. */
static void write_rollback_policy(const struct cmp_app *a, json_t *release)
{
    if (cmp_is(a->service, "deploy.update_config.failure_action", "rollback") ||
        cmp_is(a->service, "x-muster.release.onFailure", "rollback")) {
        cmp_json_set(release, "overData", json_true());
    }
}

void cmp_deploy_write(struct cmp_apps *all, struct cmp_app *a, json_t *before)
{
    struct cmp_run *r = all->r;
    CMP_EACH(rule, cmp_get(a->service, "deploy.placement.constraints"))
    {
        write_constraint(r, a, rule);
    }
    const char *most =
        cmp_text(a->service, "deploy.placement.max_replicas_per_node", "0");
    if (strcmp(most, "0") != 0 && !a->is_job &&
        !cmp_is(a->service, "deploy.mode", "global")) {
        cmp_json_add(a->json, "constraints",
                     json_pack("[sss]", "hostname", "MAX_PER", most));
        /* All hosts may be full, so that no further instance can start. */
        a->must_stop_first = true;
    }
    shrink_sizes(all, a);
    if (!a->is_job) {
        cmp_restarts_write(all, a);
    }
    write_delays(a);
    if (a->is_job) {
        return;
    }
    const struct cmp_node *update = cmp_get(a->service, "deploy.update_config");
    write_upgrade(r, a, update);
    if (cmp_is(update, "failure_action", "continue")) {
        if (json_array_size(before) == 0) {
            return;
        }
        cmp_warn(r, cmp_get(update, "failure_action"),
                 "'continue' has no effect on a service that waits for a job. A release "
                 "that fails is rolled back.");
    }
    json_t *release =
        json_pack("{so}", "watchSeconds",
                  cmp_json_number(ceil(cmp_number(update, "monitor", WATCH_MS) / 1000)));
    if (cmp_is(update, "failure_action", "pause")) {
        cmp_json_set(release, "onFailure", json_string("pause"));
    }
    if (json_array_size(before) > 0) {
        cmp_json_set(release, "before", json_incref(before));
    }
    write_rollback_policy(a, release);
    cmp_json_set(a->json, "release", release);
}
