/* See volume_resize.h. */
#include "mesos/resources/volume_resize.h"

#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "domain/reservation.h"
#include "mesos/resources.h"

/* Read one resource that must be a scalar. */
static int read_one(const Mesos__V1__Resource *r,
                    const char *what,
                    struct mu_resources *out,
                    struct mu_error *err)
{
    Mesos__V1__Resource *const one[] = {(Mesos__V1__Resource *)(uintptr_t)r};
    const char *role = NULL;
    int status = mesos_resources_read(one, 1, out, &role, err);
    if (status == 0 && (out->count != 1 || out->v[0].type != MU_VALUE_SCALAR)) {
        mu_resources_release(out);
        status =
            mu_fail(err, MU_E_INVALID, "'%s' must be a disk of more than 0 MB", what);
    }
    return status;
}

static int
read_volume(const Mesos__V1__Resource *r, struct mu_resources *out, struct mu_error *err)
{
    int status = read_one(r, "volume", out, err);
    if (status == 0 && !reservation_is_volume(out->v[0].role)) {
        mu_resources_release(out);
        status = mu_fail(err, MU_E_INVALID, "'volume' is not a persistent volume");
    }
    return status;
}

/* Is the addition a part of the same disk, with the same reservations? */
static bool fits(const struct mu_resource *volume, const struct mu_resource *addition)
{
    struct resource_details d = {0};
    int rc = resource_details_parse(volume->role, &d, NULL);
    MU_ASSERT(rc == 0); /* the role was checked when the resource was read */
    resource_details_drop_volume(&d);
    mu_auto_free char *role = resource_details_format(&d);
    resource_details_release(&d);
    return strcmp(volume->name, addition->name) == 0 && strcmp(role, addition->role) == 0;
}

int mesos_grow_read(const Mesos__V1__Resource *volume,
                    const Mesos__V1__Resource *addition,
                    struct mu_operation *out,
                    struct mu_error *err)
{
    struct mu_resources v = {0}, more = {0};
    int status = read_volume(volume, &v, err);
    status = status == 0 ? read_one(addition, "addition", &more, err) : status;
    if (status == 0 && !fits(&v.v[0], &more.v[0])) {
        status = mu_fail(err, MU_E_INVALID,
                         "Incompatible resources in the 'volume' and 'addition' fields");
    }
    if (status == 0) {
        out->resize_milli = more.v[0].scalar_milli;
        out->resources = v;
    } else {
        mu_resources_release(&v);
    }
    mu_resources_release(&more);
    return status;
}

int mesos_shrink_read(const Mesos__V1__Resource *volume,
                      const Mesos__V1__Value__Scalar *subtract,
                      struct mu_operation *out,
                      struct mu_error *err)
{
    struct mu_resources v = {0};
    int64_t less = 0;
    int status = read_volume(volume, &v, err);
    status = status == 0 ? mu_milli_from_double(subtract->value, &less, err) : status;
    if (status == 0 && (less <= 0 || less >= v.v[0].scalar_milli)) {
        status =
            mu_fail(err, MU_E_INVALID,
                    "'subtract' must be more than 0 and less than the volume's size");
    }
    if (status == 0) {
        out->resize_milli = less;
        out->resources = v;
    } else {
        mu_resources_release(&v);
    }
    return status;
}
