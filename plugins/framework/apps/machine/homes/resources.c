/* See resources.h. domain/reservation.h explains how the role of a resource contains its
 * reservations and its volume. */
#include "machine/homes/resources.h"

#include <stdio.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "domain/reservation.h"
#include "domain/texts.h"
#include "launch/task_info.h"

/* ---- new homes ---- */

static struct resource_details details_of(const struct mu_resource *r)
{
    struct resource_details d = {0};
    int rc = resource_details_parse(r->role, &d, NULL);
    MU_ASSERT(rc == 0); /* roles are validated before a resource enters a list */
    return d;
}

/* In Marathon, the constraints of a volume can test only one field of a disk, "path". */
static bool fits_constraints(const struct mu_persistent_volume *v, const char *root)
{
    struct mu_pairs fields = {0};
    if (root != NULL) {
        mu_pairs_add(&fields, "path", root);
    }
    const struct constraint_place disk = {"", &fields};
    bool fits = true;
    for (size_t i = 0; i < v->constraint_count; i++) {
        fits = fits && constraint_allows(&v->constraints[i], 1, &disk, NULL, 0);
    }
    mu_pairs_release(&fields);
    return fits;
}

/* Can the volume be created on this resource? If root is not NULL, only that disk fits.
 */
static bool is_disk_for(const struct mu_persistent_volume *v,
                        const char *root,
                        const struct mu_resource *r)
{
    static const uint32_t sources[] = {[MU_DISK_ROOT] = DISK_WORK_DIR,
                                       [MU_DISK_PATH] = DISK_PATH,
                                       [MU_DISK_MOUNT] = DISK_MOUNT};
    if (r->type != MU_VALUE_SCALAR || strcmp(r->name, "disk") != 0 ||
        r->scalar_milli < v->size_milli) {
        return false;
    }
    struct resource_details d = details_of(r);
    bool is_whole = v->disk == MU_DISK_MOUNT;
    bool is_small =
        !is_whole || v->max_size_milli == 0 || r->scalar_milli <= v->max_size_milli;
    bool fits = d.count == 0 && d.volume_id == NULL && d.source == sources[v->disk] &&
                is_small && fits_constraints(v, d.root) &&
                (root == NULL || texts_equal(root, d.root));
    resource_details_release(&d);
    return fits;
}

/* Return the role string that r will have when it is reserved. v is the volume to create
 * on r, or NULL. */
static char *reserved_role(const struct mu_resource *r,
                           const struct match_request *in,
                           const struct home_owner *owner,
                           const struct mu_persistent_volume *v)
{
    struct resource_details d = details_of(r);
    struct reservation *made =
        resource_details_push(&d, true, owner->role, owner->principal);
    mu_auto_free char *path = app_id_safe_path(in->app->id);
    mu_auto_free char *instance = mu_xasprintf("%s.%s", path, owner->home_id);
    mu_pairs_add(&made->labels, "marathon_framework_id", owner->framework_id);
    mu_pairs_add(&made->labels, "marathon_task_id", instance);
    if (v != NULL) {
        /* This is Marathon's format. A volume id has at most 255 bytes, so a long app id
         * is truncated. The home's id keeps the volume id unique. */
        d.volume_id =
            mu_xasprintf("%.120s#%s#%s", path, v->container_path, owner->home_id);
        d.volume_principal = mu_xstrdup(owner->principal);
        d.container_path = mu_xstrdup(v->container_path);
    }
    char *role = resource_details_format(&d);
    resource_details_release(&d);
    return role;
}

/* Add a copy of r with another role and, if r is a scalar, another amount. */
static void add_as(struct mu_resources *to,
                   const struct mu_resource *r,
                   char *role,
                   int64_t scalar_milli)
{
    struct mu_resource copy = *r; /* borrows everything */
    copy.role = role;
    copy.scalar_milli = scalar_milli;
    const struct mu_resources one = {.v = &copy, .count = 1, .cap = 1};
    int rc = mu_resources_add(to, &one, NULL);
    MU_ASSERT(rc == 0); /* the parts of one offer do not overflow */
}

/* Take the smallest disk that fits, so that large disks stay free for other volumes. */
const struct mu_resource *home_choose_disk(const struct mu_persistent_volume *v,
                                           const char *root,
                                           const struct mu_resources *free)
{
    const struct mu_resource *best = NULL;
    for (size_t i = 0; i < free->count; i++) {
        const struct mu_resource *r = &free->v[i];
        if (is_disk_for(v, root, r) &&
            (best == NULL || r->scalar_milli < best->scalar_milli)) {
            best = r;
        }
    }
    return best;
}

static void refuse_disk(const struct mu_persistent_volume *v,
                        const struct match_request *in,
                        struct match_result *out)
{
    static const char *const kinds[] = {
        [MU_DISK_ROOT] = "", [MU_DISK_PATH] = "PATH ", [MU_DISK_MOUNT] = "MOUNT "};
    out->matched = false;
    out->reason = MATCH_DISK;
    (void)snprintf(out->text, sizeof(out->text),
                   "persistent volume '%.40s': %s has no free %sdisk with %lld MB",
                   v->container_path, in->place.host, kinds[v->disk],
                   (long long)((v->size_milli + 999) / 1000));
}

static bool add_volumes(const struct match_request *in,
                        const struct home_owner *owner,
                        struct home_match *out)
{
    struct mu_resources rest = {0};
    mu_resources_copy(&rest, in->free);
    int rc = mu_resources_subtract(&rest, &out->result.resources, NULL);
    MU_ASSERT(rc == 0); /* match_offer() chose these resources from in->free */
    bool fits = true;
    for (size_t i = 0; fits && i < in->app->disk_count; i++) {
        const struct mu_persistent_volume *v = &in->app->disks[i];
        const char *root =
            owner->roots != NULL ? mu_pairs_get(owner->roots, v->container_path) : NULL;
        const struct mu_resource *disk = home_choose_disk(v, root, &rest);
        fits = disk != NULL;
        if (!fits) {
            refuse_disk(v, in, &out->result);
            break;
        }
        int64_t size = v->disk == MU_DISK_MOUNT ? disk->scalar_milli : v->size_milli;
        mu_auto_free char *role = reserved_role(disk, in, owner, v);
        struct mu_resources taken = {0};
        add_as(&out->reserved, disk, role, size);
        add_as(&taken, disk, disk->role, size);
        rc = mu_resources_add(&out->result.resources, &taken, NULL);
        MU_ASSERT(rc == 0);
        rc = mu_resources_subtract(&rest, &taken, NULL);
        MU_ASSERT(rc == 0);
        mu_resources_release(&taken);
    }
    mu_resources_release(&rest);
    return fits;
}

void home_match_offer(const struct match_request *in,
                      const struct home_owner *owner,
                      struct mu_prng *prng,
                      struct home_match *out)
{
    *out = (struct home_match){0};
    match_offer(in, prng, &out->result);
    if (!out->result.matched) {
        return;
    }
    for (size_t i = 0; i < out->result.resources.count; i++) {
        const struct mu_resource *r = &out->result.resources.v[i];
        mu_auto_free char *role = reserved_role(r, in, owner, NULL);
        add_as(&out->reserved, r, role, r->scalar_milli);
    }
    (void)add_volumes(in, owner, out);
}

void home_match_release(struct home_match *m)
{
    match_result_release(&m->result);
    mu_resources_release(&m->reserved);
}

/* ---- operations ---- */

static bool belongs_to(const struct mu_resource *r, const char *home_id)
{
    /* The id is a uuid, so no other reservation contains it. */
    return strstr(r->role, home_id) != NULL;
}

bool home_is_in(const struct mu_resources *offered, const char *home_id)
{
    bool found = false;
    for (size_t i = 0; i < offered->count; i++) {
        found = found || belongs_to(&offered->v[i], home_id);
    }
    return found;
}

bool home_volume_is_in(const struct mu_resources *offered, const char *home_id)
{
    bool found = false;
    for (size_t i = 0; i < offered->count; i++) {
        const struct mu_resource *r = &offered->v[i];
        found = found || (belongs_to(r, home_id) && reservation_is_volume(r->role));
    }
    return found;
}

void home_collect(const struct mu_resources *offered,
                  const char *home_id,
                  struct mu_resources *out)
{
    for (size_t i = 0; i < offered->count; i++) {
        const struct mu_resource *r = &offered->v[i];
        if (belongs_to(r, home_id)) {
            add_as(out, r, r->role, r->scalar_milli);
        }
    }
}

void home_add_freed(const struct mu_resources *all,
                    const char *home_id,
                    struct mu_resources *out)
{
    for (size_t i = 0; i < all->count; i++) {
        struct resource_details d = details_of(&all->v[i]);
        if (d.count > 0 && belongs_to(&all->v[i], home_id)) {
            resource_details_drop_volume(&d);
            resource_details_pop(&d);
            mu_auto_free char *role = resource_details_format(&d);
            add_as(out, &all->v[i], role, all->v[i].scalar_milli);
        }
        resource_details_release(&d);
    }
}

void home_list_roots(const struct mu_resources *reserved, struct mu_pairs *out)
{
    for (size_t i = 0; i < reserved->count; i++) {
        struct resource_details d = details_of(&reserved->v[i]);
        if (d.volume_id != NULL) {
            mu_pairs_add(out, d.container_path, d.root != NULL ? d.root : "");
        }
        resource_details_release(&d);
    }
}

/* Split the resources of a home. out_volumes gets the volumes. out_reserved gets all
 * resources, with each volume turned back into reserved disk. */
static void split(const struct mu_resources *all,
                  const char *home_id,
                  struct mu_resources *out_volumes,
                  struct mu_resources *out_reserved)
{
    for (size_t i = 0; i < all->count; i++) {
        const struct mu_resource *r = &all->v[i];
        if (home_id != NULL && !belongs_to(r, home_id)) {
            continue;
        }
        if (!reservation_is_volume(r->role)) {
            add_as(out_reserved, r, r->role, r->scalar_milli);
            continue;
        }
        struct resource_details d = details_of(r);
        resource_details_drop_volume(&d);
        mu_auto_free char *role = resource_details_format(&d);
        add_as(out_volumes, r, r->role, r->scalar_milli);
        add_as(out_reserved, r, role, r->scalar_milli);
        resource_details_release(&d);
    }
}

static void add_operation(struct mu_msg *m, uint32_t type, struct mu_resources *resources)
{
    if (!mu_resources_empty(resources)) {
        const struct mu_operation o = {.type = type, .resources = *resources};
        mu_msg_add_operation(m, &o);
    }
    mu_resources_release(resources);
}

void home_add_making(struct mu_msg *m,
                     const struct mu_resources *reserved,
                     const struct mu_pairs *restore)
{
    struct mu_resources volumes = {0}, all = {0};
    split(reserved, NULL, &volumes, &all);
    add_operation(m, MU_OPERATION_RESERVE, &all);
    const struct mu_operation create = {
        .type = MU_OPERATION_CREATE, .resources = volumes, .restore = *restore};
    mu_msg_add_operation(m, &create);
    mu_resources_release(&volumes);
}

void home_add_clearing(struct mu_msg *m,
                       const struct mu_resources *offered,
                       const char *home_id,
                       char *keep_for)
{
    struct mu_resources volumes = {0}, all = {0};
    split(offered, home_id, &volumes, &all);
    if (!mu_resources_empty(&volumes)) {
        struct mu_operation destroy = {.type = MU_OPERATION_DESTROY,
                                       .resources = volumes};
        destroy.keep_for = keep_for;
        mu_msg_add_operation(m, &destroy);
    }
    mu_resources_release(&volumes);
    add_operation(m, MU_OPERATION_UNRESERVE, &all);
}
