/* Routes that answer in JSON, for plugins that use jansson.
 *
 * Any thread may call the functions for strings and members. Call the others on the loop
 * thread only. */
#ifndef PLUG_JSON_CODEC_ROUTES_H
#define PLUG_JSON_CODEC_ROUTES_H

#include <jansson.h>

#include "kit/route_table.h"

/* Add a route on both ports of a master. Prefer a table: route_table.h. */
int plug_serve(const struct mu_host *host,
               const char *method,
               const char *pattern,
               enum mu_action action,
               mu_http_handler_cb handler,
               void *arg,
               struct mu_error *err);
/* Answer with `body`, and take its reference. */
void plug_reply(const struct mu_host *host,
                struct mu_http_exchange *x,
                int status,
                json_t *body);
/* Settings for plug_to_leader() that refuse with plug_refuse(). */
struct plug_to_leader plug_to_leader_json(const struct mu_host *host,
                                          const struct mu_core *core);

/* A JSON string, with '?' for each byte that is NUL or not valid UTF-8. */
json_t *plug_string(const char *text);
json_t *plug_stringn(const char *text, size_t len);

/* "" and 0 stand for a member that is missing. */
static inline const char *plug_text(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text != NULL ? text : "";
}

static inline int64_t plug_number(const json_t *object, const char *key)
{
    return json_integer_value(json_object_get(object, key));
}

#endif
