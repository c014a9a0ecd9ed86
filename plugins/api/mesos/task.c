/* See task.h. */
#include "task.h"

#include <stdio.h>
#include <string.h>

#include "apps/compose_service.h"
#include "kit/json_members.h"
#include "objects.h"
#include "resources.h"
#include "rights/commands.h"

void mso_write_network_infos(struct mu_jw *w, const struct mu_task_status *s)
{
    if (s->ip[0] == '\0') {
        return;
    }
    /* This is the structure of Mesos' message ContainerStatus. Service discovery reads
     * the address of the task here. */
    plug_kv_array(w, "network_infos");
    mu_jw_object_begin(w);
    plug_kv_array(w, "ip_addresses");
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "protocol", strchr(s->ip, ':') != NULL ? "IPv6" : "IPv4");
    mu_jw_kv_string(w, "ip_address", s->ip);
    mu_jw_object_end(w);
    mu_jw_array_end(w);
    mu_jw_object_end(w);
    mu_jw_array_end(w);
}

static void write_status(struct mu_jw *w,
                         const struct mu_task_status *s,
                         const struct mu_container_context *context)
{
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "state", mu_task_state_name((enum mu_task_state)s->state));
    mso_write_time(w, "timestamp", s->wall_ms);
    plug_kv_object(w, "container_status");
    if (s->container_id.s[0] != '\0') {
        plug_kv_object(w, "container_id");
        mu_jw_kv_string(w, "value", s->container_id.s);
        if (!MU_ID_EMPTY(context->parent) &&
            strcmp(context->parent.s, s->container_id.s) != 0) {
            plug_kv_object(w, "parent");
            mu_jw_kv_string(w, "value", context->parent.s);
            mu_jw_object_end(w);
        }
        mu_jw_object_end(w);
    }
    mso_write_network_infos(w, s);
    mu_jw_object_end(w);
    /* A task without health checks has no such member in Mesos. */
    if (s->has_healthy) {
        mu_jw_kv_bool(w, "healthy", s->healthy);
    }
    mu_jw_object_end(w);
}

static void write_container(struct mu_jw *w, const struct mu_container_info *c)
{
    /* The first element stands for a task that names no network. Mesos then uses the
     * host's network. */
    static const char *const networks[] = {"HOST", "HOST", "BRIDGE", "NONE", "USER"};
    plug_kv_object(w, "container");
    mu_jw_kv_string(w, "type", c->type == MU_CONTAINER_DOCKER ? "DOCKER" : "MESOS");
    if (c->image != NULL) {
        plug_kv_object(w, "docker");
        mu_jw_kv_string(w, "image", c->image);
        mu_jw_kv_string(w, "network", networks[c->network]);
        mu_jw_kv_bool(w, "privileged", c->privileged);
        mu_jw_kv_bool(w, "force_pull_image", c->force_pull);
        mu_jw_object_end(w);
    }
    mu_jw_object_end(w);
}

/* JSON has no number for "unlimited", so Mesos writes the string "Infinity". */
static void write_limit(struct mu_jw *w, const char *key, int64_t milli)
{
    if (milli == MU_UNLIMITED) {
        mu_jw_kv_string(w, key, "Infinity");
    } else if (milli != 0) {
        mu_jw_key(w, key);
        mu_jw_milli_double(w, milli);
    }
}

static void write_limits(struct mu_jw *w, const struct mu_limits *l)
{
    if (l->cpus_milli != 0 || l->mem_milli != 0) {
        plug_kv_object(w, "limits");
        write_limit(w, "cpus", l->cpus_milli);
        write_limit(w, "mem", l->mem_milli);
        mu_jw_object_end(w);
    }
}

static void write_seconds(struct mu_jw *w, const char *key, uint64_t ms)
{
    mu_jw_key(w, key);
    mu_jw_milli_double(w, (int64_t)ms);
}

static void write_probe(struct mu_jw *w, const struct mu_check *c, const char *command)
{
    if (c->protocol == MU_CHECK_COMMAND) {
        mu_jw_kv_string(w, "type", "COMMAND");
        plug_kv_object(w, "command");
        mu_jw_kv_bool(w, "shell", true);
        mu_jw_kv_string(w, "value", command);
        mu_jw_object_end(w);
        return;
    }
    bool is_tcp = c->protocol == MU_CHECK_TCP;
    mu_jw_kv_string(w, "type", is_tcp ? "TCP" : "HTTP");
    plug_kv_object(w, is_tcp ? "tcp" : "http");
    mu_jw_kv_int(w, "port", c->port);
    if (!is_tcp) {
        mu_jw_kv_string(w, "scheme", c->protocol == MU_CHECK_HTTPS ? "https" : "http");
        mu_jw_kv_string(w, "path", c->path != NULL ? c->path : "/");
    }
    mu_jw_object_end(w);
}

/* In Mesos, a task has at most one health check. An app can have several, and the first
 * one is shown. */
static void write_health_check(struct mu_jw *w, const struct mu_task_info *info)
{
    const struct mu_checks *checks = &info->checks;
    for (size_t i = 0; i < checks->count; i++) {
        const struct mu_check *c = &checks->v[i];
        if (c->purpose == MU_CHECK_HEALTH) {
            plug_kv_object(w, "health_check");
            write_seconds(w, "delay_seconds", c->delay_ms);
            write_seconds(w, "interval_seconds", c->interval_ms);
            write_seconds(w, "timeout_seconds", c->timeout_ms);
            mu_jw_kv_int(w, "consecutive_failures", c->max_failures);
            write_seconds(w, "grace_period_seconds", c->grace_ms);
            /* This API shows no environment variables, which Compose interpolates here.
             */
            write_probe(w, c, plug_is_task_of_service(info) ? PLUG_HIDDEN : c->command);
            mu_jw_object_end(w);
            return;
        }
    }
}

void mso_write_task(struct mu_jw *w, const struct mso_task *t)
{
    const struct mu_task_info *info = t->info;
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "id", info->id.s);
    mu_jw_kv_string(w, "name", info->name == NULL ? "" : info->name);
    mu_jw_kv_string(w, "framework_id", info->framework_id.s);
    /* As in Mesos, the executor id is empty for a task that runs a plain command. */
    mu_jw_kv_string(w, "executor_id", info->executor != NULL ? info->executor->id.s : "");
    mu_jw_kv_string(w, "slave_id", info->agent_id.s);
    mu_jw_kv_string(w, "state", mu_task_state_name((enum mu_task_state)t->state));
    mso_write_resources(w, "resources", &info->resources);
    write_limits(w, &info->limits);
    mu_jw_kv_string(w, "role", t->role);
    plug_kv_array(w, "statuses");
    for (size_t i = 0; i < t->count; i++) {
        write_status(w, &t->statuses[i], t->context);
    }
    mu_jw_array_end(w);
    plug_kv_optional(w, "user", info->command.user);
    if (info->labels.count > 0) {
        mso_write_labels(w, &info->labels);
    }
    if (info->discovery_json != NULL) {
        mu_jw_key(w, "discovery");
        /* The scheduler sent this as JSON, and Muster only passes it on. */
        mu_jw_raw(w, info->discovery_json, strlen(info->discovery_json));
    }
    if (info->container.type != MU_CONTAINER_NONE) {
        write_container(w, &info->container);
    }
    write_health_check(w, info);
    mu_jw_object_end(w);
}

void mso_write_executor_name(struct mu_jw *w,
                             const char *key,
                             const struct mu_task_info *t)
{
    char name[512];
    (void)snprintf(name, sizeof(name), "Command Executor (Task: %s) (Command: %.15s)",
                   t->id.s, t->command.has_value ? t->command.value : "NO COMMAND");
    mu_jw_kv_string(w, key, name);
}
