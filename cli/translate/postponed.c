/* See postponed.h. */
#include "cli/translate/postponed.h"

#include "cli/fields.h"
#include "cli/translate/carried.h"

bool cmp_is_withheld(const struct cmp_apps *all, const struct cmp_app *a)
{
    return json_is_null(json_object_get(all->restarting, a->id));
}

bool cmp_rides_along(struct cmp_apps *all, const struct cmp_app *a, bool is_stored)
{
    if (!is_stored && cmp_is_withheld(all, a)) {
        return false;
    }
    if (is_stored || cmp_is_new(all, a) ||
        json_object_get(all->restarting, a->id) != NULL) {
        return true;
    }
    (void)json_array_append_new(all->out->postponed, json_string(a->id));
    return false;
}

static bool restart_must_wait(struct cmp_apps *all, const struct cmp_app *a)
{
    const json_t *app = cmp_stored(all, a);
    bool has_jobs = json_object_get(json_object_get(app, "release"), "before") != NULL;
    if (cli_integer(app, "instances") == 0 || json_object_get(app, "rerun") != NULL ||
        !(has_jobs || cmp_has_exited(app)) || cmp_rides_along(all, a, false)) {
        return false;
    }
    cmp_warn(all->r, a->service,
             "A correction of '%s' comes only with a change of its image, command, "
             "variables or files, because it runs %s again.",
             a->service->key, has_jobs ? "the service's jobs" : "the service");
    return true;
}

bool cmp_files_must_wait(struct cmp_apps *all, const struct cmp_app *a)
{
    if (!a->is_job) {
        return cmp_is_withheld(all, a) || restart_must_wait(all, a);
    }
    return !cmp_is_new(all, a) &&
           !(cmp_rides_along(all, a, false) &&
             json_is_true(json_object_get(all->restarting, a->id)));
}
