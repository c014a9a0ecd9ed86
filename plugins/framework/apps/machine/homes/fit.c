/* See fit.h. The additions get the reservation of the home's volumes, with all its
 * labels. Mesos demands that for GROW_VOLUME, and the labels name the home. */
#include "machine/homes/fit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "apps/app_borrows.h"
#include "apps/compose_service.h"
#include "base/alloc.h"
#include "base/check.h"
#include "base/decimal.h"
#include "base/vec.h"
#include "domain/reservation.h"
#include "launch/ports.h"
#include "machine/homes/resources.h"

void home_operations_add(struct home_operations *ops,
                         uint32_t type,
                         const struct mu_resources *resources,
                         int64_t resize_milli)
{
    if (!mu_resources_empty(resources)) {
        struct mu_operation o = {.type = type, .resize_milli = resize_milli};
        mu_resources_copy(&o.resources, resources);
        MU_VEC_PUSH(ops, o);
    }
}

void home_operations_release(struct home_operations *ops)
{
    for (size_t i = 0; i < ops->count; i++) {
        mu_operation_release(&ops->v[i]);
    }
    MU_VEC_RELEASE(ops);
}

/* ---- roles ---- */

static struct resource_details details_of(const char *role)
{
    struct resource_details d = {0};
    int rc = resource_details_parse(role, &d, NULL);
    MU_ASSERT(rc == 0); /* roles are validated before a resource enters a list */
    return d;
}

/* One kind of resource: its role when it is reserved for the home, and before that. */
struct kind {
    char *reserved, *free;
};

/* With is_same_disk, the kind is the disk that holds the volume. Otherwise it is the kind
 * of CPUs, memory, ports and the sandbox's disk. */
static struct kind kind_beside(const struct mu_resource *volume, bool is_same_disk)
{
    struct resource_details d = details_of(volume->role);
    resource_details_drop_volume(&d);
    if (!is_same_disk) {
        d.source = DISK_WORK_DIR;
        free(d.root);
        d.root = NULL;
    }
    struct kind k = {.reserved = resource_details_format(&d)};
    if (d.count > 0) {
        resource_details_pop(&d);
    }
    k.free = resource_details_format(&d);
    resource_details_release(&d);
    return k;
}

static void kind_release(struct kind *k)
{
    free(k->reserved);
    free(k->free);
}

const struct mu_resource *home_find_volume(const struct mu_resources *r, const char *path)
{
    const struct mu_resource *found = NULL;
    for (size_t i = 0; i < r->count && found == NULL; i++) {
        if (reservation_is_volume(r->v[i].role)) {
            struct resource_details d = details_of(r->v[i].role);
            found = path == NULL || strcmp(d.container_path, path) == 0 ? &r->v[i] : NULL;
            resource_details_release(&d);
        }
    }
    return found;
}

void home_select_mounted(const struct mu_resources *from,
                         const struct mu_app *def,
                         struct mu_resources *out)
{
    for (size_t i = 0; i < from->count; i++) {
        const struct mu_resources one = {.v = &from->v[i], .count = 1, .cap = 1};
        struct resource_details d = details_of(one.v->role);
        if (d.volume_id == NULL || plug_disk_at(def, d.container_path) != NULL) {
            int rc = mu_resources_add(out, &one, NULL);
            MU_ASSERT(rc == 0); /* the parts of one list do not overflow */
        }
        resource_details_release(&d);
    }
}

bool home_volume_has_place(const struct mu_resource *r,
                           const struct mu_persistent_volume *v)
{
    struct resource_details d = details_of(r->role);
    uint32_t type = d.source == DISK_MOUNT  ? MU_DISK_MOUNT
                    : d.source == DISK_PATH ? MU_DISK_PATH
                                            : MU_DISK_ROOT;
    resource_details_release(&d);
    return type == v->disk;
}

/* ---- amounts ---- */

struct fitting {
    const struct home_fit_request *in;
    struct home_fit *out;     /* out->spare is what is left of in->own */
    struct mu_resources free; /* what is left of in->free */
};

/* The amounts in this file are parts of one agent's resources, so no sum overflows. */
static void
add(struct mu_resources *to, const char *name, const char *role, int64_t milli)
{
    int rc = milli > 0 ? mu_resources_add_scalar(to, name, role, milli, NULL) : 0;
    MU_ASSERT(rc == 0);
}

/* Remove up to `wanted` from r, and return how much that was. */
static int64_t
remove_up_to(struct mu_resources *r, const char *name, const char *role, int64_t wanted)
{
    const struct mu_resource *there = mu_resources_find(r, name, role);
    int64_t part =
        there != NULL && there->type == MU_VALUE_SCALAR ? there->scalar_milli : 0;
    part = part < wanted ? part : wanted;
    struct mu_resources less = {0};
    add(&less, name, role, part);
    int rc = mu_resources_subtract(r, &less, NULL);
    MU_ASSERT(rc == 0);
    mu_resources_release(&less);
    return part;
}

static bool has_failed(const struct fitting *f)
{
    return f->out->why[0] != '\0';
}

/* Take the amount from the home, and what the home lacks from the free resources. `what`
 * names the amount for users. */
static void take(struct fitting *f,
                 const char *name,
                 const struct kind *k,
                 int64_t wanted,
                 const char *what)
{
    int64_t lacking = wanted - remove_up_to(&f->out->spare, name, k->reserved, wanted);
    int64_t got = remove_up_to(&f->free, name, k->free, lacking);
    add(&f->out->taken, name, k->free, got);
    add(&f->out->addition, name, k->reserved, got);
    if (got < lacking && !has_failed(f)) {
        char more[32], there[32];
        (void)mu_milli_format(lacking, false, more);
        (void)mu_milli_format(got, false, there);
        (void)snprintf(f->out->why, sizeof(f->out->why),
                       "the instance needs another %s %.110s, and the host has %s free",
                       more, lacking == 1000 && strcmp(what, "CPUs") == 0 ? "CPU" : what,
                       there);
    }
}

static void fit_scalars(struct fitting *f, const struct kind *k)
{
    const struct mu_app *app = f->in->app;
    const struct {
        const char *name, *what;
        int64_t milli;
    } scalars[] = {
        {"cpus", "CPUs", app->cpus_milli + app->executor_cpus_milli},
        {"mem", "MB of memory", app->mem_milli + app->executor_mem_milli},
        {"disk", "MB of disk", app->disk_milli + app->executor_disk_milli},
        {"gpus", "GPUs", (int64_t)app->gpus * 1000},
    };
    for (size_t i = 0; i < sizeof(scalars) / sizeof(scalars[0]); i++) {
        take(f, scalars[i].name, k, scalars[i].milli, scalars[i].what);
        if (!has_failed(f)) {
            add(&f->out->use, scalars[i].name, k->reserved, scalars[i].milli);
        }
    }
}

/* ---- ports ---- */

static void add_port(struct mu_resources *to, const char *role, uint16_t port)
{
    int rc = mu_resources_add_range(to, "ports", role, port, port, NULL);
    MU_ASSERT(rc == 0);
}

static bool remove_port(struct mu_resources *r, const char *role, uint16_t port)
{
    struct mu_resources one = {0};
    add_port(&one, role, port);
    bool was_there = mu_resources_subtract(r, &one, NULL) == 0;
    mu_resources_release(&one);
    return was_there;
}

/* Return the highest port with this role, or 0. Apps with fixed ports mostly choose low
 * ones. */
static uint16_t any_port(const struct mu_resources *r, const char *role)
{
    const struct mu_resource *p = mu_resources_find(r, "ports", role);
    bool has_one = p != NULL && p->type == MU_VALUE_RANGES && p->range_count > 0;
    return has_one ? (uint16_t)p->ranges[p->range_count - 1].end : 0;
}

/* Make `port` the host port number i, if the home has it. With may_add, a free port will
 * do too. */
static bool
take_port(struct fitting *f, const struct kind *k, size_t i, uint16_t port, bool may_add)
{
    if (port == 0) {
        return false;
    }
    if (!remove_port(&f->out->spare, k->reserved, port)) {
        if (!may_add || !remove_port(&f->free, k->free, port)) {
            return false;
        }
        add_port(&f->out->taken, k->free, port);
        add_port(&f->out->addition, k->reserved, port);
    }
    add_port(&f->out->use, k->reserved, port);
    f->out->ports[i] = port;
    return true;
}

/* Fixed ports come first, then the ports that stay as they are, and then the others. In
 * another order, a port could go to a definition that does not need this number. */
static void fit_ports(struct fitting *f, const struct kind *k)
{
    const struct mu_app *app = f->in->app;
    struct home_fit *out = f->out;
    size_t count = ports_defined(app);
    uint16_t port;
    for (size_t i = 0; i < count && !has_failed(f); i++) {
        if (ports_wants(app, i, &port) && port != 0 && !take_port(f, k, i, port, true)) {
            (void)snprintf(out->why, sizeof(out->why),
                           "the instance needs port %u, which the host does not offer",
                           port);
        }
    }
    for (size_t i = 0; i < count && i < f->in->port_count; i++) {
        if (ports_wants(app, i, &port) && port == 0) {
            (void)take_port(f, k, i, f->in->ports[i], false);
        }
    }
    for (size_t i = 0; i < count && !has_failed(f); i++) {
        if (ports_wants(app, i, &port) && out->ports[i] == 0 &&
            !take_port(f, k, i, any_port(&out->spare, k->reserved), false) &&
            !take_port(f, k, i, any_port(&f->free, k->free), true)) {
            (void)snprintf(out->why, sizeof(out->why),
                           "the instance needs another port, and the host has none free");
        }
    }
}

/* ---- volumes ---- */

bool home_is_of_compose(const struct mu_app *app)
{
    return plug_is_of_compose(app);
}

/* Return the role of the new volume v on `disk`. Its reservation and the form of its id
 * are those of the home's volume `sibling`. */
static char *role_of_new(const struct mu_app *app,
                         const struct mu_resource *sibling,
                         const struct mu_resource *disk,
                         const struct mu_persistent_volume *v)
{
    struct resource_details d = details_of(sibling->role), place = details_of(disk->role);
    const char *end = strrchr(d.volume_id, '#');
    /* The agent may retain a deleted volume with this path, under a hash of its id. */
    char version[24] = "";
    if (home_is_of_compose(app)) {
        (void)snprintf(version, sizeof(version), "#%llx",
                       (unsigned long long)app->version_ms);
    }
    mu_auto_free char *id =
        mu_xasprintf("%.*s#%s%s%s", (int)strcspn(d.volume_id, "#"), d.volume_id,
                     v->container_path, version, end != NULL ? end : "");
    mu_text_set(&d.volume_id, id);
    mu_text_set(&d.container_path, v->container_path);
    mu_text_set(&d.root, place.root);
    d.source = place.source;
    char *role = resource_details_format(&d);
    resource_details_release(&d);
    resource_details_release(&place);
    return role;
}

static void add_volume(struct fitting *f, const struct mu_persistent_volume *v)
{
    /* An earlier offer may have reserved the disk already. So first look at what the home
     * has to spare, as if it were free. */
    struct mu_resources pool = {0}, volume = {0};
    for (size_t i = 0; i < f->out->spare.count; i++) {
        const struct mu_resource *r = &f->out->spare.v[i];
        if (strcmp(r->name, "disk") == 0 && !reservation_is_volume(r->role)) {
            struct kind k = kind_beside(r, true);
            add(&pool, "disk", k.free, r->scalar_milli);
            kind_release(&k);
        }
    }
    const struct mu_resource *disk = home_choose_disk(v, NULL, &pool);
    if (disk == NULL) {
        int rc = mu_resources_add(&pool, &f->free, NULL);
        MU_ASSERT(rc == 0);
        disk = home_choose_disk(v, NULL, &pool);
    }
    if (disk == NULL) {
        (void)snprintf(f->out->why, sizeof(f->out->why),
                       "the new volume '%.80s' needs %lld MB, and the host has no such "
                       "disk free",
                       v->container_path, (long long)((v->size_milli + 999) / 1000));
    } else {
        int64_t size = v->disk == MU_DISK_MOUNT ? disk->scalar_milli : v->size_milli;
        mu_auto_free char *role =
            role_of_new(f->in->app, home_find_volume(f->in->own, NULL), disk, v);
        add(&volume, "disk", role, size);
        struct kind k = kind_beside(&volume.v[0], true);
        take(f, "disk", &k, size, "MB of disk");
        home_operations_add(&f->out->grows, MU_OPERATION_CREATE, &volume, 0);
        kind_release(&k);
    }
    mu_resources_release(&volume);
    mu_resources_release(&pool);
}

static void fit_volume(struct fitting *f, const struct mu_persistent_volume *v)
{
    const struct mu_resource *r = home_find_volume(f->in->own, v->container_path);
    if (r == NULL) {
        add_volume(f, v);
        return;
    }
    if (r->scalar_milli >= v->size_milli) {
        return;
    }
    const char *obstacle =
        strstr(r->role, " mount=") != NULL ? "has a whole disk, so it cannot grow"
        : !f->in->can_grow ? "cannot grow, because the agent does not support that"
                           : NULL;
    if (obstacle != NULL) {
        (void)snprintf(f->out->why, sizeof(f->out->why), "the volume '%.80s' %s",
                       v->container_path, obstacle);
        return;
    }
    struct kind k = kind_beside(r, true);
    mu_auto_free char *what = mu_xasprintf("MB of disk for '%s'", v->container_path);
    struct mu_resources volume = {0};
    take(f, "disk", &k, v->size_milli - r->scalar_milli, what);
    add(&volume, "disk", r->role, r->scalar_milli);
    home_operations_add(&f->out->grows, MU_OPERATION_GROW, &volume,
                        v->size_milli - r->scalar_milli);
    mu_resources_release(&volume);
    kind_release(&k);
}

void home_fit(const struct home_fit_request *in, struct home_fit *out)
{
    *out = (struct home_fit){0};
    out->ports = mu_xcalloc(ports_defined(in->app) + 1, sizeof(*out->ports));
    struct fitting f = {.in = in, .out = out};
    mu_resources_copy(&f.free, in->free);
    mu_resources_copy(&out->spare, in->own);
    const struct mu_resource *first = home_find_volume(in->own, NULL);
    MU_PRE(first != NULL);
    struct kind k = kind_beside(first, false);
    fit_scalars(&f, &k);
    fit_ports(&f, &k);
    for (size_t i = 0; i < in->app->disk_count && !has_failed(&f); i++) {
        fit_volume(&f, &in->app->disks[i]);
    }
    for (size_t i = 0; i < in->own->count; i++) {
        const struct mu_resource *r = &in->own->v[i];
        if (reservation_is_volume(r->role)) {
            add(&out->use, r->name, r->role,
                remove_up_to(&out->spare, r->name, r->role, r->scalar_milli));
        }
    }
    kind_release(&k);
    mu_resources_release(&f.free);
}

bool home_fit_is_ready(const struct home_fit *f)
{
    return f->why[0] == '\0' && mu_resources_empty(&f->addition) && f->grows.count == 0;
}

void home_fit_release(struct home_fit *f)
{
    mu_resources_release(&f->taken);
    mu_resources_release(&f->addition);
    mu_resources_release(&f->use);
    mu_resources_release(&f->spare);
    home_operations_release(&f->grows);
    free(f->ports);
}
