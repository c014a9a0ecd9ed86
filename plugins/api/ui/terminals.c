/* See terminals.h. */
#include "terminals.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <muster/buf.h>

#include "kit/alloc.h"
#include "kit/http_wire.h"
#include "kit/list.h"
#include "rights/task_place.h"
#include "websocket.h"

enum {
    TERMINALS_MAX = 100,
    HEAD_MAX = 16 * 1024,
};

struct terminal {
    struct terminal *next;
    struct terminals *all;
    struct websocket *page;
    struct mu_stream *program; /* the connection to the agent */
    struct plug_answer answer; /* of the agent */
    bool is_open;
};

struct terminals {
    const struct mu_host *host;
    const struct mu_core *core;
    struct terminal *list;
    size_t count;
};

static void release(struct terminal *t)
{
    PLUG_UNLINK(&t->all->list, t);
    t->all->count--;
    plug_answer_release(&t->answer);
    free(t);
}

/* Close both sides. The page gets the reason. */
static void end_terminal(struct terminal *t, enum websocket_code code, const char *reason)
{
    websocket_close(t->page, code, reason);
    if (t->program != NULL) {
        t->all->host->stream_close(t->program);
    }
    release(t);
}

/* ---- from the program to the page ---- */

/* The agent has refused the request with {"message": "..."}. Close the WebSocket with
 * this message as the reason, or with `fallback` if there is no message. */
static void refuse(struct terminal *t, const char *fallback)
{
    static const char key[] = "\"message\":\"";
    char reason[512]; /* websocket_close() cuts it */
    const char *text = strstr(mu_buf_str(&t->answer.body), key);
    text = text != NULL ? text + sizeof(key) - 1 : fallback;
    (void)snprintf(reason, sizeof(reason), "%.*s", (int)strcspn(text, "\"\\"), text);
    end_terminal(t, WEBSOCKET_REFUSED, reason);
}

static void pass_output(struct terminal *t, const char *data, size_t len)
{
    websocket_send_bytes(t->page, data, len);
    if (websocket_unsent(t->page) > MU_STREAM_LOW_BYTES) {
        t->all->host->stream_pause(t->program, true);
    }
}

/* Read the head of the answer. Everything after it belongs to the program, whose first
 * output can be long. */
static void read_head(struct terminal *t, const char *data, size_t len)
{
    enum plug_answer_step step = plug_answer_read_upgrade(&t->answer, &data, &len);
    t->is_open = step == PLUG_ANSWER_HEAD;
    if (t->is_open) {
        if (len > 0) {
            pass_output(t, data, len);
        }
    } else if (step != PLUG_ANSWER_MORE ||
               strchr(mu_buf_str(&t->answer.body), '}') != NULL) {
        refuse(t, "The command could not be started.");
    }
}

static void on_program_data(void *arg, const char *data, size_t len)
{
    struct terminal *t = arg;
    if (t->is_open) {
        pass_output(t, data, len);
    } else {
        read_head(t, data, len);
    }
}

static void on_program_room(void *arg)
{
    struct terminal *t = arg;
    websocket_pause(t->page, false);
}

static void on_program_closed(void *arg, int status, const char *why)
{
    struct terminal *t = arg;
    (void)status;
    t->program = NULL;
    if (t->is_open) {
        end_terminal(t, WEBSOCKET_DONE, "");
    } else {
        refuse(t, why);
    }
}

static const struct mu_stream_events program_events = {
    .struct_size = sizeof(program_events),
    .data = on_program_data,
    .room = on_program_room,
    .closed = on_program_closed,
};

/* ---- from the page to the program ---- */

static void on_page_message(void *arg, const void *data, size_t len)
{
    struct terminal *t = arg;
    const struct mu_host *host = t->all->host;
    /* After -EPIPE, the program has ended, and on_program_closed() follows. */
    if (host->stream_write(t->program, data, len) == -EAGAIN) {
        /* This is only a safeguard. The code below pauses the page at
         * MU_STREAM_LOW_BYTES, which is far below the stream's limit. */
        end_terminal(t, WEBSOCKET_FAILED, "The command does not read its input.");
    } else if (host->stream_unsent(t->program) > MU_STREAM_LOW_BYTES) {
        websocket_pause(t->page, true);
    }
}

static void on_page_room(void *arg)
{
    struct terminal *t = arg;
    t->all->host->stream_pause(t->program, false);
}

static void on_page_closed(void *arg)
{
    struct terminal *t = arg;
    t->all->host->stream_close(t->program);
    release(t);
}

static const struct websocket_events page_events = {
    .message = on_page_message,
    .room = on_page_room,
    .closed = on_page_closed,
};

/* ---- the request ---- */

static void put_request(const struct mu_http_request *req, struct mu_buf *out)
{
    char *target =
        plug_format("/muster/tasks/%s/exec?%s", strrchr(req->path, '/') + 1, req->query);
    plug_request_begin(out, "GET", target, "agent");
    plug_request_upgrade(out, "muster-exec");
    /* After a refusal, the agent would take the page's input for the master's next
     * request. */
    plug_request_header(out, "Connection", "close");
    plug_request_end(out, NULL, 0);
    free(target);
}

/* Connect to the page and to the agent that has the task. */
static void begin(struct terminals *all,
                  struct mu_http_exchange *x,
                  const struct mu_http_request *req,
                  const char *agent_id)
{
    struct mu_error err = {.text = "The agent cannot be reached."};
    struct mu_buf request;
    struct terminal *t = PLUG_NEW(struct terminal);
    t->all = all;
    plug_answer_init(&t->answer, HEAD_MAX);
    mu_buf_init(&request, HEAD_MAX);
    put_request(req, &request);
    t->page = websocket_accept(all->host, x, req, &page_events, t);
    if (t->page == NULL) {
        free(t);
        mu_buf_release(&request);
        return;
    }
    t->next = all->list;
    all->list = t;
    all->count++;
    if (!mu_buf_ok(&request)) {
        end_terminal(t, WEBSOCKET_REFUSED, "The command is too long.");
    } else if (all->core->agent_connect(all->core, agent_id, &program_events, t,
                                        &t->program, &err) < 0) {
        end_terminal(t, WEBSOCKET_FAILED, err.text);
    } else {
        (void)all->host->stream_write(t->program, request.data, request.len);
    }
    mu_buf_release(&request);
}

static void refuse_request(const struct terminals *all,
                           struct mu_http_exchange *x,
                           int status,
                           const char *text)
{
    static const struct mu_http_header headers[] = {{"Content-Type", "text/plain"}};
    all->host->http_reply(x, status, headers, 1, text, strlen(text));
}

void terminals_on_request(void *arg,
                          struct mu_http_exchange *x,
                          const struct mu_http_request *req)
{
    struct terminals *all = arg;
    struct plug_viewer viewer;
    struct plug_task_place place;
    plug_viewer_init(&viewer, all->host, all->core, req);
    enum plug_permission permission =
        plug_task_place(&viewer, req->params[0], MU_ACTION_RUN_IN_CONTAINERS, &place);
    if (all->count >= TERMINALS_MAX) {
        refuse_request(all, x, 503, "Too many terminals are open.\n");
    } else if (permission == PLUG_UNKNOWN || place.has_ended) {
        refuse_request(all, x, 404, "No such task is running.\n");
    } else if (permission == PLUG_FORBIDDEN) {
        refuse_request(all, x, 403, "You may not run commands in this container.\n");
    } else {
        begin(all, x, req, place.agent_id);
    }
}

/* ---- life cycle ---- */

struct terminals *terminals_create(const struct mu_host *host)
{
    struct terminals *all = PLUG_NEW(struct terminals);
    all->host = host;
    return all;
}

void terminals_attach(struct terminals *all, const struct mu_core *core)
{
    all->core = core;
}

void terminals_stop(struct terminals *all)
{
    for (struct terminal *t = all->list, *next; t != NULL; t = next) {
        next = t->next;
        end_terminal(t, WEBSOCKET_GOING_AWAY, "This master is stopping.");
    }
}

void terminals_destroy(struct terminals *all)
{
    free(all);
}
