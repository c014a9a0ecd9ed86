/* See job_status.h. */
#include "cli/compose/job_status.h"

#include <string.h>

#include <muster/time.h>

#include "base/alloc.h"
#include "cli/connection/api.h"
#include "cli/fields.h"
#include "cli/logs/writers.h"
#include "cli/output/amounts.h"
#include "cli/output/service_name.h"

static struct verb_job_status status_of_active_run(const json_t *run)
{
    const char *why = cli_text(run, "waitsFor");
    if (json_is_true(json_object_get(run, "unknown"))) {
        return (struct verb_job_status){"unknown", mu_xasprintf("Unknown. %s", why)};
    }
    if (cli_is(run, "status", "ACTIVE") &&
        (why[0] == '\0' || cli_is(run, "waitKind", "stop"))) {
        return (struct verb_job_status){"running", mu_xstrdup("Up")};
    }
    return (struct verb_job_status){
        "created", mu_xasprintf("Waiting%s%s", why[0] != '\0' ? ". " : "", why)};
}

static struct verb_job_status status_of_schedule(const json_t *job, int64_t now_ms)
{
    const json_t *schedule = json_object_get(job, "schedule");
    const json_t *last = json_object_get(job, "lastRun");
    bool is_enabled = json_is_true(json_object_get(schedule, "enabled"));
    const char *zone = cli_text(schedule, "timezone");
    MU_AUTO_BUF(text, SIZE_MAX / 2);
    (void)mu_buf_printf(&text, "%s (%s %s)", is_enabled ? "Scheduled" : "Paused",
                        cli_text(schedule, "cron"), zone[0] != '\0' ? zone : "UTC");
    int64_t next_ms;
    if (is_enabled && mu_time_parse(cli_text(job, "nextAt"), &next_ms, NULL) == 0) {
        char now[MU_TIME_TEXT], left[CLI_AMOUNT_TEXT];
        mu_time_format(now_ms, now);
        (void)mu_buf_printf(&text, ", next run in %s",
                            cli_format_age(now, next_ms, left));
    }
    if (cli_is(last, "status", "FAILED")) {
        (void)mu_buf_puts(&text, ", last run failed");
    } else if (cli_is(last, "status", "MISSED")) {
        (void)mu_buf_puts(&text, ", last run missed");
    }
    if (cli_is(job, "waitKind", "schedule")) {
        (void)mu_buf_printf(&text, ". %s", cli_text(job, "waitsFor"));
    }
    return (struct verb_job_status){is_enabled ? "scheduled" : "exited",
                                    mu_buf_take(&text)};
}

struct verb_job_status verb_job_status(const json_t *job, int64_t now_ms)
{
    const json_t *active = json_object_get(job, "activeRun");
    const json_t *last = json_object_get(job, "lastRun");
    if (json_is_object(active)) {
        return status_of_active_run(active);
    }
    if (json_object_get(job, "schedule") != NULL) {
        return status_of_schedule(job, now_ms);
    }
    if (!json_is_object(last)) {
        return (struct verb_job_status){NULL, mu_xstrdup("Not run yet")};
    }
    return (struct verb_job_status){"exited", mu_xstrdup(cli_is(last, "status", "SUCCESS")
                                                             ? "Exited (0)"
                                                             : cli_text(last, "reason"))};
}

/* ---- quotas ---- */

static const char *format_reservation(const char *kind, double amount, char *out)
{
    return strcmp(kind, "cpus") == 0 ? cli_format_cores(amount, out)
                                     : cli_format_bytes(amount * 1024 * 1024, out);
}

static void warn_of_job_size(struct cli_session *s, const char *id, const json_t *quota)
{
    static const struct {
        const char *kind, *suffix;
    } resources[] = {{"mem", " of memory"}, {"cpus", ""}, {"disk", " of disk"}};
    /* Amounts have three decimals, so this only hides the error of the sum. */
    const double tolerance = 0.0005;
    json_auto_t *job = verb_glance(s, "/muster/jobs/", id);
    const json_t *run = json_object_get(json_object_get(job, "definition"), "run");
    for (size_t i = 0; i < MU_COUNT_OF(resources); i++) {
        const char *kind = resources[i].kind;
        double limit = cli_number(json_object_get(quota, "limits"), kind);
        double taken = cli_number(json_object_get(quota, "reserved"), kind);
        double needed = cli_number(run, kind);
        if (limit <= 0 || needed <= 0 || taken + needed <= limit + tolerance) {
            continue;
        }
        char texts[3][CLI_AMOUNT_TEXT];
        cli_hint(s,
                 "Warning: The scheduled runs of %s cannot start. A run reserves %s%s, "
                 "and services already reserve %s of the quota of %s. Reserve less, or "
                 "raise the quota of %s.",
                 cli_service_name(s, id), format_reservation(kind, needed, texts[0]),
                 resources[i].suffix, format_reservation(kind, taken, texts[1]),
                 format_reservation(kind, limit, texts[2]), cli_text(quota, "group") + 1);
        return;
    }
}

void verb_warn_of_quota(struct verb *v)
{
    json_auto_t *response = cli_peek_json(v->s, "/muster/quotas");
    mu_auto_free char *top = mu_xstrndup(v->group, 1 + strcspn(v->group + 1, "/"));
    const json_t *quota = cli_find(json_object_get(response, "quotas"), "group", top);
    json_auto_t *jobs = quota != NULL ? cli_jobs_below(v->s, v->group) : NULL;
    size_t i;
    const json_t *job;
    json_array_foreach (jobs, i, job) {
        if (json_is_true(json_object_get(json_object_get(job, "schedule"), "enabled"))) {
            warn_of_job_size(v->s, cli_text(job, "id"), quota);
        }
    }
}
