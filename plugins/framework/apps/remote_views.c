/* See remote_views.h. */
#include "remote_views.h"

#include <stdio.h>
#include <string.h>

#include "base/alloc.h"
#include "scheduler_driver.h"

struct view {
    mu_row_cb cb;
    void *arg;
    struct mu_framework_id framework_id;
    int rows;
};

/* ---- tasks ---- */

static void add_resources(const struct mu_app_task_row *t, struct mu_resources *out)
{
    struct mu_error err;
    /* These calls cannot conflict, because each resource name is always added with the
     * same type (scalar or range). */
    int rc = mu_resources_add_scalar(out, "cpus", "*", t->app->cpus_milli, &err);
    rc = rc < 0 ? rc : mu_resources_add_scalar(out, "mem", "*", t->app->mem_milli, &err);
    rc =
        rc < 0 ? rc : mu_resources_add_scalar(out, "disk", "*", t->app->disk_milli, &err);
    for (size_t i = 0; i < t->port_count && rc == 0; i++) {
        rc = mu_resources_add_range(out, "ports", "*", t->ports[i], t->ports[i], &err);
    }
}

static void on_task(void *arg, const void *row)
{
    const struct mu_app_task_row *t = row;
    struct view *v = arg;
    struct mu_task_info *info = mu_task_info_create();
    struct mu_task_status status = {.state = t->state, .source = MU_SOURCE_EXECUTOR};
    (void)snprintf(info->id.s, sizeof(info->id.s), "%s", t->id);
    (void)snprintf(info->agent_id.s, sizeof(info->agent_id.s), "%s",
                   t->agent_id != NULL ? t->agent_id : "");
    info->framework_id = v->framework_id;
    info->name = mu_xstrdup(t->app_id);
    if (t->app != NULL) {
        add_resources(t, &info->resources);
    }
    status.task_id = info->id;
    status.framework_id = info->framework_id;
    status.agent_id = info->agent_id;
    status.wall_ms = t->started_ms != 0 ? t->started_ms : t->staged_ms;
    status.has_healthy = t->has_healthy;
    status.healthy = t->healthy;
    (void)snprintf(status.ip, sizeof(status.ip), "%s", t->ip != NULL ? t->ip : "");
    const struct mu_task_row out = {
        .info = info, .state = t->state, .statuses = &status, .status_count = 1};
    v->cb(v->arg, &out);
    v->rows++;
    mu_task_info_unref(info);
}

/* ---- the framework ---- */

static void on_scheduler(void *arg, const void *row)
{
    const struct mu_scheduler_row *s = row;
    struct view *v = arg;
    if (s->framework_id != NULL) {
        (void)snprintf(v->framework_id.s, sizeof(v->framework_id.s), "%s",
                       s->framework_id);
    }
}

static void on_framework(void *arg, const void *row)
{
    static const struct mu_resources none;
    const struct mu_scheduler_row *s = row;
    struct view *v = arg;
    const struct mu_framework_row out = {
        .id = v->framework_id.s,
        .name = s->name,
        .user = s->user != NULL ? s->user : "",
        .role = s->role,
        .hostname = "",
        .active = s->connected,
        .connected = s->connected,
        .used = &none,
        .offered = &none,
        .roles = &s->role,
        .role_count = 1,
        .checkpoint = true,
    };
    v->cb(v->arg, &out);
    v->rows++;
}

int remote_views_query(
    struct scheduler_driver *s, uint32_t type, const char *key, mu_row_cb cb, void *arg)
{
    struct view v = {.cb = cb, .arg = arg};
    if (type != MU_Q_TASKS && type != MU_Q_FRAMEWORKS) {
        return MU_E_UNSUPPORTED;
    }
    int rc = scheduler_driver_query(s, MU_Q_SCHEDULER, NULL, on_scheduler, &v);
    bool is_mine = key == NULL || strcmp(key, v.framework_id.s) == 0;
    if (rc < 0 || v.framework_id.s[0] == '\0' || !is_mine) {
        return rc < 0 ? rc : 0;
    }
    rc = type == MU_Q_TASKS
             ? scheduler_driver_query(s, MU_Q_APP_TASKS, NULL, on_task, &v)
             : scheduler_driver_query(s, MU_Q_SCHEDULER, NULL, on_framework, &v);
    return rc < 0 ? rc : v.rows;
}
