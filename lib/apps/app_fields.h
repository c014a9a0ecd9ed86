/* The rules for fields that plugins own (muster/fields.h). The APIs and the app
 * scheduler share them. Only the last two functions ask the host, on the loop thread. */
#ifndef PLUG_APP_FIELDS_H
#define PLUG_APP_FIELDS_H

#include <string.h>

#include <muster/fields.h>

/* The warning that follows the name of a stored field. */
#define PLUG_FIELD_OWNERLESS                                                             \
    "is kept, but has no effect, because the leading master lacks its plugin. Load the " \
    "plugin on all masters, or remove the member."

/* Return the field that owns `instances`, or NULL. app may be NULL. */
static inline const struct mu_app_field *plug_instances_owner(const struct mu_app *app)
{
    for (size_t i = 0; app != NULL && i < app->field_count; i++) {
        if ((app->fields[i].traits & MU_FIELD_OWNS_INSTANCES) != 0) {
            return &app->fields[i];
        }
    }
    return NULL;
}

/* Does the app have this field with the same value? app may be NULL. */
static inline bool plug_has_field(const struct mu_app *app, const struct mu_app_field *f)
{
    const struct mu_app_field *own = app != NULL ? mu_app_get_field(app, f->name) : NULL;
    return own != NULL && strcmp(own->json, f->json) == 0;
}

static inline uint32_t plug_within_range(const struct mu_app_field *owner, uint32_t count)
{
    if (count < owner->min_instances) {
        return owner->min_instances;
    }
    return count < owner->max_instances ? count : owner->max_instances;
}

/* Return the number of instances with which `next` replaces `present`, which may be NULL.
 * An owned number stays, except that `next` stops the app or ends such a stop. */
static inline uint32_t plug_instances_after(const struct mu_app *present,
                                            const struct mu_app *next)
{
    const struct mu_app_field *owner = plug_instances_owner(next);
    if (owner == NULL || present == NULL || next->instances == 0 ||
        (present->instances == 0 && owner->min_instances > 0)) {
        return next->instances;
    }
    /* While the plugin is missing, people may scale the app beyond the range. */
    return plug_has_field(present, owner) ? present->instances
                                          : plug_within_range(owner, present->instances);
}

/* Does a deployment of this author give way to every other change? author may be NULL. */
static inline bool plug_author_yields(const char *author)
{
    return author != NULL &&
           strncmp(author, MU_FIELD_AUTHOR, strlen(MU_FIELD_AUTHOR)) == 0;
}

/* Return a field of this process's plugins, or NULL behind the last one. */
static inline const struct mu_field *
plug_field_at(const struct mu_host *host, size_t index, void **out_owner)
{
    void *core = NULL;
    const struct mu_field_list *list =
        host->find_interface != NULL
            ? host->find_interface(host, MU_FIELD_LIST_INTERFACE, &core)
            : NULL;
    return list != NULL ? list->at(core, index, out_owner) : NULL;
}

static inline const struct mu_field *
plug_field_named(const struct mu_host *host, const char *name, void **out_owner)
{
    const struct mu_field *f;
    for (size_t i = 0; (f = plug_field_at(host, i, out_owner)) != NULL; i++) {
        if (strcmp(f->name, name) == 0) {
            break;
        }
    }
    return f;
}

#endif
