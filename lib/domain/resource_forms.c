/* See resource_forms.h. */
#include "domain/resource_forms.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "domain/reservation.h"

/* Returns the new member `role` of a resource, or NULL to leave the resource out. The
 * caller frees it. */
typedef char *(*convert_role)(const char *role);

/* Add the entry e to dst, but with `role` instead of its own role. */
static int add_as(struct mu_resources *dst,
                  const struct mu_resource *e,
                  char *role,
                  struct mu_error *err)
{
    struct mu_resource other = *e; /* borrows the value for the call */
    other.role = role;
    const struct mu_resources one = {.v = &other, .count = 1, .cap = 1};
    return mu_resources_add(dst, &one, err);
}

static void
convert_all(struct mu_resources *dst, const struct mu_resources *src, convert_role to)
{
    struct mu_resources out = {0};
    for (size_t i = 0; i < src->count; i++) {
        mu_auto_free char *role = to(src->v[i].role);
        if (role != NULL) {
            /* The error is ignored. A type conflict is impossible, because all entries
             * come from one valid list. A sum overflows only if it exceeds 2^63, and then
             * this entry is left out. */
            (void)add_as(&out, &src->v[i], role, NULL);
        }
    }
    mu_resources_release(dst);
    *dst = out;
}

bool resources_have_volumes(const struct mu_resources *r)
{
    for (size_t i = 0; i < r->count; i++) {
        if (reservation_is_volume(r->v[i].role)) {
            return true;
        }
    }
    return false;
}

bool resources_have_details(const struct mu_resources *r)
{
    for (size_t i = 0; i < r->count; i++) {
        if (strchr(r->v[i].role, ' ') != NULL) {
            return true;
        }
    }
    return false;
}

static char *plain_role(const char *role)
{
    return mu_xstrndup(role, reservation_role_len(role));
}

void resources_plain(struct mu_resources *dst, const struct mu_resources *src)
{
    convert_all(dst, src, plain_role);
}

const struct mu_resources *resources_shown(const struct mu_resources *r,
                                           struct mu_resources *buffer)
{
    if (!resources_have_details(r)) {
        return r;
    }
    resources_plain(buffer, r);
    return buffer;
}

/* Parsing cannot fail, because a resource's `role` is checked before the resource is
 * added to a list. */
static struct resource_details details_of(const char *role)
{
    struct resource_details d = {0};
    int status = resource_details_parse(role, &d, NULL);
    MU_ASSERT(status == 0);
    return d;
}

static bool was_made(const char *role)
{
    return reservation_is_dynamic(role) || reservation_is_volume(role);
}

static char *base_role(const char *role)
{
    if (!was_made(role)) {
        return mu_xstrdup(role);
    }
    /* Usually no detail remains, and then the slow parsing is not needed. */
    if (strstr(role, " static=") == NULL && strstr(role, " path=") == NULL &&
        strstr(role, " mount=") == NULL) {
        return reservation_is_dynamic(role) ? mu_xstrdup("*") : plain_role(role);
    }
    struct resource_details d = details_of(role);
    while (d.count > 0 && d.v[d.count - 1].is_dynamic) {
        resource_details_pop(&d);
    }
    resource_details_drop_volume(&d);
    char *text = resource_details_format(&d);
    resource_details_release(&d);
    return text;
}

void resources_base(struct mu_resources *dst, const struct mu_resources *src)
{
    convert_all(dst, src, base_role);
}

static char *made_role(const char *role)
{
    return was_made(role) ? mu_xstrdup(role) : NULL;
}

const struct mu_resources *resources_configured(const struct mu_resources *r,
                                                struct mu_resources *buffer)
{
    if (!resources_have_details(r)) {
        return r;
    }
    resources_base(buffer, r);
    return buffer;
}

void resources_made(struct mu_resources *dst, const struct mu_resources *src)
{
    convert_all(dst, src, made_role);
}

void resources_as_created(struct mu_resources *r, const struct mu_resources *total)
{
    for (size_t i = 0; i < r->count; i++) {
        struct mu_resource *e = &r->v[i];
        const struct mu_resource *created = mu_resources_find(total, e->name, e->role);
        if (created != NULL && strcmp(created->role, e->role) != 0) {
            free(e->role);
            e->role = mu_xstrdup(created->role); /* its place in the list stays right */
        }
    }
}

/* ---- shared volumes ---- */

static char *shared_role(const char *role)
{
    return reservation_is_shared(role) ? mu_xstrdup(role) : NULL;
}

void resources_shared(struct mu_resources *dst, const struct mu_resources *src)
{
    convert_all(dst, src, shared_role);
}

static char *exclusive_role(const char *role)
{
    return reservation_is_shared(role) ? NULL : mu_xstrdup(role);
}

const struct mu_resources *resources_exclusive(const struct mu_resources *r,
                                               struct mu_resources *buffer)
{
    for (size_t i = 0; i < r->count; i++) {
        if (reservation_is_shared(r->v[i].role)) {
            convert_all(buffer, r, exclusive_role);
            return buffer;
        }
    }
    return r;
}

int resources_occupy(struct mu_resources *dst,
                     const struct mu_resources *r,
                     struct mu_error *err)
{
    struct mu_resources buffer = {0};
    const struct mu_resources *own = resources_exclusive(r, &buffer);
    /* If dst lacks a shared volume, subtract all of r, which fails with the reason. */
    bool fits = own == r || mu_resources_contains(dst, r);
    int status = mu_resources_subtract(dst, fits ? own : r, err);
    mu_resources_release(&buffer);
    return status;
}

/* ---- operations ---- */

/* Return the member `role` of e without its volume (for CREATE and DESTROY) or without
 * its last reservation (for RESERVE and UNRESERVE). The caller frees the result. Returns
 * NULL if e does not fit the operation's type. */
static char *
undo(const struct mu_resource *e, enum mu_operation_type type, struct mu_error *err)
{
    bool is_of_volume = type == MU_OPERATION_CREATE || type == MU_OPERATION_DESTROY;
    if (is_of_volume != reservation_is_volume(e->role)) {
        (void)mu_fail(err, MU_E_INVALID,
                      is_of_volume ? "%s is not a persistent volume"
                                   : "%s is a persistent volume",
                      e->name);
        return NULL;
    }
    if (!is_of_volume && !reservation_is_dynamic(e->role)) {
        (void)mu_fail(err, MU_E_INVALID, "%s is not dynamically reserved", e->name);
        return NULL;
    }
    struct resource_details d = details_of(e->role);
    if (is_of_volume) {
        resource_details_drop_volume(&d);
    } else {
        resource_details_pop(&d);
    }
    char *text = resource_details_format(&d);
    resource_details_release(&d);
    return text;
}

/* GROW moves space from the volume's disk into the volume. SHRINK returns space to that
 * disk. */
static int resize(const struct mu_operation *o,
                  struct mu_resources *out_from,
                  struct mu_resources *out_to,
                  struct mu_error *err)
{
    const struct mu_resource *v = o->resources.count == 1 ? &o->resources.v[0] : NULL;
    bool grows = o->type == MU_OPERATION_GROW;
    if (v == NULL || v->type != MU_VALUE_SCALAR || o->resize_milli <= 0 ||
        o->resize_milli > INT64_MAX / 2 ||
        (!grows && o->resize_milli >= v->scalar_milli)) {
        return mu_fail(err, MU_E_INVALID, "the new size of the volume is not valid");
    }
    mu_auto_free char *around = undo(v, MU_OPERATION_DESTROY, err);
    if (around == NULL) {
        return MU_E_INVALID;
    }
    if (strstr(around, " mount=") != NULL) {
        return mu_fail(err, MU_E_INVALID,
                       "a volume on a disk of the type MOUNT always has the whole disk");
    }
    int64_t size = v->scalar_milli, by = o->resize_milli;
    struct mu_resources from = {0}, to = {0};
    int rc = mu_resources_add_scalar(&from, v->name, v->role, size, err);
    rc = rc == 0 ? mu_resources_add_scalar(&to, v->name, v->role,
                                           grows ? size + by : size - by, err)
                 : rc;
    rc = rc == 0 ? mu_resources_add_scalar(grows ? &from : &to, v->name, around, by, err)
                 : rc;
    if (rc != 0) {
        mu_resources_release(&from);
        mu_resources_release(&to);
        return rc;
    }
    *out_from = from;
    *out_to = to;
    return 0;
}

int operation_conversion(const struct mu_operation *o,
                         struct mu_resources *out_from,
                         struct mu_resources *out_to,
                         struct mu_error *err)
{
    if (o->type == MU_OPERATION_GROW || o->type == MU_OPERATION_SHRINK) {
        return resize(o, out_from, out_to, err);
    }
    enum mu_operation_type type = (enum mu_operation_type)o->type;
    struct mu_resources made = {0}, undone = {0};
    int status = mu_resources_empty(&o->resources)
                     ? mu_fail(err, MU_E_INVALID, "the operation has no resources")
                     : 0;
    for (size_t i = 0; status == 0 && i < o->resources.count; i++) {
        const struct mu_resource *e = &o->resources.v[i];
        mu_auto_free char *role = undo(e, type, err);
        status = role == NULL ? MU_E_INVALID : add_as(&undone, e, role, err);
    }
    if (status < 0) {
        mu_resources_release(&undone);
        return status;
    }
    mu_resources_copy(&made, &o->resources);
    bool makes = type == MU_OPERATION_RESERVE || type == MU_OPERATION_CREATE;
    *out_from = makes ? undone : made;
    *out_to = makes ? made : undone;
    return 0;
}

int resources_convert(struct mu_resources *r,
                      const struct mu_resources *from,
                      const struct mu_resources *to,
                      struct mu_error *err)
{
    struct mu_resources out = {0};
    mu_resources_copy(&out, r);
    int status = mu_resources_subtract(&out, from, err);
    /* mu_resources_add() would take a second shared volume for the one that exists. */
    for (size_t i = 0; status == 0 && i < to->count; i++) {
        const struct mu_resource *e = &to->v[i];
        if (reservation_is_shared(e->role) &&
            mu_resources_find(&out, e->name, e->role) != NULL) {
            status = mu_fail(err, MU_E_INVALID, "the shared volume exists already");
        }
    }
    status = status == 0 ? mu_resources_add(&out, to, err) : status;
    if (status < 0) {
        mu_resources_release(&out);
        return status;
    }
    mu_resources_release(r);
    *r = out;
    return 0;
}

/* Report that r has too few resources for the reservation or volume e. */
static int explain_lack(const struct mu_resources *r,
                        const struct mu_resource *e,
                        struct mu_error *err)
{
    struct resource_details d = details_of(e->role);
    int64_t has = mu_resources_scalar(r, e->name);
    int status =
        d.volume_id != NULL
            ? mu_fail(err, MU_E_INVALID,
                      "no space for the persistent volume '%s' of role '%s': it needs "
                      "%s:%lld and %lld is left",
                      d.volume_id, d.v[d.count - 1].role, e->name,
                      (long long)(e->scalar_milli / 1000), (long long)(has / 1000))
            : mu_fail(err, MU_E_INVALID,
                      "no capacity for the '%s' that is reserved for role '%s'", e->name,
                      d.v[d.count - 1].role);
    resource_details_release(&d);
    return status;
}

/* Apply either the volumes or the other entries of `made` to `out`. */
static int make_kind(struct mu_resources *out,
                     const struct mu_resources *made,
                     bool are_volumes,
                     struct mu_error *err)
{
    int status = 0;
    for (size_t i = 0; status == 0 && i < made->count; i++) {
        if (reservation_is_volume(made->v[i].role) != are_volumes) {
            continue;
        }
        const struct mu_resources one = {.v = &made->v[i], .count = 1, .cap = 1};
        struct mu_resources base = {0};
        resources_base(&base, &one);
        status = resources_convert(out, &base, &one, NULL);
        status = status < 0 ? explain_lack(out, &made->v[i], err) : 0;
        mu_resources_release(&base);
    }
    return status;
}

int resources_remake(struct mu_resources *r,
                     const struct mu_resources *made,
                     struct mu_error *err)
{
    struct mu_resources out = {0};
    mu_resources_copy(&out, r);
    /* Apply the volumes first. If resources are missing, the error then names a volume
     * where possible. A volume's id helps an operator more than the name of a reserved
     * resource. */
    int status = make_kind(&out, made, true, err);
    status = status == 0 ? make_kind(&out, made, false, err) : status;
    if (status < 0) {
        mu_resources_release(&out);
        return status;
    }
    mu_resources_release(r);
    *r = out;
    return 0;
}

/* ---- borrowed volumes ---- */

/* If r is the volume with this id, return its `role` for the container path `path`.
 * Otherwise return NULL. The caller frees the result. */
static char *lent_role(const struct mu_resource *r, const char *id, const char *path)
{
    struct resource_details d;
    if (!reservation_is_volume(r->role) ||
        resource_details_parse(r->role, &d, NULL) < 0) {
        return NULL;
    }
    mu_text_set(&d.container_path, path);
    char *role = strcmp(d.volume_id, id) == 0 ? resource_details_format(&d) : NULL;
    resource_details_release(&d);
    return role;
}

static int resolve_borrowed(const struct mu_pair *wanted,
                            const struct mu_resources *total,
                            struct mu_resources *out,
                            struct mu_error *err)
{
    mu_auto_free char *role = NULL;
    struct mu_resource found = {0};
    for (size_t i = 0; i < total->count; i++) {
        mu_auto_free char *other = lent_role(&total->v[i], wanted->value, wanted->key);
        /* An id is unique only within a role, and any framework can choose it. */
        if (other != NULL && role != NULL) {
            return mu_fail(err, MU_E_CONFLICT,
                           "Two roles have a volume with the id '%.150s' on this host, "
                           "so the task cannot borrow it. Destroy one of them",
                           wanted->value);
        }
        if (other != NULL) {
            found = total->v[i];
            found.role = role = mu_steal(&other);
        }
    }
    if (role == NULL) {
        return mu_fail(err, MU_E_NOT_FOUND,
                       "The task borrows the volume '%.60s' (%.120s), but this host "
                       "does not have it any more",
                       wanted->key, wanted->value);
    }
    int rc = reservation_check(role, err);
    return rc < 0 ? rc
                  : mu_resources_add(out, &(struct mu_resources){.v = &found, .count = 1},
                                     err);
}

int resources_borrowed(const struct mu_task_info *t,
                       const struct mu_resources *total,
                       struct mu_resources *out,
                       struct mu_error *err)
{
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < t->borrowed_volumes.count; i++) {
        rc = resolve_borrowed(&t->borrowed_volumes.v[i], total, out, err);
    }
    return rc;
}

int resources_check_not_lent(const struct mu_task_info *t,
                             const char *task_id,
                             const struct mu_resource *volume,
                             struct mu_error *err)
{
    for (size_t i = 0; i < t->borrowed_volumes.count; i++) {
        const struct mu_pair *p = &t->borrowed_volumes.v[i];
        mu_auto_free char *role = lent_role(volume, p->value, p->key);
        if (role != NULL) {
            return mu_fail(err, MU_E_INVALID,
                           "Persistent volumes in use: the task %.200s borrows one",
                           task_id);
        }
    }
    return 0;
}
