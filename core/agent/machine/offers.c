/* See offers.h. */
#include "agent/machine/offers.h"

#include "agent/machine/effects.h"

#define SETTLE_MS 3000u /* longer than most failures of the journal */

const char *agent_unwell(const struct agent *a)
{
    if (a->shutdown.phase != SHUTDOWN_NONE) {
        return "the host is shutting down";
    }
    if (a->journal.has_failed) {
        return a->journal.text;
    }
    return a->disk.is_full ? a->disk.text : NULL;
}

bool agent_offers_settle(struct agent *a)
{
    const char *why = agent_unwell(a);
    /* A retiring agent has registered without resources already. A leader that handles a
     * shutdown makes no offers. */
    if ((why != NULL) == a->is_withdrawn || a->retirement != RETIREMENT_NONE ||
        a->master.handles_shutdown) {
        a->withdraw_at_ms = MU_NEVER_MS;
        return false;
    }
    if (a->withdraw_at_ms == MU_NEVER_MS) {
        a->withdraw_at_ms = a->now.mono_ms + SETTLE_MS;
    }
    if (a->now.mono_ms < a->withdraw_at_ms) {
        return false;
    }
    a->withdraw_at_ms = MU_NEVER_MS;
    a->is_withdrawn = why != NULL;
    if (a->is_withdrawn) {
        agent_log(a, MU_INFO, "the agent stops offering its resources: reason=%s", why);
    } else {
        agent_log(a, MU_INFO, "the agent offers its resources again");
    }
    return true;
}

void agent_offers_set_lacks(struct agent *a, uint32_t lacks)
{
    a->has_new_lacks |= a->lacks != lacks;
    a->info.abilities ^= a->lacks ^ lacks;
    a->lacks = lacks;
}

void agent_offers_tell_lacks(struct agent *a)
{
    if (a->has_new_lacks && a->master.is_registered) {
        a->has_new_lacks = false;
        agent_emit_send(a, MU_MSG_PONG)->abilities = a->info.abilities;
    }
}

void agent_offers_set_runtimes(struct agent *a, uint32_t runtimes)
{
    /* Without a link, the next registration has them anyway. */
    a->has_new_runtimes =
        a->master.id != 0 && (a->has_new_runtimes || a->info.runtimes != runtimes);
    a->info.runtimes = runtimes;
}

bool agent_offers_tell_runtimes(struct agent *a)
{
    bool must = a->has_new_runtimes && a->master.is_registered;
    a->has_new_runtimes = a->has_new_runtimes && !must;
    return must;
}
