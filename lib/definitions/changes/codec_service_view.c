/* See codec_service_view.h. The results of jansson's setters are ignored, because they
 * fail only for a value that is absent. */
#include "definitions/changes/codec_service_view.h"

#include <jansson.h>

#include "apps/applying/owners.h"
#include "apps/mounts/mounts.h"
#include "containers/images/pins.h"
#include "containers/task_network.h"
#include "definitions/compose_summary.h"
#include "kit/alloc.h"
#include "kit/texts.h"

enum { SHORT_DIGEST_DIGITS = 12, SHARE_PARTS = 1000000 };

#define JOINED_WORDS "entrypoint/command"

struct service_view {
    const struct mu_app *task;
    json_t *whole;
    json_t *run, *container; /* for an app, `run` is `whole`. A job has no container */
    json_t *compose, *generated;
    json_t *update; /* the effect of `deploy.update_config`, which other keys have too */
};

static const char *view_text(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text != NULL ? text : "";
}

static json_t *take_view_field(json_t *object, const char *key)
{
    json_t *value = json_incref(json_object_get(object, key));
    json_object_del(object, key);
    return value;
}

/* Takes `value`. */
static void append_to_view(json_t *object, const char *key, json_t *value)
{
    if (json_object_get(object, key) == NULL) {
        json_object_set_new(object, key, json_array());
    }
    json_array_append_new(json_object_get(object, key), value);
}

/* ---- the image ---- */

static json_t *shorten_digest(const char *reference)
{
    const char *digest = strstr(reference, "sha256:");
    size_t len = strlen(reference);
    if (plug_is_digest(digest)) {
        len = (size_t)(digest - reference) + strlen("sha256:") + SHORT_DIGEST_DIGITS;
    }
    return len > 0 ? json_stringn(reference, len) : NULL;
}

/* The whole references stay in `generated`, because two may have the same short form. */
static void regroup_image(const struct service_view *v, json_t *docker)
{
    json_auto_t *image = take_view_field(docker, "image");
    json_auto_t *pin = v->run == v->whole ? take_view_field(v->whole, "digest")
                                          : take_view_field(docker, "pinnedImage");
    const char *name = json_is_string(image) ? json_string_value(image) : "";
    const char *digest = json_is_string(pin) ? json_string_value(pin) : "";
    if (plug_image_is_pushed(name) && strchr(name, '@') != NULL) {
        json_object_set_new(v->compose, "build", shorten_digest(strchr(name, '@') + 1));
    } else {
        digest = strchr(digest, '@') != NULL ? strchr(digest, '@') + 1 : digest;
        json_object_set_new(v->compose, "image", shorten_digest(name));
        json_object_set_new(v->compose, "image digest", shorten_digest(digest));
    }
    json_object_set_new(v->generated, "image", json_pack("[O?O?]", image, pin));
}

/* ---- Docker's parameters ---- */

const char *mrt_service_key_of_option(const char *option)
{
    /* tests/unit compares these rows with the translation's cmp_keys. */
    static const char *const rows[][2] = {
        {"add-host", "extra_hosts"},
        {"blkio-weight", "blkio_config.weight"},
        {"blkio-weight-device", "blkio_config.weight_device"},
        {"cap-add", "cap_add"},
        {"cap-drop", "cap_drop"},
        {"cgroup-parent", "cgroup_parent"},
        {"cgroupns", "cgroup"},
        {"cpu-period", "cpu_period"},
        {"cpu-quota", "cpu_quota"},
        {"cpu-shares", "cpu_shares"},
        {"cpuset-cpus", "cpuset"},
        {"device", "devices"},
        {"device-cgroup-rule", "device_cgroup_rules"},
        {"device-read-bps", "blkio_config.device_read_bps"},
        {"device-read-iops", "blkio_config.device_read_iops"},
        {"device-write-bps", "blkio_config.device_write_bps"},
        {"device-write-iops", "blkio_config.device_write_iops"},
        {"dns", "dns"},
        {"dns-opt", "dns_opt"},
        {"dns-search", "dns_search"},
        {"domainname", "domainname"},
        {"group-add", "group_add"},
        {"hostname", "hostname"},
        {"init", "init"},
        {"ipc", "ipc"},
        {"isolation", "isolation"},
        {"join-ipc", "ipc"},
        {"join-network", "network_mode"},
        {"join-pid", "pid"},
        {"label", "labels"},
        {"log-driver", "logging.driver"},
        {"log-opt", "logging.options"},
        {"mac-address", "mac_address"},
        {"memory-swap", "memswap_limit"},
        {"memory-swappiness", "mem_swappiness"},
        {"network", "network_mode"},
        {"no-healthcheck", "healthcheck.disable"},
        {"oom-kill-disable", "oom_kill_disable"},
        {"oom-score-adj", "oom_score_adj"},
        {"open-stdin", "stdin_open"},
        {"pid", "pid"},
        {"pids-limit", "pids_limit"},
        {"read-only", "read_only"},
        {"runtime", "runtime"},
        {"security-opt", "security_opt"},
        {"shm-size", "shm_size"},
        {"stop-signal", "stop_signal"},
        {"storage-opt", "storage_opt"},
        {"sysctl", "sysctls"},
        {"tmpfs", "tmpfs"},
        {"tty", "tty"},
        {"ulimit", "ulimits"},
        {"unset-env", "environment (without a value)"},
        {"user", "user"},
        {"userns", "userns_mode"},
        {"uts", "uts"},
        {"workdir", "working_dir"},
    };
    for (size_t i = 0; i < PLUG_COUNT_OF(rows); i++) {
        if (strcmp(rows[i][0], option) == 0) {
            return rows[i][1];
        }
    }
    return NULL;
}

static bool is_generated_parameter(const char *option, const char *value)
{
    static const char *const options[] = {
        "expose", "mount", "stored-variables", "share-network", "share-pid", "share-ipc"};
    static const char engine_label[] = "com.docker.compose.";
    return plug_is_among(option, options, PLUG_COUNT_OF(options)) ||
           (strcmp(option, "dns") == 0 && strcmp(value, PLUG_LOOPBACK_RESOLVER) == 0) ||
           (strcmp(option, "label") == 0 &&
            strncmp(value, engine_label, strlen(engine_label)) == 0);
}

/* The parameter has the first word of `entrypoint`, and `args` has its other words and
 * `command`. Nothing says where the command begins. */
static void regroup_entrypoint(const struct service_view *v, json_t *program)
{
    if (json_string_length(program) == 0) {
        json_object_set(v->compose, "entrypoint", program);
        return;
    }
    json_auto_t *args = take_view_field(v->run, "args");
    json_t *words = json_pack("[O]", program);
    json_array_extend(words, args);
    json_object_set_new(v->compose, args != NULL ? JOINED_WORDS : "entrypoint", words);
    json_object_set(v->generated, "entrypoint", program);
}

/* The task's grace period includes the time for `pre_stop`. The parameter has the rest.
 */
static void regroup_grace_period(const struct service_view *v, const char *text)
{
    json_auto_t *seconds = json_loads(text, JSON_DECODE_ANY, NULL);
    json_auto_t *total = take_view_field(v->run, "taskKillGracePeriodSeconds");
    json_object_set(v->run, "taskKillGracePeriodSeconds",
                    json_is_number(seconds) ? seconds : total);
    append_to_view(v->generated, "hook",
                   json_real(json_number_value(total) - json_number_value(seconds)));
}

/* `part` is the name of a parameter behind "hook-". */
static void regroup_hook_part(json_t *hook, const char *part, json_t *value)
{
    if (strcmp(part, "arg") == 0) {
        append_to_view(hook, "command", json_incref(value));
    } else if (strcmp(part, "env") == 0) {
        append_to_view(hook, "environment", json_incref(value));
    } else {
        json_object_set(hook, strcmp(part, "workdir") == 0 ? "working_dir" : part, value);
    }
}

static void regroup_parameters(const struct service_view *v, json_t *docker)
{
    json_auto_t *parameters = take_view_field(docker, "parameters");
    json_auto_t *lists = json_object();
    const char *key;
    size_t i;
    json_t *one, *hook = NULL;
    json_array_foreach (parameters, i, one) {
        const char *option = view_text(one, "key"), *text = view_text(one, "value");
        json_t *value = json_object_get(one, "value");
        key = mrt_service_key_of_option(option);
        if (is_generated_parameter(option, text)) {
            append_to_view(v->generated, option, json_incref(value));
        } else if (strcmp(option, "entrypoint") == 0) {
            regroup_entrypoint(v, value);
        } else if (strcmp(option, "hook") == 0) {
            hook = json_object();
            append_to_view(v->compose,
                           strstr(text, "stop") != NULL ? "pre_stop" : "post_start",
                           hook);
        } else if (strcmp(option, "hook-kill-after") == 0) {
            regroup_grace_period(v, text);
        } else if (hook != NULL && strncmp(option, "hook-", strlen("hook-")) == 0) {
            regroup_hook_part(hook, option + strlen("hook-"), value);
        } else if (key != NULL) {
            append_to_view(lists, key, json_incref(value));
        } else {
            append_to_view(docker, "parameters", json_incref(one));
        }
    }
    json_object_foreach (lists, key, one) {
        json_object_set(v->compose, key,
                        json_array_size(one) == 1 ? json_array_get(one, 0) : one);
    }
}

/* ---- ports ---- */

/* The translation names each port "tcp-NUMBER" or "udp-NUMBER". Returns that number from
 * the field `port`, or NULL. */
static const char *number_of_port(const json_t *object)
{
    const char *name = view_text(object, "port");
    bool has_protocol = strncmp(name, "tcp-", 4) == 0 || strncmp(name, "udp-", 4) == 0;
    return has_protocol ? name + 4 : NULL;
}

/* Returns NULL if the entry of `expose` has more than `ports` and `expose` of a file can
 * say. */
static const char *port_of_plain_entry(json_t *entry)
{
    static const char *const fields[] = {"port", "as", "public", "loopback", "protocol"};
    const char *key, *port = number_of_port(entry);
    json_t *value;
    json_object_foreach (entry, key, value) {
        if (!plug_is_among(key, fields, PLUG_COUNT_OF(fields))) {
            return NULL;
        }
    }
    if (port == NULL) {
        return NULL;
    }
    const json_t *as = json_object_get(entry, "as");
    json_auto_t *number = json_sprintf("%d", (int)json_integer_value(as));
    return as == NULL || strcmp(json_string_value(number), port) == 0 ? port : NULL;
}

static void restore_port_number(const struct service_view *v, json_t *object)
{
    const char *port = number_of_port(object);
    json_auto_t *number = port != NULL ? json_loads(port, JSON_DECODE_ANY, NULL) : NULL;
    if (json_is_integer(number)) {
        append_to_view(v->generated, "domains",
                       json_incref(json_object_get(object, "port")));
        json_object_set(object, "port", number);
    }
}

/* The translation replaces numbers with names, and adds the protocol of a domain. */
static void regroup_own_entry(const struct service_view *v, json_t *entry)
{
    restore_port_number(v, entry);
    restore_port_number(v, json_object_get(entry, "roleCheck"));
    if (json_object_get(entry, "host") != NULL &&
        strcmp(view_text(entry, "protocol"), "http") == 0) {
        append_to_view(v->generated, "domains", take_view_field(entry, "protocol"));
    }
    append_to_view(v->compose, "x-muster.expose", json_incref(entry));
}

static void regroup_ports(const struct service_view *v)
{
    json_auto_t *entries = take_view_field(v->whole, "expose");
    size_t i;
    json_t *entry;
    json_array_foreach (entries, i, entry) {
        const char *port = port_of_plain_entry(entry);
        int published = (int)json_integer_value(json_object_get(entry, "public"));
        if (port == NULL) {
            regroup_own_entry(v, entry);
            continue;
        }
        append_to_view(v->generated, "expose", json_incref(entry));
        if (published != 0) {
            bool is_local = json_is_true(json_object_get(entry, "loopback"));
            bool is_udp = view_text(entry, "port")[0] == 'u';
            append_to_view(v->compose, "ports",
                           json_sprintf("%s%d:%s%s", is_local ? "127.0.0.1:" : "",
                                        published, port, is_udp ? "/udp" : ""));
        }
    }
}

/* ---- hosts, restarts and updates ---- */

/* The translation escapes a value to get a pattern. Returns that value, or NULL for any
 * other pattern. The caller frees it. */
static char *value_of_pattern(const char *pattern)
{
    char *value = plug_strdup(pattern), *end = value;
    for (const char *c = pattern; *c != '\0'; c++) {
        bool is_escaped = c[0] == '\\' && c[1] != '\0';
        c += is_escaped;
        if (is_escaped != (strchr("\\^$.|?*+()[]{}", *c) != NULL)) {
            free(value);
            return NULL;
        }
        *end++ = *c;
    }
    *end = '\0';
    return value;
}

/* An app has each constraint as an array, and a job has it as an object. */
static const char *constraint_part(const json_t *rule, size_t index, const char *key)
{
    const char *text = json_string_value(json_array_get(rule, index));
    return text != NULL ? text : view_text(rule, key);
}

/* Returns false if `deploy.placement` cannot state the constraint. */
static bool regroup_constraint(const struct service_view *v, const json_t *rule)
{
    static const char most[] = "deploy.placement.max_replicas_per_node";
    const char *field = constraint_part(rule, 0, "attribute"),
               *op = constraint_part(rule, 1, "operator"),
               *text = constraint_part(rule, 2, "value");
    bool is_host = strcmp(field, "hostname") == 0, is_like = strcmp(op, "LIKE") == 0;
    if (is_host && strcmp(op, "MAX_PER") == 0) {
        return json_object_get(v->compose, most) == NULL &&
               json_object_set_new(v->compose, most,
                                   json_loads(text, JSON_DECODE_ANY, NULL)) == 0;
    }
    char *value = is_like || strcmp(op, "UNLIKE") == 0 ? value_of_pattern(text) : NULL;
    if (value == NULL) {
        return false;
    }
    append_to_view(v->compose, "deploy.placement.constraints",
                   json_sprintf("node.%s%s %s %s", is_host ? "" : "labels.", field,
                                is_like ? "==" : "!=", value));
    free(value);
    return true;
}

static void regroup_constraints(const struct service_view *v)
{
    json_t *owner = v->run == v->whole ? v->whole : json_object_get(v->run, "placement");
    json_auto_t *rules = take_view_field(owner, "constraints");
    size_t i;
    json_t *rule;
    json_array_foreach (rules, i, rule) {
        if (!regroup_constraint(v, rule)) {
            append_to_view(owner, "constraints", json_incref(rule));
        }
    }
}

static json_t *restart_on_failure(const json_t *limit)
{
    if (limit == NULL) {
        return json_string("on-failure");
    }
    int count = (int)json_integer_value(limit);
    return count > 0 ? json_sprintf("on-failure:%d", count) : json_string("no");
}

/* This reverses cli/translate/starts/restarts.c. Returns NULL if the file has no
 * `restart`.
 */
static json_t *restart_of_service(const struct service_view *v)
{
    if (v->run != v->whole) {
        const json_t *restart = json_object_get(v->run, "restart");
        return strcmp(view_text(restart, "policy"), "ON_FAILURE") == 0
                   ? restart_on_failure(json_object_get(restart, "retries"))
                   : NULL;
    }
    const json_t *limit = json_object_get(v->whole, "maxRestarts");
    bool restarts = json_is_true(json_object_get(v->whole, "mayEndAtStart"));
    if (json_is_true(json_object_get(v->whole, "mayFinish"))) {
        return restarts || limit != NULL ? restart_on_failure(limit) : NULL;
    }
    /* These services always restart, whatever their file says. */
    const json_t *canary =
        json_object_get(json_object_get(v->whole, "release"), "canary");
    bool is_forced = json_is_true(json_object_get(v->whole, "everyHost")) ||
                     json_number_value(canary) > 0;
    return restarts && !is_forced ? json_string("(always or unless-stopped)")
                                  : json_null();
}

/* The parts of SHARE_PARTS that a share of `upgradeStrategy` has. */
static json_int_t strategy_share(const json_t *strategy, const char *key)
{
    return (json_int_t)(json_number_value(json_object_get(strategy, key)) * SHARE_PARTS +
                        0.5);
}

/* The translation turns `order` and `parallelism` into shares of the instances. The
 * scheduler rounds the share that stays up, and the additional share down. */
static void regroup_update(const struct service_view *v)
{
    const json_t *strategy = json_object_get(v->whole, "upgradeStrategy");
    if (strategy == NULL || (v->task != NULL && plug_only_owns_volumes(v->task))) {
        return;
    }
    json_int_t count = json_integer_value(json_object_get(v->whole, "instances")),
               stays = strategy_share(strategy, "minimumHealthCapacity"),
               extra = strategy_share(strategy, "maximumOverCapacity");
    json_int_t at_once = extra > 0
                             ? extra * count / SHARE_PARTS
                             : count - (stays * count + SHARE_PARTS - 1) / SHARE_PARTS;
    json_object_set_new(v->update, "order",
                        json_string(extra > 0 ? "start-first" : "stop-first"));
    /* A service without `update_config` starts all new instances at once. */
    if (at_once > 1 && extra < SHARE_PARTS) {
        json_object_set_new(v->update, "parallelism", json_integer(at_once));
    }
    json_t *release = json_object_get(v->whole, "release");
    json_object_set_new(v->update, "failure_action",
                        release != NULL ? take_view_field(release, "onFailure")
                                        : json_string("continue"));
}

/* ---- other lists ---- */

static void regroup_health_check(const struct service_view *v)
{
    json_t *checks = json_object_get(v->whole, "healthChecks");
    json_t *check = json_array_get(checks, 0);
    if (json_array_size(checks) != 1 || json_object_get(check, "command") == NULL) {
        return;
    }
    json_auto_t *command = take_view_field(check, "command");
    json_auto_t *grace = take_view_field(check, "gracePeriodSeconds");
    json_t *argv = json_object_get(command, "argv");
    json_object_set(v->compose, "healthcheck.test",
                    argv != NULL ? argv : json_object_get(command, "value"));
    /* The translation adds one interval to the start period. */
    json_int_t start = json_integer_value(grace) -
                       json_integer_value(json_object_get(check, "intervalSeconds"));
    json_object_set_new(check, "startSeconds", json_integer(start));
    /* Muster acts at one failure more than its number. That number is at least 1. */
    json_int_t failures =
        json_integer_value(json_object_get(check, "maxConsecutiveFailures"));
    json_object_set_new(v->compose, "healthcheck.retries",
                        failures > 1 ? json_integer(failures + 1) : json_null());
    json_object_set(v->whole, "healthcheck", check);
    json_object_del(v->whole, "healthChecks");
}

static void regroup_schedule(const struct service_view *v)
{
    json_t *schedules = json_object_get(v->whole, "schedules");
    if (json_array_size(schedules) == 1) {
        json_t *schedule = json_array_get(schedules, 0);
        json_object_set_new(schedule, "timeout",
                            take_view_field(v->run, "timeLimitSeconds"));
        json_object_set(v->whole, "schedule", schedule);
        json_object_del(v->whole, "schedules");
    }
}

static void list_view_dependencies(const struct service_view *v)
{
    const struct mu_app *task = v->task;
    const char *slash = task->id != NULL ? strrchr(task->id, '/') : NULL;
    size_t group_len = slash != NULL ? (size_t)(slash - task->id) + 1 : 0;
    for (size_t i = 0; i < task->dependencies.count; i++) {
        const char *id = task->dependencies.v[i];
        bool is_sibling = slash != NULL && strncmp(id, task->id, group_len) == 0;
        append_to_view(v->compose, "depends_on",
                       json_string(is_sibling ? id + group_len : id));
    }
    for (size_t i = 0; i < task->jobs_before.count; i++) {
        const char *id = task->jobs_before.v[i], *dot = strrchr(id, '.');
        append_to_view(v->compose, "depends_on", json_string(dot != NULL ? dot + 1 : id));
    }
}

static void list_view_mounts(const struct service_view *v)
{
    struct mu_strings mounts = {0};
    PLUG_AUTO_MOUNTS all = plug_mounts_of(v->task);
    for (size_t i = 0; i < all.count; i++) {
        const struct plug_mount *m = &all.v[i];
        /* The value of the parameter `tmpfs` begins with its path. */
        bool is_of_tmpfs = m->kind == PLUG_MOUNT_SCRATCH &&
                           m->origin == PLUG_ORIGIN_PARAMETER && m->text[0] == '/';
        if (v->task->holds_only) {
            mu_strings_add(&mounts,
                           m->project_path[0] != '\0' ? m->project_path : m->source);
        } else if (!is_of_tmpfs) {
            mrt_compose_list_mount(m, &mounts);
        }
    }
    for (size_t i = 0; i < mounts.count; i++) {
        append_to_view(v->compose, "volumes", json_string(mounts.v[i]));
    }
    mu_strings_release(&mounts);
}

/* Users know the path of such a secret, but its name may be generated. */
static void move_versions_to_files(const struct service_view *v)
{
    json_t *versions = json_object_get(v->whole, "secretVersions"), *file;
    json_auto_t *all = json_copy(versions);
    const char *path;
    json_object_foreach (json_object_get(v->run, "files"), path, file) {
        const char *secret = view_text(file, "secret");
        json_object_set(file, "version", json_object_get(all, secret));
        json_object_del(versions, secret);
    }
}

json_t *mrt_service_view_create(struct mrt_service service)
{
    json_auto_t *whole = json_deep_copy(service.comparable);
    json_auto_t *compose = json_object(), *generated = json_object();
    json_auto_t *update = json_object();
    struct service_view v = {service.task, whole, NULL, NULL, compose, generated, update};
    v.run = json_object_get(whole, "run") != NULL ? json_object_get(whole, "run") : whole;
    v.container = v.run == whole ? json_object_get(whole, "container") : v.run;
    json_t *docker = json_object_get(v.container, "docker");

    regroup_image(&v, docker);
    regroup_parameters(&v, docker);
    regroup_ports(&v);
    regroup_health_check(&v);
    regroup_schedule(&v);
    regroup_constraints(&v);
    regroup_update(&v);
    json_object_set_new(compose, "restart", restart_of_service(&v));
    move_versions_to_files(&v);
    if (service.task != NULL) {
        list_view_mounts(&v);
        list_view_dependencies(&v);
    }
    json_t *view = json_pack("{sOsO}", "compose", compose, "update", update);
    json_object_update(view, whole);
    json_object_set(view, "generated", generated);
    return view;
}

static void align_view(json_t *view, const json_t *other)
{
    json_t *compose = json_object_get(view, "compose"), *value;
    json_t *run =
        json_object_get(view, "run") != NULL ? json_object_get(view, "run") : view;
    json_t *other_compose = json_object_get(other, "compose");
    const char *key;
    json_object_foreach (other_compose, key, value) {
        if (json_is_null(value)) {
            json_object_del(compose, key);
        }
    }
    if (json_object_get(other_compose, JOINED_WORDS) != NULL &&
        json_object_get(compose, JOINED_WORDS) == NULL) {
        bool has_program = json_is_array(json_object_get(compose, "entrypoint"));
        json_object_set_new(compose, JOINED_WORDS,
                            has_program ? take_view_field(compose, "entrypoint")
                                        : take_view_field(run, "args"));
    }
}

void mrt_service_views_align(json_t *a, json_t *b)
{
    align_view(a, b);
    align_view(b, a);
}
