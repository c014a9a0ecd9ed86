/* See codec_kept.h. */
#include "definitions/codec_kept.h"

#include <stdlib.h>
#include <string.h>

#include <muster/json_writer.h>
#include <muster/kind/registry.h>

#include "definitions/json/codec_value.h"

void mrt_keep(const struct mrt_at *at,
              const json_t *body,
              const char *const *names,
              char **extra_json)
{
    /* Start with the stored members, because a partial update keeps the members that it
     * does not name. */
    json_t *o = *extra_json == NULL ? json_object() : json_loads(*extra_json, 0, NULL);
    for (size_t i = 0; names[i] != NULL; i++) {
        json_t *v = mrt_get(at, body, names[i]);
        /* No registry takes a larger value. Refuse it here, because later steps parse the
         * text again while the request's own tree is still in memory. */
        if (v != NULL && json_dumpb(v, NULL, 0, JSON_COMPACT | JSON_ENCODE_ANY) >
                             (size_t)MU_REGISTRY_VALUE_MAX) {
            mrt_refuse(at, names[i], "is over the limit of 1048576 bytes (1 MiB)");
        } else if (v != NULL) {
            (void)json_object_set(o, names[i], v);
        }
    }
    char *text =
        json_object_size(o) == 0 ? NULL : json_dumps(o, JSON_COMPACT | JSON_SORT_KEYS);
    mu_text_set(extra_json, text);
    free(text);
    json_decref(o);
}

void mrt_kept_decode(const struct mrt_at *at, const json_t *body, struct mu_app *app)
{
    static const char *const names[] = {"tty", "executorResources", NULL};
    mrt_keep(at, body, names, &app->extra_json);
}

void mrt_kept_write(struct mu_jw *w, const char *extra_json)
{
    json_t *kept = extra_json == NULL ? NULL : json_loads(extra_json, 0, NULL);
    const char *key;
    json_t *value;
    json_object_foreach (kept, key, value) {
        /* A value may be a boolean, and jansson encodes a bare boolean only with
         * JSON_ENCODE_ANY. */
        char *text = json_dumps(value, JSON_COMPACT | JSON_SORT_KEYS | JSON_ENCODE_ANY);
        mu_jw_key(w, key);
        mu_jw_raw(w, text, strlen(text));
        free(text);
    }
    json_decref(kept);
}
