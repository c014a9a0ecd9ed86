/* See views.h. */
#include "cli/jobs/views.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include <muster/time.h>

#include "base/alloc.h"
#include "cli/commands/app_views.h"
#include "cli/connection/api.h"
#include "cli/definition.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/jobs/requests.h"
#include "cli/output/amounts.h"
#include "cli/output/definition_text.h"
#include "cli/session.h"
#include "system/clock.h"

enum {
    JOB_PROBLEMS_MAX = 5,
    USUAL_RUNS = 20,
    TIME_TEXT = 48,
    MEMBER_TEXT_MAX = 1024 * 1024
};

/* ---- texts ---- */

static const struct outcome {
    const char *status, *word;
    enum cli_colour colour;
} outcomes[] = {
    {"STARTING", "starting", CLI_YELLOW}, {"ACTIVE", "running", CLI_YELLOW},
    {"SUCCESS", "succeeded", CLI_GREEN},  {"FAILED", "failed", CLI_RED},
    {"MISSED", "missed", CLI_RED},
};

static struct outcome outcome_of(const json_t *run)
{
    if (json_is_true(json_object_get(run, "unknown"))) {
        return (struct outcome){.word = "unknown", .colour = CLI_RED};
    }
    for (size_t i = 0; i < MU_COUNT_OF(outcomes); i++) {
        if (cli_is(run, "status", outcomes[i].status)) {
            return outcomes[i];
        }
    }
    return (struct outcome){.word = cli_text(run, "status")};
}

static const char *why_of_run(const json_t *run)
{
    const char *waits_for = cli_text(run, "waitsFor");
    return waits_for[0] != '\0' ? waits_for : cli_run_brief_reason(run);
}

/* "2026-03-29T03:00:00.000+02:00" becomes "Sun 2026-03-29 03:00 +02:00". The time stays
 * in the zone of its schedule. */
static const char *format_due(const json_t *time, char out[TIME_TEXT])
{
    static const char *const days[] = {"Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"};
    enum { DATE = 10, MINUTES = 16 };
    const char *text = json_is_string(time) ? json_string_value(time) : "";
    struct tm day;
    int64_t noon_ms;
    (void)snprintf(out, TIME_TEXT, "%.*sT12:00:00Z", DATE, text);
    if (strlen(text) <= MINUTES || mu_time_parse(out, &noon_ms, NULL) < 0 ||
        gmtime_r(&(time_t){noon_ms / 1000}, &day) == NULL) {
        return text;
    }
    const char *zone = text + MINUTES + strcspn(text + MINUTES, "+-Z");
    bool is_utc = zone[0] == 'Z' || strcmp(zone, "+00:00") == 0;
    (void)snprintf(out, TIME_TEXT, "%s %.*s %.5s %.6s", days[day.tm_wday], DATE, text,
                   text + DATE + 1, is_utc ? "UTC" : zone);
    return out;
}

static const char *age_of_run(const json_t *run, char *out)
{
    const char *member = cli_is(run, "status", "MISSED") ? "dueAt" : "createdAt";
    return cli_format_age(cli_text(run, member), rt_clock_wall_ms(), out);
}

static const char *duration_of_run(const json_t *run, char *out)
{
    int64_t end_ms;
    const json_t *first = json_array_get(json_object_get(run, "tasks"), 0);
    if (mu_time_parse(cli_text(run, "finishedAt"), &end_ms, NULL) < 0) {
        end_ms = rt_clock_wall_ms();
    }
    return cli_format_age(cli_text(first, "launchedAt"), end_ms, out);
}

static const json_t *schedule_of(const json_t *job)
{
    return json_array_get(
        json_object_get(json_object_get(job, "definition"), "schedules"), 0);
}

/* Say what starts the job. The caller frees the text. */
static char *format_trigger(const json_t *job)
{
    const json_t *schedule = schedule_of(job);
    const json_t *parents =
        json_object_get(json_object_get(job, "definition"), "dependencies");
    if (schedule != NULL) {
        return mu_xasprintf(
            "%s (%s)%s", cli_text(schedule, "cron"), cli_text(schedule, "timezone"),
            json_is_false(json_object_get(schedule, "enabled")) ? ", disabled" : "");
    }
    if (json_is_true(json_object_get(job, "internal"))) {
        return mu_xstrdup("by Muster");
    }
    if (json_array_size(parents) == 0) {
        return mu_xstrdup(json_is_true(json_object_get(job, "once")) ? "once"
                                                                     : "by hand");
    }
    struct mu_buf text;
    mu_buf_init(&text, MEMBER_TEXT_MAX);
    for (size_t i = 0; i < json_array_size(parents); i++) {
        (void)mu_buf_printf(&text, "%s%s", i == 0 ? "after " : ", ",
                            cli_text(json_array_get(parents, i), "id"));
    }
    return mu_buf_take(&text);
}

/* ---- muster job list ---- */

static void add_job_row(struct cli_table *t, const json_t *job)
{
    char age[CLI_AMOUNT_TEXT], next[TIME_TEXT];
    const json_t *active = json_object_get(job, "activeRuns");
    const json_t *run = json_array_size(active) > 0 ? json_array_get(active, 0)
                                                    : json_object_get(job, "lastRun");
    mu_auto_free char *trigger = format_trigger(job);
    cli_table_add(t, CLI_PLAIN, cli_text(job, "id"));
    cli_table_add(t, CLI_PLAIN, trigger);
    cli_table_add(t, CLI_PLAIN,
                  format_due(json_array_get(json_object_get(job, "next"), 0), next));
    if (json_array_size(active) > 1) {
        cli_table_addf(t, CLI_YELLOW, "%zu active", json_array_size(active));
    } else {
        cli_table_add(t, outcome_of(run).colour, outcome_of(run).word);
    }
    cli_table_add(t, CLI_PLAIN, age_of_run(run, age));
    cli_table_add(t, CLI_PLAIN,
                  why_of_run(run)[0] != '\0' ? why_of_run(run)
                                             : cli_text(job, "waitsFor"));
}

int cli_job_list(struct cli_session *s)
{
    static const struct cli_column columns[] = {
        {.title = "JOB"},
        {.title = "WHEN", .can_shrink = true},
        {.title = "NEXT"},
        {.title = "LAST RUN"},
        {.title = "AGE", .is_right = true},
        {.title = "WHY", .can_shrink = true},
    };
    struct cli_reply r;
    int status = cli_ask(s, "GET", "/muster/jobs", NULL, &r);
    if (status == CLI_DONE && !cli_reply_is_good(&r)) {
        status = cli_job_explain(s, "", &r);
    }
    mu_auto_free char *group =
        cli_job_id(s->args.words.count > 0 ? s->args.words.v[0] : "");
    json_auto_t *jobs = json_array();
    size_t i, len = strlen(group);
    json_t *job;
    json_array_foreach (json_object_get(r.json, "jobs"), i, job) {
        const char *id = cli_text(job, "id");
        if (len == 0 ||
            (strncmp(id, group, len) == 0 && (id[len] == '.' || id[len] == '\0'))) {
            (void)json_array_append(jobs, job);
        }
    }
    cli_reply_release(&r);
    if (status != CLI_DONE) {
        return status;
    }
    if (s->wants_json) {
        cli_print_json(s, json_incref(jobs));
    } else if (json_array_size(jobs) == 0) {
        cli_hint(s, "There are no jobs%s%s. 'muster job run -- COMMAND' runs one.",
                 len > 0 ? " in " : "", group);
    } else {
        struct cli_table t;
        cli_table_init(&t, columns, MU_COUNT_OF(columns));
        json_array_foreach (jobs, i, job) {
            add_job_row(&t, job);
        }
        cli_print_table(s, &t);
    }
    return CLI_DONE;
}

/* ---- muster job runs ---- */

static void add_run_row(struct cli_table *t, const json_t *run)
{
    char age[CLI_AMOUNT_TEXT], duration[CLI_AMOUNT_TEXT];
    const json_t *tasks = json_object_get(run, "tasks");
    int64_t missed = cli_integer(run, "missedCount"),
            attempts = cli_integer(run, "attempts");
    cli_table_add(t, CLI_PLAIN, cli_text(run, "id"));
    if (missed > 1) {
        cli_table_addf(t, CLI_RED, "missed %" PRId64 " times", missed);
    } else {
        cli_table_add(t, outcome_of(run).colour, outcome_of(run).word);
    }
    if (json_is_integer(json_object_get(run, "exitStatus"))) {
        cli_table_addf(t, CLI_PLAIN, "%" PRId64, cli_integer(run, "exitStatus"));
    } else {
        cli_table_add(t, CLI_PLAIN, "");
    }
    cli_table_add(t, CLI_PLAIN, cli_text(run, "cause"));
    cli_table_add(t, CLI_PLAIN, age_of_run(run, age));
    cli_table_add(t, CLI_PLAIN, duration_of_run(run, duration));
    if (attempts > 1) {
        cli_table_addf(t, CLI_PLAIN, "%" PRId64, attempts);
    } else {
        cli_table_add(t, CLI_PLAIN, "");
    }
    cli_table_add(t, CLI_PLAIN,
                  cli_text(json_array_get(tasks, json_array_size(tasks) - 1), "host"));
    cli_table_add(t, CLI_PLAIN, why_of_run(run));
}

static void print_runs(struct cli_session *s, const json_t *runs)
{
    static const struct cli_column columns[] = {
        {.title = "RUN"},
        {.title = "STATUS"},
        {.title = "EXIT", .is_right = true},
        {.title = "BY"},
        {.title = "AGE", .is_right = true},
        {.title = "TOOK", .is_right = true},
        {.title = "ATTEMPTS", .is_right = true},
        {.title = "HOST", .can_shrink = true},
        {.title = "WHY", .can_shrink = true},
    };
    struct cli_table t;
    cli_table_init(&t, columns, MU_COUNT_OF(columns));
    for (size_t i = 0; i < json_array_size(runs); i++) {
        add_run_row(&t, json_array_get(runs, i));
    }
    cli_print_table(s, &t);
}

int cli_print_runs_of_job(struct cli_session *s, const char *id)
{
    mu_auto_free char *rest =
        mu_xasprintf("/runs?limit=%" PRIu64, cli_count(&s->args, CLI_LAST, USUAL_RUNS));
    json_auto_t *answer = NULL;
    int status = cli_job_ask(s, "GET", id, NULL, rest, &answer);
    json_t *runs = json_object_get(answer, "runs");
    if (status != CLI_DONE) {
        return status;
    }
    if (s->wants_json) {
        cli_print_json(s, json_incref(runs));
    } else if (json_array_size(runs) == 0) {
        cli_hint(s, "%s has no runs. 'muster job start %s' starts one.", id, id);
    } else {
        print_runs(s, runs);
    }
    return CLI_DONE;
}

int cli_job_runs(struct cli_session *s)
{
    mu_auto_free char *id = cli_job_id(s->args.words.v[0]);
    return cli_print_runs_of_job(s, id);
}

/* ---- muster job show ---- */

static void say_job_line(struct cli_session *s, const char *title, const char *text)
{
    if (text[0] != '\0') {
        cli_say(s, "%-17s %s", title, text);
    }
}

static void say_job_member(struct cli_session *s, const char *name, json_t *value)
{
    MU_AUTO_BUF(text, MEMBER_TEXT_MAX);
    cli_member_text(name, value, &text);
    for (const char *line = mu_buf_str(&text), *end; (end = strchr(line, '\n')) != NULL;
         line = end + 1) {
        cli_say(s, "%-17s %.*s", name, (int)(end - line), line);
        name = "";
    }
}

void cli_say_job_times(struct cli_session *s, const json_t *job)
{
    char text[TIME_TEXT];
    mu_auto_free char *trigger = format_trigger(job);
    const json_t *schedule = schedule_of(job);
    size_t i;
    json_t *one;
    say_job_line(s, "When", trigger);
    if (schedule != NULL) {
        const char *policy = cli_text(schedule, "concurrencyPolicy");
        cli_say(s, "%-17s %s (%s)", "Overlap",
                strcmp(policy, "FORBID") == 0 ? "a time is skipped while a run is active"
                : strcmp(policy, "REPLACE") == 0 ? "a new run stops the active one"
                                                 : "runs may overlap",
                policy);
        cli_say(s, "%-17s a run may start up to %" PRId64 " s late", "Deadline",
                cli_integer(schedule, "startingDeadlineSeconds"));
    }
    json_array_foreach (json_object_get(job, "next"), i, one) {
        say_job_line(s, i == 0 ? "Next" : "", format_due(one, text));
    }
    json_array_foreach (json_object_get(job, "notes"), i, one) {
        say_job_line(s, "Note", json_is_string(one) ? json_string_value(one) : "");
    }
}

static void
say_job_count(struct cli_session *s, const char *title, int64_t count, const char *last)
{
    char age[CLI_AMOUNT_TEXT];
    (void)cli_format_age(last, rt_clock_wall_ms(), age);
    if (count > 0) {
        cli_say(s, "%-17s %" PRId64 "%s%s%s", title, count,
                age[0] != '\0' ? ", the last " : "", age, age[0] != '\0' ? " ago" : "");
    }
}

static void say_job_definition(struct cli_session *s, json_t *definition)
{
    json_t *run = json_object_get(definition, "run"), *value;
    const char *name;
    size_t i;
    /* The content of a file would fill the screen. --json has it. */
    json_array_foreach (json_object_get(run, "files"), i, value) {
        (void)json_object_del(value, "content");
    }
    say_job_member(s, "labels", json_object_get(definition, "labels"));
    json_object_foreach (run, name, value) {
        say_job_member(s, name, value);
    }
}

static void say_compose_job(struct cli_session *s, json_t *summary, const json_t *run)
{
    say_job_line(s, "Image", cli_text(json_object_get(run, "docker"), "image"));
    say_job_member(s, "Command", json_object_get(run, "args"));
    cli_say_compose_summary(s, summary, run);
}

int cli_job_show(struct cli_session *s)
{
    mu_auto_free char *id = cli_job_id(s->args.words.v[0]);
    json_auto_t *job = NULL;
    int status = cli_job_ask(s, "GET", id, NULL, "", &job);
    if (status != CLI_DONE) {
        return status;
    }
    if (s->wants_json) {
        cli_print_json(s, json_incref(job));
        return CLI_DONE;
    }
    json_t *definition = json_object_get(job, "definition");
    say_job_line(s, "Job", cli_text(job, "id"));
    say_job_line(s, "Description", cli_text(definition, "description"));
    cli_say_job_times(s, job);
    say_job_line(s, "Waiting", cli_text(job, "waitsFor"));
    say_job_count(s, "Successes", cli_integer(job, "successCount"),
                  cli_text(job, "lastSuccessAt"));
    say_job_count(s, "Failures", cli_integer(job, "failureCount"),
                  cli_text(job, "lastFailureAt"));
    say_job_count(s, "Missed times", cli_integer(job, "missedCount"), "");
    /* In a narrow terminal, the table below cuts this text. */
    say_job_line(s, "Last run", cli_text(json_object_get(job, "lastRun"), "reason"));
    json_t *summary = json_object_get(job, "compose_summary");
    if (summary != NULL) {
        say_compose_job(s, summary, json_object_get(definition, "run"));
    } else {
        cli_write(s, "\n", 1);
        say_job_definition(s, definition);
    }
    json_auto_t *runs = json_array();
    json_t *last = json_object_get(job, "lastRun");
    (void)json_array_extend(runs, json_object_get(job, "activeRuns"));
    if (json_is_object(last) && !cli_run_is_active(last)) {
        (void)json_array_append(runs, last);
    }
    if (json_array_size(runs) > 0) {
        cli_write(s, "\n", 1);
        print_runs(s, runs);
    }
    return CLI_DONE;
}

/* ---- muster status ---- */
