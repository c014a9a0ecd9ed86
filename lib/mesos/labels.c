/* See labels.h. */
#include "mesos/labels.h"

#include <muster/resources.h>

#include "base/alloc.h"
#include "base/check.h"
#include "domain/attributes.h"
#include "mesos/fields.h"
#include "mesos/values.h"

void mesos_labels_read(const Mesos__V1__Labels *m, struct mu_pairs *out)
{
    for (size_t i = 0; m != NULL && i < m->n_labels; i++) {
        const char *value = m->labels[i]->value;
        mu_pairs_add(out, m->labels[i]->key, value != NULL ? value : "");
    }
}

Mesos__V1__Labels *mesos_labels_create(const struct mu_pairs *pairs)
{
    if (pairs->count == 0) {
        return NULL;
    }
    Mesos__V1__Labels *m = mesos_message_create(&mesos__v1__labels__descriptor);
    m->n_labels = pairs->count;
    m->labels = mu_xcalloc(pairs->count, sizeof(*m->labels));
    for (size_t i = 0; i < pairs->count; i++) {
        m->labels[i] = mesos_message_create(&mesos__v1__label__descriptor);
        m->labels[i]->key = mu_xstrdup(pairs->v[i].key);
        m->labels[i]->value = mu_xstrdup(pairs->v[i].value);
    }
    return m;
}

void mesos_attributes_read(Mesos__V1__Attribute *const *v,
                           size_t count,
                           struct mu_pairs *out)
{
    for (size_t i = 0; i < count; i++) {
        struct mu_buf text;
        mu_buf_init(&text, SIZE_MAX);
        if (v[i]->scalar != NULL) {
            mesos_scalar_format(v[i]->scalar, &text);
        } else if (v[i]->ranges != NULL) {
            mesos_ranges_format(v[i]->ranges, &text);
        } else if (v[i]->set != NULL) {
            mesos_set_format(v[i]->set, &text);
        } else if (v[i]->text != NULL) {
            (void)mu_buf_puts(&text, v[i]->text->value);
        }
        mu_pairs_add(out, v[i]->name, mu_buf_str(&text));
        mu_buf_release(&text);
    }
}

/* text must be a valid list of ranges, such as "[1-5]". */
static Mesos__V1__Value__Ranges *create_ranges(const char *text)
{
    struct mu_resources r = {0};
    mu_auto_free char *entry = mu_xasprintf("x:%s", text);
    int status = mu_resources_parse(entry, "*", &r, NULL);
    MU_ASSERT(status == 0 && r.count == 1);
    Mesos__V1__Value__Ranges *m = mesos_ranges_create(r.v[0].ranges, r.v[0].range_count);
    mu_resources_release(&r);
    return m;
}

static Mesos__V1__Attribute *create_attribute(const struct mu_pair *pair)
{
    Mesos__V1__Attribute *m = mesos_message_create(&mesos__v1__attribute__descriptor);
    m->name = mu_xstrdup(pair->key);
    uint32_t type = mu_attribute_type(pair->value);
    int64_t milli;
    if (type == MU_VALUE_SCALAR && mu_milli_parse(pair->value, &milli, NULL) == 0) {
        m->type = MESOS__V1__VALUE__TYPE__SCALAR;
        m->scalar = mesos_scalar_create(milli);
    } else if (type == MU_VALUE_RANGES) {
        m->type = MESOS__V1__VALUE__TYPE__RANGES;
        m->ranges = create_ranges(pair->value);
    } else {
        m->type = MESOS__V1__VALUE__TYPE__TEXT;
        m->text = mesos_message_create(&mesos__v1__value__text__descriptor);
        m->text->value = mu_xstrdup(pair->value);
    }
    return m;
}

void mesos_attributes_write(const struct mu_pairs *pairs,
                            size_t *out_count,
                            Mesos__V1__Attribute ***out)
{
    *out_count = pairs->count;
    *out = mu_xcalloc(pairs->count, sizeof(**out));
    for (size_t i = 0; i < pairs->count; i++) {
        (*out)[i] = create_attribute(&pairs->v[i]);
    }
}
