/* See client.h. */
#include "client.h"

#include <errno.h>

#include "engine_calls.h"
#include "exec/attach.h"
#include "kit/alloc.h"
#include "kit/list.h"
#include "output/demux.h"

enum { CLIENT_PATIENCE_MS = 60000, CLIENT_CALL_MS = 15000 };

enum client_state {
    CLIENT_EARLY, /* the container does not exist yet */
    CLIENT_CONNECTING,
    CLIENT_ATTACHED,
    CLIENT_RUNNING,
    CLIENT_KILLING,
    CLIENT_CLOSING,
};

struct dkr_client {
    struct dkr_client *prev, *next;
    struct dkr_instance *in;
    struct dkr_container *c; /* NULL after the launch */
    enum client_state state;
    char *engine_id, *failure;
    const struct mu_exec_events *events;
    void *arg;
    struct dkr_attach *attach;
    struct dkr_demux demux;
    bool has_tty;
    bool is_in_input;       /* the input has begun, and not ended */
    struct dkr_call *call;  /* a resize or the kill */
    uint16_t rows, columns; /* the size to send next; 0: none */
};

/* ---- the end ---- */

static void on_client_missed(void *arg)
{
    struct dkr_container *c = arg;
    c->client_wait = NULL;
    c->handle(c, &(struct dkr_event){
                     .type = DKR_EV_ANSWER,
                     .outcome = DKR_REFUSED,
                     .text = "the command that wanted this run is not connected"});
}

static void await_client(struct dkr_container *c, uint64_t ms)
{
    dkr_client_cancel(c);
    c->client_wait = c->in->host->timer_start(c->in->host, ms, on_client_missed, c);
}

static void on_client_closed(void *arg)
{
    struct dkr_client *k = arg;
    struct dkr_instance *in = k->in;
    const struct mu_exec_exit how = {.struct_size = sizeof(how),
                                     .has_status = k->failure == NULL,
                                     .message = k->failure != NULL ? k->failure : ""};
    k->events->ended(k->arg, &how);
    PLUG_DLIST_REMOVE(&in->clients, k);
    free(k->engine_id);
    free(k->failure);
    free(k);
    plug_jobs_end(&in->exec_jobs);
}

static void close_client(struct dkr_client *k, const char *failure)
{
    if (k->state == CLIENT_CLOSING) {
        return;
    }
    struct dkr_container *c = mu_steal(&k->c);
    if (c != NULL) {
        c->client = NULL;
    }
    if (c != NULL && c->client_wait != NULL) {
        await_client(c, 0);
    }
    k->state = CLIENT_CLOSING;
    k->failure = plug_strdup(failure);
    dkr_engine_cancel(mu_steal(&k->call));
    dkr_attach_close(k->attach, on_client_closed, k);
}

/* ---- the owner's calls ---- */

static void ask_for_client(struct dkr_client *k, const char *action, dkr_reply_cb cb)
{
    mu_auto_free char *path = plug_format("/containers/%s/%s", k->engine_id, action);
    const struct dkr_ask ask = {
        .method = "POST", .path = path, .timeout_ms = CLIENT_CALL_MS};
    dkr_engine_cancel(k->call);
    k->call = dkr_engine_ask(k->in->engine, &ask, cb, k);
}

static void on_command_killed(void *arg, const struct dkr_reply *reply)
{
    struct dkr_client *k = arg;
    (void)reply; /* the command may have ended by itself */
    k->call = NULL;
    close_client(k, "the input was cut off");
}

/* The end of the connection ends the command's input. A database must not take half a
 * dump for the whole. */
static void drop_client(void *handle)
{
    struct dkr_client *k = handle;
    if (k->is_in_input && !k->has_tty &&
        (k->state == CLIENT_ATTACHED || k->state == CLIENT_RUNNING)) {
        k->state = CLIENT_KILLING;
        ask_for_client(k, "kill?signal=SIGKILL", on_command_killed);
    } else if (k->state != CLIENT_KILLING) {
        close_client(k, "the agent has ended the connection");
    }
}

static int write_to_command(void *handle, const void *data, size_t len)
{
    struct dkr_client *k = handle;
    if (k->state > CLIENT_RUNNING) {
        return -EPIPE;
    }
    k->is_in_input = len > 0;
    /* The end of a terminal's input would make the engine drop the output. */
    return len == 0 && k->has_tty ? dkr_attach_write(k->attach, "\x04", 1)
                                  : dkr_attach_write(k->attach, data, len);
}

static void pause_command(void *handle, bool is_paused)
{
    struct dkr_client *k = handle;
    if (k->state != CLIENT_CLOSING) {
        dkr_attach_pause(k->attach, is_paused);
    }
}

static void resize_command(void *handle, uint16_t rows, uint16_t columns);

static void on_command_resized(void *arg, const struct dkr_reply *reply)
{
    struct dkr_client *k = arg;
    (void)reply; /* the command may have ended */
    k->call = NULL;
    resize_command(k, k->rows, k->columns);
}

static void resize_command(void *handle, uint16_t rows, uint16_t columns)
{
    struct dkr_client *k = handle;
    k->rows = rows;
    k->columns = columns;
    if (k->has_tty && k->state == CLIENT_RUNNING && k->call == NULL && rows > 0) {
        mu_auto_free char *action = plug_format("resize?h=%u&w=%u", rows, columns);
        ask_for_client(k, action, on_command_resized);
        k->rows = 0;
    }
}

/* ---- the engine's streams ---- */

static void on_client_attached(void *arg)
{
    struct dkr_client *k = arg;
    k->state = CLIENT_ATTACHED;
    if (k->c != NULL && k->c->client_wait != NULL) {
        dkr_client_cancel(k->c);
        dkr_calls_begin(k->c, DKR_FX_START);
    }
}

static void on_command_bytes(void *arg, int stream, const char *data, size_t len)
{
    struct dkr_client *k = arg;
    k->events->output(k->arg, stream == DKR_STDOUT ? 1 : 2, data, len);
}

static void on_command_data(void *arg, const char *data, size_t len)
{
    struct dkr_client *k = arg;
    if (k->has_tty) {
        on_command_bytes(k, DKR_STDOUT, data, len);
    } else {
        dkr_demux_feed(&k->demux, data, len);
    }
}

static void on_command_writable(void *arg)
{
    struct dkr_client *k = arg;
    k->events->writable(k->arg);
}

static void on_command_silent(void *arg, enum dkr_outcome outcome, const char *text)
{
    struct dkr_client *k = arg;
    bool is_cut = k->demux.is_broken || dkr_demux_is_inside(&k->demux);
    close_client(k, outcome != DKR_OK ? text
                    : is_cut          ? "the engine has cut the output off"
                                      : NULL);
}

static void connect_client(struct dkr_client *k)
{
    unsigned version = dkr_engine_api_version(k->in->engine);
    k->engine_id = plug_strdup(dkr_calls_engine_id(k->c));
    k->state = CLIENT_CONNECTING;
    mu_auto_free char *path =
        plug_format("/v%u.%u/containers/%s/attach?stream=1&stdin=1&stdout=1&stderr=1",
                    version / 100, version % 100, k->engine_id);
    dkr_attach_start(k->attach, k->in->socket, path, "");
}

/* ---- the container's side ---- */

int dkr_client_attach(void *instance,
                      const struct mu_container_id *id,
                      const struct mu_exec_spec *terminal,
                      const struct mu_exec_events *client_events,
                      void *arg,
                      struct mu_attachment *out,
                      struct mu_error *err)
{
    static const struct dkr_attach_events events = {
        on_client_attached, on_command_data, on_command_writable, on_command_silent};
    struct dkr_instance *in = instance;
    struct dkr_container *c = dkr_container_find(in, id->s);
    if (c == NULL) {
        return mu_fail(err, MU_E_NOT_FOUND, "the task has no Docker container");
    }
    if (!c->conduct->waits_for_client || c->had_client || c->launched_cb == NULL) {
        return mu_fail(err, MU_E_INVALID, "the container waits for no client");
    }
    struct dkr_client *k = PLUG_NEW(struct dkr_client);
    *k = (struct dkr_client){.in = in,
                             .c = c,
                             .events = client_events,
                             .arg = arg,
                             .has_tty = c->has_tty,
                             .rows = terminal->rows,
                             .columns = terminal->columns};
    k->attach = dkr_attach_create(in->host, &events, k);
    dkr_demux_init_untimed(&k->demux, on_command_bytes, k);
    PLUG_DLIST_ADD(&in->clients, k);
    plug_jobs_begin(&in->exec_jobs);
    c->client = k;
    c->had_client = true;
    if (c->client_wait != NULL) {
        connect_client(k);
    }
    *out = (struct mu_attachment){k, write_to_command, drop_client, pause_command,
                                  resize_command};
    return 0;
}

void dkr_client_start(struct dkr_container *c)
{
    struct dkr_client *k = c->client;
    if (!c->conduct->waits_for_client || (k != NULL && k->state == CLIENT_ATTACHED)) {
        dkr_calls_begin(c, DKR_FX_START);
        return;
    }
    await_client(c, k == NULL && c->had_client ? 0 : CLIENT_PATIENCE_MS);
    if (k != NULL && k->state == CLIENT_EARLY) {
        connect_client(k);
    }
}

void dkr_client_cancel(struct dkr_container *c)
{
    c->in->host->timer_cancel(c->in->host, mu_steal(&c->client_wait));
}

void dkr_client_on_launched(struct dkr_container *c, const char *failure)
{
    struct dkr_client *k = mu_steal(&c->client);
    if (k == NULL) {
        return;
    }
    k->c = NULL;
    if (failure != NULL) {
        close_client(k, failure);
    } else if (k->state == CLIENT_ATTACHED) {
        k->state = CLIENT_RUNNING;
        resize_command(k, k->rows, k->columns);
    }
}

void dkr_clients_stop(struct dkr_instance *in)
{
    for (struct dkr_client *k = in->clients; k != NULL; k = k->next) {
        drop_client(k);
    }
}
