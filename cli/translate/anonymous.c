/* See anonymous.h. */
#include "cli/translate/anonymous.h"

#include "cli/fields.h"
#include "cli/translate/carried.h"
#include "cli/translate/stores.h"
#include "cli/translate/values.h"

#define ANONYMOUS_FIELD "anonymousVolumes"

json_t *cmp_image_volumes(const json_t *facts)
{
    size_t i;
    const json_t *declared;
    json_t *paths = json_object();
    struct cmp_run r = {.world = &(struct cmp_world){.folder = "/"}};
    json_array_foreach (json_object_get(facts, "volumes"), i, declared) {
        const char *path = json_string_value(declared);
        if (path == NULL) {
            continue;
        }
        /* Both runtimes mount a relative path below the root, whatever WORKDIR says. */
        const char *clean = cmp_absolute(&r, mu_arena_printf(&r.arena, "/%s", path));
        if (path[0] == '/' ||
            (clean[1] != '\0' && json_object_get(paths, clean) == NULL)) {
            cmp_json_set(paths, clean, json_boolean(path[0] != '/'));
        }
    }
    mu_arena_release(&r.arena);
    return paths;
}

void cmp_anonymous_write(struct cmp_apps *all, struct cmp_app *a)
{
    if (a->is_job || (all->is_private && !cmp_is_global(a)) ||
        all->cluster->apps == NULL) {
        return;
    }
    const json_t *facts = cmp_known_facts(a);
    json_auto_t *field = json_object(), *declared = cmp_image_volumes(facts);
    const char *path;
    const json_t *unused;
    json_object_foreach (declared, path, unused) {
        cmp_json_set(field, path, json_string("data"));
    }
    /* While no host can tell what the image declares, the stored paths stay. */
    json_t *stored = json_object_get(cmp_carried_image(all, a, facts), ANONYMOUS_FIELD);
    json_object_foreach (stored, path, unused) {
        cmp_json_set(field, path, json_string("data"));
    }
    /* A database with a named volume at its image's path needs no entry. */
    CMP_EACH(entry, cmp_get(a->service, "volumes"))
    {
        (void)json_object_del(field,
                              cmp_text(entry, "target", "")); /* it may be absent */
    }
    const json_t *temporary = json_object_get(all->out->temporary_paths, a->id);
    for (size_t i = 0; i < json_array_size(temporary); i++) {
        cmp_json_set(field, json_string_value(json_array_get(temporary, i)),
                     json_string("temporary"));
    }
    /* The leader guards only the paths that the stored definition has. */
    const json_t *is_relative, *before = cli_find(all->cluster->apps, "id", a->id);
    json_object_foreach (declared, path, is_relative) {
        if (json_is_true(is_relative) && cli_is(field, path, "data") &&
            json_object_get(json_object_get(before, ANONYMOUS_FIELD), path) == NULL) {
            cmp_json_add(all->out->unguarded_paths, a->id, json_string(path));
        }
    }
    if (json_object_size(field) > 0) {
        cmp_json_set(a->json, ANONYMOUS_FIELD, json_incref(field));
    }
}
