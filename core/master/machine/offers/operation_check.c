/* See operation_check.h. */
#include "master/machine/offers/operation_check.h"

#include <errno.h>
#include <string.h>

#include "base/alloc.h"
#include "domain/reservation.h"
#include "domain/resource_forms.h"
#include "domain/resource_words.h"
#include "master/machine/offers/feedback.h"
#include "master/machine/permission.h"
#include "master/machine/registry_writes.h"
#include "master/machine/structs.h"

/* One resource of the operation that is being checked. */
struct subject {
    const struct operation_site *site;
    const struct mu_resource *resource;
    struct resource_details details;
    struct mu_error *err;
};

/* Fail with a text that contains the resource between `before` and `after`. */
static int
refuse_as(const struct subject *s, int code, const char *before, const char *after)
{
    struct mu_resource copy = *s->resource; /* borrows everything */
    const struct mu_resources one = {.v = &copy, .count = 1, .cap = 1};
    MU_AUTO_BUF(words, 4096);
    resource_words(&one, s->site->role, &words);
    int status = mu_fail(s->err, code, "%s%s%s", before, mu_buf_str(&words), after);
    return status;
}

static int refuse(const struct subject *s, const char *before, const char *after)
{
    return refuse_as(s, MU_E_INVALID, before, after);
}

/* Convert a framework's action to the matching action of an operator. */
static enum mu_action order_of(enum mu_action action)
{
    return action == MU_ACTION_RESERVE          ? MU_ACTION_ORDER_RESERVE
           : action == MU_ACTION_UNRESERVE      ? MU_ACTION_ORDER_UNRESERVE
           : action == MU_ACTION_CREATE_VOLUMES ? MU_ACTION_ORDER_CREATE_VOLUMES
           : action == MU_ACTION_RESIZE_VOLUMES ? MU_ACTION_ORDER_RESIZE_VOLUMES
                                                : MU_ACTION_ORDER_DESTROY_VOLUMES;
}

static bool may(const struct subject *s, enum mu_action action, const char *object)
{
    const struct operation_site *site = s->site;
    object = object != NULL ? object : "";
    return site->f != NULL
               ? master_may(site->m, site->f, action, object)
               : master_may_as(site->m, site->principal, order_of(action), object);
}

/* As in Mesos, a caller with a principal reserves resources and creates volumes only in
 * its own name. */
static int
check_principal(const struct subject *s, const char *principal, const char *what)
{
    const struct operation_site *site = s->site;
    const char *own = site->f != NULL ? site->f->info.principal : site->principal;
    if (own == NULL || (principal != NULL && strcmp(own, principal) == 0)) {
        return 0;
    }
    return principal == NULL
               ? mu_fail(s->err, MU_E_INVALID,
                         "A %s operation was attempted by principal '%s', but there is a "
                         "resource in the request with no principal set",
                         what, own)
               : mu_fail(s->err, MU_E_INVALID,
                         "A %s operation was attempted by authenticated principal '%s', "
                         "which does not match a resource in the request with principal "
                         "'%s'",
                         what, own, principal);
}

static int check_reserve(const struct subject *s)
{
    const struct resource_details *d = &s->details;
    if (!reservation_is_dynamic(s->resource->role)) {
        return refuse(s, "Resource ", " is not dynamically reserved");
    }
    if (d->volume_id != NULL) {
        return refuse(s, "A persistent volume ", " must already be reserved");
    }
    const struct reservation *last = &d->v[d->count - 1];
    if (s->site->role != NULL && strcmp(last->role, s->site->role) != 0) {
        return mu_fail(s->err, MU_E_INVALID,
                       "A reserve operation was attempted for a resource with role '%s', "
                       "but the resource was allocated to role '%s'",
                       last->role, s->site->role);
    }
    if (!may(s, MU_ACTION_RESERVE, last->role)) {
        return refuse_as(s, -EACCES, "Not authorized to reserve resources ", "");
    }
    return check_principal(s, last->principal, "reserve");
}

static int check_unreserve(const struct subject *s)
{
    const struct resource_details *d = &s->details;
    if (!reservation_is_dynamic(s->resource->role)) {
        return refuse(s, "Resource ", " is not dynamically reserved");
    }
    if (d->volume_id != NULL) {
        return refuse(s, "A dynamically reserved persistent volume ",
                      " cannot be unreserved directly. Please destroy the persistent "
                      "volume first then unreserve the resource");
    }
    return may(s, MU_ACTION_UNRESERVE, d->v[d->count - 1].principal)
               ? 0
               : refuse_as(s, -EACCES, "Not authorized to unreserve resources ", "");
}

/* Look for another volume that has the same id and is reserved for the same role, because
 * both volumes would have the same directory. Compare the role of the reservation, which
 * may be a parent of the offer's role. There can be many volumes, and each is compared
 * with all others. So this function compares the encoded ids and does not decode them.
 * Equal ids have equal encodings. */
static bool has_same_id(const struct mu_resources *r, const struct subject *s)
{
    static const char word[] = " volume=";
    const char *own = strstr(s->resource->role, word);
    size_t len = strcspn(own, ",") + 1; /* with the comma, which ends the id */
    const char *role = s->details.v[s->details.count - 1].role;
    for (size_t i = 0; i < r->count; i++) {
        const char *other = strstr(r->v[i].role, word);
        if (&r->v[i] != s->resource && other != NULL && strncmp(other, own, len) == 0 &&
            reservation_has_role(r->v[i].role, role)) {
            return true;
        }
    }
    return false;
}

static int check_create(const struct subject *s, const struct mu_operation *op)
{
    const struct resource_details *d = &s->details;
    if (d->volume_id == NULL) {
        return refuse(s, "Not a persistent volume: ", "");
    }
    if (strcmp(s->resource->name, "disk") != 0) {
        return refuse(s, "Only a disk can be a persistent volume, not ", "");
    }
    if (d->count == 0) {
        return refuse(
            s, "Persistent volumes cannot be created from unreserved resources: ", "");
    }
    if (d->is_read_only) {
        return refuse(s, "Read-only persistent volume not supported: ", "");
    }
    const struct master_framework *f = s->site->f;
    if (d->is_shared && f != NULL &&
        (f->info.capabilities & MU_CAP_SHARED_RESOURCES) == 0) {
        return refuse(s, "Create volume operation for '",
                      "' has been attempted by a framework with no SHARED_RESOURCES "
                      "capability");
    }
    if (has_same_id(&s->site->a->info.resources, s) || has_same_id(&op->resources, s)) {
        return mu_fail(s->err, MU_E_INVALID, "Persistence ID '%s' already exists",
                       d->volume_id);
    }
    if (!may(s, MU_ACTION_CREATE_VOLUMES, d->v[d->count - 1].role)) {
        return refuse_as(s, -EACCES, "Not authorized to create persistent volumes ", "");
    }
    return check_principal(s, d->volume_principal, "create volume");
}

static int check_destroy(const struct subject *s)
{
    const struct resource_details *d = &s->details;
    const struct master_agent *a = s->site->a;
    if (d->volume_id == NULL) {
        return refuse(s, "Not a persistent volume: ", "");
    }
    if (mu_resources_find(&a->info.resources, s->resource->name, s->resource->role) ==
        NULL) {
        return mu_fail(s->err, MU_E_INVALID, "Persistent volumes not found");
    }
    if (mu_resources_find(&a->used, s->resource->name, s->resource->role) != NULL) {
        return mu_fail(s->err, MU_E_INVALID, "Persistent volumes in use");
    }
    mu_list_each (struct master_task, t, &s->site->a->tasks, on_agent) {
        if (t->is_booked &&
            resources_check_not_lent(t->model->info, t->id, s->resource, s->err) < 0) {
            return MU_E_INVALID;
        }
    }
    return may(s, MU_ACTION_DESTROY_VOLUMES, d->volume_principal)
               ? 0
               : refuse_as(s, -EACCES, "Not authorized to destroy persistent volumes ",
                           "");
}

static int check_resize(const struct subject *s)
{
    const struct resource_details *d = &s->details;
    const struct master_agent *a = s->site->a;
    if (d->volume_id == NULL) {
        return refuse(s, "Not a persistent volume: ", "");
    }
    if (mu_resources_find(&a->used, s->resource->name, s->resource->role) != NULL) {
        return mu_fail(s->err, MU_E_INVALID, "Persistent volumes in use");
    }
    return may(s, MU_ACTION_RESIZE_VOLUMES, d->v[d->count - 1].role)
               ? 0
               : refuse_as(s, -EACCES, "Not authorized to resize persistent volumes ",
                           "");
}

static int check_one(const struct subject *s, const struct mu_operation *op)
{
    switch ((enum mu_operation_type)op->type) {
    case MU_OPERATION_RESERVE:
        return check_reserve(s);
    case MU_OPERATION_UNRESERVE:
        return check_unreserve(s);
    case MU_OPERATION_CREATE:
        return check_create(s, op);
    case MU_OPERATION_DESTROY:
        return check_destroy(s);
    case MU_OPERATION_GROW:
    case MU_OPERATION_SHRINK:
        return check_resize(s);
    case MU_OPERATION_LAUNCH:
    case MU_OPERATION_LAUNCH_GROUP:
        break;
    }
    return mu_fail(s->err, MU_E_INVALID, "Unknown operation");
}

int operation_check(const struct operation_site *site,
                    const struct mu_operation *op,
                    struct mu_error *err)
{
    /* A pending write to the registry holds new resources of the agent. When the write
     * completes, they replace the agent's total, and the result of this operation would
     * be lost. */
    if (master_commit_info(site->m, site->a) != NULL) {
        return mu_fail(err, MU_E_INVALID, "The resources of the agent are changing");
    }
    if (site->f != NULL && op->id != NULL &&
        master_feedback_check_room(site->a, site->f, op->id, err) < 0) {
        return MU_E_INVALID;
    }
    int status = mu_resources_empty(&op->resources)
                     ? mu_fail(err, MU_E_INVALID, "The operation has no resources")
                     : 0;
    for (size_t i = 0; status == 0 && i < op->resources.count; i++) {
        struct subject s = {.site = site, .resource = &op->resources.v[i], .err = err};
        status = resource_details_parse(s.resource->role, &s.details, err);
        if (status == 0) {
            status = check_one(&s, op);
            resource_details_release(&s.details);
        }
    }
    return status;
}
