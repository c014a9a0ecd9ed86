/* See parts.h. */
#include "parts.h"

#include "common/alloc.h"

int bk_serve(struct bk_env *env,
             const char *method,
             const char *pattern,
             enum mu_action action,
             mu_http_handler_cb handler,
             struct mu_error *err)
{
    struct mu_http_route route = {.struct_size = sizeof(route),
                                  .action = action,
                                  .listener = "master",
                                  .method = method,
                                  .pattern = pattern,
                                  .handler = handler,
                                  .arg = env};
    int rc = env->host->http_serve(env->host, &route, err);
    route.listener = "marathon";
    return rc < 0 ? rc : env->host->http_serve(env->host, &route, err);
}

bool bk_is_for_me(struct bk_env *env,
                  struct mu_http_exchange *x,
                  mu_http_handler_cb again)
{
    if (!plug_to_leader(&env->to_leader, x, again, env)) {
        return false;
    }
    if (env->calls == NULL) {
        bk_refuse(env, x, 501, "Backups and moves need the store. Remove --no-store.");
    } else if (!env->is_loaded) {
        bk_refuse(env, x, 503, "The leader has not loaded the backups. Try again.");
    }
    return env->is_loaded;
}

void bk_reply(const struct bk_env *env,
              struct mu_http_exchange *x,
              int status,
              json_t *body)
{
    static const struct mu_http_header headers[] = {{"Content-Type", "application/json"},
                                                    {"Cache-Control", "no-store"}};
    mu_auto_free char *text = json_dumps(body, JSON_COMPACT);
    json_decref(body);
    env->host->http_reply(x, text != NULL ? status : 500, headers, MU_COUNT_OF(headers),
                          text, text != NULL ? strlen(text) : 0);
}

void bk_refuse(const struct bk_env *env,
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
    bk_reply(env, x, status, json_pack("{s:o}", "message", bk_string(text)));
}

json_t *bk_string(const char *text)
{
    json_t *string = json_string(text);
    if (string != NULL) {
        return string;
    }
    mu_auto_free char *plain = mu_xstrdup(text);
    for (char *c = plain; *c != '\0'; c++) {
        if ((unsigned char)*c > 127) {
            *c = '?';
        }
    }
    return json_string(plain);
}
