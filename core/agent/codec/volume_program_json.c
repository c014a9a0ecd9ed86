/* See volume_program_json.h. */
#include "agent/codec/volume_program_json.h"

#include <stdlib.h>

#include "codec/json_util.h"

void volume_order_encode(struct mu_buf *out, const struct volume_order *o)
{
    const struct mu_external_volume *v = o->volume;
    struct mu_jw jw, *w = &jw;
    mu_jw_init(w, out);
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "name", v->name);
    mu_jw_opt_text(w, "provider", v->provider);
    mu_jw_key(w, "options");
    mu_jw_object_begin(w);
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
    mu_jw_opt_text(w, "user", o->user);
    mu_jw_object_end(w);
    (void)mu_buf_puts(out, "\n");
}

int volume_answer_decode(const void *data,
                         size_t len,
                         struct volume_answer *out,
                         struct mu_error *err)
{
    struct mu_jr reader = {.err = err}, *r = &reader;
    mu_auto_jv struct mu_jv *o = mu_jr_load(r, data, len, VOLUME_ANSWER_MAX);
    if (o == NULL) {
        return r->status;
    }
    struct volume_answer x = {.busy = mu_jr_strdup(r, o, "busy"),
                              .error = mu_jr_strdup(r, o, "error")};
    if (r->status < 0) {
        free(x.busy);
        free(x.error);
        return r->status;
    }
    *out = x;
    return 0;
}
