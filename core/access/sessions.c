/* See sessions.h. */
#include "access/sessions.h"

#include <inttypes.h>
#include <string.h>
#include <strings.h>

#include <jansson.h>

#include <muster/json_writer.h>

#include "access/gate.h"
#include "access/token.h"
#include "base/alloc.h"

#define PATTERN "/muster/session"

/* Answer with {"KEY": "VALUE"}. cookie may be NULL. */
static void answer(const struct sessions *s,
                   struct mu_http_exchange *x,
                   int status,
                   const char *key,
                   const char *value,
                   const char *cookie)
{
    const struct mu_http_header headers[] = {{"Content-Type", "application/json"},
                                             {"Cache-Control", "no-store"},
                                             {"Set-Cookie", cookie}};
    MU_AUTO_BUF(body, 16384);
    struct mu_jw w;
    mu_jw_init(&w, &body);
    mu_jw_object_begin(&w);
    mu_jw_kv_string(&w, key, value);
    mu_jw_object_end(&w);
    s->host->http_reply(x, status, headers, cookie != NULL ? 3 : 2, mu_buf_str(&body),
                        body.len);
}

/* Format the cookie. Because of SameSite=Strict, the browser does not send the cookie
 * with requests that a page of another site starts. */
static void write_cookie(struct mu_buf *out,
                         const struct mu_http_request *r,
                         const char *session,
                         int64_t seconds)
{
    /* The header Origin shows whether the browser uses HTTPS, even if a proxy in front of
     * Muster terminates TLS. */
    const char *origin = mu_http_header_get(r->headers, r->header_count, "Origin");
    bool is_secure = origin != NULL && strncasecmp(origin, "https:", 6) == 0;
    (void)mu_buf_printf(out,
                        MU_SESSION_COOKIE "=%s; Path=/; Max-Age=%" PRId64
                                          "; HttpOnly; SameSite=Strict%s",
                        session, seconds, is_secure ? "; Secure" : "");
}

struct visit {
    const struct sessions *s;
    struct mu_http_exchange *x;
    char *name; /* NULL: the person signs out */
};

static void on_decided(void *arg, int status, const char *text)
{
    mu_auto_free struct visit *v = arg;
    mu_auto_free char *name = v->name;
    const struct mu_http_request *r = v->s->host->http_request_of(v->x);
    MU_AUTO_BUF(cookie, 2 * TOKEN_TEXT_MAX);
    if (status < 0) {
        status = status == MU_E_INVALID ? 403 : status == MU_E_LIMIT ? 429 : 503;
        answer(v->s, v->x, status, "message", text, NULL);
    } else if (name != NULL) {
        write_cookie(&cookie, r, text, MU_SESSION_SECONDS);
        answer(v->s, v->x, 200, "principal", name, mu_buf_str(&cookie));
    } else {
        write_cookie(&cookie, r, "", 0);
        answer(v->s, v->x, 200, "message", "You have signed out.", mu_buf_str(&cookie));
    }
}

static void
on_post(void *arg, struct mu_http_exchange *x, const struct mu_http_request *r)
{
    const struct sessions *s = arg;
    json_auto_t *body = json_loadb(r->body, r->body_len, JSON_REJECT_DUPLICATES, NULL);
    const char *name = json_string_value(json_object_get(body, "principal"));
    const char *password = json_string_value(json_object_get(body, "secret"));
    if (name == NULL || password == NULL) {
        answer(s, x, 400, "message",
               "The body must be {\"principal\": ..., \"secret\": ...}.", NULL);
        return;
    }
    const struct visit v = {s, x, mu_xstrdup(name)};
    access_gate_sign_in(s->gate, access_peer_of(s->gate, r).s, v.name, password,
                        on_decided, mu_xmemdup(&v, sizeof(v)));
}

static void
on_delete(void *arg, struct mu_http_exchange *x, const struct mu_http_request *r)
{
    const struct visit v = {arg, x, NULL};
    access_gate_sign_out(v.s->gate, r, on_decided, mu_xmemdup(&v, sizeof(v)));
}

/* Answer with the principal that has signed in. If reading needs no sign-in, the gate has
 * ignored the session. The page still wants to show the name, so check the session
 * here. */
static void on_get(void *arg, struct mu_http_exchange *x, const struct mu_http_request *r)
{
    const struct sessions *s = arg;
    const char *principal = r->principal;
    if (principal == NULL && s->gate != NULL) {
        principal = access_gate_sender(s->gate, r);
    }
    answer(s, x, 200, "principal", principal, NULL);
}

int sessions_start(struct sessions *s, const char *listener, struct mu_error *err)
{
    static const struct {
        const char *method;
        mu_http_handler_cb handler;
        enum mu_action action;
    } routes[] = {
        /* The page sends this request first, also for users who may see only some apps.
         * Masters without passwords serve this route too, because browsers would report a
         * 404 as an error. */
        {"GET", on_get, MU_ACTION_VIEW_APPS},
        {"POST", on_post, MU_ACTION_OPEN},
        {"DELETE", on_delete, MU_ACTION_OPEN},
    };
    size_t count = s->has_passwords ? MU_COUNT_OF(routes) : 1;
    int status = 0;
    for (size_t i = 0; i < count && status == 0; i++) {
        const struct mu_http_route route = {
            .struct_size = sizeof(route),
            .action = routes[i].action,
            .listener = listener,
            .method = routes[i].method,
            .pattern = PATTERN,
            .handler = routes[i].handler,
            .arg = s,
        };
        status = s->host->http_serve(s->host, &route, err);
    }
    return status;
}
