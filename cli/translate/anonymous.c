/* See anonymous.h. */
#include "cli/translate/anonymous.h"

#include "cli/fields.h"
#include "cli/translate/carried.h"
#include "cli/translate/stores.h"
#include "cli/translate/values.h"

#define ANONYMOUS_FIELD "anonymousVolumes"

static void add_anonymous_paths(struct cmp_run *r,
                                json_t *field,
                                const json_t *paths,
                                const char *kind)
{
    for (size_t i = 0; i < json_array_size(paths); i++) {
        const char *path = json_string_value(json_array_get(paths, i));
        if (path != NULL && path[0] == '/') {
            cmp_json_set(field, cmp_absolute(r, path), json_string(kind));
        }
    }
}

void cmp_anonymous_write(struct cmp_apps *all, struct cmp_app *a)
{
    if (a->is_job || (all->is_private && !cmp_is_global(a)) ||
        all->cluster->apps == NULL) {
        return;
    }
    const json_t *facts = cmp_known_facts(a);
    json_auto_t *field = json_object();
    add_anonymous_paths(all->r, field, json_object_get(facts, "volumes"), "data");
    /* While no host can tell what the image declares, the stored paths stay. */
    const char *path;
    const json_t *unused;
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
    add_anonymous_paths(all->r, field, json_object_get(all->out->temporary_paths, a->id),
                        "temporary");
    if (json_object_size(field) > 0) {
        cmp_json_set(a->json, ANONYMOUS_FIELD, json_incref(field));
    }
}
