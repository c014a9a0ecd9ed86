/* See lost_tasks.h. */
#include "master/machine/agents/lost_tasks.h"

#include "master/machine/effects.h"
#include "master/machine/news.h"
#include "master/machine/structs.h"
#include "master/machine/tasks/descriptions.h"
#include "master/machine/tasks/history.h"
#include "master/machine/tasks/status.h"
#include "master/machine/tasks/tasks.h"

void master_lose_task(struct master *m,
                      struct master_task *t,
                      uint32_t state,
                      const char *message)
{
    const char *reason = state == MU_TASK_GONE_BY_OPERATOR
                             ? "REASON_AGENT_REMOVED_BY_OPERATOR"
                             : "REASON_AGENT_REMOVED";
    const struct mu_task_id id = master_task_id(t);
    const struct master_status_about about = {
        &id, &t->agent->info.id, master_state_for(t->framework, state), reason};
    struct mu_task_status s;
    master_status_make(m, t->framework, &about, &s, "%s", message);
    master_task_set_state(m, t, s.state);
    master_note_add(m, t, &s);
    master_tell_status(m, t, &s);
    master_send_update(m, t->framework, &s);
}

void master_report_failure(struct master *m, const struct master_agent *a)
{
    /* As in Mesos, all frameworks are notified, not only those with tasks on this
     * agent. */
    mu_map_foreach (e, &m->leadership->frameworks) {
        const struct master_framework *f = e->value;
        struct mu_msg msg;
        mu_msg_init(&msg, MU_MSG_FAILURE);
        msg.agent_id = a->info.id;
        mu_msg_set_text(&msg, a->cause);
        master_send(m, f->peer.link, &msg);
    }
}
