/* See pauses.h. */
#include "cli/apply/pauses.h"

#include "apps/mounts/new_files.h"
#include "base/alloc.h"
#include "cli/apply/diff_text.h"
#include "cli/described.h"
#include "cli/fields.h"
#include "cli/output/service_name.h"
#include "cli/session.h"

/* The parts of a definition that apps/mounts/new_files.h reads. */
static struct mu_app *decode_mounted_files(const json_t *definition)
{
    struct mu_app *app = mu_app_create();
    struct mu_compose *compose = mu_compose_create();
    const char *key;
    const json_t *one;
    size_t i;
    json_object_foreach (json_object_get(definition, "labels"), key, one) {
        if (json_is_string(one)) {
            mu_pairs_add(&app->labels, key, json_string_value(one));
        }
    }
    json_array_foreach (json_object_get(cli_description(definition), "mounts"), i, one) {
        mu_auto_free char *volume = mu_xstrdup(cli_text(one, "volume"));
        const struct mu_compose_mount mount = {
            .kind = cli_mount_kind(one), .target = volume, .volume = volume};
        if (volume[0] != '\0') {
            (void)mu_compose_add_mount(compose, &mount);
        }
    }
    mu_app_set_compose(app, compose);
    return app;
}

static bool
pauses_for_job(const struct cli_stack *stack, const json_t *app, const json_t *job)
{
    const json_t *stored = cli_find(stack->cluster.apps, "id", cli_text(app, "id"));
    if (cli_integer(stored, "instances") == 0) {
        return false;
    }
    struct mu_app *launched = decode_mounted_files(job);
    struct mu_app *old = decode_mounted_files(stored), *next = decode_mounted_files(app);
    bool pauses = plug_launch_changes_files(launched, old, next);
    mu_app_unref(launched);
    mu_app_unref(old);
    mu_app_unref(next);
    return pauses;
}

/* A service that the job depends on starts before the job, and so does not pause. */
static bool is_needed_by_job(const json_t *apps, const char *id, const char *job_id)
{
    size_t i, k;
    const json_t *app, *entry;
    json_array_foreach (apps, i, app) {
        json_array_foreach (json_object_get(app, "dependsOn"), k, entry) {
            if (cli_is(entry, "app", id) && cli_is(entry, "job", job_id)) {
                return true;
            }
        }
    }
    return false;
}

void cli_pauses_print(struct cli_session *s,
                      const struct cli_stack *stack,
                      const json_t *diff)
{
    const json_t *apps = json_object_get(stack->group, "apps"), *app, *job;
    size_t i, k;
    json_array_foreach (stack->repeatable_jobs, i, job) {
        const char *job_id = cli_text(job, "id");
        json_auto_t *paused = json_array();
        json_array_foreach (cli_diff_app_with_job(diff, job_id) != NULL ? apps : NULL, k,
                            app) {
            const char *id = cli_text(app, "id");
            const json_t *row = cli_find(json_object_get(diff, "apps"), "id", id);
            if (json_array_size(json_object_get(row, "replaces")) > 0 &&
                pauses_for_job(stack, app, job) && !is_needed_by_job(apps, id, job_id)) {
                (void)json_array_append(paused, json_object_get(app, "id"));
            }
        }
        if (json_array_size(paused) > 0) {
            mu_auto_free char *names = cli_service_names(s, paused);
            cli_say(s,
                    "Pauses %s while %s runs, because they mount the same changed files. "
                    "Code in the image avoids the pause.",
                    names, cli_service_name(s, job_id));
        }
    }
}
