/* The fields of an app that plugins own (muster/fields.h). */
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "domain/app/app.h"

const struct mu_app_field *mu_app_get_field(const struct mu_app *a, const char *name)
{
    for (size_t i = 0; i < a->field_count; i++) {
        if (strcmp(a->fields[i].name, name) == 0) {
            return &a->fields[i];
        }
    }
    return NULL;
}

void mu_app_add_field(struct mu_app *a, const struct mu_app_field *field)
{
    struct mu_app_field copy = *field;
    copy.name = mu_xstrdup(field->name);
    copy.json = mu_xstrdup(field->json);
    a->fields = mu_xrealloc_array(a->fields, a->field_count + 1, sizeof(*a->fields));
    a->fields[a->field_count++] = copy;
}

void mu_app_clear_fields(struct mu_app *a)
{
    for (size_t i = 0; i < a->field_count; i++) {
        free((void *)(uintptr_t)a->fields[i].name);
        free((void *)(uintptr_t)a->fields[i].json);
    }
    free(a->fields);
    a->fields = NULL;
    a->field_count = 0;
}

static bool has_fields_of(const struct mu_app *a, const struct mu_app *b, uint32_t traits)
{
    for (size_t i = 0; i < b->field_count; i++) {
        const struct mu_app_field *wanted = &b->fields[i];
        const struct mu_app_field *found = mu_app_get_field(a, wanted->name);
        if ((wanted->traits & traits) == traits &&
            (found == NULL || strcmp(found->json, wanted->json) != 0)) {
            return false;
        }
    }
    return true;
}

/* Only values are compared, so that a new version of a plugin changes no app. */
bool app_same_fields(const struct mu_app *a, const struct mu_app *b, uint32_t traits)
{
    return has_fields_of(a, b, traits) && has_fields_of(b, a, traits);
}
