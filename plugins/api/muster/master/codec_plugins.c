/* See codec_plugins.h. */
#include "master/codec_plugins.h"

#include <string.h>

#include "kit/alloc.h"
#include "kit/codec_routes.h"
#include "views/plugin_view.h"

struct encoding {
    json_t *list;
    uint32_t roles;
};

static bool has_plugin(const json_t *list, const char *name)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *other = json_object_get(json_array_get(list, i), "name");
        if (strcmp(json_string_value(other), name) == 0) {
            return true;
        }
    }
    return false;
}

static void on_plugin_row(void *arg, const void *row)
{
    const struct encoding *e = arg;
    const struct plug_plugin_row *p = row;
    mu_auto_free char *name = plug_format("%s_%s", p->kind, p->name);
    if (has_plugin(e->list, name)) {
        return; /* a second instance */
    }
    json_t *needs = json_array();
    for (const struct mu_need *n = p->needs; n->interface != NULL; n++) {
        if (n->roles == 0 || (n->roles & e->roles) != 0) {
            (void)json_array_append_new(needs, plug_string(n->interface));
        }
    }
    (void)json_array_append_new(
        e->list, json_pack("{s:s, s:o, s:o, s:o, s:o, s:b, s:o}", "name", name, "version",
                           plug_string(p->version), "summary", plug_string(p->summary),
                           "abi", json_sprintf("%u.%u", p->abi_major, p->abi_minor),
                           "flag", json_sprintf("--%s", p->flag), "default",
                           p->is_default, "needs", needs));
}

json_t *mst_plugins_encode(const struct mu_core *core, uint32_t roles)
{
    struct encoding e = {json_array(), roles};
    (void)core->query(core, PLUG_Q_PLUGINS, NULL, on_plugin_row, &e);
    return e.list;
}

json_t *mst_plugins_decode(const char *json)
{
    json_auto_t *root = json_loads(json, 0, NULL);
    json_t *list = json_object_get(root, "plugins");
    return json_is_array(list) ? json_incref(list) : NULL;
}

void mst_plugins_write(struct mu_jw *w, const json_t *plugins)
{
    mu_auto_free char *text = json_dumps(plugins, JSON_COMPACT);
    if (text != NULL) {
        mu_jw_key(w, "plugins");
        mu_jw_raw(w, text, strlen(text));
    }
}

void mst_plugins_versions(const json_t *plugins, struct mu_pairs *out)
{
    for (size_t i = 0; i < json_array_size(plugins); i++) {
        const char *name, *version;
        if (json_unpack(json_array_get(plugins, i), "{s:s, s:s}", "name", &name,
                        "version", &version) == 0) {
            mu_pairs_set(out, name, version);
        }
    }
}
