/* How a standby deposes a leader that is silent (core/election/machine). The code for the
 * leader and for the standbys is the real code. This file simulates their messages and
 * ZooKeeper. The simulated ZooKeeper stores a mark (a number that the leader can raise)
 * with each znode. It deletes a znode only if the znode has the mark that the standby
 * expects. */
#include "sim.h"

/* The events of this file use a separate random generator, so they do not change the
 * other random numbers of a run. */
static uint64_t some(struct sim *s, uint64_t low, uint64_t high)
{
    return mu_prng_range(&s->permit_prng, low, high);
}

static bool knows_zk(const struct sim *s, size_t k)
{
    return !sim_is_cut(s, k) && s->masters[k].zk_cut_until <= s->now.mono_ms;
}

/* ---- the leader changes its mark ---- */

static void on_marked(struct sim *s, struct event *e)
{
    if (sim_master_runs(s, e) && s->masters[e->master].own_znode == e->token) {
        permits_marked(s->masters[e->master].permits, e->number);
    }
}

/* ZooKeeper gets the new mark, unless the request is lost. The answer can be lost, too.
 */
static void on_mark(struct sim *s, struct event *e)
{
    struct master_node *n = &s->masters[e->master];
    uint64_t mark = 0;
    if (knows_zk(s, e->master) && n->znode == e->token) {
        mark = ++n->mark;
    }
    bool is_lost = mark == 0 || !knows_zk(s, e->master) || some(s, 0, 19) == 0;
    struct event *answer =
        sim_later(s, is_lost ? 1000 : some(s, 1, 50), "marked", on_marked);
    answer->master = e->master;
    answer->gen = e->gen;
    answer->token = e->token;
    answer->number = is_lost ? 0 : mark;
}

static void look_after_permits(struct sim *s, size_t k)
{
    struct master_node *n = &s->masters[k];
    if (permits_tick(n->permits, s->now.mono_ms)) {
        struct event *e = sim_later(s, some(s, 1, 50), "mark", on_mark);
        e->master = k;
        e->gen = n->gen;
        e->token = n->own_znode;
    }
}

/* ---- the standbys ask ---- */

static void on_permit(struct sim *s, struct event *e)
{
    struct master_node *n = &s->masters[e->master];
    if (!sim_master_runs(s, e) || e->number != n->question || n->leading) {
        return;
    }
    const struct permit *p = (const struct permit *)(const void *)e->bytes.data;
    silence_heard(&n->silence, p, s->now.mono_ms);
    n->silent_znode = e->token;
    n->silent_master = e->agent;
}

/* Master e->master gets the question of the standby e->agent. */
static void on_question(struct sim *s, struct event *e)
{
    size_t from = e->agent, k = e->master;
    struct master_node *n = &s->masters[k];
    if (!sim_master_runs(s, e) || !n->leading) {
        return;
    }
    char id[2] = {(char)('0' + from), '\0'};
    struct permit p = permits_ask(n->permits, id, e->link, s->now.mono_ms);
    if (sim_is_cut(s, k) || sim_is_cut(s, from) || sim_apart(s, k, from)) {
        return;
    }
    struct event *answer = sim_later(s, some(s, 1, 50), "permit", on_permit);
    answer->master = from;
    answer->gen = e->token;
    answer->agent = k;
    answer->number = e->number;
    answer->token = n->own_znode;
    mu_buf_init(&answer->bytes, sizeof(p));
    (void)mu_buf_append(&answer->bytes, &p, sizeof(p));
}

/* ZooKeeper deletes the znode if it still has this mark. */
static void on_delete(struct sim *s, struct event *e)
{
    struct master_node *n = &s->masters[e->master];
    if (n->znode == e->token && n->mark == e->number) {
        s->silent_leaders++;
        sim_election_depose(s, e->master);
    }
}

static void ask(struct sim *s, size_t k, size_t leader)
{
    struct master_node *n = &s->masters[k];
    n->question++;
    /* If two masters cannot reach each other, an even seed loses the question. An odd
     * seed delivers the question and loses only the answer. */
    bool is_apart = sim_apart(s, k, leader) && s->seed % 2 == 0;
    if (sim_is_cut(s, k) || sim_is_cut(s, leader) || is_apart || !s->masters[leader].up) {
        return;
    }
    /* Some questions arrive after the standby has stopped waiting for the answer. */
    uint64_t delay = some(s, 0, 49) == 0 ? some(s, 300, 2000) : some(s, 1, 50);
    struct event *e = sim_later(s, delay, "question", on_question);
    e->master = leader;
    e->gen = s->masters[leader].gen;
    e->agent = k;
    e->token = n->gen;
    e->number = n->question;
    e->link = n->silence.permit.number;
}

static void on_tick(struct sim *s, struct event *e)
{
    if (!sim_master_runs(s, e)) {
        return;
    }
    size_t k = e->master;
    struct master_node *n = &s->masters[k];
    if (!s->faults_over) { /* no master dies after the faults are over */
        sim_master_later(s, k, PERMIT_EVERY_MS, "tick", on_tick);
    }
    if (n->leading) {
        n->silence = (struct silence){0};
        look_after_permits(s, k);
        return;
    }
    if (silence_is_over(&n->silence, s->now.mono_ms) && knows_zk(s, k)) {
        struct event *gone = sim_later(s, some(s, 1, 50), "delete", on_delete);
        gone->master = n->silent_master;
        gone->token = n->silent_znode;
        gone->number = n->silence.permit.mark;
    }
    if (n->told_leader != MASTERS_MAX && n->told_leader != k) {
        ask(s, k, n->told_leader);
    }
}

void sim_permits_start(struct sim *s, size_t k)
{
    struct master_node *n = &s->masters[k];
    permits_destroy(n->permits);
    n->permits = permits_create();
    n->silence = (struct silence){0};
    sim_master_later(s, k, PERMIT_EVERY_MS, "tick", on_tick);
}

uint64_t sim_lease_until(const struct sim *s, size_t k)
{
    const struct master_node *n = &s->masters[k];
    /* The standbys do not ask any more when the faults are over, so the permits must not
     * end the lease then. But they still apply to a master whose znode is gone, because a
     * standby may have deposed it with one of the last permits. */
    bool is_exempt = s->faults_over && n->znode == n->own_znode;
    uint64_t permitted = is_exempt ? UINT64_MAX : permits_lease_ms(n->permits);
    return permitted < n->lease_until ? permitted : n->lease_until;
}
