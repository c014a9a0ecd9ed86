/* See places.h. The keys of `places` are "ID KEY" for a place, "ID SETTING" for a
 * whole quote, and "ID /PATH" for a field from `x-muster`. "ID /PATH/" stands for the
 * fields that are missing in a map of the user's. */
#include "cli/translate/places.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/fields.h"
#include "containers/docker_options.h"
#include "rights/settings.h"

struct placing {
    const struct cmp_apps *all;
    const char *id;
    json_t *places;
};

static void put_place(const struct placing *p,
                      const char *name,
                      const struct cmp_node *at,
                      const char *words)
{
    mu_auto_free char *key = mu_xasprintf("%s %s", p->id, name);
    if (json_object_get(p->places, key) == NULL) {
        mu_auto_free char *text =
            mu_xasprintf(CLI_PLACE "%s", CLI_PLACE_OF(at->place), words);
        (void)json_object_set_new_nocheck(p->places, key, json_string_nocheck(text));
    }
}

static void put_quote(const struct placing *p,
                      const char *key,
                      const char *value,
                      const struct cmp_node *at,
                      const char *written)
{
    mu_auto_free char *setting = plug_setting_format(key, value);
    mu_auto_free char *words = mu_xasprintf(": %s: %s", key, written);
    put_place(p, setting, at, words);
}

static void
place_mount(const struct placing *p, const char *key, const struct cmp_node *entry)
{
    const char *source = cmp_text(entry, "source", "");
    const char *mode = cmp_is(entry, "read_only", "true") ? ":ro" : "";
    const struct cmp_node *volume = cmp_member(cmp_get(p->all->root, "volumes"), source);
    mu_auto_free char *usual = volume != NULL && !cmp_is(volume, "external", "true")
                                   ? mu_xasprintf("%s_%s", p->all->project, source)
                                   : mu_xstrdup(source);
    const char *name = cmp_text(volume, "name", usual);
    mu_auto_free char *value = mu_xasprintf("%s%s", name, mode);
    mu_auto_free char *written =
        mu_xasprintf("%s:%s%s", source, cmp_text(entry, "target", source), mode);
    put_quote(p, key, value, entry, written);
    const struct cmp_node *driver = cmp_get(volume, "driver_opts");
    driver = driver != NULL ? driver : cmp_get(volume, "driver");
    if (driver != NULL) {
        mu_auto_free char *setting = plug_setting_format("driver_opts", name);
        mu_auto_free char *words =
            mu_xasprintf(": %s of the volume %s", driver->key, source);
        put_place(p, setting, driver, words);
        put_place(p, "driver_opts", driver, "");
    }
}

/* The values of a map are not quoted, because they may be passwords. */
static void place_key(const struct placing *p, const char *key, const struct cmp_node *n)
{
    if (n == NULL) {
        return;
    }
    put_place(p, key, n, "");
    CMP_EACH(child, n)
    {
        const char *word =
            child->key != NULL ? child->key : cmp_text(child, "published", child->text);
        if (plug_option_is_in(" volumes devices ", key)) {
            place_mount(p, key, child);
        } else if (cmp_is(child, "privileged", "true")) { /* a hook */
            put_place(p, "privileged", cmp_get(child, "privileged"), "");
        } else if (!plug_option_is_in(" command entrypoint ", key)) {
            put_quote(p, key, word, child, word);
        }
    }
}

void cmp_places_note(const struct cmp_apps *all, const struct cmp_app *a, json_t *places)
{
    const struct placing p = {all, a->id, places};
    CMP_EACH(n, a->service)
    {
        place_key(&p, n->key, n);
    }
    place_key(&p, "labels", cmp_get(a->service, "deploy.labels"));
    place_key(&p, "logging.driver", cmp_get(a->service, "logging.driver"));
    place_key(&p, "logging.options", cmp_get(a->service, "logging.options"));
}

static const char *
find_place(const json_t *places, const char *id, const char *name, size_t len)
{
    mu_auto_free char *key = mu_xasprintf("%s %.*s", id, (int)len, name);
    return json_string_value(json_object_get(places, key));
}

char *cmp_places_quote(const json_t *places, const char *id, const char *setting)
{
    size_t key_len = strcspn(setting, "=");
    const char *value = setting + key_len + (setting[key_len] == '=');
    /* The entry of a map or a volume is known only by its name. */
    const size_t lengths[] = {strlen(setting), key_len + 1 + strcspn(value, "=,")};
    for (size_t i = 0; value[0] != '\0' && i < MU_COUNT_OF(lengths); i++) {
        const char *quote = find_place(places, id, setting, lengths[i]);
        if (quote != NULL) {
            return mu_xstrdup(quote);
        }
    }
    const char *place = find_place(places, id, setting, key_len);
    place =
        place != NULL ? place : find_place(places, id, "x-muster", strlen("x-muster"));
    return mu_xasprintf("%s: %.*s%s%s", place != NULL ? place : cli_text(places, id),
                        (int)key_len, setting, value[0] != '\0' ? ": " : "", value);
}

/* ---- the fields from x-muster ---- */

/* Each child repeats its parent's path, so long keys would multiply. */
enum { FIELD_PATH_MAX = 256 };

void cmp_places_note_field(const struct cmp_apps *all,
                           const char *id,
                           const char *path,
                           const struct cmp_node *at,
                           const char *written)
{
    mu_auto_free char *key = mu_xasprintf("%s %s", id, path);
    mu_auto_free char *text =
        mu_xasprintf(CLI_PLACE ": %s", CLI_PLACE_OF(at->place), written);
    (void)json_object_set_new_nocheck(all->out->places, key, json_string_nocheck(text));
}

/* NOLINTNEXTLINE(misc-no-recursion): FIELD_PATH_MAX limits the depth */
static void place_fields(const struct placing *p,
                         const json_t *base,
                         const struct cmp_node *n,
                         const char *path,
                         const char *written)
{
    if (strlen(path) > FIELD_PATH_MAX) {
        return;
    }
    if (cmp_json_replaces(base, n)) {
        base = NULL;
    }
    if (path[0] != '\0') {
        cmp_places_note_field(p->all, p->id, path, n, written);
    }
    if (base == NULL && n->kind == CLI_NODE_MAP) {
        mu_auto_free char *below = mu_xasprintf("%s/", path);
        cmp_places_note_field(p->all, p->id, below, n, written);
    }
    size_t index = 0;
    CMP_EACH(child, n)
    {
        if (n->kind == CLI_NODE_MAP) {
            mu_auto_free char *field = mu_xasprintf("%s/%s", path, child->key);
            mu_auto_free char *key = mu_xasprintf("%s.%s", written, child->key);
            place_fields(p, json_object_get(base, child->key), child, field, key);
        } else {
            /* The user's entries follow the generated ones. */
            mu_auto_free char *field =
                mu_xasprintf("%s(%zu)", path, json_array_size(base) + index);
            mu_auto_free char *key = mu_xasprintf("%s[%zu]", written, index++);
            place_fields(p, NULL, child, field, key);
        }
    }
}

void cmp_places_note_merge(const struct cmp_apps *all,
                           const char *id,
                           const json_t *base,
                           const struct cmp_node *own)
{
    place_fields(&(struct placing){all, id, all->out->places}, base, own, "", "x-muster");
}

char *cmp_places_find_field(const json_t *places, const char *id, const char *path)
{
    if (path[0] != '/') {
        return NULL;
    }
    const char *exact = find_place(places, id, path, strlen(path));
    const char *slash = strrchr(path, '/');
    /* The field `expose` also has the entries that `ports` generates. */
    const char *ports = find_place(places, id, "ports", strlen("ports"));
    if (ports != NULL && strcmp(path, "/expose") == 0) {
        return exact != NULL ? mu_xasprintf("%s or ports", exact)
                             : mu_xasprintf("%s: ports", ports);
    }
    if (exact != NULL) {
        return mu_xstrdup(exact);
    }
    const char *parent = find_place(places, id, path, (size_t)(slash + 1 - path));
    return parent != NULL ? mu_xasprintf("%s.%s", parent, slash + 1) : NULL;
}
