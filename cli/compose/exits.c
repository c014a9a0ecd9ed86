/* See exits.h. */
#include "cli/compose/exits.h"

#include <string.h>

#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/logs/writers.h"

bool verb_app_stays_idle(const json_t *app)
{
    return cli_is(app, "status", "suspended") || cli_is(app, "status", "finished") ||
           cli_integer(app, "given_up") > 0;
}

static bool is_below_any(const char *id, const struct mu_strings *paths)
{
    for (size_t i = 0; i < paths->count; i++) {
        if (cli_is_below(id, paths->v[i])) {
            return true;
        }
    }
    return false;
}

static bool has_app_exited(const json_t *app)
{
    int64_t tasks = cli_integer(app, "running") + cli_integer(app, "staged") +
                    cli_integer(app, "unknown");
    return tasks == 0 && json_array_size(json_object_get(app, "deployments")) == 0 &&
           verb_app_stays_idle(app);
}

enum verb_activity verb_activity_of(struct verb *v, const struct mu_strings *paths)
{
    size_t i;
    const json_t *row;
    json_auto_t *jobs = cli_jobs_glance(v->s, v->group);
    json_auto_t *answer = verb_glance(v->s, "/muster/apps?group=", v->group);
    bool is_active = answer == NULL || jobs == NULL, is_scheduled = false;
    json_array_foreach (json_object_get(answer, "apps"), i, row) {
        is_active |= is_below_any(cli_text(row, "id"), paths) &&
                     cli_row_is_service(row) && !has_app_exited(row);
    }
    json_array_foreach (jobs, i, row) {
        for (size_t k = 0; k < paths->count; k++) {
            if (cli_is_below(cli_text(row, "path"), paths->v[k]) &&
                cli_job_is_shown(row, paths->v[k])) {
                is_active |= json_is_object(json_object_get(row, "activeRun"));
                is_scheduled |= json_is_true(
                    json_object_get(json_object_get(row, "schedule"), "enabled"));
            }
        }
    }
    if (is_active) {
        return VERB_ACTIVE;
    }
    return is_scheduled ? VERB_SCHEDULED : VERB_EXITED;
}

/* ---- the exit code ---- */

struct last_exit {
    struct verb *v;
    const json_t *app;
    const char *ended;
    int code;
    bool is_failure;
};

/* One code stands for all replicas, so a success must not hide the failure of another
 * replica. A stopped app's version is the time of its stop. */
static bool is_failure_of_replica(const json_t *app, const struct cli_writer *w)
{
    if (app == NULL || w->exit_code == 0) {
        return false;
    }
    if (cli_is(app, "status", "suspended")) {
        return strcmp(w->ended, cli_text(app, "version")) >= 0;
    }
    return !w->was_killed;
}

static void note_last_exit(void *arg, const struct cli_writer *w)
{
    struct last_exit *last = arg;
    /* A stopped service may have run well after its last failure. */
    if (w->ended == NULL ||
        (w->is_last_failure && cli_integer(last->app, "given_up") == 0)) {
        return;
    }
    bool is_failure = is_failure_of_replica(last->app, w);
    if (is_failure == last->is_failure ? strcmp(w->ended, last->ended) > 0 : is_failure) {
        last->ended = mu_arena_strdup(&last->v->texts.arena, w->ended);
        last->code = w->exit_code;
        last->is_failure = is_failure;
    }
}

int verb_exit_code(struct verb *v, const char *path, const json_t *app, int *out_code)
{
    if (cli_is(app, "status", "finished")) {
        *out_code = 0;
        return CLI_DONE;
    }
    struct last_exit last = {.v = v, .app = app, .ended = "", .code = CLI_NO_EXIT_CODE};
    struct mu_strings paths = {0};
    mu_strings_add(&paths, path);
    int status = cli_writers_each(v->s, &paths, false, note_last_exit, &last);
    mu_strings_release(&paths);
    /* A run that never started has no exit code, and that of an earlier run is no
     * success. */
    if (status == CLI_DONE && app == NULL && last.code == 0) {
        json_auto_t *jobs = cli_jobs_below(v->s, path);
        const json_t *run = json_object_get(cli_job_of_service(jobs, path), "lastRun");
        last.code = cli_is(run, "status", "SUCCESS") ? 0 : CLI_NO_EXIT_CODE;
    }
    *out_code = last.code;
    return status;
}
