/* See leadership.h. */
#include "master/machine/leadership.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include <muster/log.h>

#include "base/alloc.h"
#include "base/prng.h"
#include "base/sm.h"
#include "base/vec.h"
#include "domain/quantities.h"
#include "master/machine/agents/agents.h"
#include "master/machine/agents/drain.h"
#include "master/machine/agents/failover_progress.h"
#include "master/machine/agents/leaving.h"
#include "master/machine/agents/old_records.h"
#include "master/machine/agents/silence.h"
#include "master/machine/effects.h"
#include "master/machine/frameworks/frameworks.h"
#include "master/machine/maintenance/machines.h"
#include "master/machine/master.h"
#include "master/machine/offers/allocator/allocator.h"
#include "master/machine/offers/feedback.h"
#include "master/machine/offers/offers.h"
#include "master/machine/orders/orders.h"
#include "master/machine/orders/settings.h"
#include "master/machine/registry_writes.h"
#include "master/machine/structs.h"
#include "master/machine/tasks/tasks.h"
#include "master/machine/timers.h"

#define TO(state) MU_SM_TO(MASTER_##state)

static const struct mu_sm_state mode_states[MASTER_MODES] = {
    [MASTER_STANDBY] = {"standby", MU_SM_INITIAL, TO(RECOVERING)},
    [MASTER_RECOVERING] = {"recovering", 0, TO(LEADING) | TO(STANDBY)},
    [MASTER_LEADING] = {"leading", 0, TO(STANDBY)},
};

const struct mu_sm master_mode_sm = {"master", mode_states, MASTER_MODES};

/* A new leadership begins. Nothing is kept from an earlier leadership. */
static void begin(struct master *m, uint64_t epoch)
{
    struct leadership *l = MU_NEW(struct leadership);
    m->leadership = l;
    l->epoch = epoch;
    l->elected_mono_ms = m->now.mono_ms;
    mu_list_init(&l->terminating);
    mu_list_init(&l->leaving.agents);
    mu_list_init(&l->miscounted);
    mu_list_init(&l->unreachable_queue.agents);
    mu_list_init(&l->old_records.unreachable);
    mu_list_init(&l->old_records.gone);
    master_timer_init(&l->unreachable_queue.timer, l);
    master_timer_init(&l->failover.timer, l);
    master_timer_init(&l->silence.timer, l);
    master_timer_init(&l->old_records.timer, l);
    master_timer_init(&l->slow.timer, l);
    allocator_init(&l->allocator, &l->names, m->cfg.allocation_interval_ms);
    struct mu_map *maps[] = {&l->agents,       &l->agents_by_address,
                             &l->frameworks,   &l->completed,
                             &l->offers,       &l->links,
                             &l->commits,      &l->machines.scheduled,
                             &l->machines.down};
    for (size_t i = 0; i < MU_COUNT_OF(maps); i++) {
        /* Use a random hash seed, because agents and frameworks choose some of the keys
         * and could make them collide. */
        mu_map_init(maps[i], mu_prng_next(&m->prng));
    }
    mu_map_init(&l->principals, m->cfg.seed);
    master_weights_begin(m);
    m->mode = mu_sm_move(&master_mode_sm, m->mode, MASTER_RECOVERING);
    master_log(m, MU_INFO,
               "elected as leading master, reading the registry: epoch=%" PRIu64, epoch);
    master_effect(m, MASTER_FX_RECOVER)->epoch = epoch;
}

/* Returns false if more than `most` tasks were left. */
static bool free_leadership(struct master *m, uint32_t most)
{
    struct leadership *l = m->leadership;
    /* Offers point to frameworks and agents, and tasks to agents. So the agents are freed
     * last. */
    mu_map_foreach_safe (e, &l->offers) {
        master_offer_end(m, e->value);
    }
    uint32_t freed = 0;
    mu_map_foreach (e, &l->frameworks) {
        const struct master_framework *f = e->value;
        for (; f->tasks.first != NULL; freed++) {
            if (freed == most && most > 0) {
                return false;
            }
            master_task_destroy(m, f->tasks.first->value);
        }
    }
    mu_map_foreach_safe (e, &l->frameworks) {
        master_framework_destroy(m, e->value);
    }
    mu_map_foreach_safe (e, &l->completed) {
        master_framework_destroy(m, e->value);
    }
    mu_map_foreach_safe (e, &l->agents) {
        master_feedback_release(m, e->value);
        master_agent_destroy(m, e->value);
    }
    mu_map_foreach (e, &l->commits) {
        master_commit_destroy(e->value);
    }
    allocator_release(&l->allocator);
    quantity_names_release(&l->names);
    mu_heap_release(&l->timers);
    MU_VEC_RELEASE(&l->batches);
    mu_map_release(&l->agents);
    mu_map_release(&l->agents_by_address);
    mu_map_release(&l->frameworks);
    mu_map_release(&l->completed);
    mu_map_release(&l->offers);
    mu_map_release(&l->links);
    mu_map_release(&l->commits);
    mu_map_release(&l->holds);
    mu_map_release(&l->principals);
    MU_VEC_RELEASE(&l->distant);
    master_orders_release(l);
    master_machines_release(l);
    master_settings_release(&l->settings);
    free(l);
    return true;
}

void master_free_ended(struct master *m, uint32_t most)
{
    /* The functions that free objects work on m->leadership, which may be a new one. */
    struct leadership *current = m->leadership;
    struct master_effects *out = m->out, unheard = {0};
    uint32_t mode = m->mode;
    m->mode = MASTER_STANDBY; /* watchers hear nothing */
    m->leadership = m->ended;
    m->out = &unheard;
    if (m->ended != NULL && free_leadership(m, most)) {
        m->ended = NULL;
    }
    master_effects_release(&unheard);
    m->mode = mode;
    m->leadership = current;
    m->out = out;
}

void master_leadership_end(struct master *m, const char *why)
{
    struct leadership *l = m->leadership;
    /* A peer looks for the new leader when its link closes. */
    mu_map_foreach (e, &l->links) {
        const struct master_peer *peer = e->value;
        master_close(m, peer->link);
    }
    master_log(m, MU_WARN, "no longer the leading master: epoch=%" PRIu64 " cause=%s",
               l->epoch, why);
    master_free_ended(m, 0);
    m->ended = mu_steal(&m->leadership);
    m->mode = mu_sm_move(&master_mode_sm, m->mode, MASTER_STANDBY);
    master_free_ended(m, m->cfg.drop_at_once);
}

void master_abdicate(struct master *m, const char *why)
{
    master_leadership_end(m, why);
    master_effect(m, MASTER_FX_ABDICATE)->text = mu_xstrdup(why);
}

void master_on_elected(struct master *m, uint64_t epoch)
{
    if (m->leadership != NULL) {
        if (epoch <= m->leadership->epoch) {
            return; /* the event is late, or came twice */
        }
        master_leadership_end(
            m, "elected again, although the loss of the leadership was not reported");
    }
    begin(m, epoch);
}

/* ---- recovery ---- */

void master_on_entry(struct master *m, const struct master_record *record)
{
    if (record->kind != MASTER_RECORD_AGENT) {
        master_settings_on_entry(m, record);
        return;
    }
    if (record->remove || master_agent_find(m, &record->agent.id) != NULL) {
        return;
    }
    /* A private registry exists only in this process. It does not show whether an
     * unreachable agent has re-registered while another master was leading. So such an
     * agent gets the same time to re-register as the admitted agents. */
    enum master_agent_state state = AGENT_RECOVERED;
    bool is_unreachable = record->state == MASTER_AGENT_UNREACHABLE;
    bool is_stale = is_unreachable && m->cfg.registry_is_private;
    if (is_unreachable && !is_stale) {
        state = AGENT_UNREACHABLE;
    } else if (record->state == MASTER_AGENT_GONE) {
        state = AGENT_GONE;
    }
    struct master_agent *a = master_agent_create(m, &record->agent, state);
    a->since_ms = record->since_ms;
    a->is_stale = is_stale;
    a->drain = record->drain;
    a->drain_written = record->drain;
    master_leaving_mark_if_affected(m, a);
}

void master_on_recovered(struct master *m, const struct master_event *ev)
{
    struct leadership *l = m->leadership;
    if (ev->status < 0) {
        master_count(m, COUNT_REGISTRY_FAILURES);
        master_log(m, MU_ERROR, "the registry cannot be read: cause=%s",
                   ev->text != NULL ? ev->text : mu_strerror(ev->status));
        /* Another master may be able to read the registry. */
        master_abdicate(m, "the registry cannot be read");
        return;
    }
    m->mode = mu_sm_move(&master_mode_sm, m->mode, MASTER_LEADING);
    m->elected_ms = m->now.wall_ms;
    l->began_mono_ms = m->now.mono_ms;
    m->fetch_ms = (double)(l->began_mono_ms - l->elected_mono_ms);
    /* Agents may run that the registry does not list: a private registry lacks the writes
     * of other masters, a backup lacks the agents that joined later, and an empty
     * registry may have just been created. */
    l->may_lack_agents =
        m->cfg.registry_is_private || ev->is_restored || l->agents.count == 0;
    master_failover_begin(m);
    master_silence_begin(m);
    master_old_records_begin(m);
    if (ev->is_restored) {
        master_drains_on_restored(m);
    }
    master_log(m, MU_INFO,
               "leading, the registry has been read: epoch=%" PRIu64
               " agents=%u unreachable=%u",
               l->epoch, l->agents_in[AGENT_RECOVERED], l->agents_in[AGENT_UNREACHABLE]);
}

/* ---- the leader according to the election ---- */

void master_forget_leader(struct master *m)
{
    free(m->leader_texts);
    m->leader_texts = NULL;
    m->has_leader = false;
    m->leader = (struct mu_member){0};
}

/* Copy text to *end and move *end behind it. Returns the copy. NULL stays NULL. */
static const char *pack(char **end, const char *text)
{
    if (text == NULL) {
        return NULL;
    }
    size_t size = strlen(text) + 1;
    char *at = memcpy(*end, text, size);
    *end += size;
    return at;
}

static size_t size_of(const char *text)
{
    return text != NULL ? strlen(text) + 1 : 0;
}

void master_on_leader(struct master *m, const struct mu_member *leader)
{
    master_forget_leader(m);
    if (leader == NULL) {
        master_log(m, MU_INFO, "no leading master is known");
        return;
    }
    /* One block holds all strings, so that one free() releases them. */
    m->leader_texts =
        mu_xalloc(size_of(leader->id) + size_of(leader->hostname) + size_of(leader->ip) +
                  size_of(leader->version) + size_of(leader->znode));
    char *end = m->leader_texts;
    m->leader = (struct mu_member){
        .struct_size = sizeof(m->leader),
        .id = pack(&end, leader->id),
        .hostname = pack(&end, leader->hostname),
        .ip = pack(&end, leader->ip),
        .port = leader->port,
        .app_port = leader->app_port,
        .version = pack(&end, leader->version),
        .znode = pack(&end, leader->znode),
    };
    m->has_leader = true;
    master_log(m, MU_INFO, "the leading master is known: master=%s host=%s port=%u",
               leader->id != NULL ? leader->id : "unknown",
               leader->hostname != NULL ? leader->hostname : "unknown", leader->port);
}
