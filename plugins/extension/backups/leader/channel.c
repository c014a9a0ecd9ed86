/* See channel.h. */
#include "leader/channel.h"

#include "common/alloc.h"
#include "common/http_wire.h"

/* An agent sends a line at least every 10 seconds. */
enum {
    CHANNEL_SILENCE_MS = 60 * 1000,
    CHANNEL_BYTES_MAX = 1024 * 1024,
    ANSWER_LINE_MAX = 64 * 1024
};

struct bk_channel {
    const struct mu_host *host;
    struct mu_stream *stream;
    struct mu_timer *timer;
    struct plug_answer answer;
    bk_line_cb cb; /* NULL: it has had the last line */
    void *arg;
};

static void deliver(struct bk_channel *c, json_t *line)
{
    bool is_last = json_object_get(line, "ok") != NULL;
    if (c->cb != NULL && line != NULL) {
        c->cb(c->arg, line, is_last);
        c->cb = is_last ? NULL : c->cb;
    }
    json_decref(line);
}

static void break_off(struct bk_channel *c, const char *what, const char *detail)
{
    mu_auto_free char *reason = mu_xasprintf("%s%.300s", what, detail);
    deliver(c, json_pack("{s:b,s:o}", "ok", false, "reason", bk_string(reason)));
}

static void on_channel_silent(void *arg)
{
    ((struct bk_channel *)arg)->timer = NULL;
    break_off(arg, "the agent has not answered for a minute", "");
}

static void on_channel_data(void *arg, const char *data, size_t len)
{
    struct bk_channel *c = arg;
    struct mu_buf *body = &c->answer.body;
    enum plug_answer_step step = PLUG_ANSWER_HEAD;
    c->host->timer_cancel(c->host, c->timer);
    c->timer = c->host->timer_start(c->host, CHANNEL_SILENCE_MS, on_channel_silent, c);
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
        break_off(c, "the agent cannot copy volumes: upgrade it, or remove --no-backups",
                  "");
    } else if (step != PLUG_ANSWER_MORE) {
        break_off(c, "the agent has not done the step: ",
                  step == PLUG_ANSWER_INVALID ? c->answer.why : mu_buf_str(body));
    }
}

static void on_channel_closed(void *arg, int status, const char *why)
{
    (void)status;
    ((struct bk_channel *)arg)->stream = NULL;
    break_off(arg, "the connection to the agent has ended: ", why);
}

struct bk_channel *bk_channel_open(struct bk_env *env,
                                   const char *agent_id,
                                   const json_t *order,
                                   bk_line_cb cb,
                                   void *arg)
{
    static const struct mu_stream_events events = {.struct_size = sizeof(events),
                                                   .data = on_channel_data,
                                                   .closed = on_channel_closed};
    struct bk_channel *c = MU_NEW(struct bk_channel);
    struct mu_error err;
    *c = (struct bk_channel){.host = env->host, .cb = cb, .arg = arg};
    if (env->core->agent_connect(env->core, agent_id, &events, c, &c->stream, &err) < 0) {
        free(c);
        return NULL;
    }
    plug_answer_init(&c->answer, CHANNEL_BYTES_MAX);
    c->timer = c->host->timer_start(c->host, CHANNEL_SILENCE_MS, on_channel_silent, c);
    mu_auto_free char *body = json_dumps(order, JSON_COMPACT);
    struct mu_buf request;
    mu_buf_init(&request, MU_HTTP_BODY_MAX);
    plug_request_begin(&request, "POST", "/muster/volume-steps", "localhost");
    plug_request_header(&request, "Content-Type", "application/json");
    plug_request_end(&request, body, strlen(body));
    /* After an error, closed() follows. */
    (void)c->host->stream_write(c->stream, request.data, request.len);
    mu_buf_release(&request);
    return c;
}

void bk_channel_close(struct bk_channel *c)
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
