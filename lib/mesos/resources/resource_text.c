/* See resource_text.h. */
#include "mesos/resources/resource_text.h"

#include "mesos/values.h"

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

void mesos_resource_format(const Mesos__V1__Resource *m, struct mu_buf *out)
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
