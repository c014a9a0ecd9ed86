/* See messages.h. */
#include "master/machine/messages.h"

#include <string.h>

#include "master/machine/agents/agents.h"
#include "master/machine/agents/drain.h"
#include "master/machine/agents/registration.h"
#include "master/machine/agents/removal.h"
#include "master/machine/agents/reports.h"
#include "master/machine/agents/timeouts.h"
#include "master/machine/counts.h"
#include "master/machine/effects.h"
#include "master/machine/executors/executor_messages.h"
#include "master/machine/frameworks/former.h"
#include "master/machine/frameworks/roles.h"
#include "master/machine/frameworks/subscribe.h"
#include "master/machine/frameworks/teardown.h"
#include "master/machine/link_table.h"
#include "master/machine/offers/accept.h"
#include "master/machine/offers/feedback.h"
#include "master/machine/offers/inverse.h"
#include "master/machine/offers/offers.h"
#include "master/machine/structs.h"
#include "master/machine/tasks/checks.h"
#include "master/machine/tasks/kill.h"
#include "master/machine/tasks/prepare.h"
#include "master/machine/tasks/reconcile.h"
#include "master/machine/tasks/updates.h"

static void
from_framework(struct master *m, struct master_framework *f, const struct mu_msg *msg)
{
    switch (msg->type) {
    case MU_MSG_UPDATE_FRAMEWORK:
        master_on_update_framework(m, f, msg);
        break;
    case MU_MSG_TEARDOWN:
        master_framework_remove(m, f, "torn down by its scheduler");
        break;
    case MU_MSG_DEACTIVATE:
        master_framework_deactivate(m, f);
        break;
    case MU_MSG_ACCEPT:
        master_on_accept(m, f, msg);
        break;
    case MU_MSG_DECLINE:
        master_on_decline(m, f, msg);
        break;
    case MU_MSG_REVIVE:
        master_on_revive(m, f, msg);
        break;
    case MU_MSG_SUPPRESS:
        master_on_suppress(m, f, msg);
        break;
    case MU_MSG_RECONCILE:
        master_on_reconcile(m, f, msg);
        break;
    case MU_MSG_KILL:
        master_on_kill(m, master_framework_of_task(m, f, &msg->task_id), msg);
        break;
    case MU_MSG_ACKNOWLEDGE:
        master_on_acknowledge(m, master_framework_of_task(m, f, &msg->task_id), msg);
        break;
    case MU_MSG_SHUTDOWN_EXECUTOR:
        master_on_shutdown_executor(m, f, msg);
        break;
    case MU_MSG_EXECUTOR_DATA:
        master_on_data_for_executor(m, f, msg);
        break;
    case MU_MSG_ACK_OPERATION:
        master_on_acknowledge_operation(m, f, msg);
        break;
    case MU_MSG_RECONCILE_OPERATIONS:
        master_on_reconcile_operations(m, f, msg);
        break;
    case MU_MSG_ACCEPT_INVERSE:
    case MU_MSG_DECLINE_INVERSE:
        master_on_inverse_answer(m, f, msg);
        break;
    case MU_MSG_SET_CHECKS:
        master_on_set_checks(m, master_framework_of_task(m, f, &msg->task_id), msg);
        break;
    case MU_MSG_DESCRIBE:
        master_on_describe(m, f, msg);
        break;
    case MU_MSG_PREPARE:
        master_on_prepare(m, f, msg);
        break;
    case MU_MSG_REQUEST: /* Mesos' allocator ignores it, too */
        break;
    default: /* frameworks may not send this type */
        master_count(m, COUNT_DROPPED_MESSAGES);
        break;
    }
}

static void from_agent(struct master *m, struct master_agent *a, const struct mu_msg *msg)
{
    master_agent_note_life(m, a);
    if (msg->type == MU_MSG_PONG) {
        if (msg->abilities != 0 && a->state == AGENT_ACTIVE) {
            master_agent_set_abilities(m, a, msg->abilities);
        }
        if (msg->latest_state == MU_DRAINING && a->state == AGENT_ACTIVE) {
            master_drain_on_shutdown(m, a);
        }
        return;
    }
    if (msg->type == MU_MSG_UNREGISTER && master_agent_is_registered(a)) {
        master_count(m, COUNT_REMOVALS_UNREGISTERED);
        master_agent_remove(m, a, "the agent unregistered");
        return;
    }
    /* Dropping the messages of an agent that is not active loses no state. When the agent
     * registers again, it lists its executors and then repeats its updates. */
    bool is_wanted = a->state == AGENT_ACTIVE;
    switch (is_wanted ? msg->type : MU_MSG_NONE) {
    case MU_MSG_STATUS_UPDATE:
        master_on_status_update(m, a, msg);
        break;
    case MU_MSG_OPERATION_STATUS:
        master_on_operation_status(m, a, msg);
        break;
    case MU_MSG_PREPARED:
        master_on_prepared(m, a, msg);
        break;
    case MU_MSG_EXECUTOR_EXITED:
        master_on_executor_exited(m, a, msg);
        break;
    case MU_MSG_EXECUTOR_DATA:
        master_on_data_from_executor(m, a, msg);
        break;
    default:
        master_count(m, COUNT_DROPPED_MESSAGES);
        break;
    }
}

/* True if msg names a framework, but not f. */
static bool names_another(const struct master_framework *f, const struct mu_msg *msg)
{
    /* The link already shows which framework sent the message, so the id may be
     * missing. */
    return !MU_ID_EMPTY(msg->framework_id) &&
           strcmp(msg->framework_id.s, f->info.id.s) != 0;
}

static void from_peer(struct master *m, uint64_t link, const struct mu_msg *msg)
{
    struct master_agent *a = master_link_agent(m, link);
    struct master_framework *f = a == NULL ? master_link_framework(m, link) : NULL;
    if (a != NULL) {
        from_agent(m, a, msg);
    } else if (f != NULL && !names_another(f, msg)) {
        master_count_call(f, msg->type);
        from_framework(m, f, msg);
    } else {
        master_count(m, COUNT_DROPPED_MESSAGES);
    }
}

void master_on_message(struct master *m, uint64_t link, const struct mu_msg *msg)
{
    if (m->mode != MASTER_LEADING) {
        /* The peer looks for the leading master when its link closes. */
        master_count(m, COUNT_DROPPED_MESSAGES);
        master_close(m, link);
        return;
    }
    /* A newer peer may send a type that this master does not know. */
    if (msg->type < MU_MSG_TYPE_COUNT) {
        m->messages[msg->type]++;
    }
    if (msg->type == MU_MSG_REGISTER) {
        master_on_register(m, link, msg);
    } else if (msg->type == MU_MSG_REREGISTER) {
        master_on_reregister(m, link, msg);
    } else if (msg->type == MU_MSG_SUBSCRIBE) {
        master_on_subscribe(m, link, msg);
        struct master_framework *f = master_link_framework(m, link);
        if (f != NULL) { /* it was not refused */
            master_count_call(f, msg->type);
        }
    } else {
        from_peer(m, link, msg);
    }
}
