#include "terminal.h"

#include <stdlib.h>

#include "attach.h"
#include "kit/alloc.h"

enum { RESIZE_TIMEOUT_MS = 15000 };

struct mu_terminal {
    struct dkr_instance *in;
    char *engine_id;
    struct dkr_attach *attach;
    const struct mu_exec_events *events;
    void *arg;
    /* Only one resize is under way, so that an older size cannot overtake a newer one. */
    struct dkr_call *resize;
    uint16_t rows, columns; /* the size to send next; 0: none */
};

/* ---- the size ---- */

static struct dkr_call *ask_size(struct dkr_instance *in,
                                 const char *engine_id,
                                 const uint16_t size[2],
                                 dkr_reply_cb cb,
                                 void *arg)
{
    char *path =
        plug_format("/containers/%s/resize?h=%u&w=%u", engine_id, size[0], size[1]);
    const struct dkr_ask ask = {
        .method = "POST", .path = path, .timeout_ms = RESIZE_TIMEOUT_MS};
    struct dkr_call *call = dkr_engine_ask(in->engine, &ask, cb, arg);
    free(path);
    return call;
}

/* A resize fails if the container has ended or the engine is away. Both end the
 * connection. arg may be NULL. */
static void on_sized(void *arg, const struct dkr_reply *reply)
{
    struct mu_terminal *t = arg;
    (void)reply;
    if (t != NULL) {
        t->resize = NULL;
        dkr_terminal_resize(t, t->rows, t->columns);
    }
}

void dkr_terminal_resize(struct mu_terminal *t, uint16_t rows, uint16_t columns)
{
    t->rows = rows;
    t->columns = columns;
    if (t->resize == NULL && rows > 0) {
        t->resize =
            ask_size(t->in, t->engine_id, (const uint16_t[]){rows, columns}, on_sized, t);
        t->rows = 0;
    }
}

void dkr_terminal_begin(struct dkr_instance *in,
                        const char *engine_id,
                        const struct mu_task_info *task)
{
    const uint16_t size[] = {task->terminal_rows > 0 ? task->terminal_rows : 24,
                             task->terminal_columns > 0 ? task->terminal_columns : 80};
    if (task->has_terminal) {
        (void)ask_size(in, engine_id, size, on_sized, NULL); /* ends with the engine */
    }
}

/* ---- the streams ---- */

static void on_terminal_opened(void *arg)
{
    (void)arg; /* the connection has kept the input until now */
}

static void on_terminal_data(void *arg, const char *data, size_t len)
{
    struct mu_terminal *t = arg;
    t->events->output(t->arg, 1, data, len);
}

static void on_terminal_writable(void *arg)
{
    struct mu_terminal *t = arg;
    if (t->events->writable != NULL) {
        t->events->writable(t->arg);
    }
}

static void on_terminal_ended(void *arg, enum dkr_outcome outcome, const char *text)
{
    struct mu_terminal *t = arg;
    const struct mu_exec_exit how = {
        .struct_size = sizeof(how), .engine_failed = outcome != DKR_OK, .message = text};
    if (outcome != DKR_OK) {
        t->in->host->log(t->in->host, MU_WARN,
                         "terminal of a docker container not attached",
                         "container=%.12s reason=%s", t->engine_id, text);
    }
    dkr_terminal_close(t); /* t lives until the next turn of the loop */
    t->events->ended(t->arg, &how);
}

struct mu_terminal *dkr_terminal_open(struct dkr_instance *in,
                                      const char *engine_id,
                                      const struct mu_exec_events *events,
                                      void *arg)
{
    static const struct dkr_attach_events of_attach = {
        on_terminal_opened, on_terminal_data, on_terminal_writable, on_terminal_ended};
    struct mu_terminal *t = plug_alloc(sizeof(*t));
    *t = (struct mu_terminal){
        .in = in, .engine_id = plug_strdup(engine_id), .events = events, .arg = arg};
    plug_jobs_begin(&in->jobs);
    unsigned version = dkr_engine_api_version(in->engine);
    char *path =
        plug_format("/v%u.%u/containers/%s/attach?stream=1&stdin=1&stdout=1&stderr=1",
                    version / 100, version % 100, engine_id);
    t->attach = dkr_attach_create(in->host, &of_attach, t);
    dkr_attach_start(t->attach, in->socket, path, "");
    free(path);
    return t;
}

int dkr_terminal_write(struct mu_terminal *t, const void *data, size_t len)
{
    return dkr_attach_write(t->attach, data, len);
}

void dkr_terminal_pause(struct mu_terminal *t, bool is_paused)
{
    dkr_attach_pause(t->attach, is_paused);
}

static void on_terminal_gone(void *arg)
{
    struct mu_terminal *t = arg;
    struct dkr_instance *in = t->in;
    free(t->engine_id);
    free(t);
    plug_jobs_end(&in->jobs);
}

void dkr_terminal_close(struct mu_terminal *t)
{
    dkr_engine_cancel(t->resize);
    dkr_attach_close(t->attach, on_terminal_gone, t);
}
