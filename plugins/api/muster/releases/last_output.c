/* See last_output.h. */
#include "releases/last_output.h"

#include <stdlib.h>
#include <string.h>

#include "base/utf8.h"
#include "kit/alloc.h"
#include "kit/http_wire.h"
#include "releases/outcome.h"

enum {
    /* Of each of stdout and stderr. */
    OUTPUT_LINES = 20,
    OUTPUT_BYTES = 2000,
    OUTPUT_READ_MAX = 1024 * 1024,
    /* The agent may still be writing the last lines of the task. */
    OUTPUT_FIRST_MS = 200,
    OUTPUT_PAUSE_MS = 2000,
    OUTPUT_ANSWER_MS = 5000,
    /* An agent that is away for longer than this is not asked again. */
    OUTPUT_AGE_MS = 15 * 60 * 1000,
};

struct mst_last_output {
    struct mst *m;
    struct mu_watch *watch;
    struct mu_timer *timer; /* for the next round, or for the agent's answer */
    /* The app, the task and the agent of each failure of this round. */
    struct mu_strings wanted;
    size_t at;
    bool needs_round;
    /* The request that is under way. */
    struct mu_stream *stream;
    struct plug_answer answer;
    bool is_stderr;
    struct mu_buf text;
};

static void ask_agent(struct mst_last_output *l);
static void begin_round(void *arg);

static void wait_for_round(struct mst_last_output *l, uint64_t ms)
{
    l->m->host->timer_cancel(l->m->host, l->timer);
    l->timer = l->m->host->timer_start(l->m->host, ms, begin_round, l);
}

static void end_request(struct mst_last_output *l)
{
    l->m->host->timer_cancel(l->m->host, l->timer);
    l->timer = NULL;
    if (l->stream != NULL) {
        l->m->host->stream_close(l->stream);
        l->stream = NULL;
    }
    plug_answer_release(&l->answer);
    l->answer = (struct plug_answer){0};
}

/* The next round finds the failure again, unless its output is stored by then. */
static void ask_next(struct mst_last_output *l)
{
    end_request(l);
    mu_buf_clear(&l->text);
    l->is_stderr = false;
    l->at += 3;
    ask_agent(l);
}

/* The registry stores text, but a program writes any bytes. */
static void keep_end(struct mu_buf *out, const char *data, size_t len)
{
    for (size_t i = len > OUTPUT_BYTES ? len - OUTPUT_BYTES : 0; i < len;) {
        size_t n = data[i] != '\0' ? mu_utf8_sequence(data + i, len - i) : 0;
        (void)mu_buf_append(out, n > 0 ? data + i : "?", n > 0 ? n : 1);
        i += n > 0 ? n : 1;
    }
    if (len > 0 && data[len - 1] != '\n') {
        (void)mu_buf_puts(out, "\n");
    }
}

static void on_output_stored(void *arg, const struct mu_command_result *result)
{
    (void)result; /* the next round sees whether the output is there */
    plug_jobs_end(&((struct mst *)arg)->jobs);
}

static void store_output(struct mst_last_output *l)
{
    struct mst *m = l->m;
    const char *const ids[] = {l->wanted.v[l->at], l->wanted.v[l->at + 1],
                               mu_buf_str(&l->text)};
    const struct mu_command_request command = {.struct_size = sizeof(command),
                                               .type = MU_CMD_RELEASE_OUTPUT,
                                               .ids = ids,
                                               .id_count = PLUG_COUNT_OF(ids)};
    plug_jobs_begin(&m->jobs);
    if (m->core->submit(m->core, &command, on_output_stored, m, NULL) < 0) {
        plug_jobs_end(&m->jobs);
    }
}

static void take_answer(struct mst_last_output *l)
{
    /* 404: the task has no sandbox, so it has no output. */
    if (l->answer.status != 200 && l->answer.status != 404) {
        ask_next(l);
        return;
    }
    if (l->answer.status == 200) {
        keep_end(&l->text, mu_buf_str(&l->answer.body), l->answer.body.len);
    }
    if (l->is_stderr) {
        store_output(l);
        ask_next(l);
    } else {
        end_request(l);
        l->is_stderr = true;
        ask_agent(l);
    }
}

static void on_agent_data(void *arg, const char *data, size_t len)
{
    struct mst_last_output *l = arg;
    enum plug_answer_step step;
    while ((step = plug_answer_read(&l->answer, &data, &len)) == PLUG_ANSWER_HEAD) {
    }
    if (step == PLUG_ANSWER_END) {
        take_answer(l);
    } else if (step == PLUG_ANSWER_INVALID) {
        ask_next(l);
    }
}

static void on_agent_closed(void *arg, int status, const char *why)
{
    struct mst_last_output *l = arg;
    (void)status;
    (void)why;
    l->stream = NULL;
    if (plug_answer_finish(&l->answer)) {
        take_answer(l);
    } else {
        ask_next(l);
    }
}

static void on_agent_late(void *arg)
{
    struct mst_last_output *l = arg;
    l->timer = NULL;
    ask_next(l);
}

static void send_request(struct mst_last_output *l)
{
    const struct mu_host *host = l->m->host;
    struct mu_buf request;
    /* The ids of apps have no characters that a path would have to escape. */
    char *target = plug_format("/muster/tasks/%s/output?stream=%s&tail=%d&limit=%d",
                               l->wanted.v[l->at + 1], l->is_stderr ? "stderr" : "stdout",
                               OUTPUT_LINES, OUTPUT_READ_MAX);
    mu_buf_init(&request, 4096);
    plug_request_begin(&request, "GET", target, "agent");
    plug_request_header(&request, "Connection", "close");
    plug_request_end(&request, NULL, 0);
    plug_answer_init(&l->answer, (size_t)2 * OUTPUT_READ_MAX);
    (void)host->stream_write(l->stream, mu_buf_str(&request),
                             request.len); /* see closed() */
    l->timer = host->timer_start(host, OUTPUT_ANSWER_MS, on_agent_late, l);
    mu_buf_release(&request);
    free(target);
}

static void ask_agent(struct mst_last_output *l)
{
    static const struct mu_stream_events events = {
        .struct_size = sizeof(events), .data = on_agent_data, .closed = on_agent_closed};
    const struct mu_core *core = l->m->core;
    for (; l->at < l->wanted.count; l->at += 3) {
        if (core->agent_connect(core, l->wanted.v[l->at + 2], &events, l, &l->stream,
                                NULL) == 0) {
            send_request(l);
            return;
        }
        mu_buf_clear(&l->text);
        l->is_stderr = false;
    }
    if (l->needs_round || l->wanted.count > 0) {
        wait_for_round(l, l->needs_round ? OUTPUT_FIRST_MS : OUTPUT_PAUSE_MS);
    }
}

static void want_version(void *arg, const void *row)
{
    struct mst_last_output *l = arg;
    const struct mu_app_row *r = row;
    const struct mu_release_failure *f = r->release_failure;
    if (f != NULL && f->task_id != NULL && f->output == NULL &&
        l->m->host->wall_ms(l->m->host) - f->wall_ms < OUTPUT_AGE_MS) {
        mu_strings_add(&l->wanted, r->app->id);
        mu_strings_add(&l->wanted, f->task_id);
        mu_strings_add(&l->wanted, f->agent_id);
    }
}

static void want_app(void *arg, const void *row)
{
    struct mst_last_output *l = arg;
    struct plug_viewer all;
    plug_viewer_init_all(&all, l->m->host, l->m->core);
    mst_each_version(&all, ((const struct mu_app_row *)row)->app, want_version, l);
}

static void begin_round(void *arg)
{
    struct mst_last_output *l = arg;
    const struct mu_core *core = l->m->core;
    l->timer = NULL;
    l->needs_round = false;
    l->at = 0;
    mu_strings_release(&l->wanted);
    /* The queries fail if this master no longer leads, and that ends the rounds. */
    (void)core->query(core, MU_Q_APPS, NULL, want_app, l);
    (void)core->query(core, MU_Q_PODS, NULL, want_app, l);
    ask_agent(l);
}

static void on_release_event(void *arg, const struct mu_event *ev)
{
    struct mst_last_output *l = arg;
    if (ev->type != MU_EV_RELEASE_FAILED && ev->type != MU_EV_SCHEDULER_REGISTERED) {
        return;
    }
    if (l->stream == NULL && !l->needs_round) {
        wait_for_round(l, OUTPUT_FIRST_MS);
    }
    l->needs_round = true;
}

void mst_last_output_start(struct mst *m)
{
    /* Only a master has channels to agents. */
    if ((m->roles & MU_ROLE_SCHEDULER) == 0 || (m->roles & MU_ROLE_MASTER) == 0) {
        return;
    }
    struct mst_last_output *l = m->last_output = PLUG_NEW(struct mst_last_output);
    l->m = m;
    mu_buf_init(&l->text, (size_t)4 * OUTPUT_BYTES);
    l->watch = m->core->watch(m->core, on_release_event, l);
}

void mst_last_output_stop(struct mst *m)
{
    struct mst_last_output *l = m->last_output;
    if (l == NULL) {
        return;
    }
    if (l->watch != NULL) {
        m->core->unwatch(l->watch);
    }
    end_request(l);
    mu_strings_release(&l->wanted);
    mu_buf_release(&l->text);
    free(l);
    m->last_output = NULL;
}
