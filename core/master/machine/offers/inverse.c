/* See inverse.h. */
#include "master/machine/offers/inverse.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "master/machine/agents/leaving.h"
#include "master/machine/effects.h"
#include "master/machine/master.h"
#include "master/machine/timers.h"

#define NS_PER_MS 1000000
#define REFUSE_MAX_MS (UINT64_C(365) * 24 * 3600 * 1000)

static struct master_inverse *of_agent(const struct mu_list *node)
{
    return mu_list_entry(node, struct master_inverse, on_agent);
}

static struct master_inverse *of_framework(const struct mu_list *node)
{
    return mu_list_entry(node, struct master_inverse, of_framework);
}

static struct master_inverse *find(const struct master_framework *f,
                                   const struct master_agent *a)
{
    mu_list_foreach (node, &a->inverse) {
        if (of_agent(node)->framework == f) {
            return of_agent(node);
        }
    }
    return NULL;
}

static struct master_inverse *add(struct master_framework *f, struct master_agent *a)
{
    struct master_inverse *i = MU_NEW(struct master_inverse);
    i->framework = f;
    i->agent = a;
    mu_list_init(&i->on_agent);
    mu_list_init(&i->of_framework);
    mu_list_append(&a->inverse, &i->on_agent);
    mu_list_append(&f->inverse, &i->of_framework);
    master_timer_init(&i->timer, i);
    return i;
}

static void send(struct master *m, struct master_inverse *i)
{
    /* As in Mesos, the ids are numbered together with those of offers. */
    (void)snprintf(i->id.s, sizeof(i->id.s), "%s-O%" PRIu64, m->cfg.id.s,
                   m->next_offer++);
    i->last_id = i->id;
    struct mu_unavailability when = i->when;
    /* The master that began the drain may have had a wall clock that was ahead of ours. A
     * drain begins at once, so its start time must not be in the future. */
    if (i->agent->drain.state == MU_DRAINING &&
        when.start_ns / NS_PER_MS > m->now.wall_ms) {
        when.start_ns = m->now.wall_ms * NS_PER_MS;
    }
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_INVERSE_OFFERS);
    const struct mu_offer offer = {.id = i->id,
                                   .framework_id = i->framework->info.id,
                                   .agent_id = i->agent->info.id,
                                   .hostname = i->agent->info.hostname,
                                   .ip = i->agent->info.ip,
                                   .port = i->agent->info.port,
                                   .unavailable = when};
    mu_msg_add_offer(&msg, &offer);
    master_send(m, i->framework->peer.link, &msg);
}

void master_inverse_rescind(struct master *m, struct master_inverse *i)
{
    if (MU_ID_EMPTY(i->id)) {
        return;
    }
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_RESCIND_INVERSE);
    mu_msg_add_offer_id(&msg, &i->id);
    master_send(m, i->framework->peer.link, &msg);
    i->id = i->last_id = (struct mu_offer_id){0};
}

struct master_inverse *master_inverse_ask(struct master *m,
                                          struct master_framework *f,
                                          struct master_agent *a,
                                          const struct mu_unavailability *when)
{
    struct master_inverse *i = find(f, a);
    i = i != NULL ? i : add(f, a);
    if (i->when.start_ns != when->start_ns || i->when.duration_ns != when->duration_ns) {
        /* The time has changed, so the earlier inverse offer and its answer are
         * outdated. */
        master_inverse_rescind(m, i);
        master_timer_stop(m, &i->timer);
        i->answer = 0;
        i->when = *when;
    }
    if (MU_ID_EMPTY(i->id) && !mu_heap_has(&i->timer.node) &&
        f->state == FRAMEWORK_CONNECTED) {
        send(m, i);
    }
    return i;
}

static void end(struct master *m, struct master_inverse *i)
{
    /* A framework with MU_CAP_MOVES keeps moving its tasks off the agent until it
     * receives RESCIND_INVERSE. So restore the id, which makes master_inverse_rescind()
     * send that message even after an answer. As in Mesos, other frameworks get no
     * RESCIND_INVERSE for an inverse offer that they have answered. */
    if ((i->framework->info.capabilities & MU_CAP_MOVES) != 0 &&
        i->framework->state == FRAMEWORK_CONNECTED) {
        i->id = i->last_id;
    }
    master_inverse_rescind(m, i);
    master_timer_stop(m, &i->timer);
    mu_list_remove(&i->on_agent);
    mu_list_remove(&i->of_framework);
    free(i);
}

void master_agent_end_inverse(struct master *m, struct master_agent *a)
{
    mu_list_foreach_safe (node, &a->inverse) {
        end(m, of_agent(node));
    }
}

void master_framework_end_inverse(struct master *m, struct master_framework *f)
{
    mu_list_foreach_safe (node, &f->inverse) {
        end(m, of_framework(node));
    }
}

void master_inverse_on_connect(struct master *m, struct master_framework *f)
{
    mu_list_foreach (node, &f->inverse) {
        struct master_inverse *i = of_framework(node);
        i->id = (struct mu_offer_id){0};
        master_timer_stop(m, &i->timer);
    }
    /* The new scheduler may have other capabilities, such as MU_CAP_MOVES. So drain.c
     * must check all agents of the framework again. */
    mu_list_foreach (node, &f->live) {
        master_leaving_mark_if_affected(
            m, mu_list_entry(node, struct master_task, of_framework)->agent);
    }
    mu_list_foreach (node, &f->executors) {
        master_leaving_mark_if_affected(
            m, mu_list_entry(node, struct master_executor, of_framework)->agent);
    }
}

void master_inverse_statuses(const struct master *m,
                             master_inverse_status_cb cb,
                             void *arg)
{
    if (m->mode != MASTER_LEADING) {
        return;
    }
    mu_map_foreach (e, &m->leadership->agents) {
        const struct master_agent *a = e->value;
        mu_list_foreach (node, &a->inverse) {
            const struct master_inverse *i = of_agent(node);
            const struct master_inverse_status s = {
                .framework_id = i->framework->info.id.s,
                .agent_id = a->info.id.s,
                .hostname = a->info.hostname,
                .ip = a->info.ip != NULL ? a->info.ip : "",
                .accepts = i->answer == MU_MSG_ACCEPT_INVERSE,
                .answered_ms = i->answered_ms};
            if (i->answer != 0) {
                cb(arg, &s);
            }
        }
    }
}

static struct master_inverse *find_id(const struct master_framework *f,
                                      const struct mu_offer_id *id)
{
    mu_list_foreach (node, &f->inverse) {
        if (strcmp(of_framework(node)->id.s, id->s) == 0) {
            return of_framework(node);
        }
    }
    return NULL;
}

void master_on_inverse_answer(struct master *m,
                              struct master_framework *f,
                              const struct mu_msg *msg)
{
    uint64_t wait_ms = msg->refuse_ms < REFUSE_MAX_MS ? msg->refuse_ms : REFUSE_MAX_MS;
    /* Without a pause, a framework that answers at once would be asked all the time. */
    wait_ms =
        wait_ms > m->cfg.allocation_interval_ms ? wait_ms : m->cfg.allocation_interval_ms;
    for (size_t k = 0; k < msg->offer_id_count; k++) {
        struct master_inverse *i =
            MU_ID_EMPTY(msg->offer_ids[k]) ? NULL : find_id(f, &msg->offer_ids[k]);
        if (i == NULL) {
            continue; /* it was rescinded while the answer was on its way */
        }
        i->id = (struct mu_offer_id){0};
        i->answer = msg->type;
        i->answered_ms = m->now.wall_ms;
        master_timer_set(m, &i->timer, TIMER_INVERSE, wait_ms);
    }
}
