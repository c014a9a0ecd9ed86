/* See writers.h. */
#include "cli/logs/writers.h"

#include <string.h>
#include <sys/wait.h>

#include "base/alloc.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/session.h"
#include "peers/older/words.h"

enum { CRASHES_SHOWN = 3 };

struct writer_search {
    struct cli_session *s;
    bool is_repeated;
    cli_writer_cb cb;
    void *arg;
    int status;
    bool has_missed; /* a response, which was no error because of is_repeated */
};

/* Returns NULL for what is missing or switched off, and after an error. */
static json_t *ask_for_writers(struct writer_search *q, const char *route, const char *id)
{
    struct cli_answer a = {0};
    struct mu_error err;
    if (q->status != CLI_DONE) {
        return NULL;
    }
    mu_auto_free char *encoded = cli_encode_app(id);
    mu_auto_free char *path = mu_xasprintf("%s%s", route, encoded);
    int rc = cli_client_call(q->s->client, "GET", path, NULL, &a, &err);
    json_auto_t *json = json_loadb(mu_buf_str(&a.body), a.body.len, JSON_ALLOW_NUL, NULL);
    mu_buf_release(&a.body);
    if (rc == 0 && a.status == 200) {
        return json_incref(json);
    }
    bool may_pass = q->is_repeated && (rc < 0 || a.status >= 500);
    q->has_missed |= may_pass && a.status != 501;
    if (!may_pass && a.status != 404 && a.status != 501) {
        const struct cli_reply r = {.status = a.status, .json = json};
        q->status =
            rc < 0 ? cli_refuse_unreachable(q->s, &err) : cli_reply_explain(q->s, &r);
    }
    return NULL;
}

/* Marathon's API and a leader of 0.6.0 tell the code only in a sentence. */
static int read_exit_code(const json_t *code, const char *message)
{
    enum { SIGNAL_BASE = 128 };
    uint16_t found;
    if (json_is_integer(code)) {
        return (int)json_integer_value(code);
    }
    if (!plug_older_wait_status(message, &found)) {
        return CLI_NO_EXIT_CODE;
    }
    int status = found;
    return WIFSIGNALED(status) ? SIGNAL_BASE + WTERMSIG(status) : WEXITSTATUS(status);
}

/* ---- apps ---- */

static bool has_writer_ended(const json_t *task)
{
    return json_object_get(task, "ended") != NULL;
}

/* As under Compose, a service shows its last crashes, and a stopped one its last task. */
static bool is_past_writer(const json_t *tasks, const json_t *task)
{
    size_t i, later = 0;
    const json_t *other;
    bool is_replaced = false;
    if (!has_writer_ended(task)) {
        return false;
    }
    json_array_foreach (tasks, i, other) {
        if (!has_writer_ended(other) ||
            strcmp(cli_text(other, "staged"), cli_text(task, "staged")) > 0) {
            later += has_writer_ended(other);
            is_replaced |= !cli_is(other, "version", cli_text(task, "version"));
        }
    }
    return is_replaced || later >= CRASHES_SHOWN;
}

static void find_app_writers(struct writer_search *q, const char *id)
{
    size_t i;
    const json_t *task;
    json_auto_t *tasks = json_array();
    for (bool has_more = true; has_more;) {
        size_t before = json_array_size(tasks);
        mu_auto_free char *route =
            mu_xasprintf("/muster/tasks?ended=true&offset=%zu&app=", before);
        json_auto_t *page = ask_for_writers(q, route, id);
        (void)json_array_extend(tasks,
                                json_object_get(page, "tasks")); /* may be absent */
        has_more = json_array_size(tasks) > before &&
                   (int64_t)json_array_size(tasks) < cli_integer(page, "count");
    }
    json_array_foreach (tasks, i, task) {
        if (json_object_get(task, "started") != NULL || cli_is(task, "state", "failed")) {
            const struct cli_writer w = {
                .task = cli_text(task, "id"),
                .host = cli_text(task, "host"),
                .path = id,
                .ended = json_string_value(json_object_get(task, "ended")),
                .exit_code = read_exit_code(json_object_get(task, "exit_code"),
                                            cli_text(task, "why")),
                .was_killed = !cli_is(task, "state", "finished") &&
                              !cli_is(task, "state", "failed"),
                .is_away = cli_is(task, "state", "unknown") ||
                           cli_is(task, "state", "unreachable"),
                .is_past = !q->is_repeated && is_past_writer(tasks, task)};
            q->cb(q->arg, &w);
        }
    }
    /* A new leader knows only this one of the ended tasks. */
    json_auto_t *app =
        i == 0 && !q->is_repeated ? ask_for_writers(q, "/v2/apps", id) : NULL;
    const json_t *last = json_object_get(json_object_get(app, "app"), "lastTaskFailure");
    if (last != NULL) {
        const struct cli_writer w = {.task = cli_text(last, "taskId"),
                                     .host = cli_text(last, "host"),
                                     .path = id,
                                     .ended = cli_text(last, "timestamp"),
                                     .exit_code =
                                         read_exit_code(NULL, cli_text(last, "message")),
                                     .is_last_failure = true};
        q->cb(q->arg, &w);
    }
}

/* ---- jobs ---- */

static json_t *list_jobs_below(struct writer_search *q, const char *path)
{
    size_t i;
    json_t *job, *found = json_array();
    json_auto_t *answer = ask_for_writers(q, "/muster/jobs?brief=true", "");
    json_array_foreach (json_object_get(answer, "jobs"), i, job) {
        mu_auto_free char *own = mu_xasprintf("/%s", cli_text(job, "id"));
        for (char *dot; (dot = strchr(own, '.')) != NULL;) {
            *dot = '/';
        }
        if (cli_is_below(own, path) && !json_is_true(json_object_get(job, "internal"))) {
            (void)json_object_set_new(job, "path", json_string(own));
            (void)json_array_append(found, job);
        }
    }
    return found;
}

json_t *cli_jobs_below(struct cli_session *s, const char *path)
{
    return list_jobs_below(&(struct writer_search){.s = s}, path);
}

json_t *cli_jobs_glance(struct cli_session *s, const char *path)
{
    struct writer_search q = {.s = s, .is_repeated = true};
    json_auto_t *jobs = list_jobs_below(&q, path);
    return q.has_missed ? NULL : json_incref(jobs);
}

const json_t *cli_job_of_service(const json_t *jobs, const char *path)
{
    const json_t *job = cli_find(jobs, "path", path);
    return json_is_true(json_object_get(job, "once")) ? NULL : job;
}

bool cli_job_is_shown(const json_t *job, const char *path)
{
    return cli_is(job, "path", path) || !json_is_true(json_object_get(job, "once"));
}

static void
find_job_writers(struct writer_search *q, const json_t *job, bool keeps_earlier_runs)
{
    size_t i, k;
    const json_t *run, *task;
    bool has_newer = false;
    mu_auto_free char *route =
        mu_xasprintf("/muster/jobs/%s/runs?limit=10", cli_text(job, "id"));
    json_auto_t *answer = ask_for_writers(q, route, "");
    json_array_foreach (json_object_get(answer, "runs"), i, run) {
        bool is_past = has_newer && !keeps_earlier_runs && !q->is_repeated &&
                       cli_text(run, "finishedAt")[0] != '\0';
        json_array_foreach (json_object_get(run, "tasks"), k, task) {
            if (cli_text(task, "startedAt")[0] != '\0') {
                has_newer = true;
                const char *ended = cli_text(task, "finishedAt");
                const struct cli_writer w = {
                    .task = cli_text(task, "id"),
                    .host = cli_text(task, "host"),
                    .path = cli_text(job, "path"),
                    .ended = ended[0] != '\0' ? ended : NULL,
                    .exit_code =
                        read_exit_code(json_object_get(task, "exitStatus"), NULL),
                    .was_killed = json_is_true(json_object_get(run, "stoppedByUser")),
                    .is_of_job = true,
                    .is_away = json_is_true(json_object_get(run, "unknown")),
                    .is_past = is_past};
                q->cb(q->arg, &w);
            }
        }
    }
}

int cli_writers_each(struct cli_session *s,
                     const struct mu_strings *paths,
                     bool is_repeated,
                     cli_writer_cb cb,
                     void *arg)
{
    struct writer_search q = {.s = s, .is_repeated = is_repeated, .cb = cb, .arg = arg};
    const json_t *row;
    for (size_t i = 0, k; i < paths->count; i++) {
        json_auto_t *group = ask_for_writers(&q, "/muster/apps?group=", paths->v[i]);
        json_array_foreach (json_object_get(group, "apps"), k, row) {
            if (cli_row_is_service(row)) {
                find_app_writers(&q, cli_text(row, "id"));
            }
        }
        if (k == 0) {
            find_app_writers(&q, paths->v[i]);
        }
        json_auto_t *jobs = list_jobs_below(&q, paths->v[i]);
        json_array_foreach (jobs, k, row) {
            bool is_named = cli_is(row, "path", paths->v[i]);
            /* The last run of a cron job may hide the one that has failed. */
            bool is_cron_service =
                s->project != NULL && json_object_get(row, "schedule") != NULL;
            if (cli_job_is_shown(row, paths->v[i])) {
                find_job_writers(&q, row, is_named && is_cron_service);
            }
        }
    }
    return q.status;
}
