#include "client.h"

#include <errno.h>
#include <signal.h>

#include "container/supervisor.h"
#include "exec/attach.h"
#include "exec/pipes.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "kit/list.h"
#include "preparation.h"
#include "settings.h"

struct nat_run_client {
    struct nat_run_client *prev, *next;
    struct nat_instance *n;
    struct mu_container_id id;
    const struct mu_exec_events *events;
    void *arg;
    struct nat_pipes pipes;
    int supervisor_fds[3]; /* -1: taken */
    uint16_t rows, columns;
    bool has_tty;
    bool is_in_input; /* the input has begun, and not ended */
    bool is_launched, is_silent, is_killing, is_closing;
    char *failure;
};

/* ---- the end ---- */

static void on_streams_closed(void *arg)
{
    struct nat_run_client *k = arg;
    struct nat_instance *n = k->n;
    const struct mu_exec_exit how = {.struct_size = sizeof(how),
                                     .has_status = k->failure == NULL,
                                     .message = k->failure != NULL ? k->failure : ""};
    k->events->ended(k->arg, &how);
    PLUG_DLIST_REMOVE(&n->clients, k);
    free(k->failure);
    free(k);
    plug_jobs_end(&n->jobs);
}

static void close_run_client(struct nat_run_client *k, const char *failure)
{
    if (k->is_closing) {
        return;
    }
    k->is_closing = true;
    k->failure = plug_strdup(k->is_killing ? "the input was cut off" : failure);
    for (int i = 0; i < 3; i++) {
        plug_close(k->supervisor_fds[i]);
    }
    if (!nat_pipes_close(&k->pipes)) {
        plug_jobs_later(&k->n->jobs, on_streams_closed, k);
    }
    struct nat_container *c = nat_container_find(k->n, k->id.s);
    if (c != NULL && c->client == k) {
        c->client = NULL;
        nat_preparation_on_client(c);
    }
}

/* ---- the streams ---- */

static void on_command_output(void *arg, int fd, const char *data, size_t len)
{
    struct nat_run_client *k = arg;
    if (!k->is_killing) {
        k->events->output(k->arg, fd, data, len);
    }
}

static void on_command_writable(void *arg)
{
    struct nat_run_client *k = arg;
    k->events->writable(k->arg);
}

/* A supervisor also exits if the launch fails, and the client must learn why. */
static void on_command_silent(void *arg)
{
    struct nat_run_client *k = arg;
    k->is_silent = true;
    if (k->is_launched) {
        close_run_client(k, NULL);
    }
}

/* ---- the owner's calls ---- */

/* The end of the connection ends the command's input. A database must not take half a
 * dump for the whole, so the input stays open until the command is dead. */
static void drop_run_client(void *handle)
{
    struct nat_run_client *k = handle;
    struct nat_container *c = nat_container_find(k->n, k->id.s);
    if (k->is_killing || k->is_closing) {
        return;
    }
    if (k->is_in_input && !k->has_tty && k->supervisor_fds[0] < 0 && c != NULL &&
        nat_supervisor_signal(c, SIGKILL)) {
        k->is_killing = true;
        nat_pipes_pause(&k->pipes, false);
    } else {
        close_run_client(k, "the agent has ended the connection");
    }
}

static int write_to_command(void *handle, const void *data, size_t len)
{
    struct nat_run_client *k = handle;
    if (k->is_killing || k->is_closing) {
        return -EPIPE;
    }
    k->is_in_input = len > 0;
    return len == 0 && k->has_tty ? nat_pipes_write(&k->pipes, "\x04", 1)
                                  : nat_pipes_write(&k->pipes, data, len);
}

static void pause_command(void *handle, bool is_paused)
{
    struct nat_run_client *k = handle;
    if (!k->is_killing && !k->is_closing) {
        nat_pipes_pause(&k->pipes, is_paused);
    }
}

static void resize_command(void *handle, uint16_t rows, uint16_t columns)
{
    struct nat_run_client *k = handle;
    k->rows = rows;
    k->columns = columns;
    if (k->has_tty && k->is_launched && rows > 0) {
        nat_attach_resize_container(nat_container_find(k->n, k->id.s), rows, columns);
    }
}

/* ---- the container's side ---- */

static uint32_t give_client_streams(struct nat_container *c, int out_fds[3])
{
    struct nat_run_client *k = c->client;
    for (int i = 0; i < 3; i++) {
        out_fds[i] = k->supervisor_fds[i];
        k->supervisor_fds[i] = -1;
    }
    return (uint32_t)k->rows << 16 | k->columns;
}

static void on_client_launched(struct nat_container *c, const char *failure)
{
    struct nat_run_client *k = mu_steal(&c->client);
    k->is_launched = true;
    if (failure != NULL || k->is_silent) {
        close_run_client(k, failure);
    } else {
        resize_command(k, k->rows, k->columns);
    }
}

int nat_client_attach(void *instance,
                      const struct mu_container_id *id,
                      const struct mu_exec_spec *terminal,
                      const struct mu_exec_events *client_events,
                      void *arg,
                      struct mu_attachment *out,
                      struct mu_error *err)
{
    static const struct nat_pipes_events events = {on_command_output, on_command_writable,
                                                   on_streams_closed, on_command_silent};
    static const struct nat_client_calls for_container = {give_client_streams,
                                                          on_client_launched};
    struct nat_instance *n = instance;
    struct nat_container *c = nat_container_find(n, id->s);
    if (c == NULL || c->docker == NULL || n->is_stopping) {
        return mu_fail(err, MU_E_NOT_FOUND,
                       "the task has no container of the type DOCKER");
    }
    if (!c->conduct->waits_for_client || c->client_calls != NULL ||
        c->launched_cb == NULL) {
        return mu_fail(err, MU_E_INVALID, "the container waits for no client");
    }
    struct nat_run_client *k = PLUG_NEW(struct nat_run_client);
    k->n = n;
    k->id = c->id;
    k->events = client_events;
    k->arg = arg;
    k->has_tty = c->docker->description->has_tty.is_on;
    k->rows = terminal->rows;
    k->columns = terminal->columns;
    int rc = nat_pipes_open_relay(&k->pipes, n->loop, k->has_tty, k->supervisor_fds,
                                  &events, k);
    if (rc < 0) {
        free(k);
        return mu_fail(err, rc, "make the streams: %s", mu_strerror(rc));
    }
    PLUG_DLIST_ADD(&n->clients, k);
    plug_jobs_begin(&n->jobs);
    c->client = k;
    c->client_calls = &for_container;
    nat_preparation_on_client(c);
    *out = (struct mu_attachment){k, write_to_command, drop_run_client, pause_command,
                                  resize_command};
    return 0;
}

void nat_clients_stop(struct nat_instance *n)
{
    for (struct nat_run_client *k = n->clients; k != NULL; k = k->next) {
        drop_run_client(k);
    }
}
