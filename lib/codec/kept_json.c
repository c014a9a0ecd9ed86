/* See kept_json.h. */
#include "codec/kept_json.h"

#include <string.h>

#include "base/vec.h"
#include "codec/json_util.h"

/* Sums of two such numbers do not overflow. */
#define NUMBER_MAX (1ull << 53)

void kept_volume_encode(struct mu_jw *w, const struct kept_volume *k)
{
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "id", k->id);
    mu_jw_kv_string(w, "app", k->app_id);
    mu_jw_kv_string(w, "path", k->container_path);
    mu_jw_opt_text(w, "home", k->home_id);
    mu_jw_opt_uint(w, "source", k->source);
    mu_jw_opt_text(w, "root", k->root);
    mu_jw_opt_int(w, "size", k->size_milli);
    mu_jw_opt_int(w, "kept", k->kept_ms);
    mu_jw_opt_uint(w, "retention", k->retention_ms);
    mu_jw_object_end(w);
}

static struct kept_volume volume_decode(struct mu_jr *r, const struct mu_jv *o)
{
    struct kept_volume k = {0};
    k.id = mu_jr_strdup(r, o, "id");
    k.app_id = mu_jr_strdup(r, o, "app");
    k.container_path = mu_jr_strdup(r, o, "path");
    k.home_id = mu_jr_strdup(r, o, "home");
    k.source = (uint32_t)mu_jr_uint(r, o, "source", DISK_MOUNT);
    k.root = mu_jr_strdup(r, o, "root");
    k.size_milli = (int64_t)mu_jr_uint(r, o, "size", NUMBER_MAX);
    k.kept_ms = (int64_t)mu_jr_uint(r, o, "kept", NUMBER_MAX);
    k.retention_ms = mu_jr_uint(r, o, "retention", NUMBER_MAX);
    if (k.id == NULL || !kept_id_is_valid(k.id) || k.app_id == NULL ||
        k.container_path == NULL || (k.root == NULL) != (k.source == DISK_WORK_DIR)) {
        mu_jr_fail(r, "id", "a kept volume needs an id, an app, a path and a disk");
    }
    return k;
}

int kept_volume_decode(const char *text, struct kept_volume *out, struct mu_error *err)
{
    struct mu_jr r = {.err = err};
    struct mu_jv *o = mu_jr_load(&r, text, strlen(text), KEPT_RECORD_MAX);
    if (o == NULL) {
        return r.status;
    }
    struct kept_volume k = volume_decode(&r, o);
    mu_jv_free(o);
    if (r.status < 0) {
        kept_volume_release(&k);
        return r.status;
    }
    *out = k;
    return 0;
}

void kept_report_encode(struct mu_jw *w, const struct kept_report *r)
{
    mu_jw_object_begin(w);
    mu_jw_opt_uint(w, "retention", r->retention_ms);
    mu_jw_key(w, "volumes");
    mu_jw_array_begin(w);
    for (size_t i = 0; i < r->count; i++) {
        kept_volume_encode(w, &r->v[i]);
    }
    mu_jw_array_end(w);
    mu_jw_object_end(w);
}

int kept_report_decode(const char *data,
                       size_t len,
                       struct kept_report *out,
                       struct mu_error *err)
{
    struct mu_jr r = {.err = err};
    struct mu_jv *o = mu_jr_load(&r, data != NULL ? data : "", len, KEPT_REPORT_MAX);
    if (o == NULL) {
        return r.status;
    }
    struct kept_report report = {.retention_ms =
                                     mu_jr_uint(&r, o, "retention", NUMBER_MAX)};
    mu_jv_foreach(e, mu_jr_array(&r, o, "volumes"))
    {
        if (!mu_jv_is(e, MU_JV_OBJECT)) {
            mu_jr_fail(&r, "volumes", "must contain objects");
        }
        if (r.status == 0) {
            struct kept_volume k = volume_decode(&r, e);
            MU_VEC_PUSH(&report, k);
        }
    }
    mu_jv_free(o);
    if (r.status < 0) {
        kept_report_release(&report);
        return r.status;
    }
    *out = report;
    return 0;
}
