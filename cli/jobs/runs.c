/* See runs.h.
 *
 * The command chooses the id of its run, and a master starts nothing for an id that it
 * has. So every request here can be repeated, and a failover only delays it.
 *
 * The command polls the run, and prints the output of one attempt after the other. When
 * the run says that an attempt has ended, the command reads that output once more, from
 * the last byte that it has. So it misses nothing, however short the task was. */
#include "cli/jobs/runs.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <muster/time.h>

#include "base/alloc.h"
#include "cli/commands/exec.h"
#include "cli/commands/logs.h"
#include "cli/connection/api.h"
#include "cli/connection/client.h"
#include "cli/connection/views.h"
#include "cli/definition.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/jobs/requests.h"
#include "cli/output/service_name.h"
#include "cli/people/defaults.h"
#include "cli/session.h"
#include "cli/translate/apps.h"
#include "containers/compose_labels.h"
#include "interfaces/entrance.h"
#include "os/beyond_posix.h"
#include "system/clock.h"

enum {
    RUN_ID_TEXT = 20,
    /* Most runs start within milliseconds, and some last for hours. */
    POLL_MIN_MS = 10,
    POLL_MAX_MS = 500,
    REPEAT_MS = 200,
    /* A master that hangs must not keep the command from asking the next one. */
    REQUEST_MS = 10000,
    FAILOVER_MS = 60000,
    /* How long to try to read the output of a task that has ended. */
    AGENT_BACK_MS = 30000,
    AGENT_AWAY_MS = 2000,
    /* Every run waits for a moment, and that needs no words. */
    QUIET_MS = 1000,
    SAME_SIGNAL_MS = 100
};

struct follower {
    struct cli_session *s;
    const char *job, *run_id;
    bool owns_run; /* the command has started the run, so Ctrl-C stops it */
    bool shows_output;
    const uint64_t
        *key;         /* for cli_exec_attach(); NULL: the output comes from the sandbox */
    bool waits;       /* until the run has ended */
    bool is_stopping; /* after the first Ctrl-C */
    bool is_unsure;   /* a master may have got a change that it did not answer */
    json_t *run;      /* the last answer */
    json_t *shown;    /* the keys are the tasks whose output was begun */
    json_t *task;     /* the attempt whose output is printed now, or NULL */
    struct cli_run_task place;
    struct cli_logs *logs;
    char *master;      /* the address that `logs` reads from */
    int output_status; /* of the last attempt */
    char *waiting;     /* what the run waits for */
    uint64_t waiting_since_ms;
    bool is_waiting_said;
    uint64_t unread_since_ms; /* 0: standard output has a reader */
    bool is_unread_said;
};

/* ---- requests ---- */

/* Send a request until a leader answers it. The caller releases *out in any case. */
static int insist(struct follower *f,
                  const char *method,
                  const char *path,
                  const json_t *body,
                  struct cli_reply *out)
{
    struct cli_session *s = f->s;
    mu_auto_free char *text = body != NULL ? json_dumps(body, JSON_COMPACT) : NULL;
    uint64_t until_ms = rt_clock_now_ms() + FAILOVER_MS;
    *out = (struct cli_reply){0};
    for (bool is_first = true;; is_first = false) {
        struct cli_answer answer = {0};
        struct mu_error err;
        int status = cli_client_call(s->client, method, path, text, &answer, &err);
        cli_reply_release(out);
        out->status = answer.status;
        out->json =
            json_loadb(mu_buf_str(&answer.body), answer.body.len, JSON_ALLOW_NUL, NULL);
        mu_buf_release(&answer.body);
        if (status == 0 && out->status < 502) {
            return CLI_DONE;
        }
        f->is_unsure = f->is_unsure || status != MU_E_UNAVAILABLE;
        if (status == -ECANCELED) {
            return CLI_INTERRUPTED;
        }
        /* If no master has ever answered, the address is probably wrong. */
        if (rt_clock_now_ms() >= until_ms || (f->run == NULL && !f->is_unsure)) {
            return status < 0 ? cli_refuse_unreachable(s, &err)
                              : cli_reply_explain(s, out);
        }
        if (is_first) {
            cli_hint(s, "No leader responds. Trying again.");
        }
        if (status == MU_E_UNKNOWN_OUTCOME) {
            /* Only a request that reads moves on from an address that hangs. */
            struct cli_answer pong = {0};
            status = cli_client_call(s->client, "GET", "/ping", NULL, &pong, &err);
            mu_buf_release(&pong.body);
        }
        if (status == -ECANCELED || cli_interrupt_wait(&s->interrupt, REPEAT_MS)) {
            return CLI_INTERRUPTED;
        }
    }
}

/* Keep the run of a good answer, or explain a refusal. */
static int take_run(struct follower *f, int status, struct cli_reply *r)
{
    if (status == CLI_DONE && !cli_reply_is_good(r)) {
        status = cli_job_explain(f->s, f->job, r);
    } else if (status == CLI_DONE) {
        json_decref(f->run);
        f->run = json_incref(r->json);
    }
    cli_reply_release(r);
    return status;
}

static int ask_about_run(struct follower *f, const char *method, const char *rest)
{
    mu_auto_free char *path = cli_job_path(f->job, f->run_id, rest);
    struct cli_reply r;
    return take_run(f, insist(f, method, path, NULL, &r), &r);
}

/* ---- following ---- */

static bool has_member(const json_t *object, const char *name)
{
    return cli_text(object, name)[0] != '\0';
}

/* True if the texts differ at most in their numbers, some of which are countdowns. */
static bool is_same_wait(const char *a, const char *b)
{
    for (;; a++, b++) {
        a += strspn(a, "0123456789");
        b += strspn(b, "0123456789");
        if (*a != *b || *a == '\0') {
            return *a == *b;
        }
    }
}

static void say_waiting(struct follower *f)
{
    const char *text = cli_text(f->run, "waitsFor");
    uint64_t now_ms = rt_clock_now_ms();
    if (f->waiting == NULL || !is_same_wait(f->waiting, text)) {
        free(f->waiting);
        f->waiting = mu_xstrdup(text);
        f->waiting_since_ms = now_ms;
        f->is_waiting_said = false;
    }
    if (text[0] != '\0' && !f->is_waiting_said &&
        (!f->waits || now_ms - f->waiting_since_ms >= QUIET_MS)) {
        cli_hint(f->s, "Job %s: %s", cli_service_name(f->s, f->job), text);
        f->is_waiting_said = true;
    }
}

/* After `| head`, a long run would look like a command that hangs. */
static void say_unread(struct follower *f)
{
    uint64_t now_ms = rt_clock_now_ms();
    if (!f->s->out.has_no_reader || f->is_unread_said || f->is_stopping) {
        return;
    }
    if (f->unread_since_ms == 0) {
        f->unread_since_ms = now_ms;
    } else if (now_ms - f->unread_since_ms >= QUIET_MS) {
        cli_hint(f->s,
                 "Job %s: Nobody reads the output, but the run goes on. Ctrl-C stops it.",
                 cli_service_name(f->s, f->job));
        f->is_unread_said = true;
    }
}

/* `task` is NULL if the run has dropped this old attempt from its list. */
static bool is_attempt_over(const struct follower *f, const json_t *task)
{
    return task == NULL || !cli_run_is_active(f->run) || has_member(task, "finishedAt");
}

/* Begin to print the oldest attempt that has not been printed, if it can have output. */
static bool begin_attempt(struct follower *f)
{
    const json_t *tasks = json_object_get(f->run, "tasks");
    size_t i;
    json_t *task;
    json_array_foreach (tasks, i, task) {
        if (json_object_get(f->shown, cli_text(task, "id")) != NULL) {
            continue;
        }
        /* A launch that has not arrived may be repeated on another host. */
        if (!has_member(task, "startedAt") && !is_attempt_over(f, task)) {
            return false;
        }
        int64_t number =
            cli_integer(f->run, "attempts") - (int64_t)(json_array_size(tasks) - 1 - i);
        if (number > 1) {
            cli_hint(f->s, "Job %s: This is attempt %" PRId64 ", on %s.",
                     cli_service_name(f->s, f->job), number, cli_text(task, "host"));
        }
        (void)json_object_set_new(f->shown, cli_text(task, "id"), json_true());
        /* The strings of `place` must outlive this answer. */
        f->task = json_pack("{s:O, s:s}", "task", task, "framework",
                            cli_text(f->run, "frameworkId"));
        f->place =
            (struct cli_run_task){.id = cli_text(task, "id"),
                                  .agent_id = cli_text(task, "agentId"),
                                  .framework_id = cli_text(f->task, "framework"),
                                  .host = cli_text(task, "host"),
                                  .has_started = has_member(task, "startedAt"),
                                  .keeps_stdout_free = f->owns_run && f->s->wants_json};
        f->logs = cli_logs_open(f->s, &f->place);
        return true;
    }
    return false;
}

static void close_attempt(struct follower *f)
{
    if (f->logs != NULL) {
        f->output_status = cli_logs_close(f->logs);
        f->logs = NULL;
    }
    json_decref(f->task);
    f->task = NULL;
}

/* Print the rest of each attempt that has ended, and begin with the one that runs. */
static int show_attempts(struct follower *f)
{
    while (f->logs != NULL || begin_attempt(f)) {
        const json_t *task =
            cli_find(json_object_get(f->run, "tasks"), "id", f->place.id);
        if (f->waits && !is_attempt_over(f, task)) {
            break;
        }
        /* An agent that has just reported an exit status is worth a longer wait. */
        bool is_alive =
            f->owns_run && json_is_integer(json_object_get(task, "exitStatus"));
        cli_logs_read_rest(f->logs, is_alive ? AGENT_BACK_MS : AGENT_AWAY_MS);
        while (cli_logs_step(f->logs, POLL_MAX_MS)) {
            if (f->s->interrupt.caught != 0) {
                return CLI_INTERRUPTED;
            }
        }
        close_attempt(f);
    }
    return CLI_DONE;
}

static int pass_time(struct follower *f, uint64_t ms)
{
    struct cli_interrupt *interrupt = &f->s->interrupt;
    const char *master = cli_client_shown_url(f->s->client);
    /* A stream from a master that hangs would stay open and silent. */
    if (f->master == NULL || strcmp(f->master, master) != 0) {
        free(f->master);
        f->master = mu_xstrdup(master);
        if (f->logs != NULL) {
            cli_logs_reconnect(f->logs);
        }
    }
    uint64_t until_ms = rt_clock_now_ms() + ms;
    for (uint64_t now_ms;
         interrupt->caught == 0 && (now_ms = rt_clock_now_ms()) < until_ms;) {
        if (f->logs != NULL) {
            (void)cli_logs_step(f->logs, until_ms - now_ms);
        } else {
            (void)cli_interrupt_wait(interrupt, until_ms - now_ms);
        }
    }
    return interrupt->caught != 0 ? CLI_INTERRUPTED : CLI_DONE;
}

/* Follow f->run until it has ended and its output is printed. */
static int follow_run(struct follower *f)
{
    uint64_t began_ms = rt_clock_now_ms();
    for (;;) {
        int status = f->shows_output ? show_attempts(f) : CLI_DONE;
        if (status != CLI_DONE || !cli_run_is_active(f->run)) {
            return status;
        }
        say_waiting(f);
        say_unread(f);
        if (!f->waits) {
            return CLI_DONE;
        }
        uint64_t pause_ms = POLL_MIN_MS + (rt_clock_now_ms() - began_ms) / 10;
        status = pass_time(f, pause_ms < POLL_MAX_MS ? pause_ms : POLL_MAX_MS);
        status = status == CLI_DONE ? ask_about_run(f, "GET", "") : status;
        if (status != CLI_DONE) {
            return status;
        }
    }
}

static void open_follower(struct follower *f)
{
    /* A run goes on if the reader of its output has gone, and its exit status still
     * matters. So only a command that owns no run dies of SIGPIPE. */
    const int signals[] = {SIGINT, SIGTERM, f->owns_run ? SIGPIPE : 0, 0};
    static const int when_attached[] = {SIGINT, SIGTERM, SIGPIPE, SIGHUP, SIGWINCH, 0};
    cli_interrupt_open(&f->s->interrupt, f->key != NULL ? when_attached : signals);
    cli_client_set_patience(f->s->client, REQUEST_MS);
    f->shown = json_object();
}

static void close_follower(struct follower *f)
{
    close_attempt(f);
    cli_interrupt_close(&f->s->interrupt);
    json_decref(f->run);
    json_decref(f->shown);
    free(f->master);
    free(f->waiting);
}

/* ---- muster job run, and start ---- */

static void make_run_id(char out[RUN_ID_TEXT])
{
    static const char letters[] = "abcdefghijklmnopqrstuvwxyz0123456789";
    char time[MU_TIME_TEXT];
    uint64_t bits;
    size_t len = 0;
    mu_time_format(rt_clock_wall_ms(), time);
    for (const char *c = time; *c != '.'; c++) {
        if (*c >= '0' && *c <= '9') {
            out[len++] = *c;
        }
    }
    if (getentropy(&bits, sizeof(bits)) < 0) {
        bits = rt_clock_now_us();
    }
    for (; len < RUN_ID_TEXT - 1; bits /= sizeof(letters) - 1) {
        out[len++] = letters[bits % (sizeof(letters) - 1)];
    }
    out[len] = '\0';
}

/* Handle the first Ctrl-C. It may have cut the request for the start, which a master can
 * still store a moment later. */
static int stop_own_run(struct follower *f)
{
    mu_auto_free char *path = cli_job_path(f->job, f->run_id, "/stop");
    uint64_t until_ms = rt_clock_now_ms() + QUIET_MS;
    struct cli_reply r;
    int status;
    /* timeout(1) signals both the process and its group. That is no second Ctrl-C. */
    do {
        f->s->interrupt.caught = 0;
    } while (cli_interrupt_wait(&f->s->interrupt, SAME_SIGNAL_MS) &&
             rt_clock_now_ms() < until_ms);
    f->s->interrupt.caught = 0;
    f->is_stopping = true;
    cli_hint(f->s, "Stopping %s. Press Ctrl-C again to leave at once.",
             cli_service_name(f->s, f->job));
    while ((status = insist(f, "POST", path, NULL, &r)) == CLI_DONE && r.status == 404 &&
           f->run == NULL) {
        cli_reply_release(&r);
        if (rt_clock_now_ms() >= until_ms) {
            f->is_unsure = false;
            return CLI_DONE;
        }
        if (cli_interrupt_wait(&f->s->interrupt, REPEAT_MS)) {
            return CLI_INTERRUPTED;
        }
    }
    /* The run may have ended by itself meanwhile. */
    if (status == CLI_DONE && (r.status == 404 || r.status == 409)) {
        cli_reply_release(&r);
        status = ask_about_run(f, "GET", "");
    } else {
        status = take_run(f, status, &r);
    }
    return status == CLI_DONE ? follow_run(f) : status;
}

/* The user of `muster compose` never needs the id of a run. The caller frees the result.
 */
static char *title_of_run(const struct follower *f)
{
    const char *name = cli_service_name(f->s, f->job);
    return name != f->job ? mu_xstrdup(name)
                          : mu_xasprintf("The run %s of %s", f->run_id, f->job);
}

static void say_run_failure(const struct follower *f, const char *host)
{
    mu_auto_free char *title = title_of_run(f);
    const char *reason = cli_text(f->run, "reason"),
               *brief = cli_run_brief_reason(f->run);
    if (brief != reason) {
        cli_error(f->s, "%s has failed on %s: %s", title, host, brief);
    } else {
        cli_error(f->s, "%s has %s. %s", title, f->is_stopping ? "ended" : "failed",
                  reason);
    }
}

/* Say how the run has ended, or that it goes on. Returns the exit status. */
static int conclude_run(struct follower *f, int status)
{
    struct cli_session *s = f->s;
    int failure =
        status == CLI_INTERRUPTED || f->is_stopping ? CLI_INTERRUPTED : CLI_NOT_RUN;
    const json_t *tasks = json_object_get(f->run, "tasks");
    const char *host =
        cli_text(json_array_get(tasks, json_array_size(tasks) - 1), "host");
    mu_auto_free char *title = title_of_run(f);
    close_attempt(f);
    if (f->run != NULL && s->wants_json) {
        cli_print_json(s, json_incref(f->run));
    }
    if (f->run == NULL ? f->is_unsure
                       : cli_run_is_active(f->run) && status != CLI_NOT_FOUND) {
        cli_error(s, "%s may still be running%s%s.", title, host[0] != '\0' ? " on " : "",
                  host);
        cli_hint(s,
                 "'muster job logs -f %s %s' follows it, and 'muster job stop %s %s' "
                 "stops it.",
                 f->job, f->run_id, f->job, f->run_id);
        return failure;
    }
    if (f->run == NULL && failure == CLI_INTERRUPTED) {
        cli_hint(s, "No run was started.");
    }
    if (f->run == NULL || cli_run_is_active(f->run)) {
        return failure;
    }
    /* A reader such as head(1) has all that it wants. */
    s->is_output_lost = s->is_output_lost && !s->out.has_no_reader;
    /* A script must not take a part of the output for the whole. */
    if (cli_is(f->run, "status", "SUCCESS")) {
        if (f->is_stopping || f->output_status != CLI_DONE) {
            cli_hint(s, "%s has succeeded.", title);
        }
        return status == CLI_DONE && !f->is_stopping && f->output_status == CLI_DONE
                   ? CLI_DONE
                   : failure;
    }
    say_run_failure(f, host);
    int64_t code = cli_integer(f->run, "exitStatus");
    return failure == CLI_NOT_RUN && code > 0 && code <= UINT8_MAX ? (int)code : failure;
}

/* The container waits for this. The run then has the exit status. */
static int attach_to_run(struct follower *f)
{
    uint64_t began_ms = rt_clock_now_ms();
    int status = CLI_DONE;
    while (status == CLI_DONE && cli_run_is_active(f->run)) {
        const json_t *tasks = json_object_get(f->run, "tasks");
        const char *task =
            cli_text(json_array_get(tasks, json_array_size(tasks) - 1), "id");
        switch (task[0] != '\0' ? cli_exec_attach(f->s, task, f->key)
                                : CLI_ATTACH_EARLY) {
        case CLI_ATTACH_WHOLE:
            return CLI_DONE;
        case CLI_ATTACH_LEFT:
            return CLI_INTERRUPTED;
        case CLI_ATTACH_BROKEN:
            f->output_status = CLI_FAILED;
            cli_hint(f->s, "Waiting for the run to finish. Ctrl-C stops it.");
            return CLI_DONE;
        case CLI_ATTACH_EARLY:
            break;
        }
        say_waiting(f);
        uint64_t pause_ms = POLL_MIN_MS + (rt_clock_now_ms() - began_ms) / 10;
        status = pass_time(f, pause_ms < POLL_MAX_MS ? pause_ms : POLL_MAX_MS);
        status = status == CLI_DONE ? ask_about_run(f, "GET", "") : status;
    }
    f->output_status = CLI_FAILED;
    return status;
}

int cli_run_and_follow(struct cli_session *s,
                       const char *job,
                       json_t *definition,
                       const uint64_t *key)
{
    char run_id[RUN_ID_TEXT];
    make_run_id(run_id);
    struct follower f = {.s = s,
                         .job = job,
                         .run_id = run_id,
                         .owns_run = true,
                         .key = key,
                         .shows_output = key == NULL,
                         .waits = true};
    bool detaches = cli_has(&s->args, CLI_DETACH);
    mu_auto_free char *path = cli_job_path(job, NULL, "/runs");
    json_auto_t *body = json_pack("{s:s, s:O*}", "id", run_id, "job", definition);
    struct cli_reply r;
    open_follower(&f);
    int status = insist(&f, "POST", path, body, &r);
    f.is_unsure = f.is_unsure && status != CLI_DONE;
    if (status == CLI_DONE && definition != NULL && s->wishes == NULL) {
        cli_job_name_options(&r);
    }
    status = take_run(&f, status, &r);
    cli_job_warn(s, f.run);
    if (status == CLI_CONFLICT && definition != NULL) {
        cli_hint(
            s, "Choose another --name, or run the stored job with 'muster job start %s'.",
            job);
    }
    if (status == CLI_DONE && detaches && s->wants_json) {
        cli_print_json(s, json_incref(f.run));
    } else if (status == CLI_DONE && detaches) {
        cli_say(s, "%s", run_id);
        const char *name = cli_service_name(s, job);
        if (name != job) {
            cli_hint(s, "'muster compose -p %s logs -f %s' follows the run.",
                     s->project + 1, name);
        } else {
            cli_hint(s, "'muster job logs -f %s %s' follows the run.", job, run_id);
        }
    } else if (!detaches || f.is_unsure) {
        status = status == CLI_DONE && key != NULL ? attach_to_run(&f) : status;
        status = status == CLI_DONE ? follow_run(&f) : status;
        if (status == CLI_INTERRUPTED &&
            (f.run == NULL ? f.is_unsure : cli_run_is_active(f.run))) {
            status = stop_own_run(&f);
        }
        status = conclude_run(&f, status);
    }
    close_follower(&f);
    return status;
}

void cli_run_make_attachable(struct cli_session *s, json_t *job, const uint64_t key[2])
{
    json_t *docker = json_object_get(json_object_get(job, "run"), "docker");
    if (json_object_get(job, "labels") == NULL) {
        cmp_json_set(job, "labels", json_object());
    }
    cmp_json_set(json_object_get(job, "labels"), PLUG_LABEL_ATTACHED,
                 json_string(plug_attach_lock(key).s));
    /* An older agent would ignore the label, but it refuses this parameter. */
    cmp_json_add(docker, "parameters",
                 json_pack("{ssss}", "key", "open-stdin", "value", "true"));
    if (cli_exec_wants_terminal(s)) {
        cmp_json_add(docker, "parameters",
                     json_pack("{ssss}", "key", "tty", "value", "true"));
    }
}

/* Only on request, because a script's loop may read the same input. */
static int run_with_input(struct cli_session *s, json_t *job)
{
    uint64_t key[2];
    const json_t *run = json_object_get(job, "run");
    if (json_object_get(run, "docker") == NULL ||
        cli_count(&s->args, CLI_RETRIES, 0) > 0 || cli_has(&s->args, CLI_DETACH) ||
        s->wants_json) {
        cli_error(s, "--interactive needs --image with Docker, and excludes --detach, "
                     "--retries and --json.");
        return CLI_USAGE;
    }
    if (getentropy(key, sizeof(key)) < 0) {
        cli_error(s, "The system gives no random numbers.");
        return CLI_NOT_RUN;
    }
    key[0] &= INT64_MAX;
    key[1] &= INT64_MAX;
    cli_run_make_attachable(s, job, key);
    return cli_run_and_follow(s, cli_text(job, "id"), job, key);
}

int cli_job_run(struct cli_session *s)
{
    json_auto_t *job = NULL;
    struct mu_error err;
    if (cli_definition_of_job(&s->args, &job, &err) < 0) {
        cli_error(s, "%s", err.text);
        return CLI_USAGE;
    }
    /* A stored job may wait for its app. Here, a missing app is a typing mistake. */
    const char *like = cli_value(&s->args, CLI_LIKE);
    mu_auto_free char *app_id = like != NULL ? cli_app_id(like) : NULL;
    json_auto_t *app = NULL;
    int status = like != NULL ? cli_view_app(s, app_id, &app) : CLI_DONE;
    status = status != CLI_DONE
                 ? status
                 : cli_fit_to_role(s, job, !cli_has(&s->args, CLI_JOB_NAME));
    if (status != CLI_DONE) {
        return cli_has(&s->args, CLI_DETACH) ? status : CLI_NOT_RUN;
    }
    if (cli_has(&s->args, VERB_INPUT)) {
        return run_with_input(s, job);
    }
    status = cli_run_and_follow(s, cli_text(job, "id"), job, NULL);
    if (isatty(STDIN_FILENO) != 1 && os_has_unread_bytes(STDIN_FILENO)) {
        cli_hint(s,
                 "Warning: The run has not got this command's input. -i, 'muster compose "
                 "run' and 'muster task exec' pass it on.");
    }
    return status;
}

int cli_job_start(struct cli_session *s)
{
    mu_auto_free char *job = cli_job_id(s->args.words.v[0]);
    return cli_run_and_follow(s, job, NULL, NULL);
}

/* ---- muster job stop, and logs ---- */

/* Read the run that the command line names, or else the job's runs with `query`. */
static int
read_runs(struct cli_session *s, const char *job, const char *query, json_t **out)
{
    const char *run = s->args.words.count > 1 ? s->args.words.v[1] : NULL;
    json_auto_t *answer = NULL;
    int status = cli_job_ask(s, "GET", job, run, run != NULL ? "" : query, &answer);
    if (status == CLI_DONE) {
        *out = run != NULL ? json_pack("[O]", answer)
                           : json_incref(json_object_get(answer, "runs"));
    }
    return status;
}

/* Send the request, and with `waits` follow the run to its end. The run in `runs` is
 * replaced with the last answer. */
static int
stop_run(struct cli_session *s, const char *job, json_t *runs, size_t i, bool waits)
{
    json_auto_t *run = json_incref(json_array_get(runs, i));
    struct follower f = {.s = s,
                         .job = job,
                         .run_id = cli_text(run, "id"),
                         .run = json_incref(run),
                         .waits = true};
    const char *rest = cli_has(&s->args, CLI_FORCE_RUNS) ? "/stop?force=true" : "/stop";
    open_follower(&f);
    int status = waits ? follow_run(&f) : ask_about_run(&f, "POST", rest);
    (void)json_array_set(runs, i, f.run);
    close_follower(&f);
    return status;
}

/* Stop the active ones of `all`, and append them to `runs`. */
static int
stop_active_runs(struct cli_session *s, const char *job, const json_t *all, json_t *runs)
{
    int status = CLI_DONE;
    size_t i;
    json_t *run;
    json_array_foreach (all, i, run) {
        if (cli_run_is_active(run)) {
            (void)json_array_append(runs, run);
        }
    }
    /* All runs get their signal before the command waits for the first one. */
    size_t count = json_array_size(runs);
    size_t steps = cli_has(&s->args, CLI_DETACH) ? count : 2 * count;
    for (i = 0; i < steps && status == CLI_DONE; i++) {
        status = stop_run(s, job, runs, i % count, i >= count);
    }
    return status;
}

int cli_stop_runs_of(struct cli_session *s, const char *job)
{
    json_auto_t *answer = NULL, *runs = json_array();
    int status = cli_job_ask(s, "GET", job, NULL, "/runs?limit=1", &answer);
    return status != CLI_DONE
               ? status
               : stop_active_runs(s, job, json_object_get(answer, "runs"), runs);
}

int cli_job_stop(struct cli_session *s)
{
    size_t i;
    json_t *run;
    mu_auto_free char *job = cli_job_id(s->args.words.v[0]);
    json_auto_t *all = NULL, *runs = json_array();
    int status = read_runs(s, job, "/runs?limit=1", &all);
    status = status != CLI_DONE ? status : stop_active_runs(s, job, all, runs);
    size_t count = json_array_size(runs);
    if (status == CLI_INTERRUPTED) {
        cli_hint(s,
                 "'muster job runs %s' shows what still runs. If its host does not "
                 "respond, use --force.",
                 job);
    }
    if (status != CLI_DONE) {
        return status;
    }
    if (s->wants_json) {
        cli_print_json(s, json_incref(runs));
        return CLI_DONE;
    }
    if (count == 0) {
        cli_say(s,
                s->args.words.count > 1 ? "This run of %s has already finished."
                                        : "%s has no active run.",
                job);
    }
    json_array_foreach (runs, i, run) {
        cli_say(s, "The run %s of %s %s.", cli_text(run, "id"), job,
                cli_run_is_active(run) ? "is being stopped" : "has ended");
    }
    return CLI_DONE;
}

int cli_job_logs(struct cli_session *s)
{
    mu_auto_free char *job = cli_job_id(s->args.words.v[0]);
    json_auto_t *runs = NULL;
    int status = read_runs(s, job, "/runs?limit=100", &runs);
    if (status != CLI_DONE) {
        return status;
    }
    /* Missed times have no output, and must not hide the last real run. */
    size_t i = 0;
    while (i + 1 < json_array_size(runs) &&
           cli_is(json_array_get(runs, i), "status", "MISSED")) {
        i++;
    }
    json_t *run = json_array_get(runs, i);
    if (run == NULL) {
        cli_hint(s, "%s has no runs yet.", job);
        return CLI_DONE;
    }
    struct follower f = {.s = s,
                         .job = job,
                         .run_id = cli_text(run, "id"),
                         .run = json_incref(run),
                         .shows_output = true,
                         .waits = cli_has(&s->args, CLI_FOLLOW)};
    open_follower(&f);
    status = follow_run(&f);
    if (status == CLI_DONE && json_object_size(f.shown) == 0) {
        cli_hint(s, "The run %s of %s has started no task%s. %s", f.run_id, job,
                 cli_run_is_active(f.run) ? " yet" : "", cli_text(f.run, "reason"));
    }
    close_follower(&f);
    return status == CLI_DONE ? f.output_status : status;
}
