/* See job_transfer.h. */
#include "cli/commands/job_transfer.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/apply/faults.h"
#include "cli/connection/api.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/session.h"

static const char *id_of_listed(const json_t *listed)
{
    return cli_text(json_object_get(listed, "job"), "id");
}

/* Move the jobs that the details name from the list to the plan's rows. */
static void take_refused_jobs(struct cli_job_plan *p, json_t *jobs, const json_t *details)
{
    for (size_t i = json_array_size(jobs); i-- > 0;) {
        mu_auto_free char *prefix = mu_xasprintf("/jobs(%zu)/job", i);
        size_t k, len = strlen(prefix);
        json_t *one;
        json_array_foreach (details, k, one) {
            const char *path = cli_text(one, "path");
            const char *text =
                json_string_value(json_array_get(json_object_get(one, "errors"), 0));
            if (text != NULL && strncmp(path, prefix, len) == 0) {
                mu_auto_free char *words = cli_plain_fault("", one);
                (void)json_array_append_new(
                    p->rows,
                    json_pack("{s:s, s:s, s:s++}", "id",
                              id_of_listed(json_array_get(jobs, i)), "action", "refuse",
                              "reason", path + len + (path[len] != '\0'),
                              path[len] != '\0' ? ": " : "", words));
                (void)json_array_remove(jobs, i);
                break;
            }
        }
    }
}

/* A job that the master refuses must not block the others, so the dry run is repeated
 * without it. */
static int try_imported_jobs(struct cli_session *s,
                             struct cli_job_plan *p,
                             json_t *jobs,
                             struct cli_reply *out)
{
    json_auto_t *body = json_pack("{s:O}", "jobs", jobs);
    for (;;) {
        size_t count = json_array_size(jobs);
        int status = cli_ask(s, "POST", "/muster/jobs?dryRun=true", body, out);
        if (status != CLI_DONE || cli_reply_is_good(out)) {
            return status;
        }
        take_refused_jobs(p, jobs, json_object_get(out->json, "details"));
        if (json_array_size(jobs) == count) {
            return cli_reply_explain(s, out);
        }
        cli_reply_release(out);
    }
}

static void disable_schedules(json_t *listed)
{
    size_t i;
    json_t *schedule;
    json_array_foreach (json_object_get(json_object_get(listed, "job"), "schedules"), i,
                        schedule) {
        (void)json_object_set_new(schedule, "enabled", json_false());
    }
}

int cli_job_plan_make(struct cli_session *s,
                      const json_t *jobs,
                      json_t *warnings,
                      struct cli_job_plan *out)
{
    *out = (struct cli_job_plan){0};
    if (json_array_size(jobs) == 0) {
        return CLI_DONE;
    }
    json_auto_t *left = json_deep_copy(jobs);
    json_t *sent = json_array(), *expected = json_object(), *job;
    *out = (struct cli_job_plan){
        json_array(), json_pack("{s:o, s:o}", "jobs", sent, "expected", expected)};
    struct cli_reply r = {0};
    int status = try_imported_jobs(s, out, left, &r);
    size_t i;
    json_array_foreach (json_object_get(r.json, "jobs"), i, job) {
        const char *id = cli_text(job, "id");
        json_t *listed = json_array_get(left, (size_t)cli_integer(job, "index"));
        bool is_new = cli_is(job, "action", "create"),
             differs = cli_is(job, "action", "update");
        bool is_sent = is_new || (differs && cli_has(&s->args, CLI_REPLACE));
        if (is_new && cli_has(&s->args, CLI_SUSPENDED)) {
            disable_schedules(listed);
        }
        if (is_sent) {
            (void)json_array_append(sent, listed);
            (void)json_object_set(expected, id, json_object_get(job, "version"));
        }
        (void)json_array_append_new(out->rows, json_pack("{s:s, s:s}", "id", id, "action",
                                                         is_new    ? "create"
                                                         : is_sent ? "replace"
                                                         : differs ? "keep"
                                                                   : "same"));
    }
    (void)json_array_extend(warnings, json_object_get(r.json, "warnings")); /* optional */
    cli_reply_release(&r);
    return status;
}

void cli_job_plan_release(struct cli_job_plan *p)
{
    json_decref(p->rows);
    json_decref(p->request);
}

bool cli_job_plan_has(const struct cli_job_plan *p, const char *action)
{
    return cli_find(p->rows, "action", action) != NULL;
}

void cli_job_plan_print(struct cli_session *s, const struct cli_job_plan *p)
{
    size_t i;
    json_t *row;
    json_array_foreach (p->rows, i, row) {
        const char *reason = cli_text(row, "reason");
        cli_say(s, "  %-8s %s (job)%s%s", cli_text(row, "action"), cli_text(row, "id"),
                reason[0] != '\0' ? ": " : "", reason);
    }
    if (cli_job_plan_has(p, "keep")) {
        cli_say(s,
                "The jobs marked 'keep' already exist. Use --replace to replace them.");
    }
}

int cli_job_plan_store(struct cli_session *s, const struct cli_job_plan *p)
{
    if (json_array_size(json_object_get(p->request, "jobs")) == 0) {
        return CLI_DONE;
    }
    struct cli_reply r;
    int status = cli_ask(s, "POST", "/muster/jobs", p->request, &r);
    if (status == CLI_DONE && !cli_reply_is_good(&r)) {
        status = cli_reply_explain(s, &r);
    }
    cli_reply_release(&r);
    return status;
}

int cli_jobs_export(struct cli_session *s, json_t *root)
{
    struct cli_reply r;
    json_auto_t *definitions = json_array();
    int status = cli_ask(s, "GET", "/muster/jobs", NULL, &r);
    /* 501: the masters run no job scheduler. */
    if (status == CLI_DONE && !cli_reply_is_good(&r) && !cli_reply_has_no_route(&r) &&
        r.status != 501) {
        status = cli_reply_explain(s, &r);
    }
    size_t i, k;
    json_t *job, *schedule;
    json_array_foreach (json_object_get(r.json, "jobs"), i, job) {
        json_t *definition = json_object_get(job, "definition");
        json_array_foreach (json_object_get(definition, "schedules"), k, schedule) {
            (void)json_object_del(schedule, "nextRunAt"); /* it may be absent */
        }
        if (!json_is_true(json_object_get(job, "once"))) {
            (void)json_array_append(definitions, definition);
        }
    }
    if (json_array_size(definitions) > 0) {
        (void)json_object_set(root, "jobs", definitions);
    }
    cli_reply_release(&r);
    return status;
}
