/* See registration.h. */
#include "master/machine/agents/registration.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include <muster/log.h>

#include "base/sm.h"
#include "master/machine/agents/addresses.h"
#include "master/machine/agents/agents.h"
#include "master/machine/agents/clones.h"
#include "master/machine/agents/distant.h"
#include "master/machine/agents/drain.h"
#include "master/machine/agents/failover_progress.h"
#include "master/machine/agents/leaving.h"
#include "master/machine/agents/removal.h"
#include "master/machine/agents/reported_tasks.h"
#include "master/machine/agents/reports.h"
#include "master/machine/agents/silence.h"
#include "master/machine/agents/timeouts.h"
#include "master/machine/agents/unreachable.h"
#include "master/machine/effects.h"
#include "master/machine/executors/executor_messages.h"
#include "master/machine/frameworks/frameworks.h"
#include "master/machine/link_table.h"
#include "master/machine/maintenance/machines.h"
#include "master/machine/news.h"
#include "master/machine/offers/agent_resources.h"
#include "master/machine/offers/allocator/allocator.h"
#include "master/machine/offers/feedback.h"
#include "master/machine/offers/offers.h"
#include "master/machine/registry_writes.h"
#include "master/machine/structs.h"
#include "master/machine/tasks/checks.h"
#include "master/machine/tasks/kill.h"
#include "master/machine/tasks/watchers.h"
#include "master/machine/timers.h"

/* ---- answers ---- */

static bool same_text(const char *a, const char *b)
{
    return strcmp(a != NULL ? a : "", b != NULL ? b : "") == 0;
}

static bool same_host(const struct mu_agent_info *a, const struct mu_agent_info *b)
{
    return same_text(a->hostname, b->hostname) && same_text(a->ip, b->ip);
}

/* Compare only what the registry stores. */
static bool same_info(const struct mu_agent_info *a, const struct mu_agent_info *b)
{
    return same_host(a, b) && a->port == b->port && same_text(a->version, b->version) &&
           a->runtimes == b->runtimes &&
           same_text(a->containerizers, b->containerizers) &&
           master_same_base(&a->resources, &b->resources) &&
           mu_pairs_equal(&a->attributes, &b->attributes);
}

/* Refuse the registration. The agent tries again later. */
static void refuse(struct master *m, uint64_t link, const char *text)
{
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_REFUSED);
    mu_msg_set_text(&msg, text);
    master_send(m, link, &msg);
}

/* This comes before all checks that can shut an agent down. Returns true if the agent was
 * refused. */
static bool refuse_version(struct master *m, uint64_t link, const struct mu_msg *msg)
{
    const char *reason = master_distant_judge(m, msg->agent);
    if (reason != NULL) {
        refuse(m, link, reason);
    }
    return reason != NULL;
}

/* An agent on a machine that is down for maintenance must wait until an operator brings
 * the machine up. If the agent still has tasks, they must end, because their frameworks
 * have replaced them. Returns true if the agent was refused. */
static bool refuse_maintenance(struct master *m, uint64_t link, const struct mu_msg *msg)
{
    if (!master_machine_is_down(m->leadership, msg->agent)) {
        return false;
    }
    bool has_tasks = msg->executor_count > 0;
    for (size_t i = 0; i < msg->record_count; i++) {
        has_tasks = has_tasks || !mu_task_state_is_terminal(msg->records[i].state);
    }
    if (has_tasks) {
        master_agent_shut_down(m, link, "Machine is `DOWN`");
    } else {
        refuse(m, link, "the machine is down for maintenance");
    }
    return true;
}

static void
make_answer(const struct master *m, const struct master_agent *a, struct mu_msg *msg)
{
    msg->agent_id = a->info.id;
    msg->heartbeat_ms = master_agent_timeout_ms(m);
    msg->epoch = m->leadership->epoch;
    msg->abilities = MU_ABILITIES; /* the agent sends only what this master can read */
}

static void send_registered(struct master *m, const struct master_agent *a)
{
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_REGISTERED);
    make_answer(m, a, &msg);
    master_send(m, a->peer.link, &msg);
}

/* The registry lists agent a as admitted, so its resources may be offered. If its link
 * has closed in the meantime, the agent is only DISCONNECTED and has some time to come
 * back. */
static void open_for_work(struct master *m, struct master_agent *a)
{
    master_unreachable_queue_cancel(m, a);
    mu_list_remove(&a->by_age);
    a->is_stale = false;
    master_silence_reset(m, a);
    master_agent_move(m, a, a->peer.link != 0 ? AGENT_ACTIVE : AGENT_DISCONNECTED);
    /* An agent that was only disconnected has stayed in the allocator. */
    if (!a->in_allocator) {
        allocator_add_agent(&m->leadership->allocator, &a->alloc, &a->info.resources);
        a->in_allocator = true;
    }
    master_leaving_mark_if_affected(m, a);
    allocator_activate_agent(&m->leadership->allocator, &a->alloc,
                             master_agent_may_be_offered(a));
    if (a->state == AGENT_ACTIVE) {
        master_agent_start_pings(m, a);
    } else {
        master_timer_set(m, &a->timer, TIMER_AGENT_GRACE, master_agent_timeout_ms(m));
    }
}

void master_on_admission_failed(struct master *m,
                                struct master_agent *a,
                                const char *text)
{
    refuse(m, a->peer.link, text);
    master_link_forget(m, &a->peer);
    mu_msg_release(&a->waiting);
    /* The registry has no record of an agent that is new to this master. */
    if (a->state == AGENT_ADMITTING || a->came_from == AGENT_READMITTING) {
        master_agent_destroy(m, a);
        return;
    }
    master_agent_move(m, a, a->came_from);
    if (a->state == AGENT_RECOVERED) {
        master_timer_set(m, &a->timer, TIMER_AGENT_GRACE,
                         m->cfg.agent_reregister_timeout_ms);
    }
}

/* ---- REGISTER ---- */

/* Store what the registry does not keep: the identity of the agent's process, and its
 * reason for taking no tasks. */
static void
note_process(struct master *m, struct master_agent *a, const struct mu_msg *msg)
{
    a->process = msg->uuid;
    mu_text_set(&a->trouble, msg->text);
    if (a->trouble != NULL) {
        master_log(m, MU_WARN, "agent takes no tasks: agent=%s host=%s cause=%.300s",
                   a->info.id.s, a->info.hostname, a->trouble);
    }
}

/* Give a new agent its id. The master answers when the registry has stored the agent. */
static void admit(struct master *m, uint64_t link, const struct mu_msg *msg)
{
    const struct mu_agent_info *info = msg->agent;
    struct mu_agent_info named = {0};
    mu_agent_info_copy(&named, info);
    /* As in Mesos, the id begins with the id of the master that admitted the agent. */
    (void)snprintf(named.id.s, sizeof(named.id.s), "%s-S%" PRIu64, m->cfg.id.s,
                   m->next_agent++);
    struct master_agent *a = master_agent_create(m, &named, AGENT_ADMITTING);
    mu_agent_info_release(&named);
    note_process(m, a, msg);
    master_link_bind(m, &a->peer, link, NULL);
    master_commit(m, a, COMMIT_ADMIT, &a->info);
    master_log(m, MU_INFO, "admitting a new agent: agent=%s host=%s address=%s:%" PRIu32,
               a->info.id.s, info->hostname, info->ip != NULL ? info->ip : "",
               info->port);
}

/* The agent was registered already, but did not get the answer. */
static void answer_again(struct master *m, struct master_agent *a, uint64_t link)
{
    master_link_bind(m, &a->peer, link, NULL);
    if (a->state == AGENT_DISCONNECTED) {
        open_for_work(m, a);
    }
    master_silence_end(m, a);
    send_registered(m, a);
}

/* True if msg comes from a different process than the last registration of agent a. False
 * if either process is unknown, because older agents do not identify their process. */
static bool is_another_process(const struct master_agent *a, const struct mu_msg *msg)
{
    return !MU_ID_EMPTY(a->process) && !MU_ID_EMPTY(msg->uuid) &&
           strcmp(a->process.s, msg->uuid.s) != 0;
}

/* An agent without an id registers. If we already know an agent with the same address,
 * there are two explanations. Either our answer to the first REGISTER was lost, or the
 * sender is a new agent, for example because the work_dir was emptied. Returns true if
 * the answer was lost and the agent needs no new id. */
static bool try_answer_again(struct master *m, uint64_t link, const struct mu_msg *msg)
{
    struct master_agent *old = master_address_find(m, msg->agent);
    if (old == NULL) {
        master_address_on_newcomer(m, msg->agent);
        return false;
    }
    if (old->state == AGENT_ACTIVE && is_another_process(old, msg)) {
        master_address_doubt(m, old);
        return false;
    }
    /* The agent repeats REGISTER while the registry is still storing its admission.
     * Answer on the new link. */
    if (old->state == AGENT_ADMITTING) {
        master_link_bind(m, &old->peer, link, NULL);
        return true;
    }
    /* An agent with tasks knows its id. So only an agent without tasks can have missed
     * the answer. */
    if (master_agent_is_registered(old) && mu_list_empty(&old->tasks) &&
        same_info(&old->info, msg->agent)) {
        /* A new process may have an empty disk, without the idle volumes. */
        if (is_another_process(old, msg)) {
            master_agent_take_reservations(m, old, &msg->agent->resources);
        }
        answer_again(m, old, link);
        master_report_host(m, old);
        return true;
    }
    if (master_agent_is_registered(old) || old->state == AGENT_RECOVERED) {
        master_agent_remove_replaced(m, old);
    }
    return false;
}

static bool is_complete(const struct mu_msg *msg)
{
    return msg->agent != NULL && msg->agent->hostname != NULL &&
           msg->agent->hostname[0] != '\0';
}

void master_on_register(struct master *m, uint64_t link, const struct mu_msg *msg)
{
    const struct master_peer *peer = master_link_peer(m, link);
    if (peer != NULL) {
        struct master_agent *a = master_link_agent(m, link);
        if (a != NULL && a->state == AGENT_ACTIVE) {
            send_registered(m, a);
        }
        return; /* REGISTER came twice on one link */
    }
    if (!is_complete(msg)) {
        refuse(m, link, "agent info without a hostname");
        return;
    }
    if (refuse_version(m, link, msg) || refuse_maintenance(m, link, msg)) {
        return;
    }
    if (!try_answer_again(m, link, msg)) {
        admit(m, link, msg);
    }
}

void master_on_admit_committed(struct master *m, struct master_agent *a)
{
    if (a->state != AGENT_ADMITTING) {
        return;
    }
    a->registered_ms = m->now.wall_ms;
    master_count(m, COUNT_REGISTRATIONS);
    open_for_work(m, a);
    master_tell_agent(m, MASTER_AGENT_ADDED, a);
    master_watch_row(m, true, a->info.id.s);
    master_log(m, MU_INFO, "agent registered: agent=%s host=%s", a->info.id.s,
               a->info.hostname);
    send_registered(m, a);
    master_report_agent(m, a, false);
}

/* ---- REREGISTER ---- */

/* The agent is registered again. Take over its tasks and answer it. `from` is its state
 * before it came back. */
static void complete_return(struct master *m,
                            struct master_agent *a,
                            const struct mu_msg *msg,
                            uint32_t from)
{
    struct mu_msg reply;
    mu_msg_init(&reply, MU_MSG_REREGISTERED);
    make_answer(m, a, &reply);
    master_silence_reset(m, a);
    a->reregistered_ms = m->now.wall_ms;
    note_process(m, a, msg);
    master_address_confirm(m, a);
    master_count(m, COUNT_REREGISTRATIONS);
    master_take_reported_tasks(m, a, msg, from, &reply);
    master_report_agent(m, a, from == AGENT_READMITTING);
    master_feedback_compare(m, a, msg);
    master_log(
        m, master_failover_log_level(m),
        "agent re-registered: agent=%s host=%s was=%s tasks=%zu unreported_tasks=%zu",
        a->info.id.s, a->info.hostname,
        from == AGENT_READMITTING ? "unknown" : mu_sm_name(&master_agent_sm, from),
        msg->record_count, reply.status_count);
    master_send(m, a->peer.link, &reply);
    /* The agent handles its messages in order, and ignores kills before it is registered.
     * So the following messages must come after REREGISTERED. */
    master_drain_on_return(m, a);
    master_agent_resend_kills(m, a);
    master_agent_resend_shutdowns(m, a);
    master_agent_resend_checks(m, a);
    master_driver_addresses_compare(m, a, msg);
    master_failover_count_return(m, from);
    master_watch_row(m, true, a->info.id.s);
}

/* The registry lists agent a as admitted, so its re-registration in msg can be
 * completed. */
static void take_back(struct master *m, struct master_agent *a, const struct mu_msg *msg)
{
    master_agent_set_info(m, a, msg->agent);
    /* This master does not know when the agent registered for the first time. */
    if (a->registered_ms == 0) {
        a->registered_ms = m->now.wall_ms;
    }
    open_for_work(m, a);
    master_tell_agent(m, MASTER_AGENT_ADDED, a);
    complete_return(m, a, msg, a->came_from);
}

/* Admit agent a again. If its record in the registry is missing or differs, write the
 * record first. */
static void
readmit(struct master *m, struct master_agent *a, uint64_t link, const struct mu_msg *msg)
{
    uint32_t from = a->state;
    /* After a failover, most agents return unchanged. They need no write, so that
     * thousands of them can come back quickly. */
    bool as_recorded =
        from == AGENT_RECOVERED && !a->is_stale && same_info(&a->info, msg->agent);
    master_timer_stop(m, &a->timer);
    master_unreachable_queue_cancel(m, a);
    if (from != AGENT_READMITTING) {
        master_agent_move(m, a, AGENT_READMITTING);
    }
    a->came_from = from;
    master_link_bind(m, &a->peer, link, NULL);
    if (as_recorded) {
        take_back(m, a, msg);
    } else {
        mu_msg_copy(&a->waiting, msg);
        master_commit(m, a, COMMIT_READMIT, msg->agent);
    }
}

void master_on_readmit_committed(struct master *m,
                                 struct master_agent *a,
                                 const struct mu_agent_info *committed)
{
    if (a->state != AGENT_READMITTING) {
        return;
    }
    struct mu_msg msg;
    mu_msg_move(&msg, &a->waiting);
    bool as_committed = same_info(committed, msg.agent);
    take_back(m, a, &msg);
    if (!as_committed) { /* it re-registered with other info during the commit */
        master_commit(m, a, COMMIT_INFO, msg.agent);
    }
    mu_msg_release(&msg);
}

void master_agent_set_abilities(struct master *m, struct master_agent *a, uint32_t can)
{
    bool has_changed = a->info.abilities != can;
    a->info.abilities = can; /* the registry does not keep them */
    if (has_changed && a->in_allocator) {
        /* Frameworks may have declined the agent's offers because it lacked these
         * abilities, or may be about to. So take the offers back, and make the allocator
         * forget the refusals (the filters). */
        master_agent_rescind_offers(m, a);
        allocator_set_total(&m->leadership->allocator, &a->alloc, &a->info.resources);
        master_report_host(m, a);
    }
}

/* REREGISTER from an agent that is still registered with this master. */
static void reconnect(struct master *m,
                      struct master_agent *a,
                      uint64_t link,
                      const struct mu_msg *msg)
{
    if (a->state == AGENT_ACTIVE && a->peer.link == link) {
        struct mu_msg reply; /* it sent REREGISTER twice; the first one was handled */
        mu_msg_init(&reply, MU_MSG_REREGISTERED);
        make_answer(m, a, &reply);
        master_send(m, link, &reply);
        return;
    }
    /* The tasks that the agent reports may use resources that are offered. */
    master_agent_rescind_offers(m, a);
    master_link_bind(m, &a->peer, link, NULL);
    master_agent_take_reservations(m, a, &msg->agent->resources);
    master_agent_set_abilities(m, a, msg->agent->abilities);
    if (a->state == AGENT_DISCONNECTED) {
        open_for_work(m, a);
    } else {
        master_agent_start_pings(m, a);
    }
    complete_return(m, a, msg, AGENT_ACTIVE);
    /* A pending write to the registry may hold outdated info. For example, the agent may
     * have reported no resources while its disk was full. That write will replace
     * a->info, so compare the agent's new info with the info in the write. */
    const struct mu_agent_info *next = master_commit_info(m, a);
    if (!same_info(next != NULL ? next : &a->info, msg->agent)) {
        master_commit(m, a, COMMIT_INFO, msg->agent);
    }
}

void master_on_info_committed(struct master *m,
                              struct master_agent *a,
                              const struct mu_agent_info *info)
{
    uint32_t can = a->info.abilities; /* they may have changed during the commit */
    master_agent_rescind_offers(m, a);
    master_agent_set_info(m, a, info);
    a->info.abilities = can;
    master_watch_row(m, true, a->info.id.s);
    master_agent_recount(a);
    if (a->in_allocator) {
        allocator_set_total(&m->leadership->allocator, &a->alloc, &a->info.resources);
    }
    master_report_agent(m, a, false);
    master_log(
        m, MU_INFO,
        "agent has a new address, version, attributes or resources: agent=%s host=%s",
        a->info.id.s, a->info.hostname);
}

static void on_return(struct master *m,
                      struct master_agent *a,
                      uint64_t link,
                      const struct mu_msg *msg)
{
    switch ((enum master_agent_state)a->state) {
    case AGENT_ACTIVE:
    case AGENT_DISCONNECTED:
        reconnect(m, a, link, msg);
        break;
    case AGENT_RECOVERED:
    case AGENT_UNREACHABLE:
        readmit(m, a, link, msg);
        break;
    case AGENT_READMITTING:
        if (a->peer.link != link) { /* a new link: use the newer message */
            mu_msg_release(&a->waiting);
            mu_msg_copy(&a->waiting, msg);
            master_link_bind(m, &a->peer, link, NULL);
        }
        break;
    case AGENT_GONE: /* as in Mesos, it must not run tasks again */
        master_agent_shut_down(m, link, "Agent has been marked gone");
        break;
    case AGENT_ADMITTING:
    case AGENT_MARKING:
    case AGENT_REMOVING:
    case AGENT_MARKING_GONE:
    case AGENT_STATES:
        break; /* ignored while the registry writes: the agent asks again */
    }
}

/* Return why the host of `info` may not be agent a, or NULL. */
static const char *find_host_conflict(const struct master_agent *a,
                                      const struct mu_agent_info *info)
{
    if (master_clone_is_suspected(a, info)) {
        return "this host has a new name and a new address, so its volumes may be a copy "
               "of another host's. 'muster status' says how to go on";
    }
    /* A host that has lost its address cannot close its link, so its silence must do. */
    bool has_moved = a->silence.kind == MU_SILENCE_NO_ANSWER &&
                     same_text(a->info.hostname, info->hostname);
    if (a->state == AGENT_ACTIVE && !same_host(&a->info, info) && !has_moved) {
        return "Agent attempted to reregister with different IP / hostname";
    }
    return NULL;
}

void master_on_reregister(struct master *m, uint64_t link, const struct mu_msg *msg)
{
    if (!is_complete(msg) || MU_ID_EMPTY(msg->agent->id)) {
        refuse(m, link, "re-registration without an agent id or a hostname");
        return;
    }
    struct master_agent *a = master_agent_find(m, &msg->agent->id);
    const struct master_peer *peer = master_link_peer(m, link);
    if (peer != NULL && (a == NULL || peer != &a->peer)) {
        master_count(m, COUNT_DROPPED_MESSAGES); /* the link belongs to another peer */
        return;
    }
    if (a != NULL && a->peer.link > link) {
        master_close(m, link); /* an old link: the agent has connected again since */
        return;
    }
    if (refuse_version(m, link, msg)) {
        return;
    }
    /* A link that is bound to the agent has passed this check. */
    const char *conflict =
        a != NULL && peer == NULL ? find_host_conflict(a, msg->agent) : NULL;
    if (conflict != NULL) {
        master_clone_on_refused(m, a, link, msg->agent);
        refuse(m, link, conflict);
        return;
    }
    if (refuse_maintenance(m, link, msg)) {
        return;
    }
    if (a == NULL) { /* the registry does not list it, but its tasks may run */
        readmit(m, master_agent_create(m, msg->agent, AGENT_READMITTING), link, msg);
    } else {
        on_return(m, a, link, msg);
    }
}
