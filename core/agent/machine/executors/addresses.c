/* See addresses.h. */
#include "agent/machine/executors/addresses.h"

#include <stdlib.h>
#include <string.h>

#include "agent/machine/effects.h"
#include "agent/machine/journal.h"
#include "domain/texts.h"

/* Only custom executors have a container. */
static bool is_alive(const struct executor *e)
{
    return e->container != NULL && e->state != EXECUTOR_TERMINATED;
}

static void journal(struct agent *a, struct executor *e, enum when_durable next)
{
    struct agent_record *r = agent_journal_add_addresses(a, e->container, next);
    r->executor = e->container_id;
    mu_text_set(&r->executor_address, e->address);
    mu_text_set(&r->scheduler_address, e->framework.driver);
    e->has_addresses = true;
}

/* ---- executors ---- */

void agent_address_set(struct agent *a, struct executor *e, const char *address)
{
    if (texts_equal(e->address, address)) {
        return;
    }
    /* As in Mesos, an executor may change over to the v1 API. */
    if (address == NULL) {
        agent_address_dismiss(a, e);
    }
    mu_text_set(&e->address, address);
    e->awaits_journal = true;
    journal(a, e, DURABLE_ADDRESS);
}

void agent_address_dismiss(struct agent *a, const struct executor *e)
{
    if (e->address != NULL) {
        agent_emit(a, AGENT_FX_DISMISS)->container_id = e->container_id;
    }
}

void agent_address_recall(struct agent *a, const struct executor *e)
{
    if (e->address != NULL) {
        struct agent_effect *fx = agent_emit(a, AGENT_FX_RECALL);
        fx->container_id = e->container_id;
        fx->text = mu_xstrdup(e->address);
    }
}

/* ---- schedulers ---- */

void agent_address_on_framework(struct agent *a, const struct mu_framework_info *f)
{
    mu_omap_foreach (entry, &a->executors) {
        struct executor *e = entry->value;
        if (is_alive(e) && strcmp(e->framework.id.s, f->id.s) == 0 &&
            !texts_equal(e->framework.driver, f->driver)) {
            mu_text_set(&e->framework.driver, f->driver);
            journal(a, e, DURABLE_NOTHING);
        }
    }
}

const char *agent_address_of_scheduler(const struct agent *a, const struct executor *e)
{
    /* A stored address may be outdated until the agent has registered. */
    bool is_current = a->master.was_registered && (a->info.abilities & MU_CAN_V0) != 0;
    return is_current ? e->framework.driver : NULL;
}

static struct mu_framework_info *find_listed(struct mu_msg *m,
                                             const struct mu_framework_id *id)
{
    for (size_t i = 0; i < m->framework_count; i++) {
        if (strcmp(m->frameworks[i].id.s, id->s) == 0) {
            return &m->frameworks[i];
        }
    }
    return NULL;
}

void agent_addresses_report(const struct agent *a, struct mu_msg *m)
{
    mu_omap_foreach (entry, &a->executors) {
        const struct executor *e = entry->value;
        if (!is_alive(e) || (a->info.abilities & MU_CAN_V0) == 0) {
            continue;
        }
        /* Report the executor's copy of the scheduler's address. The copy in a task is
         * not updated after the launch, and an executor may have no task at the
         * moment. */
        struct mu_framework_info *listed = find_listed(m, &e->framework.id);
        if (listed != NULL) {
            mu_text_set(&listed->driver, e->framework.driver);
        } else {
            mu_msg_add_framework(m, &e->framework);
        }
    }
}

/* ---- the journal ---- */

void agent_addresses_replay(struct agent *a, const struct agent_record *r)
{
    struct executor *e = mu_omap_get(&a->executors, r->executor.s);
    if (e != NULL) {
        mu_text_set(&e->address, r->executor_address);
        mu_text_set(&e->framework.driver, r->scheduler_address);
        e->has_addresses = true;
    }
}

void agent_addresses_snapshot(const struct agent *a,
                              void (*cb)(void *arg, const struct agent_record *r),
                              void *arg)
{
    mu_omap_foreach (entry, &a->executors) {
        const struct executor *e = entry->value;
        if (is_alive(e) && e->has_addresses) {
            const struct agent_record r = {.type = AGENT_REC_ADDRESSES,
                                           .wall_ms = a->now.wall_ms,
                                           .executor = e->container_id,
                                           .executor_address = e->address,
                                           .scheduler_address = e->framework.driver};
            cb(arg, &r);
        }
    }
}
