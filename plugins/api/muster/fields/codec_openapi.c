/* See codec_openapi.h. */
#include "fields/codec_openapi.h"

#include <string.h>

#include <jansson.h>

#include "fields/codec_fields.h"
#include "kit/alloc.h"
#include "requests/answers.h"

#include "api_muster_openapi.h" /* NOLINT(include): the build makes it */

/* "#/$defs/app" of the schema of definitions becomes the component "Definition_app". */
#define DEFINITION_REF "#/$defs/"
#define DEFINITION_PREFIX "Definition_"

struct mst_openapi_part {
    struct mst_openapi_part *next;
    const char *plugin, *text;
};

void mst_openapi_add(void *instance, const char *plugin, const char *part)
{
    struct mst_openapi_part **end = &((struct mst *)instance)->openapi_parts;
    while (*end != NULL) {
        end = &(*end)->next;
    }
    *end = PLUG_NEW(struct mst_openapi_part);
    **end = (struct mst_openapi_part){NULL, plugin, part};
}

void mst_openapi_release(struct mst *m)
{
    while (m->openapi_parts != NULL) {
        struct mst_openapi_part *part = m->openapi_parts;
        m->openapi_parts = part->next;
        free(part);
    }
}

/* Add the entries of one section: the methods of paths, or the components of each kind.
 * Two plugins may share a path, and its `parameters` if they are equal. */
static int merge_section(json_t *into, json_t *section, struct mu_error *err)
{
    const char *group, *name;
    json_t *entries, *entry;
    json_object_foreach (section, group, entries) {
        if (!json_is_object(entries)) {
            return mu_fail(err, MU_E_INVALID, "'%s' is no object", group);
        }
        if (json_object_get(into, group) == NULL) {
            (void)json_object_set_new(into, group, json_object());
        }
        json_t *known = json_object_get(into, group);
        json_object_foreach (entries, name, entry) {
            const json_t *other = json_object_get(known, name);
            if (other != NULL && !json_equal(other, entry)) {
                return mu_fail(err, MU_E_EXISTS, "another plugin has '%s' in '%s' too",
                               name, group);
            }
            (void)json_object_set(known, name, entry);
        }
    }
    return 0;
}

static int merge_part(json_t *document, const char *text, struct mu_error *err)
{
    json_error_t fault;
    json_auto_t *part = json_loads(text, JSON_REJECT_DUPLICATES, &fault);
    json_t *paths = NULL, *components = NULL;
    if (part == NULL || json_unpack_ex(part, &fault, JSON_STRICT, "{s:o, s?o}", "paths",
                                       &paths, "components", &components) < 0) {
        return mu_fail(err, MU_E_INVALID, "%s", fault.text);
    }
    if (!json_is_object(paths) || (components != NULL && !json_is_object(components))) {
        return mu_fail(err, MU_E_INVALID, "'paths' and 'components' must be objects");
    }
    int rc = merge_section(json_object_get(document, "paths"), paths, err);
    return rc < 0
               ? rc
               : merge_section(json_object_get(document, "components"), components, err);
}

/* What follows "#/$defs/" in the node's reference. NULL: it has no such reference. */
static const char *referred_path(const json_t *node)
{
    const char *ref = json_string_value(json_object_get(node, "$ref"));
    bool is_own =
        ref != NULL && strncmp(ref, DEFINITION_REF, strlen(DEFINITION_REF)) == 0;
    return is_own ? ref + strlen(DEFINITION_REF) : NULL;
}

static json_t *node_at(json_t *node, const char *path)
{
    while (*path != '\0') {
        size_t len = strcspn(path, "/");
        node = json_object_getn(node, path, len);
        path += len + (path[len] == '/');
    }
    return node;
}

/* Turn a node of the schema of definitions into one of the document. `kinds` is "$defs".
 */
static void adapt_schema(json_t *kinds, json_t *node)
{
    /* Generators of clients follow only references to whole components. */
    const char *path;
    while ((path = referred_path(node)) != NULL && strchr(path, '/') != NULL) {
        json_t *target = node_at(kinds, path);
        (void)json_object_del(node, "$ref");
        (void)json_object_update_missing(node, target);
    }
    if (path != NULL) {
        (void)json_object_set_new(
            node, "$ref",
            json_sprintf("#/components/schemas/" DEFINITION_PREFIX "%s", path));
    }
    /* The schema is of the draft 2019-09, and OpenAPI has the draft 2020-12. */
    if (json_is_array(json_object_get(node, "items"))) {
        (void)json_object_set(node, "prefixItems", json_object_get(node, "items"));
        (void)json_object_del(node, "items");
    }
    const char *key;
    json_t *child;
    json_object_foreach (node, key, child) {
        adapt_schema(kinds, child);
    }
    for (size_t i = 0; i < json_array_size(node); i++) {
        adapt_schema(kinds, json_array_get(node, i));
    }
}

static void add_definitions(json_t *document, const struct mu_host *host)
{
    json_auto_t *schema = mst_schema_create(host);
    json_t *schemas = json_object_get(json_object_get(document, "components"), "schemas");
    json_t *kinds = json_object_get(schema, "$defs");
    const char *kind;
    json_t *definition;
    json_object_foreach (kinds, kind, definition) {
        adapt_schema(kinds, definition);
        mu_auto_free char *name = plug_format(DEFINITION_PREFIX "%s", kind);
        (void)json_object_set(schemas, name, definition);
    }
}

void mst_on_openapi(void *arg,
                    struct mu_http_exchange *x,
                    const struct mu_http_request *req)
{
    (void)req;
    struct mst *m = arg;
    json_auto_t *document = json_loads(openapi_part, 0, NULL);
    (void)json_object_set_new(json_object_get(document, "info"), "version",
                              json_string(MU_PLUGIN_VERSION));
    add_definitions(document, m->host);
    for (const struct mst_openapi_part *p = m->openapi_parts; p != NULL; p = p->next) {
        struct mu_error err;
        if (merge_part(document, p->text, &err) < 0) {
            mst_refuse(m, x, 500,
                       "The plugin '%s' describes its routes wrongly: %s. Correct it, or "
                       "switch it off.",
                       p->plugin, err.text);
            return;
        }
    }
    mst_reply_json(m, x, document);
}
