/* Operators change the number of masters, two at a time, while the other faults go on.
 * Each master restarts with the new --quorum at a different time. */
#include "world.h"

static void on_back(struct world *w, struct event *e)
{
    struct node *n = &w->nodes[e->to];
    if (!n->up && e->to < w->members) {
        world_start(w, e->to);
    }
}

/* An operator starts or restarts the master with the current value of --quorum. */
static void on_flag(struct world *w, struct event *e)
{
    if (w->faults_over || e->to >= w->members) {
        return;
    }
    world_crash(w, e->to);
    w->nodes[e->to].quorum = w->quorum;
    world_later(w, world_rand(w, 0, 15000), on_back)->to = e->to;
}

/* Return true if two masters may be removed for good. All masters must vote and have the
 * same list of members. An operator can check this in /registry. A log with three masters
 * keeps all three, because a log cannot shrink to one master. */
static bool may_shrink(const struct world *w)
{
    const struct paxos_members *members = faults_members(w);
    if (w->members <= 3 || members == NULL || members->count != w->members) {
        return false;
    }
    for (size_t k = 0; k < w->members; k++) {
        const struct node *n = &w->nodes[k];
        if (!n->up || n->is_damaged || n->p->failed != 0 ||
            n->p->members.count != w->members || n->p->told_status != PAXOS_VOTING ||
            paxos_members_find(members, n->id) < 0) {
            return false;
        }
    }
    return true;
}

static void set_size(struct world *w, size_t size)
{
    world_note(w, "%zu masters shall become %zu", w->members, size);
    for (size_t k = size; k < w->members; k++) {
        world_crash(w, k);
        world_list(w, k, false);
    }
    w->members = size;
    w->quorum = (uint32_t)(size / 2 + 1);
    w->resized++;
    for (size_t k = 0; k < size; k++) {
        world_later(w, world_rand(w, 0, 30000), on_flag)->to = k;
    }
}

static void on_operator(struct world *w, struct event *e)
{
    (void)e;
    if (w->faults_over) {
        return;
    }
    world_later(w, world_rand(w, 5000, 60000), on_operator);
    if (faults_members(w) == NULL) {
        return; /* there is no log yet */
    }
    if (world_rand(w, 0, 2) == 0 && may_shrink(w)) {
        set_size(w, w->members - 2);
    } else if (w->members + 2 <= w->count) {
        set_size(w, w->members + 2);
    }
}

void sizes_begin(struct world *w)
{
    /* These runs look for mistakes in changes of the members. So the fault `returns`,
     * which breaks and restores links during such a change, is frequent. */
    w->faults.returns = 900000;
    world_later(w, world_rand(w, 1000, 60000), on_operator);
}

/* Stop the masters that still have an old --quorum. faults_end() starts them again. */
void sizes_end(struct world *w)
{
    for (size_t k = 0; k < w->members; k++) {
        if (w->nodes[k].quorum != w->quorum) {
            world_crash(w, k);
            w->nodes[k].quorum = w->quorum;
        }
    }
}
