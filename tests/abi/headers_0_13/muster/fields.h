/* The interface "field", since 0.11: a plugin owns a top-level member of definitions.
 *
 * Any number of plugins may offer it, once for each field. Muster checks a value, stores
 * it with the app, and shows it like its own members. The plugin reads it with
 * mu_app_get_field() (app.h). Loop thread. */
#ifndef MU_FIELDS_H
#define MU_FIELDS_H

#include <muster/app.h>
#include <muster/buf.h>
#include <muster/host.h>

MU_EXTERN_C_BEGIN

#define MU_FIELD_INTERFACE "field"
#define MU_FIELD_BYTES_MAX 16384 /* of a value */
/* An owner of `instances` scales one app at a time, with this prefix and its name as the
 * command's `principal`. Such a deployment gives way to every other change. */
#define MU_FIELD_AUTHOR "extension:"

struct mu_field_check { /* valid during the call */
    uint32_t struct_size;
    const struct mu_app *app; /* the new definition; its `fields` are not complete */
    const char *json;         /* the value, which fits the schema */
    /* The plugin may set the members below. */
    const char *path; /* of a fault inside the value, such as "max"; a constant */
    /* With MU_FIELD_OWNS_INSTANCES: the allowed numbers, at first 1 and UINT32_MAX.
     * People can always stop the app with 0. */
    uint32_t min_instances, max_instances;
};

/* The table of the interface. Both functions may be NULL, and must not wait. */
struct mu_field {
    uint32_t struct_size;
    uint32_t traits;    /* enum mu_field_traits */
    const char *name;   /* at most 64 letters and digits */
    const char *schema; /* JSON Schema; the plugin guide names the enforced keywords */
    /* Refuse a definition with a negative code. The text follows the field's name: "needs
     * a port". Change nothing, because the request may be a dry run or be forbidden. */
    int (*check)(void *instance, struct mu_field_check *check, struct mu_error *err);
    /* Append sentences for all who may view the app: what the plugin does or waits for.
     */
    void (*describe)(void *instance, const struct mu_app *app, struct mu_buf *out);
};

/* The core offers this list if any plugin of the process has a field. */
#define MU_FIELD_LIST_INTERFACE "field_list"
struct mu_field_list {
    uint32_t struct_size;
    /* Return a field and the instance of its plugin, or NULL behind the last one. */
    const struct mu_field *(*at)(void *instance, size_t index, void **out_owner);
};

MU_EXTERN_C_END
#endif
