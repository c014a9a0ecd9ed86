/* See resource_check.h. */
#include "mesos/resources/resource_check.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <muster/buf.h>
#include <muster/ids.h>

#include "base/alloc.h"
#include "domain/reservation.h"
#include "domain/role.h"
#include "mesos/resources.pb-c.h"
#include "mesos/values.h"

/* ---- resources as text ---- */

/* Prints a resource of a message, for error texts. Any thread may call this. */

static void format_labels(const Mesos__V1__Labels *m, struct mu_buf *out)
{
    (void)mu_buf_puts(out, ",{");
    for (size_t i = 0; i < m->n_labels; i++) {
        const char *value = m->labels[i]->value;
        (void)mu_buf_printf(out, "%s%s%s%s", i > 0 ? ", " : "", m->labels[i]->key,
                            value != NULL ? ": " : "", value != NULL ? value : "");
    }
    (void)mu_buf_putc(out, '}');
}

static void format_reservations(const Mesos__V1__Resource *m, struct mu_buf *out)
{
    (void)mu_buf_puts(out, "(reservations: [");
    for (size_t i = 0; i < m->n_reservations; i++) {
        const Mesos__V1__Resource__ReservationInfo *r = m->reservations[i];
        bool is_static = r->type == MESOS__V1__RESOURCE__RESERVATION_INFO__TYPE__STATIC;
        (void)mu_buf_printf(out, "%s(%s,%s", i > 0 ? "," : "",
                            is_static ? "STATIC" : "DYNAMIC",
                            r->role != NULL ? r->role : "");
        if (r->principal != NULL) {
            (void)mu_buf_printf(out, ",%s", r->principal);
        }
        if (r->labels != NULL) {
            format_labels(r->labels, out);
        }
        (void)mu_buf_putc(out, ')');
    }
    (void)mu_buf_puts(out, "])");
}

static void format_disk(const Mesos__V1__Resource__DiskInfo *m, struct mu_buf *out)
{
    if (m->persistence == NULL) {
        return;
    }
    (void)mu_buf_printf(out, "[%s", m->persistence->id);
    if (m->volume != NULL) {
        (void)mu_buf_printf(out, ":%s", m->volume->container_path);
    }
    (void)mu_buf_putc(out, ']');
}

/* Append the resource as Mesos prints it: cpus(allocated: dev):0.5. */
static void mesos_resource_format(const Mesos__V1__Resource *m, struct mu_buf *out)
{
    (void)mu_buf_puts(out, m->name);
    if (m->allocation_info != NULL && m->allocation_info->role != NULL) {
        (void)mu_buf_printf(out, "(allocated: %s)", m->allocation_info->role);
    }
    if (m->n_reservations > 0) {
        format_reservations(m, out);
    }
    if (m->disk != NULL) {
        format_disk(m->disk, out);
    }
    (void)mu_buf_puts(out, m->revocable != NULL ? "{REV}" : "");
    (void)mu_buf_puts(out, m->shared != NULL ? "<SHARED>" : "");
    (void)mu_buf_putc(out, ':');
    if (m->scalar != NULL) {
        mesos_scalar_format(m->scalar, out);
    } else if (m->ranges != NULL) {
        mesos_ranges_format(m->ranges, out);
    } else if (m->set != NULL) {
        mesos_set_format(m->set, out);
    }
}

/* ---- the checks ---- */

/* The checks for overlaps and duplicates sort a list and compare neighbours. Comparing
 * all pairs would be too slow for the long list of a hostile client. */
static int compare_ranges(const void *a, const void *b)
{
    const Mesos__V1__Value__Range *x = *(Mesos__V1__Value__Range *const *)a;
    const Mesos__V1__Value__Range *y = *(Mesos__V1__Value__Range *const *)b;
    return (x->begin > y->begin) - (x->begin < y->begin);
}

static int compare_items(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

static const char *ranges_fault(const Mesos__V1__Value__Ranges *m)
{
    for (size_t i = 0; i < m->n_range; i++) {
        if (m->range[i]->begin > m->range[i]->end) {
            return "Invalid ranges resource: begin > end";
        }
    }
    mu_auto_free Mesos__V1__Value__Range **sorted =
        mu_xcalloc(m->n_range, sizeof(Mesos__V1__Value__Range *));
    for (size_t i = 0; i < m->n_range; i++) {
        sorted[i] = m->range[i];
    }
    qsort(sorted, m->n_range, sizeof(*sorted), compare_ranges);
    for (size_t i = 1; i < m->n_range; i++) {
        if (sorted[i]->begin <= sorted[i - 1]->end) {
            return "Invalid ranges resource: overlapping ranges";
        }
    }
    return NULL;
}

static const char *set_fault(const Mesos__V1__Value__Set *m)
{
    mu_auto_free char **sorted = mu_xcalloc(m->n_item, sizeof(char *));
    for (size_t i = 0; i < m->n_item; i++) {
        sorted[i] = m->item[i];
    }
    qsort(sorted, m->n_item, sizeof(*sorted), compare_items);
    for (size_t i = 1; i < m->n_item; i++) {
        if (strcmp(sorted[i], sorted[i - 1]) == 0) {
            return "Invalid set resource: duplicated elements";
        }
    }
    return NULL;
}

/* The member that `type` names must be set, and the other value members must not. */
static const char *value_fault(const Mesos__V1__Resource *m)
{
    int values = (m->scalar != NULL) + (m->ranges != NULL) + (m->set != NULL);
    switch (m->type) {
    case MESOS__V1__VALUE__TYPE__SCALAR:
        if (m->scalar == NULL || values > 1) {
            return "Invalid scalar resource";
        }
        /* The comparison is also false for NaN. */
        return m->scalar->value >= 0 ? NULL : "Invalid scalar resource: value < 0";
    case MESOS__V1__VALUE__TYPE__RANGES:
        return m->ranges == NULL || values > 1 ? "Invalid ranges resource"
                                               : ranges_fault(m->ranges);
    case MESOS__V1__VALUE__TYPE__SET:
        return m->set == NULL || values > 1 ? "Invalid set resource" : set_fault(m->set);
    case MESOS__V1__VALUE__TYPE__TEXT:
        break;
    }
    return "Unsupported resource type";
}

static const char *reservation_fault(const Mesos__V1__Resource__ReservationInfo *r,
                                     const Mesos__V1__Resource__ReservationInfo *outer)
{
    if (!r->has_type || r->type == MESOS__V1__RESOURCE__RESERVATION_INFO__TYPE__UNKNOWN) {
        return "Invalid reservation: 'Resource.ReservationInfo.type' field must be set.";
    }
    if (r->role == NULL) {
        return "Invalid reservation: 'Resource.ReservationInfo.role' field must be set.";
    }
    if (strcmp(r->role, "*") == 0) {
        return "Invalid reservation: role \"*\" cannot be reserved";
    }
    if (mu_role_check(r->role, NULL) < 0) {
        return "Invalid reservation: the role is not valid";
    }
    if (outer == NULL) {
        return NULL;
    }
    if (r->type == MESOS__V1__RESOURCE__RESERVATION_INFO__TYPE__STATIC) {
        return "Invalid refined reservation: A refined reservation cannot be STATIC";
    }
    return mu_role_is_below(r->role, outer->role)
               ? NULL
               : "Invalid refined reservation: the role is not "
                 "below the role of the reservation before";
}

/* `role` and `reservation` are the old form of `reservations`. A resource may have both
 * forms if they agree. */
static const char *old_form_fault(const Mesos__V1__Resource *m)
{
    bool has_role = strcmp(m->role, "*") != 0;
    if (mu_role_check(m->role, NULL) < 0) {
        return "Invalid reservation: the role is not valid";
    }
    if (m->reservation != NULL) {
        if (m->reservation->has_type) {
            return "'Resource.ReservationInfo.type' must not be set for the "
                   "'Resource.reservation' field";
        }
        if (m->reservation->role != NULL) {
            return "'Resource.ReservationInfo.role' must not be set for the "
                   "'Resource.reservation' field";
        }
        if (!has_role) {
            return "Invalid reservation: role \"*\" cannot be dynamically reserved";
        }
    }
    if (m->n_reservations > 0 && has_role &&
        (m->n_reservations > 1 || strcmp(m->role, m->reservations[0]->role) != 0)) {
        return "'Resource.role' and 'Resource.reservations' are different";
    }
    return NULL;
}

/* A persistent volume needs a valid id for its directory, and a path in the container. */
static const char *disk_fault(const Mesos__V1__Resource__DiskInfo *m)
{
    if (m->persistence == NULL) {
        return m->volume != NULL ? "Non-persistent volume not supported" : NULL;
    }
    char id[MU_ID_MAX];
    if (mu_id_parse("", m->persistence->id, id, sizeof(id), NULL) < 0) {
        return "Persistence ID contains invalid characters";
    }
    if (m->volume == NULL) {
        return "Expecting 'volume' to be set for persistent volume";
    }
    const char *principal = m->persistence->principal;
    if (principal != NULL && principal[0] == RESERVATION_SHARED_MARK) {
        return "The principal of the volume begins with a control character";
    }
    if (m->volume->host_path != NULL) {
        return "Expecting 'host_path' to be unset for persistent volume";
    }
    return m->volume->container_path[0] == '\0' ? "The volume has no container path"
                                                : NULL;
}

static const char *fault(const Mesos__V1__Resource *m)
{
    if (m->name[0] == '\0') {
        return "Empty resource name";
    }
    const char *found = value_fault(m);
    if (found == NULL && m->disk != NULL && strcmp(m->name, "disk") != 0) {
        found = "DiskInfo should not be set for a resource that is not disk";
    }
    if (found == NULL && m->disk != NULL) {
        found = disk_fault(m->disk);
    }
    if (found == NULL && m->shared != NULL &&
        (m->disk == NULL || m->disk->persistence == NULL)) {
        found = "Only persistent volumes can be shared";
    }
    for (size_t i = 0; found == NULL && i < m->n_reservations; i++) {
        found =
            reservation_fault(m->reservations[i], i > 0 ? m->reservations[i - 1] : NULL);
    }
    return found != NULL ? found : old_form_fault(m);
}

int mesos_resource_check(const Mesos__V1__Resource *m, struct mu_error *err)
{
    const char *found = fault(m);
    if (found == NULL) {
        return 0;
    }
    struct mu_buf text;
    mu_buf_init(&text, 100); /* what does not fit is cut off */
    mesos_resource_format(m, &text);
    int status = mu_fail(err, MU_E_INVALID, "Resource '%s' is invalid: %s",
                         mu_buf_str(&text), found);
    mu_buf_release(&text);
    return status;
}
