/* See logs.h.
 *
 * A source is one stream of one task. With --follow all sources are read at the same
 * time, and new tasks of the app are added. Without --follow, the sources are read one
 * after the other, so that the output of each task stays together.
 *
 * If the connection is lost, the source reconnects, if necessary to another master, and
 * continues after the last byte that it has received. So a failover loses and repeats
 * nothing. */
#include "cli/commands/logs.h"

#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include <muster/time.h>

#include "apps/app_of_task.h"
#include "base/alloc.h"
#include "cli/commands/log_search.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/connection/client.h"
#include "cli/connection/streams.h"
#include "cli/connection/task_ids.h"
#include "cli/connection/views.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/output/plain_text.h"
#include "cli/session.h"
#include "containers/output_times.h"
#include "peers/refusal.h"
#include "system/clock.h"

enum {
    TURN_MS = 500,
    NEW_TASKS_EVERY_MS = 2000,
    RETRY_MS = 500,
    PATIENCE_MS = 60000,
    /* Without --follow, give up on an unreachable master sooner, because the user waits
     * for the command to end. */
    SHORT_PATIENCE_MS = 5000,
    /* A longer line is printed in pieces. */
    LINE_MAX_BYTES = 256 * 1024
};

struct source {
    struct cli_logs *l;
    char *task, *prefix; /* prefix is NULL if there is only one task */
    const char *stream;  /* "stdout" or "stderr" */
    struct cli_screen *screen;
    struct cli_filter filter;
    struct mu_buf line; /* the unfinished line, if there is a prefix */
    int64_t position;   /* of the next byte in the output; -1: not known yet */
    uint64_t retry_ms;  /* when to open the stream; 0: never */
    /* When the source last had a working stream. Retries end a fixed time after that. */
    uint64_t answered_ms;
    bool is_lost;      /* the user has been notified of the retries */
    bool is_forgotten; /* the leader or the agent does not know the task */
    /* Only with `on_line`. */
    void *tag;
    char *start;
    bool has_times, has_failed;
    char stamp[PLUG_TIME_PREFIX];
    size_t stamp_len;
    int64_t line_ms;
};

struct cli_logs {
    struct cli_session *s;
    struct cli_streams *streams;
    MU_VEC(struct source *) sources;
    bool follows;
    const char *app; /* new tasks of this app are added; NULL: none */
    /* The source whose line on the terminal has no end yet. */
    struct source *in_line;
    /* For the task of a run (logs.h), and otherwise NULL. */
    const struct cli_run_task *of_run;
    uint64_t retries_until_ms;
    cli_line_cb on_line; /* NULL: this file prints */
    bool will_follow;
    int status;
};

/* ---- printing ---- */

static void write_text(struct source *so, const char *data, size_t len)
{
    if (len > 0 && !cli_screen_write(so->screen, data, len)) {
        so->l->s->is_output_lost = true;
    }
}

/* Print the output of a single task as it arrives. On a terminal, stdout and stderr share
 * the screen, so a new line begins when the output switches between the two streams. */
static void write_directly(struct source *so, const char *data, size_t len)
{
    /* A file or pipe gets every byte as the task has written it. */
    if (!so->screen->is_terminal) {
        write_text(so, data, len);
        return;
    }
    struct mu_buf out;
    mu_buf_init(&out, 8 * len + 64);
    if (so->l->in_line != NULL && so->l->in_line != so) {
        (void)mu_buf_putc(&out, '\n');
    }
    cli_filter_append(&so->filter, data, len, &out);
    if (out.len > 0) {
        so->l->in_line = out.data[out.len - 1] == '\n' ? NULL : so;
    }
    write_text(so, mu_buf_str(&out), out.len);
    mu_buf_release(&out);
}

static void write_line(struct source *so)
{
    if (so->l->on_line != NULL) {
        so->l->on_line(&(struct cli_log_line){so->tag, so->screen == &so->l->s->err,
                                              so->line_ms, so->line.data, so->line.len});
        mu_buf_clear(&so->line);
        return;
    }
    struct mu_buf out;
    mu_buf_init(&out, 8 * so->line.len + 256);
    (void)mu_buf_puts(&out, so->prefix);
    if (so->screen->is_terminal) {
        cli_filter_append(&so->filter, mu_buf_str(&so->line), so->line.len, &out);
    } else {
        (void)mu_buf_append(&out, mu_buf_str(&so->line), so->line.len);
    }
    mu_buf_clear(&so->line);
    write_text(so, mu_buf_str(&out), out.len);
    mu_buf_release(&out);
}

static void take_output(struct source *so, const char *data, size_t len)
{
    so->position += (int64_t)len;
    if (so->prefix == NULL) {
        write_directly(so, data, len);
        return;
    }
    /* Several tasks share the output, so print only whole lines. */
    while (len > 0) {
        const char *newline = memchr(data, '\n', len);
        size_t piece = newline == NULL ? len : (size_t)(newline - data) + 1;
        /* Keep space for the line break that ends a piece of a long line. */
        size_t room = LINE_MAX_BYTES - 1 - so->line.len;
        piece = piece < room ? piece : room;
        (void)mu_buf_append(&so->line, data, piece);
        bool is_whole = so->line.data[so->line.len - 1] == '\n';
        if (!is_whole && so->line.len == LINE_MAX_BYTES - 1) {
            (void)mu_buf_putc(&so->line, '\n');
            is_whole = true;
        }
        if (is_whole) {
            write_line(so);
        }
        data += piece;
        len -= piece;
    }
}

/* Returns how many bytes belong to the time before a line. */
static size_t take_time(struct source *so, const char *data, size_t len)
{
    size_t missing = sizeof(so->stamp) - so->stamp_len;
    size_t piece = len < missing ? len : missing;
    memcpy(so->stamp + so->stamp_len, data, piece);
    so->stamp_len += piece;
    /* A new connection may begin within a line, which keeps its time. */
    if (piece == missing && so->line.len == 0) {
        so->stamp[sizeof(so->stamp) - 1] = '\0';
        if (mu_time_parse(so->stamp, &so->line_ms, NULL) < 0) {
            so->line_ms = 0;
        }
    }
    return piece;
}

static void on_data(void *arg, const char *data, size_t len)
{
    struct source *so = arg;
    for (size_t piece; len > 0; data += piece, len -= piece) {
        if (so->has_times && so->stamp_len < sizeof(so->stamp)) {
            piece = take_time(so, data, len);
            continue;
        }
        const char *newline = so->has_times ? memchr(data, '\n', len) : NULL;
        piece = newline != NULL ? (size_t)(newline - data) + 1 : len;
        so->stamp_len = newline != NULL ? 0 : so->stamp_len;
        take_output(so, data, piece);
    }
}

/* Print the rest of the output, which has no line break at its end. */
static void finish(struct source *so)
{
    if (so->line.len > 0) {
        (void)mu_buf_putc(&so->line, '\n');
        write_line(so);
    }
    struct mu_buf out;
    mu_buf_init(&out, 256);
    cli_filter_end(&so->filter, &out);
    write_text(so, mu_buf_str(&out), out.len);
    mu_buf_release(&out);
}

/* ---- reading ---- */

static void on_begin(void *arg, int64_t offset)
{
    struct source *so = arg;
    so->is_lost = false;
    so->has_times = false;
    if (offset >= 0) {
        so->position = offset;
    } else if (so->position < 0) {
        so->position = 0;
    }
}

static void on_times(void *arg)
{
    struct source *so = arg;
    so->has_times = true;
    so->stamp_len = 0;
}

/* The caller knows from the run whether more output can come, and tells the user what the
 * run waits for. So this function retries in silence. */
static void end_of_run_source(struct source *so, const struct cli_stream_end *end)
{
    struct cli_logs *l = so->l;
    const struct cli_run_task *t = l->of_run;
    /* After a failover, the new leader may not know the agent yet. */
    bool is_gone = end->status == 404 && strcmp(end->refusal.s, PLUG_NO_AGENT) != 0;
    bool is_final =
        end->is_complete && end->status < 502 && (end->status != 404 || is_gone);
    if (!is_final && rt_clock_now_ms() < l->retries_until_ms) {
        so->retry_ms = rt_clock_now_ms() + RETRY_MS;
        return;
    }
    /* The last read, which does not follow, reports what is still wrong then. */
    if (l->follows) {
        return;
    }
    finish(so);
    if ((is_final && end->status == 200) || l->status != CLI_DONE ||
        (is_gone && !t->has_started)) {
        return;
    }
    struct plug_task_name name;
    if (is_gone && strcmp(end->refusal.s, PLUG_NO_OUTPUT) == 0) {
        cli_error(l->s, "The logs of %s are gone: %s has removed its sandbox.",
                  plug_task_name(t->id, &name), t->host);
    } else {
        cli_error(l->s, "The logs of %s on %s cannot be read. %s%s",
                  plug_task_name(t->id, &name), t->host, end->message,
                  end->is_complete ? "" : ".");
    }
    l->status = is_gone ? CLI_NOT_FOUND : is_final ? CLI_FAILED : CLI_UNREACHABLE;
}

static void refuse_source(struct source *so, const struct cli_stream_end *end)
{
    struct cli_logs *l = so->l;
    so->has_failed = true;
    if (l->on_line != NULL && end->status == 404 &&
        strcmp(end->refusal.s, PLUG_NO_ROUTE) != 0) {
        /* One of many tasks has lost its sandbox. Say so for one of its streams. */
        if (so->screen == &l->s->out || cli_has(&l->s->args, CLI_ONE_STREAM)) {
            cli_hint(l->s, "Warning: %s: %s", so->task, end->message);
        }
        return;
    }
    if (l->status != CLI_DONE) {
        /* Another source has already printed an error. */
    } else if (strcmp(end->refusal.s, PLUG_NO_ROUTE) == 0 || end->message[0] == '\0') {
        cli_error(l->s, "Reading logs needs a master that has 'muster' in --api.");
    } else {
        cli_error(l->s, "%s: %s", so->task, end->message);
    }
    l->status = end->status == 404 ? CLI_NOT_FOUND : CLI_FAILED;
}

static void on_end(void *arg, const struct cli_stream_end *end)
{
    struct source *so = arg;
    struct cli_logs *l = so->l;
    if (l->of_run != NULL) {
        end_of_run_source(so, end);
        return;
    }
    if (end->status == 404 && end->refusal.s[0] == '\0' && !so->is_forgotten) {
        so->is_forgotten = true;
        so->retry_ms = rt_clock_now_ms();
        return;
    }
    /* The master has accepted this stream, so the stream has worked until now, even if
     * the task has written nothing for hours. */
    if (end->status == 200) {
        so->answered_ms = rt_clock_now_ms();
    }
    /* A status of 502 or higher only means that the leader or the agent cannot be reached
     * at the moment, so it is not a final answer. */
    bool is_answered = end->is_complete && end->status < 502;
    bool is_late = rt_clock_now_ms() - so->answered_ms >
                   (l->follows ? PATIENCE_MS : SHORT_PATIENCE_MS);
    /* If the source is given up, the user still gets all output that has arrived. */
    if ((is_answered || is_late) && !l->will_follow) {
        finish(so);
    }
    if (end->is_complete && end->status == 200) {
        return;
    }
    if (is_answered) {
        refuse_source(so, end);
    } else if (is_late) {
        cli_error(l->s, "%s: %s", so->task, end->message);
        l->status = CLI_UNREACHABLE;
    } else {
        /* Proxies close idle streams, so report only a failure to reconnect. */
        if (!so->is_lost && end->status != 200) {
            /* A message from a server already ends with a full stop. The message for a
             * failed connection does not. */
            cli_hint(l->s, "%s: %s%s Trying again.", so->task, end->message,
                     end->is_complete ? "" : ".");
            so->is_lost = true;
        }
        so->retry_ms = rt_clock_now_ms() + RETRY_MS;
    }
}

static const struct cli_stream_user user = {on_begin, on_data, on_end, on_times};

static void open_source(struct source *so)
{
    struct cli_logs *l = so->l;
    mu_auto_free char *task = cli_encode(so->task);
    const char *tail = cli_value(&l->s->args, CLI_TAIL);
    char from[64] = "";
    /* After a lost connection, continue after the last byte. --tail applies only to the
     * first attempt. */
    if (so->position >= 0) {
        (void)snprintf(from, sizeof(from), "&offset=%" PRId64, so->position);
    } else if (so->start != NULL) {
        (void)snprintf(from, sizeof(from), "%s", so->start);
    } else if (tail != NULL) {
        (void)snprintf(from, sizeof(from), "&tail=%s", tail);
    }
    mu_auto_free char *query =
        mu_xasprintf("stream=%s%s%s%s", so->stream, l->follows ? "&follow=true" : "",
                     from, l->on_line != NULL ? "&times=true" : "");
    mu_auto_free char *path = NULL;
    json_auto_t *place = so->is_forgotten ? cli_find_sandbox(l->s, so->task) : NULL;
    if (l->of_run == NULL && place == NULL) {
        path = mu_xasprintf("/muster/tasks/%s/output?%s", task, query);
    } else {
        /* A new leader does not know the tasks that had ended, so name their place. */
        mu_auto_free char *agent =
            cli_encode(place != NULL ? cli_text(place, "agent_id") : l->of_run->agent_id);
        mu_auto_free char *framework = cli_encode(
            place != NULL ? cli_text(place, "framework_id") : l->of_run->framework_id);
        path =
            mu_xasprintf("/muster/nodes/%s/agent/muster/tasks/%s/output?%s&framework=%s",
                         agent, task, query, framework);
    }
    so->retry_ms = 0;
    cli_streams_open(l->streams, path, "text/plain", &user, so);
}

/* Return the prefix for the lines of a task. */
static char *make_prefix(const struct cli_screen *screen, const char *task, size_t number)
{
    static const enum cli_colour colours[] = {CLI_GREEN, CLI_YELLOW, CLI_RED, CLI_BOLD};
    struct mu_buf out;
    mu_buf_init(&out, 1024);
    struct plug_task_name name;
    (void)mu_buf_puts(&out, screen->has_colour
                                ? cli_colour_code(colours[number % MU_COUNT_OF(colours)])
                                : "");
    cli_plain_append(&out, plug_task_name(task, &name));
    (void)mu_buf_puts(&out, screen->has_colour ? "\x1b[0m | " : " | ");
    return mu_buf_take(&out);
}

static void
add_source(struct cli_logs *l, const char *task, const char *stream, bool has_prefix)
{
    const char *only = cli_value(&l->s->args, CLI_ONE_STREAM);
    if (only != NULL && strcmp(only, stream) != 0) {
        return;
    }
    struct source *so = MU_NEW(struct source);
    so->l = l;
    so->task = mu_xstrdup(task);
    so->stream = stream;
    bool is_out = strcmp(stream, "stdout") == 0 &&
                  (l->of_run == NULL || !l->of_run->keeps_stdout_free);
    so->screen = is_out ? &l->s->out : &l->s->err;
    /* Each task has two sources, and both get the same colour. */
    so->prefix = has_prefix ? make_prefix(so->screen, task, l->sources.count / 2) : NULL;
    mu_buf_init(&so->line, LINE_MAX_BYTES);
    so->position = -1;
    /* The time limit for a master that does not answer starts here. */
    so->answered_ms = rt_clock_now_ms();
    so->retry_ms = so->answered_ms; /* open the stream at once */
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): it is an array of pointers */
    MU_VEC_PUSH(&l->sources, so);
}

/* The task's stdout goes to our stdout and its stderr to our stderr, as with `docker
 * logs`. So a shell can redirect them separately. */
static void add_task(struct cli_logs *l, const char *task, bool has_prefix)
{
    add_source(l, task, "stdout", has_prefix);
    add_source(l, task, "stderr", has_prefix);
}

static bool has_task(const struct cli_logs *l, const char *task)
{
    for (size_t i = 0; i < l->sources.count; i++) {
        if (strcmp(l->sources.v[i]->task, task) == 0) {
            return true;
        }
    }
    return false;
}

static bool is_on_lost_host(const json_t *task)
{
    return cli_is(task, "state", "unknown") || cli_is(task, "state", "unreachable");
}

/* Add the new tasks of one page of the app's list, which begins at `offset`. Returns
 * where the next page begins, or 0 if there is none. */
static size_t look_at_page(struct cli_logs *l, const char *app, size_t offset)
{
    mu_auto_free char *path =
        mu_xasprintf("/muster/tasks?offset=%zu&app=%s", offset, app);
    struct cli_answer answer = {0};
    struct mu_error err;
    size_t next = 0;
    if (cli_client_call(l->s->client, "GET", path, NULL, &answer, &err) == 0) {
        json_t *json = json_loadb(mu_buf_str(&answer.body), answer.body.len, 0, NULL);
        size_t i;
        json_t *one;
        json_array_foreach (json_object_get(json, "tasks"), i, one) {
            /* Sources stay in the list after their end, so the output of a task is never
             * printed twice. */
            if (!has_task(l, cli_text(one, "id")) && !is_on_lost_host(one)) {
                add_task(l, cli_text(one, "id"), true);
            }
        }
        size_t end = offset + json_array_size(json_object_get(json, "tasks"));
        if (end > offset && (int64_t)end < cli_integer(json, "count")) {
            next = end;
        }
        if (answer.status == 401) { /* the token has ended, so no task will ever come */
            const struct cli_reply r = {.status = answer.status, .json = json};
            l->status = cli_reply_explain(l->s, &r);
            l->app = NULL;
        }
        json_decref(json);
    }
    mu_buf_release(&answer.body);
    return next;
}

/* Add tasks that the app has started meanwhile. If no master answers, the next poll will
 * find them. */
static void look_for_new_tasks(struct cli_logs *l)
{
    mu_auto_free char *app = cli_encode(l->app);
    size_t offset = 0;
    do {
        offset = look_at_page(l, app, offset);
    } while (offset > 0);
}

/* Open the sources whose retry_ms has been reached. Returns false if nothing is left to
 * do. */
static bool open_sources(struct cli_logs *l)
{
    bool has_work = cli_streams_count(l->streams) > 0;
    uint64_t now_ms = rt_clock_now_ms();
    for (size_t i = 0; i < l->sources.count; i++) {
        struct source *so = l->sources.v[i];
        if (!l->follows && has_work) {
            break; /* one after the other */
        }
        if (so->retry_ms != 0) {
            has_work = true;
            if (so->retry_ms <= now_ms) {
                open_source(so);
            }
        }
    }
    return has_work || (l->follows && l->app != NULL);
}

static void close_sources(struct cli_logs *l)
{
    cli_streams_destroy(l->streams);
    for (size_t i = 0; i < l->sources.count; i++) {
        struct source *so = l->sources.v[i];
        /* Streams that have come to their end were finished by on_end(). */
        if (l->status == CLI_INTERRUPTED) {
            finish(so);
        }
        free(so->task);
        free(so->prefix);
        free(so->start);
        mu_buf_release(&so->line);
        free(so);
    }
    MU_VEC_RELEASE(&l->sources);
}

static int read_all(struct cli_logs *l)
{
    static const int signals[] = {SIGINT, SIGTERM, 0};
    cli_interrupt_open(&l->s->interrupt, signals);
    l->streams = cli_streams_create(l->s->client);
    uint64_t looked_ms = rt_clock_now_ms();
    while (open_sources(l) && !l->s->is_output_lost) {
        if (!cli_streams_run(l->streams, &l->s->interrupt, TURN_MS)) {
            l->status = CLI_INTERRUPTED;
            break;
        }
        if (l->follows && l->app != NULL &&
            rt_clock_now_ms() - looked_ms >= NEW_TASKS_EVERY_MS) {
            look_for_new_tasks(l);
            looked_ms = rt_clock_now_ms();
        }
    }
    close_sources(l);
    cli_interrupt_close(&l->s->interrupt);
    return l->status;
}

int cli_task_logs(struct cli_session *s)
{
    struct cli_logs l = {.s = s, .follows = cli_has(&s->args, CLI_FOLLOW)};
    mu_auto_free char *task = NULL;
    int status = cli_find_task(s, s->args.words.v[0], &task);
    /* For a complete task id, cli_find_task() sends no request, so no address has been
     * tried yet. The streams need an address that answers. */
    status = status == CLI_DONE ? cli_find_master(s) : status;
    if (status != CLI_DONE) {
        return status;
    }
    add_task(&l, task, false);
    return read_all(&l);
}

/* Read the app, with all of its tasks. */
static int view_app(struct cli_session *s, const char *id, json_t **out)
{
    json_t *app;
    int status = cli_view_app(s, id, &app);
    if (status != CLI_DONE) {
        return status;
    }
    /* The answer about an app has at most 1000 tasks. If the app has more, read all pages
     * of the list of tasks. */
    size_t count = json_array_size(json_object_get(app, "tasks"));
    if ((int64_t)count < cli_integer(app, "task_count")) {
        json_t *tasks;
        status = cli_view_tasks(s, id, NULL, &tasks);
        if (status != CLI_DONE) {
            json_decref(app);
            return status;
        }
        (void)json_object_set_new(app, "tasks", tasks);
    }
    *out = app;
    return CLI_DONE;
}

int cli_app_logs(struct cli_session *s)
{
    struct cli_logs l = {.s = s, .follows = cli_has(&s->args, CLI_FOLLOW)};
    mu_auto_free char *id = cli_app_id(s->args.words.v[0]);
    if (cli_has(&s->args, CLI_GREP) || cli_has(&s->args, CLI_LOGS_SINCE) ||
        cli_has(&s->args, CLI_CONTEXT)) {
        return cli_search_logs(s, "app", id);
    }
    json_t *app;
    int status = view_app(s, id, &app);
    if (status != CLI_DONE) {
        return status;
    }
    const json_t *tasks = json_object_get(app, "tasks");
    const json_t *failures = json_object_get(app, "failures");
    size_t count = json_array_size(tasks);
    /* With --follow, more tasks may be added later, so each line must name its task from
     * the start. */
    bool has_prefix = count > 1 || l.follows;
    /* Without other tasks, waiting for the agent holds nothing up. */
    bool may_skip = l.follows;
    for (size_t i = 0; i < count; i++) {
        may_skip = may_skip || !is_on_lost_host(json_array_get(tasks, i));
    }
    for (size_t i = 0; i < count; i++) {
        const json_t *task = json_array_get(tasks, i);
        struct plug_task_name name;
        if (may_skip && is_on_lost_host(task)) {
            cli_hint(s,
                     "Warning: The logs of %s are missing, because %s does not respond.",
                     plug_task_name(cli_text(task, "id"), &name), cli_text(task, "host"));
        } else {
            add_task(&l, cli_text(task, "id"), has_prefix);
        }
    }
    l.app = id;
    if (count == 0 && !l.follows && json_array_size(failures) > 0) {
        const char *last = cli_text(json_array_get(failures, 0), "task");
        cli_hint(s, "%s has no tasks now. These are the logs of %s, which has failed.",
                 id, last);
        add_task(&l, last, false);
    } else if (count == 0) {
        cli_hint(s, "%s has no tasks now.%s", id, l.follows ? " Waiting for one." : "");
    }
    json_decref(app);
    return read_all(&l);
}

/* ---- the task of a run ---- */

struct cli_logs *cli_logs_open(struct cli_session *s, const struct cli_run_task *task)
{
    struct cli_logs *l = MU_NEW(struct cli_logs);
    l->s = s;
    l->of_run = task;
    l->follows = true;
    l->retries_until_ms = MU_NEVER_MS;
    l->streams = cli_streams_create(s->client);
    add_task(l, task->id, false);
    return l;
}

void cli_logs_reconnect(struct cli_logs *l)
{
    cli_streams_destroy(l->streams);
    l->streams = cli_streams_create(l->s->client);
    for (size_t i = 0; i < l->sources.count; i++) {
        l->sources.v[i]->retry_ms = rt_clock_now_ms();
    }
}

void cli_logs_read_rest(struct cli_logs *l, uint64_t patience_ms)
{
    /* A stream that follows would notice the end only some time later. */
    l->follows = false;
    l->retries_until_ms = rt_clock_now_ms() + patience_ms;
    cli_logs_reconnect(l);
}

bool cli_logs_step(struct cli_logs *l, uint64_t ms)
{
    if (!open_sources(l) && !l->follows) {
        return false;
    }
    (void)cli_streams_run(l->streams, &l->s->interrupt,
                          ms); /* the caller sees the signal */
    return true;
}

int cli_logs_close(struct cli_logs *l)
{
    int status = l->status;
    if (l->in_line != NULL) {
        write_text(l->in_line, "\n", 1);
    }
    l->status = CLI_INTERRUPTED; /* so that the filters give up what they hold */
    close_sources(l);
    free(l);
    return status;
}

/* ---- whole lines ---- */

struct cli_logs *
cli_logs_open_lines(struct cli_session *s, cli_line_cb cb, bool will_follow)
{
    struct cli_logs *l = MU_NEW(struct cli_logs);
    *l = (struct cli_logs){.s = s,
                           .streams = cli_streams_create(s->client),
                           .on_line = cb,
                           .will_follow = will_follow};
    return l;
}

void cli_logs_add(struct cli_logs *l, const char *task, const char *start, void *tag)
{
    size_t first = l->sources.count;
    add_task(l, task, true);
    for (size_t i = first; i < l->sources.count; i++) {
        l->sources.v[i]->tag = tag;
        l->sources.v[i]->start = mu_xstrdup(start);
    }
}

bool cli_logs_are_over(struct cli_logs *l)
{
    return !open_sources(l);
}

void cli_logs_follow(struct cli_logs *l)
{
    l->follows = true;
    l->will_follow = false;
    for (size_t i = 0; i < l->sources.count; i++) {
        struct source *so = l->sources.v[i];
        so->answered_ms = rt_clock_now_ms();
        so->retry_ms = so->has_failed ? 0 : so->answered_ms;
    }
}

/* ---- the last output ---- */

enum {
    LINES = 5,
    CRASH_LINES = 20, /* as many as the leader stores for a failed release */
    SHOWN_BYTES_MAX = 1024 * 1024,
    /* Wait only briefly: the agent may be unreachable, and this output is optional. */
    LAST_OUTPUT_MS = 3000
};

/* Append the printed text to `out`. */
static void say_stream_end(struct cli_session *s,
                           const char *task,
                           const char *stream,
                           int lines,
                           struct mu_buf *out)
{
    mu_auto_free char *id = cli_encode(task);
    mu_auto_free char *path =
        mu_xasprintf("/muster/tasks/%s/output?stream=%s&tail=%d", id, stream, lines);
    struct cli_answer answer = {0};
    struct mu_error err;
    cli_client_set_patience(s->client, LAST_OUTPUT_MS);
    /* cli_ask() would print an error, but the user has not asked for this output. */
    int status = cli_client_call(s->client, "GET", path, NULL, &answer, &err);
    bool has_text = status == 0 && answer.status == 200 && answer.body.len > 0;
    const char *line = has_text ? mu_buf_str(&answer.body) : "";
    if (has_text) {
        cli_say(s, "The end of its %s:", stream);
        (void)mu_buf_puts(out, line);
    }
    /* Print each line by itself, because cli_say() shows a line break as "\n". */
    while (*line != '\0') {
        size_t len = strcspn(line, "\n");
        cli_say(s, "  %.*s", (int)len, line);
        line += len + (line[len] == '\n');
    }
    mu_buf_release(&answer.body);
}

void cli_say_last_output(struct cli_session *s, const char *task)
{
    MU_AUTO_BUF(shown, SHOWN_BYTES_MAX);
    /* Most programs write to stderr why they exit. */
    say_stream_end(s, task, "stderr", LINES, &shown);
    if (shown.len == 0) {
        say_stream_end(s, task, "stdout", LINES, &shown);
    }
}

char *cli_say_crash_output(struct cli_session *s, const char *task)
{
    MU_AUTO_BUF(shown, SHOWN_BYTES_MAX);
    say_stream_end(s, task, "stdout", CRASH_LINES, &shown);
    say_stream_end(s, task, "stderr", CRASH_LINES, &shown);
    return mu_xstrdup(mu_buf_str(&shown));
}
