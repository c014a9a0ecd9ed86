/* See exec.h.
 *
 * A session owns two things: the program and the connection. When the connection ends,
 * the program is killed. When the program ends, the client gets the last frame, and the
 * connection is closed. The session is freed in on_ended(), because the core always calls
 * that function, even for a killed program. Only a client that is still sending input
 * keeps it a little longer. Closing would reset that connection, and lose the last
 * frames. */
#include "agent/exec.h"

#include <errno.h>
#include <string.h>
#include <strings.h>
#include <sys/wait.h>

#include <muster/json_writer.h>

#include "agent/exec_frames.h"
#include "agent/sandbox.h"
#include "apps/project_secrets.h"
#include "containers/compose_labels.h"
#include "interfaces/containerizers.h"
#include "interfaces/entrance.h"
#include "kit/alloc.h"
#include "kit/list.h"
#include "requests/answers.h"
#include "requests/arguments.h"

#define ARGS_MAX 1024
#define SESSIONS_MAX 256
#define LINGER_MS 60000
/* The status of a program that could not run. Docker uses the same status for its own
 * errors. */
#define STATUS_NOT_RUN 125
/* The maximum number of input bytes that are buffered for the program. Further input
 * stays in the connection. */
#define INPUT_MAX (512 * 1024)

struct mst_session {
    struct mst_session *next;
    struct mst *m;
    struct mu_attachment program;
    struct mu_exec_call *of_core;        /* NULL: the program is a container's command */
    const struct mu_task_info *launched; /* the task of that command */
    struct mu_stream *stream;            /* NULL: the connection has ended */
    struct mu_buf input;                 /* frames that are not handled yet */
    bool is_full;                        /* the program accepts no input at the moment */
    bool is_paused;                      /* the output is paused for a slow client */
    /* Input since its beginning; 0 after its end. From linger_bytes on, more is expected.
     */
    uint64_t open_bytes, linger_bytes;
    struct mu_timer *linger; /* not NULL: the program has ended */
};

static void hang_up(struct mst_session *s)
{
    if (s->stream != NULL) {
        /* Clear the member first, so that no callback writes to a stream that is
         * closing. */
        struct mu_stream *stream = s->stream;
        s->stream = NULL;
        s->m->host->stream_close(stream);
    }
}

static void end_session(struct mst_session *s)
{
    struct mst *m = s->m;
    PLUG_UNLINK(&m->sessions, s);
    m->session_count--;
    if (s->linger != NULL) {
        m->host->timer_cancel(m->host, s->linger);
    }
    hang_up(s);
    mu_buf_release(&s->input);
    mu_task_info_unref(s->launched);
    free(s);
    plug_jobs_end(&m->jobs);
}

static void give_up_session(struct mst_session *s)
{
    if (s->linger != NULL) {
        end_session(s);
    } else {
        s->program.kill(s->program.handle); /* on_ended() follows */
    }
}

/* ---- a program that the core runs; its handle is the session ---- */

static int write_through_core(void *handle, const void *data, size_t len)
{
    const struct mst_session *s = handle;
    return s->m->core->exec_write(s->of_core, data, len);
}

static void kill_through_core(void *handle)
{
    const struct mst_session *s = handle;
    s->m->core->exec_kill(s->of_core);
}

static void pause_through_core(void *handle, bool is_paused)
{
    const struct mst_session *s = handle;
    s->m->core->exec_pause(s->of_core, is_paused);
}

static void resize_through_core(void *handle, uint16_t rows, uint16_t columns)
{
    const struct mst_session *s = handle;
    s->m->core->exec_resize(s->of_core, rows, columns);
}

/* ---- from the client to the program ---- */

/* Returns false if the program cannot accept the frame yet. */
static bool handle(struct mst_session *s, const struct mst_frame *f)
{
    switch (f->type) {
    case MST_FRAME_STDIN:
        s->open_bytes = f->len > 0 ? s->open_bytes + f->len : 0;
        /* After -EPIPE, the program has closed its input. It may still write output, so
         * drop the frame and continue. */
        return s->program.write(s->program.handle, f->data, f->len) != -EAGAIN;
    case MST_FRAME_SIZE:
        s->program.resize(s->program.handle, f->rows, f->columns);
        return true;
    default:
        /* mst_frame_read() accepts only these three types, so this is MST_FRAME_KILL. */
        s->program.kill(s->program.handle);
        return true;
    }
}

static void handle_input(struct mst_session *s)
{
    size_t at = 0;
    int n = 0;
    struct mst_frame f;
    s->is_full = false;
    while (!s->is_full &&
           (n = mst_frame_read(mu_buf_str(&s->input) + at, s->input.len - at, &f)) > 0) {
        s->is_full = !handle(s, &f);
        /* A frame that the program could not accept stays in the buffer. handle_input()
         * tries that frame again when the program reads. */
        at += s->is_full ? 0 : (size_t)n;
    }
    mu_buf_consume(&s->input, at);
    if (n < 0) {
        /* The client does not speak this protocol. */
        hang_up(s);
        s->program.kill(s->program.handle);
    } else if (s->stream != NULL) {
        /* While the program does not read, leave the input in the connection. TCP then
         * slows the client down. */
        s->m->host->stream_pause(s->stream, s->is_full);
    }
}

static void on_data(void *arg, const char *data, size_t len)
{
    struct mst_session *s = arg;
    if (s->linger != NULL) {
        return;
    }
    /* The stream is paused long before INPUT_MAX bytes wait, so this is only a
     * safeguard. */
    if (mu_buf_append(&s->input, data, len) < 0) {
        hang_up(s);
        s->program.kill(s->program.handle);
    } else if (!s->is_full) {
        handle_input(s);
    }
}

static void on_writable(void *arg)
{
    struct mst_session *s = arg;
    if (s->stream != NULL) {
        handle_input(s);
    }
}

/* ---- from the program to the client ---- */

static void
send_frame(struct mst_session *s, enum mst_frame_type type, const char *data, size_t len)
{
    struct mu_buf frame;
    mu_buf_init(&frame, MST_FRAME_HEAD + MST_FRAME_MAX);
    mst_frame_head(&frame, type, len);
    (void)mu_buf_append(&frame, data, len);
    /* The output is paused long before the stream refuses data. */
    (void)s->m->host->stream_write(s->stream, frame.data, frame.len);
    mu_buf_release(&frame);
}

static void on_output(void *arg, int fd, const char *data, size_t len)
{
    struct mst_session *s = arg;
    while (len > 0 && s->stream != NULL) {
        size_t part = len < MST_FRAME_MAX ? len : MST_FRAME_MAX;
        send_frame(s, fd == 2 ? MST_FRAME_STDERR : MST_FRAME_STDOUT, data, part);
        data += part;
        len -= part;
    }
    if (s->stream != NULL && !s->is_paused &&
        s->m->host->stream_unsent(s->stream) > MU_STREAM_LOW_BYTES) {
        s->is_paused = true;
        /* The program blocks when its pipe is full. So a slow client needs little memory
         * here. */
        s->program.pause(s->program.handle, true);
    }
}

static void on_room(void *arg)
{
    struct mst_session *s = arg;
    if (s->is_paused && s->linger == NULL) {
        s->is_paused = false;
        s->program.pause(s->program.handle, false);
    }
}

static void on_closed(void *arg, int status, const char *why)
{
    struct mst_session *s = arg;
    (void)status;
    (void)why;
    s->stream = NULL;
    give_up_session(s);
}

static void send_end(struct mst_session *s, const struct mu_exec_exit *how)
{
    struct mu_buf text;
    struct mu_jw w;
    int signal_number =
        how->has_status && WIFSIGNALED(how->wait_status) ? WTERMSIG(how->wait_status) : 0;
    /* A shell reports a program that was ended by a signal as 128 plus the number of the
     * signal. */
    int status = !how->has_status     ? STATUS_NOT_RUN
                 : signal_number != 0 ? 128 + signal_number
                                      : WEXITSTATUS(how->wait_status);
    mu_buf_init(&text, MST_FRAME_MAX);
    mu_jw_init(&w, &text);
    mu_jw_object_begin(&w);
    mu_jw_kv_int(&w, "status", status);
    mu_jw_kv_int(&w, "signal", signal_number);
    mu_jw_kv_string(&w, "message", how->message);
    mu_jw_object_end(&w);
    send_frame(s, MST_FRAME_END, mu_buf_str(&text), text.len);
    mu_buf_release(&text);
}

static void on_lingered(void *arg)
{
    struct mst_session *s = arg;
    s->linger = NULL;
    end_session(s);
}

static void on_ended(void *arg, const struct mu_exec_exit *how)
{
    struct mst_session *s = arg;
    struct mst *m = s->m;
    if (s->stream != NULL) {
        struct mu_exec_exit shown = *how;
        if (s->launched != NULL && !how->has_status) {
            shown.message = plug_hide_variables(&s->launched->command.args, how->message);
        }
        send_end(s, &shown);
    }
    if (s->stream != NULL && s->open_bytes >= s->linger_bytes && !m->is_stopping) {
        s->linger = m->host->timer_start(m->host, LINGER_MS, on_lingered, s);
        m->host->stream_pause(s->stream, false);
    } else {
        end_session(s);
    }
}

static const struct mu_exec_events program_events = {
    .output = on_output, .ended = on_ended, .writable = on_writable};
static const struct mu_stream_events stream_events = {.struct_size =
                                                          sizeof(stream_events),
                                                      .data = on_data,
                                                      .room = on_room,
                                                      .closed = on_closed};

/* ---- the request ---- */

enum session_kind { SESSION_EXEC, SESSION_ENTER, SESSION_ATTACH };

struct wanted {
    enum session_kind kind;
    struct mst_sandbox of; /* without its directory */
    char user[MST_TEXT_MAX], workdir[MST_TEXT_MAX];
    struct mu_pairs env;
    uint64_t key[2];
    struct mu_strings args;
    const char **argv; /* points into args, and ends with NULL */
    struct mu_exec_spec spec;
};

static bool read_args(struct mst *m, struct mu_http_exchange *x, struct wanted *out)
{
    const struct mu_http_request *req = m->host->http_request_of(x);
    /* No decoded argument is longer than the whole query. */
    size_t cap = strlen(req->query) + 1;
    char *text = plug_alloc(cap);
    int len = 0;
    for (size_t i = 0; i < ARGS_MAX; i++) {
        len = mu_http_query_get(req->query, "arg", i, text, cap);
        if (len < 0) {
            break;
        }
        mu_strings_add(&out->args, text);
    }
    free(text);
    if (len != MU_E_NOT_FOUND || out->args.count == 0) {
        mst_refuse(m, x, 400,
                   "Give the program and its arguments as ?arg=PROGRAM&arg=ARGUMENT, at "
                   "most %d.",
                   ARGS_MAX - 1);
        return false;
    }
    out->argv = plug_alloc_array(out->args.count + 1, sizeof(*out->argv));
    for (size_t i = 0; i < out->args.count; i++) {
        out->argv[i] = out->args.v[i];
    }
    return true;
}

static bool read_entry(struct mst *m, struct mu_http_exchange *x, struct wanted *out)
{
    const char *query = m->host->http_request_of(x)->query;
    size_t cap = strlen(query) + 1;
    mu_auto_free char *text = plug_alloc(cap);
    int len;
    while ((len = mu_http_query_get(query, "env", out->env.count, text, cap)) !=
           MU_E_NOT_FOUND) {
        char *sign = len > 0 ? strchr(text + 1, '=') : NULL;
        if (sign == NULL || out->env.count == ARGS_MAX) {
            mst_refuse(m, x, 400, "Give each variable as env=NAME=VALUE, at most %d.",
                       ARGS_MAX);
            return false;
        }
        *sign = '\0';
        mu_pairs_add(&out->env, text, sign + 1);
    }
    out->spec.env = &out->env;
    if (!mst_get_flag(m, x, "detach", &out->spec.detaches) ||
        !mst_get_text(m, x, "user", out->user) ||
        !mst_get_text(m, x, "workdir", out->workdir)) {
        return false;
    }
    out->spec.user = out->user[0] != '\0' ? out->user : NULL;
    out->spec.workdir = out->workdir[0] != '\0' ? out->workdir : NULL;
    return true;
}

static bool read_request(struct mst *m, struct mu_http_exchange *x, struct wanted *out)
{
    const struct mu_http_request *req = m->host->http_request_of(x);
    const char *upgrade = mu_http_header_get(req->headers, req->header_count, "Upgrade");
    uint64_t rows = 0, columns = 0;
    /* After the headers, this connection no longer speaks HTTP. So start a program only
     * for a client that has asked for this upgrade. */
    if (upgrade == NULL || strcasecmp(upgrade, "muster-exec") != 0) {
        mst_refuse(m, x, 426,
                   "This endpoint needs the headers 'Connection: Upgrade' and 'Upgrade: "
                   "muster-exec'.");
        return false;
    }
    struct mu_exec_spec *spec = &out->spec;
    spec->struct_size = sizeof(*spec);
    if (!mst_get_flag(m, x, "tty", &spec->has_terminal) ||
        !mst_get_flag(m, x, "stdin", &spec->has_stdin) ||
        !mst_get_number(m, x, "rows", UINT16_MAX, &rows) ||
        !mst_get_number(m, x, "columns", UINT16_MAX, &columns) ||
        (out->kind != SESSION_ATTACH && !read_args(m, x, out)) ||
        (out->kind == SESSION_ENTER && !read_entry(m, x, out))) {
        return false;
    }
    if (out->kind == SESSION_ATTACH &&
        (!mst_get_number(m, x, "key0", INT64_MAX, &out->key[0]) ||
         !mst_get_number(m, x, "key1", INT64_MAX, &out->key[1]))) {
        return false;
    }
    /* A terminal is one device for both directions, so it always has an input. */
    spec->has_stdin = spec->has_stdin || spec->has_terminal;
    spec->rows = (uint16_t)rows;
    spec->columns = (uint16_t)columns;
    spec->argv = out->argv;
    return true;
}

static void refuse_exec(struct mst *m,
                        struct mu_http_exchange *x,
                        int code,
                        const struct mu_error *err)
{
    int status = code == MU_E_NOT_FOUND     ? 404
                 : code == MU_E_UNSUPPORTED ? 501
                 : code == MU_E_INVALID     ? 400
                 : code == MU_E_UNAVAILABLE ? 503
                                            : 500;
    mst_refuse(m, x, status, "The command cannot run: %s.", err->text);
}

static int
attach_client(struct mst_session *s, const struct wanted *wanted, struct mu_error *err)
{
    const char *lock = mu_pairs_get(&wanted->of.task->labels, PLUG_LABEL_ATTACHED);
    const struct plug_containerizer by =
        plug_containerizer_named(s->m->host, wanted->of.containerizer);
    if (by.ops == NULL) {
        return mu_fail(err, MU_E_NOT_FOUND, "the task has no container yet");
    }
    if (lock == NULL) {
        return mu_fail(err, MU_E_INVALID, "the container waits for no client");
    }
    if (strcmp(lock, plug_attach_lock(wanted->key).s) != 0) {
        return mu_fail(err, MU_E_INVALID, "the container waits for another client");
    }
    if ((by.abilities & MU_CONTAINERIZER_ATTACH) == 0) {
        return mu_fail(err, MU_E_UNSUPPORTED,
                       "containerizer %s lacks the ability 'attach'", by.name);
    }
    return by.ops->attach(by.instance, &wanted->of.container, &wanted->spec,
                          &program_events, s, &s->program, err);
}

static int
open_program(struct mst_session *s, const struct wanted *wanted, struct mu_error *err)
{
    const struct mst *m = s->m;
    if (wanted->kind != SESSION_EXEC &&
        wanted->of.task->container.type != MU_CONTAINER_DOCKER) {
        return mu_fail(err, MU_E_NOT_FOUND,
                       "the task has no container of the type DOCKER");
    }
    if (wanted->kind == SESSION_ATTACH) {
        return attach_client(s, wanted, err);
    }
    s->program = (struct mu_attachment){s, write_through_core, kill_through_core,
                                        pause_through_core, resize_through_core};
    return m->core->exec(m->core, wanted->of.task_id.s, &wanted->spec, &program_events, s,
                         &s->of_core, err);
}

static void begin(struct mst *m, struct mu_http_exchange *x, const struct wanted *wanted)
{
    static const char head[] = "HTTP/1.1 101 Switching Protocols\r\n"
                               "Connection: Upgrade\r\nUpgrade: muster-exec\r\n\r\n";
    struct mu_error err = {.text = "no reason given"};
    struct mst_session *s = PLUG_NEW(struct mst_session);
    /* Older clients of /exec may wait for the end of the connection. */
    *s = (struct mst_session){
        .m = m, .linger_bytes = wanted->kind == SESSION_EXEC ? MST_FRAME_MAX : 0};
    /* Start the program first. As long as the connection speaks HTTP, a failure can still
     * be reported with an HTTP status. */
    int rc = open_program(s, wanted, &err);
    if (rc < 0) {
        free(s);
        refuse_exec(m, x, rc, &err);
        return;
    }
    if (wanted->kind == SESSION_ATTACH) {
        s->launched = mu_task_info_ref(wanted->of.task);
    }
    s->next = m->sessions;
    m->sessions = s;
    m->session_count++;
    plug_jobs_begin(&m->jobs);
    mu_buf_init(&s->input, INPUT_MAX);
    s->stream = m->host->http_take(x, &stream_events, s);
    (void)m->host->stream_write(s->stream, head, sizeof(head) - 1);
}

/* Return true if the user may run programs in the task's container. Otherwise answer the
 * request and return false. */
static bool may_run(struct mst *m, struct mu_http_exchange *x, struct wanted *wanted)
{
    /* The sandbox itself is not needed. */
    bool may =
        mst_sandbox_wanted(m, x,
                           wanted->kind == SESSION_ATTACH ? MU_ACTION_ACCESS_SANDBOXES
                                                          : MU_ACTION_RUN_IN_CONTAINERS,
                           &wanted->of);
    if (may) {
        free(mu_steal(&wanted->of.directory));
    }
    return may;
}

static void
serve_session(struct mst *m, struct mu_http_exchange *x, enum session_kind kind)
{
    struct wanted wanted = {.kind = kind};
    /* Limit the number of sessions, because each one runs a process in a container of
     * this host. */
    if (m->is_stopping || m->session_count >= SESSIONS_MAX) {
        mst_refuse(m, x, 503, "%s",
                   m->is_stopping ? "This process is stopping."
                                  : "Too many exec sessions are running at the moment.");
        return;
    }
    if (read_request(m, x, &wanted) && may_run(m, x, &wanted)) {
        begin(m, x, &wanted);
    }
    free(wanted.argv);
    mu_pairs_release(&wanted.env);
    mu_strings_release(&wanted.args);
}

void mst_on_exec(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    (void)req;
    serve_session(arg, x, SESSION_EXEC);
}

void mst_on_enter(void *arg,
                  struct mu_http_exchange *x,
                  const struct mu_http_request *req)
{
    (void)req;
    serve_session(arg, x, SESSION_ENTER);
}

void mst_on_attach(void *arg,
                   struct mu_http_exchange *x,
                   const struct mu_http_request *req)
{
    (void)req;
    serve_session(arg, x, SESSION_ATTACH);
}

void mst_exec_stop(struct mst *m)
{
    for (struct mst_session *s = m->sessions, *next; s != NULL; s = next) {
        next = s->next;
        give_up_session(s);
    }
}
