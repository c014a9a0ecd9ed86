#include "driver.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "attach.h"
#include "codec_exec.h"
#include "engine/codec_answers.h"
#include "engine/engine.h"
#include "kit/alloc.h"
#include "kit/jobs.h"
#include "kit/list.h"
#include "machine.h"
#include "output/demux.h"
#include "tree.h"

enum {
    /* Each program needs a connection, and engines start only a few dozen programs per
     * second. */
    EXECS_MAX = 1024,
    /* At most this many bytes of the first output are held back, because they may be an
     * error text of the engine. Longer output is treated as the program's own. */
    HELD_MAX = 4096,
    CREATE_TIMEOUT_MS = 60000,
    LOOK_TIMEOUT_MS = 10000,
    URL_PATH_MAX = 256,
    /* Since API 1.25, an exec can have environment variables. */
    API_WITH_ENV = 125,
};

/* Output that arrived while the owner had paused the output. */
struct piece {
    struct piece *next;
    int stream;
    size_t len;
    char data[];
};

/* Sets the size of an exec's terminal. The engine can do that only while the program
 * runs, and it may answer late. So dkr_resize keeps the newest size until the engine has
 * accepted it. Loop thread. */

/* The owner initializes this struct with zeros. Nothing needs to be released after
 * resize_stop(). */
struct dkr_resize {
    struct dkr_instance *in;
    const char *exec_id; /* NULL: the program was not started yet */
    uint16_t rows, columns;
    bool is_due; /* the engine does not know the size yet */
    unsigned failures;
    struct dkr_call *call;
    struct mu_timer *timer;
};

enum {
    CALL_TIMEOUT_MS = 15000,
    /* The engine refuses the call until the program has started. The delays between the
     * attempts grow, and add up to about 13 s. */
    FIRST_DELAY_MS = 50,
    FAILURES_MAX = 8,
};

static void settle(struct dkr_resize *r);

static void on_due(void *arg)
{
    struct dkr_resize *r = arg;
    r->timer = NULL;
    settle(r);
}

static void on_resized(void *arg, const struct dkr_reply *reply)
{
    struct dkr_resize *r = arg;
    const struct mu_host *host = r->in->host;

    r->call = NULL;
    if (reply->outcome == DKR_OK) {
        r->failures = 0;
    } else if (r->failures < FAILURES_MAX) {
        r->is_due = true;
        r->timer = host->timer_start(host, FIRST_DELAY_MS << r->failures++, on_due, r);
    } else {
        host->log(host, MU_DEBUG, "terminal in a docker container not resized",
                  "exec=%.12s reason=%s", r->exec_id, reply->text);
    }
    settle(r);
}

static void settle(struct dkr_resize *r)
{
    char path[URL_PATH_MAX];

    if (r->exec_id == NULL || !r->is_due || r->call != NULL || r->timer != NULL) {
        return;
    }
    r->is_due = false;
    (void)snprintf(path, sizeof(path), "/exec/%s/resize?h=%u&w=%u", r->exec_id, /* fits */
                   r->rows, r->columns);
    r->call = dkr_engine_ask(
        r->in->engine,
        &(struct dkr_ask){.method = "POST", .path = path, .timeout_ms = CALL_TIMEOUT_MS},
        on_resized, r);
}

static void resize_to(struct dkr_resize *r, uint16_t rows, uint16_t columns)
{
    r->rows = rows;
    r->columns = columns;
    r->is_due = true;
    settle(r);
}

/* Call this when the engine starts the program. exec_id is borrowed until
 * resize_stop(). */
static void
resize_begin(struct dkr_resize *r, struct dkr_instance *in, const char *exec_id)
{
    r->in = in;
    r->exec_id = exec_id;
    settle(r);
}

/* This function may be called in any state, and more than once. */
static void resize_stop(struct dkr_resize *r)
{
    if (r->exec_id != NULL) {
        dkr_engine_cancel(r->call);
        r->in->host->timer_cancel(r->in->host, r->timer);
    }
    *r = (struct dkr_resize){0};
}

struct mu_exec {
    struct dkr_instance *in;
    struct mu_exec *prev, *next;
    struct dkr_run run;
    char id[DKR_ENGINE_ID_SIZE]; /* the engine's id of the exec */
    struct dkr_tree tree;        /* its processes; tree.pid comes from run.pid */

    const struct mu_exec_events *events;
    void *arg;
    bool has_stdin, has_reported_end;

    struct dkr_call *call; /* the create call or a status lookup */
    struct dkr_attach *attach;
    struct mu_timer *timer;
    /* Delivers `request` (a kill or a stop) in the next loop iteration. */
    struct mu_timer *request_timer;
    enum dkr_run_event_type request;
    /* The number of kills and closing handles under way. They cannot be cancelled. */
    unsigned pending;

    struct dkr_resize resize; /* of the terminal, if there is one */

    struct dkr_demux demux;
    /* The first output, while it may be an error of the engine. */
    struct mu_buf held;
    /* Some output is known to come from the program, so no more output is held back. */
    bool has_output;
    /* Output that has not been passed to the owner yet. This is at most the rest of one
     * read, because reading stops while the owner pauses. */
    struct piece *waiting, **waiting_end;
};

static void step(struct mu_exec *x, struct dkr_run_event ev);

/* ---- life ---- */

static void drop_waiting(struct mu_exec *x)
{
    while (x->waiting != NULL) {
        struct piece *piece = x->waiting;
        x->waiting = piece->next;
        free(piece);
    }
}

static void maybe_free(struct mu_exec *x)
{
    struct dkr_instance *in = x->in;

    if (x->run.state != DKR_RUN_OVER || x->pending > 0) {
        /* A worker thread or libuv still uses the struct. */
        return;
    }
    PLUG_DLIST_REMOVE(&in->execs, x);
    mu_buf_release(&x->held);
    drop_waiting(x);
    free(x);
    plug_jobs_end(&in->exec_jobs);
}

static void on_attach_closed(void *arg)
{
    struct mu_exec *x = arg;
    x->pending--;
    maybe_free(x);
}

static void close_attach(struct mu_exec *x)
{
    if (x->attach != NULL) {
        x->pending++;
        dkr_attach_close(x->attach, on_attach_closed, x);
        x->attach = NULL;
    }
}

/* ---- output ---- */

static void pass_on(struct mu_exec *x, int stream, const char *data, size_t len)
{
    if (x->has_reported_end) {
        /* The callback ended() was the last event, so the owner must not get more
         * output. */
        return;
    }
    if (!x->run.is_paused && x->waiting == NULL) {
        x->events->output(x->arg, stream == DKR_STDOUT ? 1 : 2, data, len);
        return;
    }
    /* The owner may pause while one read is being decoded. Keep the rest, because it
     * cannot be read again. */
    struct piece *piece = plug_realloc(NULL, sizeof(*piece) + len);
    *piece = (struct piece){.stream = stream, .len = len};
    memcpy(piece->data, data, len);
    *x->waiting_end = piece;
    x->waiting_end = &piece->next;
}

/* Pass on the waiting output, until none is left or the owner pauses again. */
static void pass_waiting(struct mu_exec *x)
{
    while (x->waiting != NULL && !x->run.is_paused) {
        struct piece *piece = x->waiting;
        if (!x->has_reported_end) {
            x->events->output(x->arg, piece->stream == DKR_STDOUT ? 1 : 2, piece->data,
                              piece->len);
        }
        x->waiting = piece->next;
        free(piece);
    }
    if (x->waiting == NULL) {
        x->waiting_end = &x->waiting;
    }
}

/* Pause or resume reading. The machine's is_paused decides, because the machine cancels
 * the owner's pause when the program must end. */
static void settle_output(struct mu_exec *x)
{
    pass_waiting(x);
    /* Resume reading only when the owner has received all waiting output. */
    if (x->attach != NULL) {
        dkr_attach_pause(x->attach, x->run.is_paused || x->waiting != NULL);
    }
}

/* The held output has turned out to come from the program, not from the engine. Pass it
 * on before all later output. */
static void release_held(struct mu_exec *x)
{
    x->has_output = true;
    if (x->held.len > 0) {
        pass_on(x, DKR_STDOUT, x->held.data, x->held.len);
        mu_buf_release(&x->held);
    }
}

static void on_output(void *arg, int stream, const char *data, size_t len)
{
    struct mu_exec *x = arg;

    if (!x->has_output && !x->run.is_held && stream == DKR_STDOUT &&
        x->held.len + len <= HELD_MAX) {
        /* The first output may be an error text of the engine. When the frame is
         * complete, on_data() decides what to do with it. */
        (void)mu_buf_append(&x->held, data, len); /* fits */
        return;
    }
    release_held(x);
    pass_on(x, stream, data, len);
}

/* Engines end their error texts with "\r\n". The first output of a program almost never
 * ends like that. */
static bool may_be_the_engines(const struct mu_buf *held)
{
    return held->len > 2 && memcmp(held->data + held->len - 2, "\r\n", 2) == 0;
}

/* The output of a terminal has no frames. So the data of each read is treated as one
 * frame. */
static void on_terminal_data(struct mu_exec *x, const char *data, size_t len)
{
    on_output(x, DKR_STDOUT, data, len);
    if (!x->has_output && may_be_the_engines(&x->held)) {
        step(x, (struct dkr_run_event){.type = DKR_RUN_EV_HELD});
    } else if (!x->has_output) {
        release_held(x);
    }
}

static void on_data(void *arg, const char *data, size_t len)
{
    struct mu_exec *x = arg;

    if (x->run.has_terminal) {
        on_terminal_data(x, data, len);
        return;
    }
    dkr_demux_feed(&x->demux, data, len);
    if (x->demux.is_broken) {
        /* The engine has sent something that is not a stream of frames, so nothing after
         * it can be understood. Only the program's status is still of use. */
        x->in->host->log(
            x->in->host, MU_WARN,
            "output of a program executed in a docker container cannot be decoded",
            "engine_id=%.12s", x->tree.engine_id);
        close_attach(x);
        step(x, (struct dkr_run_event){.type = DKR_RUN_EV_CLOSED});
    } else if (!x->has_output && !x->run.is_held && x->held.len > 0 &&
               !dkr_demux_is_inside(&x->demux)) {
        if (may_be_the_engines(&x->held)) {
            step(x, (struct dkr_run_event){.type = DKR_RUN_EV_HELD});
        } else {
            release_held(x);
        }
    }
}

static void on_opened(void *arg)
{
    struct mu_exec *x = arg;
    if (x->run.has_terminal) {
        resize_begin(&x->resize, x->in, x->id);
    }
    step(x, (struct dkr_run_event){.type = DKR_RUN_EV_OPENED});
}

static void on_ended(void *arg, enum dkr_outcome outcome, const char *text)
{
    struct mu_exec *x = arg;
    char why[DKR_TEXT_SIZE];

    close_attach(x);
    (void)snprintf(why, sizeof(why), "%s", text); /* may be cut */
    if (outcome == DKR_UNREACHED) {
        (void)snprintf(why, sizeof(why), /* may be cut */
                       "docker engine at '%s' is not available: %s", x->in->socket, text);
    }
    /* If the request did not arrive, or if the engine refused it, the program never
     * started. */
    bool may_run = outcome == DKR_OK || outcome == DKR_UNKNOWN;
    step(x,
         (struct dkr_run_event){.type = may_run ? DKR_RUN_EV_CLOSED : DKR_RUN_EV_REFUSED,
                                .outcome = outcome,
                                .text = why});
}

static void on_writable(void *arg)
{
    struct mu_exec *x = arg;
    if (x->events->writable != NULL) {
        x->events->writable(x->arg);
    }
}

static const struct dkr_attach_events attach_events = {
    .opened = on_opened, .data = on_data, .writable = on_writable, .ended = on_ended};

/* ---- effects ---- */

static void on_looked(void *arg, const struct dkr_reply *reply)
{
    struct mu_exec *x = arg;
    struct mu_error err = {0};
    struct dkr_run_event ev = {.type = DKR_RUN_EV_LOOKED,
                               .outcome = reply->outcome,
                               .http_status = reply->http_status,
                               .text = reply->text};
    x->call = NULL;
    if (reply->outcome == DKR_OK &&
        dkr_exec_decode(reply->body, reply->len, &ev.seen, &err) < 0) {
        /* The engine's answer cannot be decoded. Treat it like a missing answer. */
        ev.outcome = DKR_UNKNOWN;
        ev.text = err.text;
    }
    step(x, ev);
}

static void look(struct mu_exec *x)
{
    char path[URL_PATH_MAX];
    (void)snprintf(path, sizeof(path), "/exec/%s/json", x->id); /* fits */
    x->call = dkr_engine_ask(
        x->in->engine,
        &(struct dkr_ask){.method = "GET", .path = path, .timeout_ms = LOOK_TIMEOUT_MS},
        on_looked, x);
}

static void attach(struct mu_exec *x)
{
    /* attach.c writes its own request, so the path needs the API version here. */
    char path[URL_PATH_MAX];
    unsigned version = dkr_engine_api_version(x->in->engine);
    (void)snprintf(path, sizeof(path), "/v%u.%u/exec/%s/start", /* fits */
                   version / 100, version % 100, x->id);
    /* Without a terminal, the engine sends stdout and stderr in frames. So they can be
     * told apart. */
    dkr_attach_start(x->attach, x->in->socket, path,
                     x->run.has_terminal ? "{\"Detach\":false,\"Tty\":true}"
                                         : "{\"Detach\":false,\"Tty\":false}");
}

static void on_killed(void *arg, unsigned signalled, const char *text)
{
    struct mu_exec *x = arg;
    x->pending--;
    if (x->run.state == DKR_RUN_OVER) {
        /* The machine accepts no more events. The struct was kept only for this callback,
         * so it can be freed now. */
        maybe_free(x);
        return;
    }
    step(x, (struct dkr_run_event){
                .type = DKR_RUN_EV_KILLED, .signalled = signalled, .text = text});
}

static void tell(struct mu_exec *x)
{
    if (x->run.state == DKR_RUN_LEFT && !x->run.exit.has_status) {
        x->in->host->log(x->in->host, MU_WARN,
                         "program executed in a docker container may still run",
                         "engine_id=%.12s pid=%lld reason=%s", x->tree.engine_id,
                         (long long)x->run.pid, x->run.exit.message);
    }
    x->has_reported_end = true;
    x->events->ended(x->arg, &x->run.exit);
    close_attach(x); /* the owner wants no more output */
}

static void on_timer(void *arg)
{
    struct mu_exec *x = arg;
    x->timer = NULL;
    step(x, (struct dkr_run_event){.type = DKR_RUN_EV_TIMER});
}

static void wake_in(struct mu_exec *x, uint64_t delay_ms)
{
    const struct mu_host *host = x->in->host;
    host->timer_cancel(host, x->timer);
    x->timer = host->timer_start(host, delay_ms, on_timer, x);
}

/* Wake the machine at wake_ms. 0: never. */
static void set_timer(struct mu_exec *x, uint64_t wake_ms)
{
    const struct mu_host *host = x->in->host;
    uint64_t now_ms = host->now_ms(host);

    if (wake_ms != 0) {
        wake_in(x, wake_ms > now_ms ? wake_ms - now_ms : 0);
    } else {
        host->timer_cancel(host, x->timer);
        x->timer = NULL;
    }
}

static void let_go(struct mu_exec *x)
{
    const struct mu_host *host = x->in->host;

    dkr_engine_cancel(x->call);
    x->call = NULL;
    resize_stop(&x->resize);
    host->timer_cancel(host, x->request_timer);
    x->request_timer = NULL;
    /* Stop the timer. The owner may have called dkr_exec_pause() in its last callback,
     * which sets the timer. */
    set_timer(x, 0);
    close_attach(x);
    maybe_free(x);
}

static void apply(struct mu_exec *x, const struct dkr_run_effects *fx)
{
    /* Set the timer first, because the callbacks below may call dkr_exec_pause(), which
     * sets it again. */
    set_timer(x, fx->wake_ms);
    if (fx->release) {
        release_held(x);
    }
    settle_output(x);
    if (fx->attach) {
        attach(x);
    }
    if (fx->look) {
        look(x);
    }
    if (fx->kill) {
        /* The worker thread cannot be cancelled. `pending` keeps the struct alive until
         * the worker is done. */
        x->pending++;
        x->tree.pid = x->run.pid;
        x->tree.is_hang_up = fx->is_hang_up;
        dkr_tree_kill(x->in, &x->tree, on_killed, x);
    }
    if (fx->tell) {
        tell(x);
    }
    if (fx->over) {
        let_go(x);
    }
}

static void step(struct mu_exec *x, struct dkr_run_event ev)
{
    struct dkr_run_effects fx;

    ev.now_ms = x->in->host->now_ms(x->in->host);
    dkr_run_step(&x->run, &ev, mu_buf_str(&x->held), &fx);
    apply(x, &fx);
}

/* ---- calls of the agent ---- */

static void on_created(void *arg, const struct dkr_reply *reply)
{
    struct mu_exec *x = arg;
    struct mu_error err = {0};
    struct dkr_run_event ev = {
        .type = DKR_RUN_EV_CREATED, .outcome = reply->outcome, .text = reply->text};

    x->call = NULL;
    if (reply->outcome == DKR_OK &&
        dkr_decode_created(reply->body, reply->len, x->id, &err) < 0) {
        ev.outcome = DKR_UNKNOWN;
        ev.text = err.text;
    }
    step(x, ev);
}

static int check(const struct dkr_instance *in,
                 const struct mu_exec_spec *spec,
                 struct mu_error *err)
{
    /* Find all errors before anything is started, because no callback may run after
     * dkr_exec() has returned an error. */
    const char *trouble = dkr_engine_trouble(in->engine);

    if (spec->argv == NULL || spec->argv[0] == NULL || spec->argv[0][0] == '\0') {
        return mu_fail(err, MU_E_INVALID, "no program is given");
    }
    if (trouble != NULL) {
        return mu_fail(err, MU_E_UNAVAILABLE, "%s", trouble);
    }
    if (in->is_stopping) {
        return mu_fail(err, -ECANCELED, "the agent is stopping");
    }
    if (in->exec_jobs.count >= EXECS_MAX) {
        return mu_fail(err, -EAGAIN,
                       "%d programs are already running in docker containers", EXECS_MAX);
    }
    if (spec->env != NULL && spec->env->count > 0 &&
        dkr_engine_api_version(in->engine) < API_WITH_ENV) {
        return mu_fail(err, MU_E_UNSUPPORTED,
                       "the docker engine is too old to pass environment variables to a "
                       "program: API 1.25 is needed");
    }
    return 0;
}

static struct mu_exec *exec_create(struct dkr_instance *in,
                                   const struct dkr_tree *tree,
                                   const struct mu_exec_events *events,
                                   void *arg)
{
    struct mu_exec *x = plug_alloc(sizeof(*x));
    *x = (struct mu_exec){
        .in = in, .next = in->execs, .tree = *tree, .events = events, .arg = arg};
    PLUG_DLIST_ADD(&in->execs, x);
    plug_jobs_begin(&in->exec_jobs);
    mu_buf_init(&x->held, HELD_MAX);
    x->waiting_end = &x->waiting;
    dkr_demux_init_untimed(&x->demux, on_output, x);
    /* The connection accepts input before it is open, so that the owner can write at
     * once. */
    x->attach = dkr_attach_create(in->host, &attach_events, x);
    return x;
}

int dkr_exec(struct dkr_instance *in,
             const struct dkr_exec_place *place,
             const struct mu_exec_spec *spec,
             const struct mu_exec_events *events,
             void *arg,
             struct mu_exec **out_exec,
             struct mu_error *err)
{
    const struct mu_host *host = in->host;
    struct dkr_tree tree = {.first_pid = place->first_pid};
    struct dkr_run_effects fx;
    char path[URL_PATH_MAX];
    char *body = NULL;
    int rc = check(in, spec, err);

    if (rc == 0) {
        (void)snprintf(tree.engine_id, sizeof(tree.engine_id), "%s", /* fits */
                       place->engine_id);
        /* tree.c finds the program's daemons by this variable. The number is random, so
         * that no other program has the same value. */
        if (dkr_engine_api_version(in->engine) >= API_WITH_ENV) {
            (void)snprintf(tree.mark, sizeof(tree.mark), "MUSTER_EXEC=%016llx", /* fits */
                           (unsigned long long)host->random(host));
        }
        rc = dkr_exec_encode(spec, place->fields, tree.mark, &body, err);
    }
    if (rc < 0) {
        return rc;
    }
    struct mu_exec *x = exec_create(in, &tree, events, arg);
    x->has_stdin = spec->has_stdin;
    (void)snprintf(path, sizeof(path), "/containers/%s/exec",
                   place->engine_id); /* fits */
    x->call = dkr_engine_ask(in->engine,
                             &(struct dkr_ask){.method = "POST",
                                               .path = path,
                                               .body = body,
                                               .timeout_ms = CREATE_TIMEOUT_MS},
                             on_created, x);
    free(body);
    /* The time limit begins here, so it includes the time that the engine needs for the
     * start. */
    bool has_terminal = spec->has_terminal;
    dkr_run_begin(&x->run, spec->timeout_ms, has_terminal, host->now_ms(host), &fx);
    if (has_terminal) {
        resize_to(&x->resize, spec->rows, spec->columns);
    }
    apply(x, &fx);
    *out_exec = x;
    return 0;
}

int dkr_exec_write(struct mu_exec *x, const void *data, size_t len)
{
    if (!x->has_stdin || x->attach == NULL) {
        return -EPIPE;
    }
    return dkr_attach_write(x->attach, data, len);
}

static void on_request_due(void *arg)
{
    struct mu_exec *x = arg;
    x->request_timer = NULL;
    step(x, (struct dkr_run_event){.type = x->request});
}

/* Events from the owner are delivered in the next loop iteration, because the callback
 * ended() must not run inside the owner's call. */
static void step_later(struct mu_exec *x, enum dkr_run_event_type what)
{
    /* A stop replaces a kill that was not delivered yet, because a stop allows the
     * program less time to end. */
    x->request = what;
    if (x->request_timer == NULL && x->run.state != DKR_RUN_OVER) {
        x->request_timer = x->in->host->timer_start(x->in->host, 0, on_request_due, x);
    }
}

void dkr_exec_kill(struct mu_exec *x)
{
    if (!x->in->is_stopping) { /* dkr_execs_stop() kills it already */
        step_later(x, DKR_RUN_EV_KILL);
    }
}

void dkr_exec_pause(struct mu_exec *x, bool is_paused)
{
    const struct mu_host *host = x->in->host;

    dkr_run_pause(&x->run, is_paused, host->now_ms(host));
    if (x->run.is_paused && x->attach != NULL) {
        /* Stop reading at once. settle_output() resumes reading when the pause is
         * over. */
        dkr_attach_pause(x->attach, true);
    }
    wake_in(x, 0); /* the callbacks must not run inside this call */
}

void dkr_exec_resize(struct mu_exec *x, uint16_t rows, uint16_t columns)
{
    if (x->run.has_terminal && x->run.state != DKR_RUN_OVER) {
        resize_to(&x->resize, rows, columns);
    }
}

void dkr_execs_stop(struct dkr_instance *in, mu_cb stopped_cb, void *arg)
{
    for (struct mu_exec *x = in->execs; x != NULL; x = x->next) {
        step_later(x, DKR_RUN_EV_STOP);
    }
    plug_jobs_wait(&in->exec_jobs, stopped_cb, arg);
}
