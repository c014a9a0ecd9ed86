/* See codec_plugins.h. */
#include "master/codec_plugins.h"

#include <jansson.h>

#include "kit/json_members.h"

void mst_plugins_encode(struct mu_jw *w, const struct mu_pairs *plugins)
{
    plug_kv_array(w, "plugins");
    for (size_t i = 0; i < plugins->count; i++) {
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "name", plugins->v[i].key);
        mu_jw_kv_string(w, "version", plugins->v[i].value);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
}

bool mst_plugins_decode(const char *json, struct mu_pairs *out)
{
    json_auto_t *root = json_loads(json, 0, NULL);
    const json_t *list = json_object_get(root, "plugins");
    for (size_t i = 0; i < json_array_size(list); i++) {
        const char *name, *version;
        if (json_unpack(json_array_get(list, i), "{s:s, s:s}", "name", &name, "version",
                        &version) == 0) {
            mu_pairs_set(out, name, version);
        }
    }
    return json_is_array(list);
}
