/* See executor_json.h. Members with the value 0, false or NULL are left out. */
#include "codec/executor_json.h"

#include <string.h>

#include "base/base64.h"
#include "codec/command_json.h"

void bytes_encode(struct mu_jw *w, const char *key, const void *data, size_t len)
{
    if (len == 0) {
        return;
    }
    struct mu_buf text;
    mu_buf_init(&text, len * 2 + 4); /* base64 needs 4 characters for 3 bytes */
    base64_append(&text, data, len, BASE64_PADDED);
    mu_jw_kv_string(w, key, mu_buf_str(&text));
    mu_buf_release(&text);
}

char *
bytes_decode(struct mu_jr *r, const struct mu_jv *o, const char *key, size_t *out_len)
{
    *out_len = 0;
    const char *text = mu_jr_string(r, o, key);
    if (text == NULL || *text == '\0') {
        return NULL;
    }
    struct mu_buf bytes;
    mu_buf_init(&bytes, strlen(text));
    if (base64_decode(text, strlen(text), BASE64_PADDED, &bytes) < 0) {
        mu_jr_fail(r, key, "base64 was expected");
        mu_buf_release(&bytes);
        return NULL;
    }
    *out_len = bytes.len;
    return mu_buf_take(&bytes);
}

/* Most members are those of ExecutorInfo in Mesos. */
void executor_info_encode(struct mu_jw *w, const struct mu_executor_info *e)
{
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "id", e->id.s);
    mu_jw_kv_int(w, "type", e->type);
    mu_jw_opt_string(w, "fw", e->framework_id.s);
    mu_jw_opt_text(w, "name", e->name);
    mu_jw_opt_text(w, "source", e->source);
    mu_jw_key(w, "res");
    mu_resources_encode(w, &e->resources);
    mu_jw_key(w, "cmd");
    command_encode(w, &e->command);
    if (e->container.type != MU_CONTAINER_NONE) {
        mu_jw_key(w, "cont");
        container_encode(w, &e->container);
    }
    if (e->labels.count > 0) {
        mu_jw_key(w, "labels");
        mu_pairs_encode(w, &e->labels);
    }
    /* A grace period of 0 is not the same as no grace period, so 0 is written too. */
    if (e->has_shutdown_grace) {
        mu_jw_key(w, "grace");
        mu_jw_uint(w, e->shutdown_grace_ms);
    }
    bytes_encode(w, "wire", e->wire, e->wire_len);
    mu_jw_object_end(w);
}

struct mu_executor_info *executor_info_decode(struct mu_jr *r, const struct mu_jv *o)
{
    struct mu_executor_info *e = mu_executor_info_create();
    MU_JR_ID(r, o, "id", &e->id);
    e->type = (uint32_t)mu_jr_uint(r, o, "type", MU_EXECUTOR_CUSTOM);
    MU_JR_ID(r, o, "fw", &e->framework_id);
    e->name = mu_jr_strdup(r, o, "name");
    e->source = mu_jr_strdup(r, o, "source");
    mu_resources_decode(r, o, "res", &e->resources);
    const struct mu_jv *cmd = mu_jr_object(r, o, "cmd");
    if (cmd != NULL) {
        command_decode(r, cmd, &e->command);
    }
    const struct mu_jv *cont = mu_jr_object(r, o, "cont");
    if (cont != NULL) {
        container_decode(r, cont, &e->container);
    }
    mu_pairs_decode(r, o, "labels", &e->labels);
    e->has_shutdown_grace = mu_jv_get(o, "grace") != NULL;
    e->shutdown_grace_ms = mu_jr_uint(r, o, "grace", INT64_MAX);
    e->wire = bytes_decode(r, o, "wire", &e->wire_len);
    if (MU_ID_EMPTY(e->id)) {
        mu_jr_fail(r, "id", "an executor needs one");
    }
    if (r->status < 0) {
        mu_executor_info_unref(e);
        return NULL;
    }
    return e;
}
