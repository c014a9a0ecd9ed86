/* See settings.h. */
#include "master/machine/orders/settings.h"

#include <errno.h>

#include <muster/access.h>

#include "base/check.h"
#include "domain/role.h"
#include "domain/role_weights.h"
#include "master/machine/maintenance/machines.h"
#include "master/machine/master.h"
#include "master/machine/offers/allocator/allocator.h"
#include "master/machine/offers/offers.h"
#include "master/machine/orders/answer.h"
#include "master/machine/orders/quotas.h"
#include "master/machine/permission.h"
#include "master/machine/registry_writes.h"

/* Copy the member of `from` that `record` selects, and put it into force. */
static void take(struct master *m, uint32_t record, const struct master_settings *from)
{
    switch ((enum master_record_kind)record) {
    case MASTER_RECORD_WEIGHTS:
        master_weights_take(m, &from->weights);
        break;
    case MASTER_RECORD_QUOTAS:
        master_quotas_take(m, &from->quotas);
        break;
    case MASTER_RECORD_MAINTENANCE:
        master_machines_take(m, &from->maintenance);
        break;
    case MASTER_RECORD_AGENT:
        break;
    }
}

void master_settings_store(struct master *m,
                           uint64_t order,
                           enum master_record_kind record,
                           const struct master_settings *wanted)
{
    m->leadership->orders.is_writing = true;
    master_commit_settings(m, order, record, wanted);
}

void master_settings_on_entry(struct master *m, const struct master_record *r)
{
    take(m, r->kind, &r->settings);
}

void master_settings_on_committed(struct master *m,
                                  const struct master_commit *c,
                                  int status,
                                  const char *text)
{
    m->leadership->orders.is_writing = false;
    if (status == 0) {
        take(m, c->record, &c->settings);
        master_order_answer(m, c->order, 0, "%s", "");
    } else {
        /* Trying again does not help if the settings are too large. */
        master_order_answer(m, c->order,
                            status == -E2BIG ? MU_E_INVALID : MU_E_UNAVAILABLE,
                            "The registry could not store the change: %s", text);
    }
}

const struct master_settings *master_get_settings(const struct master *m)
{
    return m->mode == MASTER_LEADING ? &m->leadership->settings : NULL;
}

/* ---- weights ---- */

#define WEIGHT_DEFAULT 1000u
#define WEIGHT_MAX 1000000000u

static void add_weight(void *arg, const char *role, uint64_t weight_milli)
{
    role_weights_set(arg, role, weight_milli);
}

void master_weights_begin(struct master *m)
{
    struct role_weights weights = {0};
    if (m->cfg.weights != NULL) {
        int status = mu_role_weights_parse(m->cfg.weights, add_weight, &weights, NULL);
        MU_ASSERT(status == 0); /* the options have been checked */
    }
    master_weights_take(m, &weights);
    role_weights_release(&weights);
}

void master_weights_take(struct master *m, const struct role_weights *weights)
{
    struct leadership *l = m->leadership;
    for (size_t i = 0; i < l->settings.weights.count; i++) {
        allocator_set_weight(&l->allocator, l->settings.weights.v[i].role,
                             WEIGHT_DEFAULT);
    }
    role_weights_copy(&l->settings.weights, weights);
    for (size_t i = 0; i < weights->count; i++) {
        allocator_set_weight(&l->allocator, weights->v[i].role,
                             weights->v[i].weight_milli);
    }
    /* The shares have changed, so rescind all offers and let the allocator decide
     * again. */
    mu_map_foreach (e, &l->agents) {
        master_agent_rescind_offers(m, e->value);
    }
}

int master_weights_order(const struct master *m,
                         const struct mu_order *o,
                         struct role_weights *out,
                         struct mu_error *err)
{
    role_weights_copy(out, &m->leadership->settings.weights);
    for (size_t i = 0; i < o->weights.count; i++) {
        const struct role_weight *w = &o->weights.v[i];
        if (mu_role_check(w->role, err) < 0) {
            return mu_wrap(err, MU_E_INVALID,
                           "Failed to validate update weights request");
        }
        if (w->weight_milli == 0 || w->weight_milli > WEIGHT_MAX) {
            return mu_fail(
                err, MU_E_INVALID,
                "Failed to validate update weights request: the weight of role "
                "'%s' is not between 0.001 and 1000000",
                w->role);
        }
        if (!master_may_as(m, o->principal, MU_ACTION_CHANGE_WEIGHTS, w->role)) {
            return mu_fail(err, -EACCES, "Not authorized to change the weight of '%s'",
                           w->role);
        }
        role_weights_set(out, w->role, w->weight_milli);
    }
    return 0;
}
