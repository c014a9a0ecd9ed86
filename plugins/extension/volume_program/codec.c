/* See codec.h. */
#include "codec.h"

#include <jansson.h>

#include "kit/alloc.h"
#include "kit/json_members.h"

void volume_order_encode(struct mu_buf *out, const struct mu_volume_order *o)
{
    const struct mu_external_volume *v = o->volume;
    struct mu_jw jw, *w = &jw;
    mu_jw_init(w, out);
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "name", v->name);
    plug_kv_optional(w, "provider", v->provider);
    plug_kv_object(w, "options");
    for (size_t i = 0; i < v->options.count; i++) {
        mu_jw_kv_string(w, v->options.v[i].key, v->options.v[i].value);
    }
    mu_jw_object_end(w);
    if (v->size_milli > 0) {
        mu_jw_kv_milli(w, "size", v->size_milli);
    }
    mu_jw_kv_bool(w, "shared", v->is_shared);
    mu_jw_kv_string(w, "host", o->host);
    mu_jw_kv_string(w, "path", o->path);
    plug_kv_optional(w, "user", o->user);
    mu_jw_object_end(w);
    (void)mu_buf_puts(out, "\n");
}

static int
get_text(const json_t *o, const char *key, const char **out, struct mu_error *err)
{
    const json_t *v = json_object_get(o, key);
    *out = json_string_value(v);
    return v == NULL || json_is_null(v) || *out != NULL
               ? 0
               : mu_fail(err, MU_E_INVALID, "member '%s': a string was expected", key);
}

int volume_answer_decode(const void *data,
                         size_t len,
                         struct volume_answer *out,
                         struct mu_error *err)
{
    json_error_t where;
    const char *busy = NULL, *error = NULL;
    json_t *root = json_loadb(len > 0 ? data : "", len, JSON_REJECT_DUPLICATES, &where);
    int rc = root == NULL ? mu_fail(err, MU_E_INVALID, "JSON at line %d column %d: %s",
                                    where.line, where.column, where.text)
             : !json_is_object(root)
                 ? mu_fail(err, MU_E_INVALID, "a JSON object was expected")
                 : get_text(root, "busy", &busy, err);
    rc = rc < 0 ? rc : get_text(root, "error", &error, err);
    if (rc == 0) {
        *out = (struct volume_answer){plug_strdup(busy), plug_strdup(error)};
    }
    json_decref(root);
    return rc;
}
