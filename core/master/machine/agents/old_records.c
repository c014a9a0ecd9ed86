/* See old_records.h. */
#include "master/machine/agents/old_records.h"

#include <stdlib.h>
#include <string.h>

#include <muster/log.h>

#include "base/vec.h"
#include "master/machine/agents/agents.h"
#include "master/machine/agents/clones.h"
#include "master/machine/effects.h"
#include "master/machine/offers/allocator/allocator.h"
#include "master/machine/registry_writes.h"
#include "master/machine/structs.h"
#include "master/machine/tasks/tasks.h"
#include "master/machine/timers.h"

#define AT_A_TIME 1000u /* the most deletions in one run */
#define AGAIN_MS 1000u  /* wait between two runs while there are more */

struct agents {
    struct master_agent **v;
    size_t count, cap;
};

static int by_age(const void *a, const void *b)
{
    const struct master_agent *x = *(struct master_agent *const *)a;
    const struct master_agent *y = *(struct master_agent *const *)b;
    if (x->since_ms != y->since_ms) {
        return x->since_ms < y->since_ms ? -1 : 1;
    }
    return strcmp(x->info.id.s, y->info.id.s);
}

void master_old_records_add(struct master *m, struct master_agent *a)
{
    struct leadership *l = m->leadership;
    /* An unreachable agent that is marked gone moves to the other list. */
    mu_list_remove(&a->by_age);
    mu_list_append(a->state == AGENT_GONE ? &l->old_records.gone
                                          : &l->old_records.unreachable,
                   &a->by_age);
    if (!mu_heap_has(&l->old_records.timer.node)) {
        master_timer_set(m, &l->old_records.timer, TIMER_OLD_RECORDS,
                         m->cfg.registry_gc_interval_ms);
    }
}

/* The registry lists the agents by id, but the lists must be in order of age. */
void master_old_records_begin(struct master *m)
{
    struct agents old = {0};
    mu_map_foreach (e, &m->leadership->agents) {
        struct master_agent *a = e->value;
        if (a->state == AGENT_UNREACHABLE || a->state == AGENT_GONE) {
            MU_VEC_PUSH(&old, a);
        }
    }
    if (old.count > 1) {
        qsort(old.v, old.count, sizeof(struct master_agent *), by_age);
    }
    for (size_t i = 0; i < old.count; i++) {
        master_old_records_add(m, old.v[i]);
    }
    MU_VEC_RELEASE(&old);
}

static bool is_too_old(const struct master *m, const struct master_agent *a)
{
    int64_t age_ms = m->now.wall_ms - a->since_ms;
    return age_ms > 0 && (uint64_t)age_ms > m->cfg.registry_max_agent_age_ms;
}

/* Delete old records of agents in this state, but at most `room`. Returns how much of
 * `room` is left. */
static size_t
delete_old(struct master *m, struct mu_list *list, uint32_t state, size_t room)
{
    size_t count = m->leadership->agents_in[state];
    size_t surplus = count > m->cfg.registry_max_agent_count
                         ? count - m->cfg.registry_max_agent_count
                         : 0;
    size_t place = 0;
    mu_list_each (struct master_agent, a, list, by_age) {
        if (a->state != state) {
            continue; /* it is coming back, or is being marked gone */
        }
        /* The oldest records come first, so all that follow are young enough, too. */
        if (room == 0 || (place >= surplus && !is_too_old(m, a))) {
            break;
        }
        place++;
        /* Without the record, a refused clone would be admitted. */
        if (!a->is_being_forgotten && !master_clone_is_waiting(m, a)) {
            a->is_being_forgotten = true;
            room--;
            master_commit(m, a, COMMIT_FORGET, &a->info);
        }
    }
    return room;
}

void master_old_records_delete(struct master *m)
{
    struct leadership *l = m->leadership;
    size_t room =
        delete_old(m, &l->old_records.unreachable, AGENT_UNREACHABLE, AT_A_TIME);
    room = delete_old(m, &l->old_records.gone, AGENT_GONE, room);
    if (room < AT_A_TIME) {
        master_log(m, MU_INFO,
                   "deleting old records of unreachable and gone agents: records=%zu",
                   AT_A_TIME - room);
    }
    if (!mu_list_empty(&l->old_records.unreachable) ||
        !mu_list_empty(&l->old_records.gone)) {
        /* If the limit of one run was reached, continue soon. */
        master_timer_set(m, &l->old_records.timer, TIMER_OLD_RECORDS,
                         room == 0 ? AGAIN_MS : m->cfg.registry_gc_interval_ms);
    }
}

void master_on_forget_committed(struct master *m, struct master_agent *a)
{
    a->is_being_forgotten = false;
    if (a->state != AGENT_UNREACHABLE && a->state != AGENT_GONE) {
        return; /* it has come back */
    }
    master_count(m, COUNT_RECORDS_FORGOTTEN);
    /* The tasks stay in the histories of their frameworks. */
    mu_list_foreach_safe (node, &a->tasks) {
        master_task_complete(m, mu_list_entry(node, struct master_task, on_agent));
    }
    master_agent_destroy(m, a);
}
