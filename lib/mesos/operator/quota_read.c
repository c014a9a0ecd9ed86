/* See quota_read.h. */
#include "mesos/operator/quota_read.h"

#include <string.h>

#include <muster/resources.h>

/* The limit for the quotas in one call, and for the resources in one quota. Setting a
 * quota is slow if these numbers are large. */
#define QUOTAS_MAX 5000u

static int read_quantity(const char *role,
                         const char *name,
                         const Mesos__V1__Value__Scalar *m,
                         int64_t *out_milli,
                         struct mu_error *err)
{
    /* If a map entry lacks its value, the value is 0. */
    double value = m != NULL ? m->value : 0.0;
    int status = mu_milli_from_double(value, out_milli, err);
    if (status == 0 && *out_milli < 0) {
        status = mu_fail(err, MU_E_INVALID, "%g is negative", value);
    }
    return status < 0 ? mu_wrap(err, MU_E_INVALID,
                                "Invalid quota of the role '%.200s', resource '%.200s'",
                                role, name)
                      : 0;
}

/* protobuf leaves out an empty key. */
static const char *key_of(const char *key)
{
    return key != NULL ? key : "";
}

static int read_config(const Mesos__V1__Quota__QuotaConfig *m,
                       struct role_quotas *out,
                       struct mu_error *err)
{
    if (role_quotas_find(out, m->role) != NULL) {
        return mu_fail(err, MU_E_INVALID, "The role '%.200s' appears more than once",
                       m->role);
    }
    struct role_quota *q = role_quotas_add(out, m->role);
    int status = 0;
    if (m->n_guarantees + m->n_limits > QUOTAS_MAX) {
        return mu_fail(err, MU_E_INVALID,
                       "The quota of the role '%.200s' has more than %u resources",
                       m->role, QUOTAS_MAX);
    }
    for (size_t i = 0; i < m->n_guarantees && status == 0; i++) {
        struct quota_item *item = role_quota_item(q, key_of(m->guarantees[i]->key));
        status = read_quantity(m->role, item->name, m->guarantees[i]->value,
                               &item->guarantee_milli, err);
    }
    for (size_t i = 0; i < m->n_limits && status == 0; i++) {
        struct quota_item *item = role_quota_item(q, key_of(m->limits[i]->key));
        status = read_quantity(m->role, item->name, m->limits[i]->value,
                               &item->limit_milli, err);
    }
    return status;
}

int mesos_quota_update_read(const Mesos__V1__Master__Call__UpdateQuota *m,
                            struct mu_order *out,
                            struct mu_error *err)
{
    int status = 0;
    if (m->n_quota_configs > QUOTAS_MAX) {
        return mu_fail(err, MU_E_INVALID, "More than %u quotas in one call", QUOTAS_MAX);
    }
    out->type = MU_ORDER_UPDATE_QUOTAS;
    out->force = m->force != 0;
    for (size_t i = 0; i < m->n_quota_configs && status == 0; i++) {
        status = read_config(m->quota_configs[i], &out->quotas, err);
    }
    return status;
}

/* ---- the old form ---- */

/* A quota may contain only plain quantities. Return the rule that r breaks, or NULL. */
static const char *find_fault(const Mesos__V1__Resource *r)
{
    if (r->type != MESOS__V1__VALUE__TYPE__SCALAR || r->scalar == NULL) {
        return "must not include non-scalar resources";
    }
    if (r->reservation != NULL || r->n_reservations > 0 || strcmp(r->role, "*") != 0) {
        return "must not contain reserved resources";
    }
    if (r->disk != NULL) {
        return "must not contain DiskInfo";
    }
    return r->revocable != NULL ? "must not contain RevocableInfo" : NULL;
}

int mesos_quota_request_read(const Mesos__V1__Quota__QuotaRequest *m,
                             struct mu_order *out,
                             struct mu_error *err)
{
    if (m->role == NULL) {
        return mu_fail(err, MU_E_INVALID, "QuotaInfo must specify a role");
    }
    if (m->n_guarantee == 0) {
        return mu_fail(err, MU_E_INVALID, "QuotaInfo with empty 'guarantee'");
    }
    if (m->n_guarantee > QUOTAS_MAX) {
        return mu_fail(err, MU_E_INVALID, "QuotaInfo has more than %u resources",
                       QUOTAS_MAX);
    }
    out->type = MU_ORDER_ADD_QUOTA;
    out->force = m->force != 0;
    struct role_quota *q = role_quotas_add(&out->quotas, m->role);
    for (size_t i = 0; i < m->n_guarantee; i++) {
        const Mesos__V1__Resource *r = m->guarantee[i];
        const char *fault = find_fault(r);
        if (fault != NULL) {
            return mu_fail(err, MU_E_INVALID, "QuotaInfo %s: '%.200s'", fault, r->name);
        }
        size_t count = q->count;
        struct quota_item *item = role_quota_item(q, r->name);
        if (q->count == count) {
            return mu_fail(err, MU_E_INVALID,
                           "QuotaInfo contains duplicate resource name '%.200s'",
                           r->name);
        }
        int status =
            read_quantity(m->role, r->name, r->scalar, &item->guarantee_milli, err);
        if (status < 0) {
            return status;
        }
        item->limit_milli = item->guarantee_milli;
    }
    return 0;
}
