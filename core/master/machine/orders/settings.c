/* See settings.h. */
#include "master/machine/orders/settings.h"

#include <errno.h>

#include "master/machine/maintenance/machines.h"
#include "master/machine/master.h"
#include "master/machine/orders/answer.h"
#include "master/machine/orders/quotas.h"
#include "master/machine/orders/weights.h"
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
