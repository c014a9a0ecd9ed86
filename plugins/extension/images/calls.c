/* See calls.h. */
#include "calls.h"

#include <errno.h>

#include "kit/alloc.h"

enum { CONNECT_MS = 3000, CALL_MS = 20000 };

struct call {
    struct img_env *env;
    struct mu_strings masters;
    size_t at;
    char *path;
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
    c->cb(c->arg, from, &last);
    c->env->busy--;
    mu_strings_release(&c->masters);
    free(c->path);
    free(c);
}

static void ask_next(struct call *c)
{
    const struct plug_question q = {
        .path = c->path, .connect_timeout_ms = CONNECT_MS, .timeout_ms = CALL_MS};
    const char *address = c->at < c->masters.count ? c->masters.v[c->at] : NULL;
    plug_ask_master(&c->env->calls, address, &q, on_call_done, c);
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
    env->busy++;
    ask_next(c);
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
    plug_reply_text(env->host, x, mu_buf_ok(json) ? status : 500, mu_buf_str(json));
    mu_buf_release(json);
}
