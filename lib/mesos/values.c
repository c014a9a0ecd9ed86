/* See values.h. */
#include "mesos/values.h"

#include <inttypes.h>
#include <math.h>

#include "base/alloc.h"
#include "base/decimal.h"
#include "mesos/fields.h"

Mesos__V1__Value__Scalar *mesos_scalar_create(int64_t milli)
{
    Mesos__V1__Value__Scalar *m =
        mesos_message_create(&mesos__v1__value__scalar__descriptor);
    m->value = (double)milli / 1000.0;
    return m;
}

Mesos__V1__Value__Ranges *mesos_ranges_create(const struct mu_range *v, size_t count)
{
    Mesos__V1__Value__Ranges *m =
        mesos_message_create(&mesos__v1__value__ranges__descriptor);
    m->n_range = count;
    m->range = mu_xcalloc(count, sizeof(*m->range));
    for (size_t i = 0; i < count; i++) {
        m->range[i] = mesos_message_create(&mesos__v1__value__range__descriptor);
        m->range[i]->begin = v[i].begin;
        m->range[i]->end = v[i].end;
    }
    return m;
}

Mesos__V1__Value__Set *mesos_set_create(char *const *items, size_t count)
{
    Mesos__V1__Value__Set *m = mesos_message_create(&mesos__v1__value__set__descriptor);
    m->n_item = count;
    m->item = mu_xcalloc(count, sizeof(*m->item));
    for (size_t i = 0; i < count; i++) {
        m->item[i] = mu_xstrdup(items[i]);
    }
    return m;
}

void mesos_scalar_format(const Mesos__V1__Value__Scalar *m, struct mu_buf *out)
{
    char text[MU_DECIMAL_TEXT];
    if (!isfinite(m->value)) {
        (void)mu_buf_printf(out, "%g", m->value);
        return;
    }
    (void)mu_double_format(m->value, text);
    (void)mu_buf_puts(out, text);
}

void mesos_ranges_format(const Mesos__V1__Value__Ranges *m, struct mu_buf *out)
{
    (void)mu_buf_putc(out, '[');
    for (size_t i = 0; i < m->n_range; i++) {
        (void)mu_buf_printf(out, "%s%" PRIu64 "-%" PRIu64, i > 0 ? ", " : "",
                            m->range[i]->begin, m->range[i]->end);
    }
    (void)mu_buf_putc(out, ']');
}

void mesos_set_format(const Mesos__V1__Value__Set *m, struct mu_buf *out)
{
    (void)mu_buf_putc(out, '{');
    for (size_t i = 0; i < m->n_item; i++) {
        (void)mu_buf_printf(out, "%s%s", i > 0 ? ", " : "", m->item[i]);
    }
    (void)mu_buf_putc(out, '}');
}
