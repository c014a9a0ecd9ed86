/* See corrections.h. */
#include "cli/compose/corrections.h"

#include <stdarg.h>

#include "cli/compose/networks.h"
#include "cli/fields.h"

const json_t *cmp_stored(const struct cmp_apps *all, const struct cmp_app *a)
{
    return cli_find(a->is_job ? all->cluster->jobs : all->cluster->apps, "id", a->id);
}

bool cmp_stored_has_parameter(const struct cmp_apps *all,
                              const struct cmp_app *a,
                              const char *key,
                              const char *start)
{
    const json_t *task =
        json_object_get(cmp_stored(all, a), a->is_job ? "run" : "container");
    const json_t *parameter, *docker = json_object_get(task, "docker");
    size_t i;
    json_array_foreach (json_object_get(docker, "parameters"), i, parameter) {
        if (cli_is(parameter, "key", key) &&
            cmp_begins(cli_text(parameter, "value"), start)) {
            return true;
        }
    }
    return false;
}

void cmp_correct(struct cmp_apps *all,
                 const struct cmp_app *a,
                 const char *member,
                 const char *fmt,
                 ...)
{
    if (cmp_stored(all, a) == NULL || cmp_is_withheld(all, a)) {
        return;
    }
    va_list args;
    va_start(args, fmt);
    json_t *text = json_vsprintf(fmt, args);
    va_end(args);
    (void)json_array_append_new(
        all->out->corrections,
        json_pack("{ssss*so*}", "id", a->id, "member", member, "text", text));
}

bool cmp_is_withheld(const struct cmp_apps *all, const struct cmp_app *a)
{
    return json_is_null(json_object_get(all->restarting, a->id));
}

bool cmp_rides_along(struct cmp_apps *all, const struct cmp_app *a, bool is_stored)
{
    if (!all->is_private || (!is_stored && cmp_is_withheld(all, a))) {
        return false;
    }
    if (is_stored || cmp_stored(all, a) == NULL ||
        json_object_get(all->restarting, a->id) != NULL) {
        return true;
    }
    /* Only the masters know what restarts. See cli/apply/corrected.h. */
    (void)json_array_append_new(all->out->postponed, json_string(a->id));
    return false;
}

bool cmp_correction_waits(struct cmp_apps *all, const struct cmp_app *a)
{
    if (cmp_is_withheld(all, a)) {
        return true;
    }
    const json_t *stored = cmp_stored(all, a);
    bool has_ended = json_object_get(stored, "mayFinish") != NULL &&
                     json_array_size(json_object_get(stored, "tasks")) == 0;
    bool has_jobs = json_object_get(json_object_get(stored, "release"), "before") != NULL;
    if (!(has_ended || has_jobs) || cli_integer(stored, "instances") == 0 ||
        json_object_get(json_object_get(stored, "labels"), CMP_LABEL_PRIVATE) == NULL ||
        json_object_get(stored, "rerun") != NULL || cmp_rides_along(all, a, false)) {
        return false;
    }
    cmp_warn(all->r, a->service,
             "A correction of '%s' comes only with a change of its image, command, "
             "variables or files, because it runs %s again.",
             a->service->key, has_jobs ? "the service's jobs" : "the service");
    return true;
}

bool cmp_cluster_takes(const struct cmp_apps *all,
                       enum cmp_hosts hosts,
                       const struct cmp_node *at,
                       const char *instead)
{
    const json_t *older = cmp_host_before(all->cluster, hosts, "0.4.0");
    const char *role = older == all->cluster->oldest_master ? "master" : "agent";
    if (all->is_private && older != NULL && instead != NULL) {
        cmp_warn(all->r, at, "%s The %s %s has version %s. Upgrade it, and apply again.",
                 instead, role, cli_text(older, "hostname"), cli_text(older, "version"));
    }
    return all->is_private && older == NULL && !all->withholds;
}
