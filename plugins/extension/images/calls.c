/* See calls.h. */
#include "calls.h"

#include <errno.h>

#include <muster/json_writer.h>

#include "kit/alloc.h"

enum { CONNECT_MS = 3000, CALL_MS = 20000 };

struct call {
    struct mu_list link;
    struct img_env *env;
    struct mu_strings masters;
    size_t at;
    char *path;
    struct mu_http_call *running;
    struct mu_error failure; /* the last one other than 404; code 0: none */
    img_answer_cb cb;
    void *arg;
};

static void ask_next(struct call *c);

const char *img_failure(const struct mu_http_answer *answer)
{
    return answer->status < 0 ? answer->error_text : mu_http_status_text(answer->status);
}

static void on_call_done(void *arg, const struct mu_http_answer *answer)
{
    struct call *c = arg;
    const char *from = c->at < c->masters.count ? c->masters.v[c->at] : "";
    c->running = NULL;
    if (answer->status != 200 && answer->status != 404) {
        (void)mu_fail(&c->failure, -EIO, "%s%s%s", from, *from != '\0' ? ": " : "",
                      img_failure(answer));
    }
    if (answer->status != 200 && !c->env->is_stopping && c->at + 1 < c->masters.count) {
        c->at++;
        ask_next(c);
        return;
    }
    struct mu_http_answer last = *answer;
    if (answer->status != 200 && c->failure.code < 0) {
        last.status = c->failure.code;
        last.error_text = c->failure.text;
    }
    mu_list_remove(&c->link);
    c->cb(c->arg, from, &last);
    c->env->busy--;
    mu_strings_release(&c->masters);
    free(c->path);
    free(c);
}

static void on_not_sent(void *arg)
{
    on_call_done(arg, &(struct mu_http_answer){.status = -EHOSTUNREACH,
                                               .error_text = "no master can be asked"});
}

static void ask_next(struct call *c)
{
    const struct mu_host *host = c->env->host;
    bool can_ask = c->at < c->masters.count && !c->env->is_stopping;
    mu_auto_free char *url =
        can_ask ? plug_format("http://%s%s", c->masters.v[c->at], c->path) : NULL;
    const struct mu_http_ask ask = {.struct_size = sizeof(ask),
                                    .method = "GET",
                                    .url = url,
                                    .connect_timeout_ms = CONNECT_MS,
                                    .timeout_ms = CALL_MS,
                                    .on_done = on_call_done,
                                    .arg = c,
                                    .bits = MU_HTTP_TO_MEMBER | MU_HTTP_AS_MEMBER};
    struct mu_error err;
    if (!can_ask || host->http_request(host, &ask, &c->running, &err) < 0) {
        (void)host->timer_start(host, 0, on_not_sent, c); /* never cancelled */
    }
}

void img_get(struct img_env *env,
             const struct mu_strings *masters,
             const char *path,
             img_answer_cb cb,
             void *arg)
{
    struct call *c = PLUG_NEW(struct call);
    *c = (struct call){.env = env, .path = plug_strdup(path), .cb = cb, .arg = arg};
    mu_strings_copy(&c->masters, masters);
    mu_list_append(&env->calls, &c->link);
    env->busy++;
    ask_next(c);
}

void img_calls_cancel(struct img_env *env)
{
    mu_list_each (struct call, c, &env->calls, link) {
        if (c->running != NULL) {
            env->host->http_cancel(c->running);
        }
    }
}

uint64_t img_scan(const char **text)
{
    uint64_t n = 0;
    for (int i = 0; i < 18 && **text >= '0' && **text <= '9'; i++) {
        n = n * 10 + (uint64_t)(*(*text)++ - '0');
    }
    return n;
}

bool img_query_number(const struct mu_http_request *req, const char *name, uint64_t *out)
{
    char text[20];
    const char *at = text;
    int len = mu_http_query_get(req->query, name, 0, text, sizeof(text));
    *out = len > 0 ? img_scan(&at) : 0;
    return len > 0 && *at == '\0';
}

void img_reply(const struct img_env *env,
               struct mu_http_exchange *x,
               int status,
               struct mu_buf *json)
{
    static const struct mu_http_header headers[] = {{"Content-Type", "application/json"},
                                                    {"Cache-Control", "no-store"}};
    env->host->http_reply(x, mu_buf_ok(json) ? status : 500, headers,
                          PLUG_COUNT_OF(headers), json->data, json->len);
    mu_buf_release(json);
}

void img_refuse(const struct img_env *env,
                struct mu_http_exchange *x,
                int status,
                const char *fmt,
                ...)
{
    char text[1024];
    struct mu_buf json;
    struct mu_jw w;
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof(text), fmt, args);
    va_end(args);
    mu_buf_init(&json, IMG_TEXT_MAX);
    mu_jw_init(&w, &json);
    mu_jw_object_begin(&w);
    mu_jw_kv_string(&w, "message", text);
    mu_jw_object_end(&w);
    img_reply(env, x, status, &json);
}
