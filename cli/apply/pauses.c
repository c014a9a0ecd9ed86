/* See pauses.h. */
#include "cli/apply/pauses.h"

#include "apps/mounts/new_files.h"
#include "base/alloc.h"
#include "base/arena.h"
#include "cli/apply/diff_text.h"
#include "cli/described.h"
#include "cli/fields.h"
#include "cli/output/service_name.h"
#include "cli/session.h"

/* The parts of a definition that apps/mounts/new_files.h reads. The portable client lacks
 * the functions of struct mu_app. */
static struct mu_app decode_mounted_files(struct mu_arena *arena,
                                          const json_t *definition)
{
    json_t *labels = json_object_get(definition, "labels");
    const json_t *mounts = json_object_get(cli_description(definition), "mounts"), *one;
    struct mu_compose *compose = MU_ARENA_NEW(arena, struct mu_compose);
    struct mu_app app = {.compose = compose};
    const char *key;
    size_t i;
    app.labels.v =
        mu_arena_calloc(arena, json_object_size(labels) + 1, sizeof(*app.labels.v));
    json_object_foreach (labels, key, one) {
        app.labels.v[app.labels.count++] = (struct mu_pair){
            mu_arena_strdup(arena, key), mu_arena_strdup(arena, cli_text(labels, key))};
    }
    compose->mounts =
        mu_arena_calloc(arena, json_array_size(mounts) + 1, sizeof(*compose->mounts));
    json_array_foreach (mounts, i, one) {
        if (json_object_get(one, "volume") != NULL) {
            compose->mounts[compose->mount_count++] = (struct mu_compose_mount){
                .kind = cli_mount_kind(one),
                .volume = mu_arena_strdup(arena, cli_text(one, "volume"))};
        }
    }
    return app;
}

static bool
pauses_for_job(const struct cli_stack *stack, const json_t *app, const json_t *job)
{
    const json_t *stored = cli_find(stack->cluster.apps, "id", cli_text(app, "id"));
    struct mu_arena arena = {0};
    const struct mu_app launched = decode_mounted_files(&arena, job);
    const struct mu_app old = decode_mounted_files(&arena, stored);
    const struct mu_app next = decode_mounted_files(&arena, app);
    bool pauses = plug_launch_changes_files(&launched, &old, &next);
    mu_arena_release(&arena);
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
