/* See codec_channel.h. */
#include "kit/codec_channel.h"

#include "kit/alloc.h"
#include "kit/http_wire.h"

enum { CHANNEL_BYTES_MAX = 1024 * 1024, ANSWER_LINE_MAX = 64 * 1024, PIECE_BYTES = 4096 };

struct plug_channel {
    const struct mu_host *host;
    struct mu_stream *stream;
    struct mu_timer *timer;
    struct plug_answer answer;
    plug_line_cb cb; /* NULL: it has had the last line */
    void *arg;
    const char *unsupported;
    uint64_t silence_ms;
};

static void deliver(struct plug_channel *c, json_t *line)
{
    bool is_last = json_object_get(line, "ok") != NULL;
    if (c->cb != NULL && line != NULL) {
        c->cb(c->arg, line, is_last);
        c->cb = is_last ? NULL : c->cb;
    }
    json_decref(line);
}

static void break_off(struct plug_channel *c, const char *what, const char *detail)
{
    mu_auto_free char *reason = mu_xasprintf("%s%.300s", what, detail);
    deliver(c, json_pack("{s:b,s:o}", "ok", false, "reason", plug_string(reason)));
}

static void on_channel_silent(void *arg)
{
    ((struct plug_channel *)arg)->timer = NULL;
    break_off(arg, "the agent has not responded in time", "");
}

static void on_channel_rested(void *arg)
{
    struct plug_channel *c = arg;
    c->timer = c->host->timer_start(c->host, c->silence_ms, on_channel_silent, c);
    if (c->stream != NULL) {
        c->host->stream_pause(c->stream, false);
    }
}

static void on_channel_data(void *arg, const char *data, size_t len)
{
    struct plug_channel *c = arg;
    struct mu_buf *body = &c->answer.body;
    enum plug_answer_step step = PLUG_ANSWER_HEAD;
    c->host->timer_cancel(c->host, c->timer);
    c->timer = c->host->timer_start(c->host, 0, on_channel_rested, c);
    /* Without a pause, one turn of the loop would parse megabytes from each agent. */
    if (len >= PIECE_BYTES) {
        c->host->stream_pause(c->stream, true);
    }
    while (c->cb != NULL && step == PLUG_ANSWER_HEAD) {
        step = plug_answer_read(&c->answer, &data, &len);
    }
    for (const char *end;
         c->answer.status == 200 && (end = strchr(mu_buf_str(body), '\n')) != NULL;) {
        size_t line_len = (size_t)(end - body->data);
        deliver(c, line_len <= ANSWER_LINE_MAX ? json_loadb(body->data, line_len, 0, NULL)
                                               : NULL);
        mu_buf_consume(body, line_len + 1);
    }
    if (c->answer.status == 404) {
        break_off(c, c->unsupported, "");
    } else if (step != PLUG_ANSWER_MORE) {
        break_off(c, "the agent has not done the work: ",
                  step == PLUG_ANSWER_INVALID ? c->answer.why : mu_buf_str(body));
    }
}

static void on_channel_closed(void *arg, int status, const char *why)
{
    (void)status;
    ((struct plug_channel *)arg)->stream = NULL;
    break_off(arg, "the connection to the agent has ended: ", why);
}

struct plug_channel *plug_channel_open(const struct mu_host *host,
                                       const struct mu_core *core,
                                       const struct plug_order *order,
                                       plug_line_cb cb,
                                       void *arg)
{
    static const struct mu_stream_events events = {.struct_size = sizeof(events),
                                                   .data = on_channel_data,
                                                   .closed = on_channel_closed};
    struct plug_channel *c = MU_NEW(struct plug_channel);
    struct mu_error err;
    *c = (struct plug_channel){.host = host,
                               .cb = cb,
                               .arg = arg,
                               .unsupported = order->unsupported,
                               .silence_ms = order->silence_ms};
    if (core->agent_connect(core, order->agent_id, &events, c, &c->stream, &err) < 0) {
        free(c);
        return NULL;
    }
    plug_answer_init(&c->answer, CHANNEL_BYTES_MAX);
    c->timer = c->host->timer_start(c->host, c->silence_ms, on_channel_silent, c);
    mu_auto_free char *body = json_dumps(order->body, JSON_COMPACT);
    struct mu_buf request;
    mu_buf_init(&request, MU_HTTP_BODY_MAX);
    plug_request_begin(&request, "POST", order->path, "localhost");
    plug_request_header(&request, "Content-Type", "application/json");
    plug_request_end(&request, body, strlen(body));
    /* After an error, closed() follows. */
    (void)c->host->stream_write(c->stream, request.data, request.len);
    mu_buf_release(&request);
    return c;
}

void plug_channel_close(struct plug_channel *c)
{
    if (c == NULL) {
        return;
    }
    if (c->stream != NULL) {
        c->host->stream_close(c->stream);
    }
    c->host->timer_cancel(c->host, c->timer);
    plug_answer_release(&c->answer);
    free(c);
}
