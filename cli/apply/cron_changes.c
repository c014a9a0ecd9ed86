/* See cron_changes.h. */
#include "cli/apply/cron_changes.h"

#include "base/alloc.h"
#include "cli/connection/api.h"
#include "cli/definition.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/jobs/requests.h"
#include "cli/session.h"

/* A job that somebody has created by hand may share the name of a service. */
static bool is_active_compose_cron(struct cli_session *s, const char *job_id)
{
    mu_auto_free char *path = cli_job_path(job_id, NULL, "");
    json_auto_t *job = cli_peek_json(s, path);
    const json_t *definition = json_object_get(job, "definition");
    const json_t *schedule = json_array_get(json_object_get(definition, "schedules"), 0);
    return json_is_true(json_object_get(schedule, "enabled")) &&
           cli_is(json_object_get(definition, "labels"), "MUSTER_PORT_VARIABLES",
                  "false");
}

static bool would_run_twice(const struct cli_applying *a, const json_t *app)
{
    const char *id = cli_text(app, "id");
    mu_auto_free char *job_id = cli_job_id(id);
    const json_t *job = cli_find(json_object_get(a->job_diff, "jobs"), "id", job_id);
    if (cli_is(app, "action", "create") && cli_is(job, "action", "unlisted")) {
        return is_active_compose_cron(a->s, job_id);
    }
    if (!cli_is(app, "action", "unlisted") || !cli_is(job, "action", "create") ||
        cli_integer(cli_find(a->sources.stack.cluster.apps, "id", id), "instances") ==
            0) {
        return false;
    }
    size_t i;
    const json_t *entry;
    json_array_foreach (a->sources.jobs.jobs, i, entry) {
        const json_t *definition = json_object_get(entry, "job");
        if (cli_is(definition, "id", job_id)) {
            return json_object_get(definition, "schedules") != NULL;
        }
    }
    return false;
}

int cli_cron_changes_check(const struct cli_applying *a)
{
    size_t i;
    const json_t *app;
    if (a->sources.stack.group == NULL || cli_has(&a->s->args, CLI_FORCE)) {
        return CLI_DONE;
    }
    json_array_foreach (json_object_get(a->diff, "apps"), i, app) {
        if (!would_run_twice(a, app)) {
            continue;
        }
        const char *id = cli_text(app, "id");
        cli_error(a->s,
                  "Nothing is changed, because %s would run both as a service and as a "
                  "cron job.",
                  id);
        if (json_is_true(json_object_get(app, "hasVolumes"))) {
            cli_hint(a->s, "Stop the service first: muster app scale %s 0", id + 1);
        } else {
            cli_hint(a->s, "To remove its old form, add %s.",
                     a->s->wishes != NULL ? "--remove-orphans" : "--prune");
        }
        return CLI_FAILED;
    }
    return CLI_DONE;
}
