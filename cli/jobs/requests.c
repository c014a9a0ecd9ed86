/* See requests.h. */
#include "cli/jobs/requests.h"

#include <string.h>

#include "base/alloc.h"
#include "base/nearest.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/session.h"
#include "peers/refusal.h"

char *cli_job_path(const char *job, const char *run, const char *rest)
{
    /* An empty id, as from a script's unset variable, must not name the whole list. */
    mu_auto_free char *of_job = cli_encode(job[0] == '\0' ? "''" : job);
    if (run == NULL) {
        return mu_xasprintf("/muster/jobs/%s%s", of_job, rest);
    }
    mu_auto_free char *of_run = cli_encode(run[0] == '\0' ? "''" : run);
    return mu_xasprintf("/muster/jobs/%s/runs/%s%s", of_job, of_run, rest);
}

static int refuse_unknown_job(struct cli_session *s, const char *job, const json_t *jobs)
{
    size_t count = json_array_size(jobs);
    const char **ids = mu_xcalloc(count + 1, sizeof(*ids));
    for (size_t i = 0; i < count; i++) {
        ids[i] = cli_text(json_array_get(jobs, i), "id");
    }
    const char *nearest = nearest_name(job, ids, count);
    if (nearest != NULL) {
        cli_error(s, "There is no job '%s'. Did you mean '%s'?", job, nearest);
    } else {
        cli_error(s, "There is no job '%s'. 'muster job list' shows all jobs.", job);
    }
    free(ids);
    return CLI_NOT_FOUND;
}

int cli_job_explain(struct cli_session *s, const char *job, const struct cli_reply *r)
{
    if (cli_reply_has_no_route(r)) {
        cli_error(s, "Jobs need a master that has 'jobs' in --api and in "
                     "--frameworks.");
        return CLI_FAILED;
    }
    /* The API's message names its own parameter. */
    if (strcmp(r->refusal.s, PLUG_ACTIVE_RUNS) == 0) {
        cli_error(s,
                  "The job '%s' has active runs. Wait for them, stop them, or delete the "
                  "job with --force.",
                  job);
        return CLI_CONFLICT;
    }
    struct cli_reply all = {0};
    bool is_unknown = r->status == 404 &&
                      cli_ask(s, "GET", "/muster/jobs", NULL, &all) == CLI_DONE &&
                      cli_reply_is_good(&all) &&
                      cli_find(json_object_get(all.json, "jobs"), "id", job) == NULL;
    int status = is_unknown
                     ? refuse_unknown_job(s, job, json_object_get(all.json, "jobs"))
                     : cli_reply_explain(s, r);
    cli_reply_release(&all);
    return status;
}

int cli_job_ask(struct cli_session *s,
                const char *method,
                const char *job,
                const char *run,
                const char *rest,
                json_t **out)
{
    mu_auto_free char *path = cli_job_path(job, run, rest);
    struct cli_reply r;
    int status = cli_ask(s, method, path, NULL, &r);
    if (status == CLI_DONE && !cli_reply_is_good(&r)) {
        status = cli_job_explain(s, job, &r);
    }
    if (status == CLI_DONE) {
        *out = json_incref(r.json);
    }
    cli_reply_release(&r);
    return status;
}

void cli_job_warn(struct cli_session *s, const json_t *answer)
{
    size_t i;
    json_t *one;
    json_array_foreach (json_object_get(answer, "warnings"), i, one) {
        cli_hint(s, "%s",
                 json_is_string(one) ? json_string_value(one) : cli_text(one, "message"));
    }
}

void cli_job_name_options(struct cli_reply *r)
{
    static const char *const options[][2] = {
        {"/id", "--name"},
        {"/schedules(0)/cron", "--schedule"},
        {"/schedules(0)/timezone", "--timezone"},
        {"/run/cmd", "COMMAND"},
        {"/run/cpus", "--cpus"},
        {"/run/mem", "--mem"},
        {"/run/like", "--like"},
        {"/run/likeVolumes", "--volumes"},
        {"/run/timeLimitSeconds", "--time-limit"},
        {"/run/restart/retries", "--retries"},
    };
    size_t i;
    json_t *detail;
    json_array_foreach (json_object_get(r->json, "details"), i, detail) {
        for (size_t k = 0; k < MU_COUNT_OF(options); k++) {
            if (cli_is(detail, "path", options[k][0])) {
                (void)json_object_set_new(detail, "path", json_string(options[k][1]));
            }
        }
    }
}

const char *cli_run_brief_reason(const json_t *run)
{
    const char *reason = cli_text(run, "reason"), *detail = cli_text(run, "detail");
    return detail[0] != '\0' ? detail : reason;
}

bool cli_run_is_active(const json_t *run)
{
    return cli_is(run, "status", "STARTING") || cli_is(run, "status", "ACTIVE");
}
