/* See codec_routes.h. */
#include "kit/codec_routes.h"

#include "base/utf8.h"
#include "kit/alloc.h"

int plug_serve(const struct mu_host *host,
               const char *method,
               const char *pattern,
               enum mu_action action,
               mu_http_handler_cb handler,
               void *arg,
               struct mu_error *err)
{
    struct mu_http_route route = {.struct_size = sizeof(route),
                                  .action = action,
                                  .listener = "master",
                                  .method = method,
                                  .pattern = pattern,
                                  .handler = handler,
                                  .arg = arg};
    int rc = host->http_serve(host, &route, err);
    route.listener = "marathon";
    return rc < 0 ? rc : host->http_serve(host, &route, err);
}

void plug_reply_text(const struct mu_host *host,
                     struct mu_http_exchange *x,
                     int status,
                     const char *json)
{
    static const struct mu_http_header headers[] = {{"Content-Type", "application/json"},
                                                    {"Cache-Control", "no-store"}};
    host->http_reply(x, status, headers, MU_COUNT_OF(headers), json, strlen(json));
}

void plug_reply(const struct mu_host *host,
                struct mu_http_exchange *x,
                int status,
                json_t *body)
{
    mu_auto_free char *text = json_dumps(body, JSON_COMPACT);
    json_decref(body);
    plug_reply_text(host, x, text != NULL ? status : 500, text != NULL ? text : "");
}

void plug_refuse(const struct mu_host *host,
                 struct mu_http_exchange *x,
                 int status,
                 const char *fmt,
                 ...)
{
    char text[2048];
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof(text), fmt, args);
    va_end(args);
    plug_reply(host, x, status, json_pack("{s:o}", "message", plug_string(text)));
}

void plug_refuse_with_reason(void *host,
                             struct mu_http_exchange *x,
                             int status,
                             const char *reason)
{
    plug_refuse(host, x, status, "%s", reason);
}

static void
refuse_passage(void *arg, struct mu_http_exchange *x, int status, const char *text)
{
    plug_refuse(arg, x, status, "No leading master has responded: %s.", text);
}

struct plug_to_leader plug_to_leader_json(const struct mu_host *host,
                                          const struct mu_core *core)
{
    enum { LEADER_WAIT_MS = 3000 };
    /* NOLINTNEXTLINE(performance-no-int-to-ptr): refuse_passage() restores the const */
    void *arg = (void *)(uintptr_t)host;
    return (struct plug_to_leader){.host = host,
                                   .core = core,
                                   .wait_ms = LEADER_WAIT_MS,
                                   .refuse = refuse_passage,
                                   .arg = arg};
}

json_t *plug_stringn(const char *text, size_t len)
{
    mu_auto_free char *plain = plug_alloc(len + 1);
    memcpy(plain, text, len);
    for (size_t i = 0; i < len;) {
        size_t n = plain[i] != '\0' ? mu_utf8_sequence(plain + i, len - i) : 0;
        if (n == 0) {
            plain[i++] = '?';
        }
        i += n;
    }
    return json_stringn_nocheck(plain, len);
}

json_t *plug_string(const char *text)
{
    return plug_stringn(text, strlen(text));
}
