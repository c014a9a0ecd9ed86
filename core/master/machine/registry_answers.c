/* See registry_answers.h. */
#include "master/machine/registry_answers.h"

#include <errno.h>

#include <muster/log.h>

#include "master/machine/agents/agents.h"
#include "master/machine/agents/drain.h"
#include "master/machine/agents/gone.h"
#include "master/machine/agents/old_records.h"
#include "master/machine/agents/registration.h"
#include "master/machine/agents/removal.h"
#include "master/machine/agents/unreachable.h"
#include "master/machine/effects.h"
#include "master/machine/leadership.h"
#include "master/machine/orders/answer.h"
#include "master/machine/orders/settings.h"
#include "master/machine/registry_writes.h"
#include "master/machine/structs.h"
#include "master/machine/timers.h"

#define DAY_MS (UINT64_C(24) * 3600 * 1000)

static void
committed(struct master *m, struct master_agent *a, const struct master_commit *c)
{
    switch ((enum master_commit_kind)c->kind) {
    case COMMIT_ADMIT:
        master_on_admit_committed(m, a);
        break;
    case COMMIT_READMIT:
        master_on_readmit_committed(m, a, &c->info);
        break;
    case COMMIT_INFO:
        master_on_info_committed(m, a, &c->info);
        break;
    case COMMIT_UNREACHABLE:
        master_on_unreachable_committed(m, a);
        break;
    case COMMIT_REMOVE:
        master_on_remove_committed(m, a);
        break;
    case COMMIT_GONE:
        master_on_gone_committed(m, a);
        break;
    case COMMIT_FORGET:
        master_on_forget_committed(m, a);
        break;
    case COMMIT_DRAIN:    /* master_on_committed() has stored it */
    case COMMIT_SETTINGS: /* belongs to no agent */
        break;
    }
}

static void
commit_failed(struct master *m, struct master_agent *a, uint32_t kind, const char *text)
{
    master_log(m, MU_ERROR, "the registry could not store a change: agent=%s cause=%s",
               a->info.id.s, text);
    switch ((enum master_commit_kind)kind) {
    case COMMIT_ADMIT:
    case COMMIT_READMIT:
        master_on_admission_failed(m, a, text);
        break;
    case COMMIT_INFO:
        /* The old info stays in use. The agent sends its new info again when it
         * re-registers. */
        break;
    case COMMIT_UNREACHABLE:
    case COMMIT_REMOVE:
        /* Try again later. The agent may re-register in the meantime. */
        master_agent_move(m, a, a->came_from);
        master_timer_set(m, &a->timer, TIMER_AGENT_GRACE, m->cfg.agent_ping_timeout_ms);
        break;
    case COMMIT_GONE:
        master_on_gone_failed(m, a);
        break;
    case COMMIT_FORGET:
        a->is_being_forgotten = false; /* old_records.c tries again later */
        break;
    case COMMIT_DRAIN:
        master_drain_on_failed(m, a);
        break;
    case COMMIT_SETTINGS:
        break;
    }
}

/* True if the error means that another master may be writing to the registry. */
static bool another_may_write(int status)
{
    return status == MU_E_FENCED || status == MU_E_UNKNOWN_OUTCOME ||
           status == MU_E_NOT_LEADER || status == -ECANCELED;
}

void master_on_committed(struct master *m, uint64_t token, int status, const char *text)
{
    if (m->mode != MASTER_LEADING) {
        return;
    }
    struct master_commit *c = master_commit_take(m, token);
    if (c == NULL) {
        return; /* the answer belongs to an earlier leadership, or came twice */
    }
    m->store_ms = (double)(m->now.mono_ms - c->sent_ms);
    samples_add(&m->stores, m->now.mono_ms, DAY_MS, m->store_ms);
    const char *why = text != NULL ? text : mu_strerror(status);
    struct master_agent *a = master_agent_find(m, &c->info.id);
    if (status < 0) {
        master_count(m, COUNT_REGISTRY_FAILURES);
    }
    /* If another master leads, this master must not decide anything any more. */
    if (status < 0 && another_may_write(status)) {
        master_abdicate(m, why);
    } else if (c->kind == COMMIT_SETTINGS) {
        master_settings_on_committed(m, c, status, why);
    } else if (status < 0) {
        if (a != NULL) {
            commit_failed(m, a, c->kind, why);
        }
        master_order_answer(m, c->order, MU_E_UNAVAILABLE,
                            "The registry could not store the change: %s", why);
    } else {
        if (a != NULL) {
            master_drain_on_stored(m, a, &c->drain);
            committed(m, a, c);
        }
        master_order_answer(m, c->order, 0, "%s", "");
    }
    /* The calls above may have freed the agent or the whole leadership. */
    a = m->leadership != NULL ? master_agent_find(m, &c->info.id) : NULL;
    if (a != NULL && a->gone_asked) {
        master_agent_mark_gone(m, a, 0);
    }
    master_commit_destroy(c);
}
