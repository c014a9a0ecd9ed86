/* See run.h. */
#include "run.h"

#include "containers/oom.h"
#include "kit/alloc.h"
#include "kit/program_run.h"

enum { RUN_LINE_MAX = 64 << 20 };

struct bk_run {
    struct bk_env *env;
    bk_line_cb cb;
    void (*on_socket)(void *arg, struct uv_stream_s *from);
    void *arg;
    struct program_run *program;
    json_t *last;
    bool is_stopped;
};

/* Why there is no last line. */
static json_t *explain_end(const struct bk_run *r, const struct program_result *end)
{
    if (r->is_stopped) {
        return json_string("the step was cancelled");
    }
    if (end->start_status < 0) {
        return bk_string(end->err.text);
    }
    return json_sprintf("muster-volume exited without a result (%s %d)",
                        end->signal_number != 0 ? "signal" : "status",
                        end->signal_number != 0 ? end->signal_number : end->exit_status);
}

static void on_run_end(void *arg, const struct program_result *end)
{
    mu_auto_free struct bk_run *r = arg;
    if (r->last == NULL) {
        r->last = json_pack("{s:b,s:o}", RESULT.ok.key, false, RESULT.reason.key,
                            explain_end(r, end));
    }
    r->env->host->begin_work(r->env->host, "a step of a volume");
    r->cb(r->arg, r->last, true);
    plug_jobs_end(&r->env->jobs);
    json_decref(r->last);
}

static void on_run_line(void *arg, const char *text, size_t len)
{
    struct bk_run *r = arg;
    r->env->host->begin_work(r->env->host, "a step of a volume");
    json_auto_t *line = json_loadb(text, len, 0, NULL);
    if (line == NULL || r->last != NULL || r->is_stopped) {
        return;
    }
    if (plug_get(line, RESULT.ok) != NULL) {
        r->last = json_incref(line);
    } else {
        r->cb(r->arg, line, false);
    }
}

static void on_run_socket(void *arg, struct uv_stream_s *from)
{
    struct bk_run *r = arg;
    r->env->host->begin_work(r->env->host, "a step of a volume");
    if (r->on_socket != NULL) {
        r->on_socket(r->arg, from);
    }
}

/* restic can need gigabytes, so the kernel treats it like a task without a limit. */
static void on_run_started(void *arg, int pid)
{
    (void)arg;
    plug_oom_set_score(pid, PLUG_OOM_SCORE_MAX);
}

struct bk_run *
bk_run_begin(struct bk_env *env, const json_t *order, bk_line_cb cb, void *arg)
{
    json_auto_t *whole = json_deep_copy(order);
    plug_set(whole, ORDER.silenceMs, json_integer((json_int_t)env->silence_ms));
    mu_auto_free char *text = json_dumps(whole, JSON_COMPACT);
    struct mu_buf input = {.max = SIZE_MAX};
    (void)mu_buf_puts(&input, text);
    explicit_bzero(text, strlen(text));
    mu_auto_free char *program = program_beside("muster-volume");
    const struct program_order run = {.program = program,
                                      .input = &input,
                                      .answer_max = RUN_LINE_MAX,
                                      .limit_ms = MU_NEVER_MS,
                                      .started = on_run_started,
                                      .line = on_run_line,
                                      .socket = on_run_socket};
    struct bk_run *r = PLUG_NEW(struct bk_run);
    *r = (struct bk_run){.env = env, .cb = cb, .arg = arg};
    plug_jobs_begin(&env->jobs);
    r->program = program_run_begin(env->host, &run, on_run_end, r);
    return r;
}

void bk_run_on_socket(struct bk_run *r, void (*cb)(void *arg, struct uv_stream_s *from))
{
    r->on_socket = cb;
}

void bk_run_stop(struct bk_run *r)
{
    r->is_stopped = true;
    program_run_stop(r->program);
}
