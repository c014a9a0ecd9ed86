/* A second framework in the cluster. It keeps each offer for a moment and then declines
 * it. The master must not offer the same resources to this framework again before the
 * refusal ends. */
#include "sim.h"

#include <string.h>

#include "codec/message_json.h"

#define LOOK_MS 300u           /* the longest time that an offer is kept */
#define LEAST_REFUSAL_MS 1000u /* one allocation interval */
#define REFUSALS_MAX 8u        /* per framework and agent, in the master */

void sim_decliner_release(struct sim *s)
{
    for (size_t i = 0; i < s->refusals.count; i++) {
        mu_resources_release(&s->refusals.v[i].what);
    }
    MU_VEC_RELEASE(&s->refusals);
}

void sim_decliner_join(struct sim *s, size_t k)
{
    if (!s->has_decliner) {
        return;
    }
    s->masters[k].decliner_link = ++s->last_link;
    struct mu_framework_info f = {.id = s->decliner_id,
                                  .name = mu_xstrdup("decliner"),
                                  .user = mu_xstrdup("root"),
                                  .failover_timeout_ms = 604800000};
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_SUBSCRIBE);
    mu_msg_set_framework(&m, &f);
    mu_framework_info_release(&f);
    sim_master_message(s, k, s->masters[k].decliner_link, &m);
    mu_msg_release(&m);
}

/* ---- an answer ---- */

struct search {
    const char *offer_id;
    struct refusal found;
    bool is_there;
};

static void take_offer(void *arg, const void *data)
{
    struct search *search = arg;
    const struct mu_offer_row *row = data;
    if (strcmp(row->id, search->offer_id) == 0) {
        search->is_there = true;
        (void)snprintf(search->found.agent.s, sizeof(search->found.agent.s), "%s",
                       row->agent_id);
        mu_resources_copy(&search->found.what, row->resources);
    }
}

static void forget(struct sim *s, size_t i)
{
    mu_resources_release(&s->refusals.v[i].what);
    MU_VEC_REMOVE(&s->refusals, i);
}

/* Add r to the list of refusals, by the same rules as the master. The master ignores a
 * refusal that an older refusal covers. When the master has too many refusals, it forgets
 * the oldest. */
static void remember(struct sim *s, struct refusal *r)
{
    size_t count = 0, oldest = 0;
    for (size_t i = s->refusals.count; i > 0; i--) {
        const struct refusal *old = &s->refusals.v[i - 1];
        if (old->epoch != r->epoch || strcmp(old->agent.s, r->agent.s) != 0 ||
            old->until <= s->now.mono_ms) {
            continue;
        }
        if (old->until >= r->until && mu_resources_contains(&old->what, &r->what)) {
            mu_resources_release(&r->what);
            return;
        }
        oldest = i - 1;
        count++;
    }
    if (count >= REFUSALS_MAX) {
        forget(s, oldest);
    }
    MU_VEC_PUSH(&s->refusals, *r);
}

/* The master keeps no refusals for an unreachable agent. */
void sim_decliner_note(struct sim *s, size_t k, const struct master_record *r)
{
    for (size_t i = s->refusals.count; i > 0; i--) {
        const struct refusal *old = &s->refusals.v[i - 1];
        if (r->kind == MASTER_RECORD_AGENT && r->state == MASTER_AGENT_UNREACHABLE &&
            old->epoch == s->masters[k].epoch &&
            strcmp(old->agent.s, r->agent.id.s) == 0) {
            forget(s, i - 1);
        }
    }
}

static void on_decline(struct sim *s, struct event *e)
{
    struct mu_msg m;
    const struct master_node *n = &s->masters[e->master];
    if (!sim_master_runs(s, e) || !n->leading || e->number != n->epoch ||
        message_decode(e->bytes.data, e->bytes.len, &m, NULL) < 0) {
        return;
    }
    struct search search = {.offer_id = m.offer_ids[0].s};
    (void)master_query(n->master, MU_Q_OFFERS, NULL, take_offer, &search);
    if (search.is_there) { /* otherwise the master has rescinded the offer */
        uint64_t wait = m.refuse_ms > LEAST_REFUSAL_MS ? m.refuse_ms : LEAST_REFUSAL_MS;
        search.found.until = s->now.mono_ms + wait;
        search.found.epoch = n->epoch;
        remember(s, &search.found);
    }
    sim_master_message(s, e->master, n->decliner_link, &m);
    mu_msg_release(&m);
}

/* ---- an offer ---- */

static void check_refusals(struct sim *s, uint64_t epoch, const struct mu_offer *o)
{
    for (size_t i = s->refusals.count; i > 0; i--) {
        struct refusal *r = &s->refusals.v[i - 1];
        if (r->until <= s->now.mono_ms) {
            forget(s, i - 1);
        } else if (r->epoch == epoch && strcmp(r->agent.s, o->agent_id.s) == 0 &&
                   mu_resources_contains(&r->what, &o->resources)) {
            sim_fail(s,
                     "offer %s contains declined resources, although their refusal lasts "
                     "another %llu ms",
                     o->id.s, (unsigned long long)(r->until - s->now.mono_ms));
        }
    }
}

void sim_decliner_hear(struct sim *s, size_t k, const struct mu_msg *m)
{
    static const uint64_t refusals[] = {0, 1000, 5000, 60000};
    if (m->type == MU_MSG_SUBSCRIBED) {
        s->decliner_id = m->framework_id;
    }
    for (size_t i = 0; m->type == MU_MSG_OFFERS && i < m->offer_count; i++) {
        check_refusals(s, s->masters[k].epoch, &m->offers[i]);
        struct mu_msg answer;
        mu_msg_init(&answer, MU_MSG_DECLINE);
        mu_msg_add_offer_id(&answer, &m->offers[i].id);
        answer.refuse_ms =
            s->faults_over ? 600000 : refusals[sim_rand(s, 0, MU_COUNT_OF(refusals) - 1)];
        struct event *e =
            sim_master_later(s, k, sim_rand(s, 0, LOOK_MS), "decline", on_decline);
        e->number = s->masters[k].epoch;
        mu_buf_init(&e->bytes, MU_MESSAGE_MAX);
        message_encode(&e->bytes, &answer);
        mu_msg_release(&answer);
    }
}
