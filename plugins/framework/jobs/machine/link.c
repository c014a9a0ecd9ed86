/* See link.h. */
#include "machine/link.h"

#include <muster/log.h>

#include "machine/attempts.h"
#include "machine/effects.h"
#include "machine/offers.h"
#include "machine/queue.h"
#include "machine/store.h"
#include "machine/strays.h"

#define SWEEP_PAUSE_MAX_MS 600000u
/* After REVIVE the master may offer all agents again. So this many declined offers delay
 * the next REVIVE by 1 ms. */
#define DECLINES_PER_MS 10u
#define REVIVE_PAUSE_MAX_MS 1000u

static void
add_role(const struct jobs_machine *m, struct jobs_role *role, struct mu_msg *msg)
{
    role->is_suppressed = !jobs_role_wants_offers(m, role);
    if (role->is_suppressed) {
        mu_strings_add(&msg->roles, role->name);
    }
}

/* Send SUBSCRIBE or UPDATE_FRAMEWORK. Both name the roles that are suppressed. */
static void send_framework(struct jobs_machine *m, enum mu_msg_type type)
{
    const struct jobs_config *c = &m->cfg;
    struct mu_framework_info f = {
        .id = m->framework_id,
        .name = mu_xstrdup(c->name),
        .user = mu_xstrdup(c->user),
        .hostname = mu_xstrdup(c->hostname),
        .webui_url = mu_xstrdup(c->webui_url),
        .failover_timeout_ms = c->failover_timeout_ms,
        .checkpoint = true,
        /* With MU_CAP_MOVES, a drain kills a run only at the drain's deadline. */
        .capabilities = MU_CAP_PARTITION_AWARE | MU_CAP_TASK_KILLING_STATE |
                        MU_CAP_MOVES | MU_CAP_MULTI_ROLE,
    };
    struct mu_msg msg;
    mu_msg_init(&msg, type);
    (void)jobs_queue_role(m, c->role);
    mu_omap_foreach (e, &m->roles) {
        mu_strings_add(&f.roles, e->key);
        add_role(m, e->value, &msg);
    }
    m->has_new_roles = false;
    mu_msg_set_framework(&msg, &f);
    mu_framework_info_release(&f);
    jobs_emit_send(m, &msg);
}

void jobs_link_set(struct jobs_machine *m, bool is_connected)
{
    jobs_offers_void(m);
    mu_msg_release(&m->question);
    m->has_heard_all = false;
    m->link = is_connected ? JOBS_LINK_UP : JOBS_LINK_DOWN;
}

static void on_subscribed(struct jobs_machine *m, const struct mu_msg *msg)
{
    m->link = JOBS_SUBSCRIBED;
    mu_text_set(&m->link_error, NULL);
    /* Commits keep their order, so the id is stored before any attempt. */
    if (strcmp(m->framework_id.s, msg->framework_id.s) != 0) {
        m->framework_id = msg->framework_id;
        jobs_store_framework(m);
    }
    jobs_emit_log(m, MU_INFO, "the job scheduler has subscribed: framework=%s",
                  m->framework_id.s);
    /* The master may still hold back what was declined over an earlier link. */
    mu_omap_foreach (e, &m->roles) {
        ((struct jobs_role *)e->value)->has_news = true;
    }
    /* Launches, kills and updates may have been lost with that link. */
    mu_map_foreach (e, &m->tasks) {
        struct jobs_live *l = ((struct jobs_run *)e->value)->live;
        if (l->phase == JOBS_LAUNCHED) {
            l->is_confirmed = false;
            jobs_heap_set(&m->timers, &l->timer, m->now.mono_ms);
        }
    }
    m->sweep_at_ms = m->now.mono_ms;
    m->sweep_pause_ms = m->cfg.repeat_ms;
}

/* The master ends the stream after ERROR, and the driver reports the next link. */
static void on_refusal(struct jobs_machine *m, const char *text)
{
    /* Mesos has no error code for a removed framework. */
    bool is_removed = m->link == JOBS_SUBSCRIBING && !MU_ID_EMPTY(m->framework_id) &&
                      strstr(text, "has been removed") != NULL;
    jobs_emit_log(m, MU_ERROR, "the master has refused the job scheduler: reason=%s",
                  text);
    mu_text_set(&m->link_error, text);
    jobs_link_set(m, false);
    if (!is_removed) {
        return;
    }
    mu_map_foreach_safe (e, &m->tasks) {
        struct jobs_run *r = e->value;
        jobs_store_cut(m);
        if (r->live->phase == JOBS_LAUNCHED) {
            jobs_attempt_on_removal(m, r);
        }
    }
    m->framework_id = (struct mu_framework_id){0};
    jobs_store_framework(m);
}

void jobs_link_receive(struct jobs_machine *m, const struct mu_msg *msg)
{
    if (msg->type == MU_MSG_ERROR && m->link >= JOBS_SUBSCRIBING) {
        on_refusal(m, msg->text != NULL ? msg->text : "");
    } else if (msg->type == MU_MSG_SUBSCRIBED && m->link == JOBS_SUBSCRIBING) {
        on_subscribed(m, msg);
    } else if (m->link != JOBS_SUBSCRIBED) {
        return;
    } else if (msg->type == MU_MSG_OFFERS) {
        jobs_offers_take(m, msg);
    } else if (msg->type == MU_MSG_RESCIND) {
        jobs_offers_rescind(m, msg);
    } else if (msg->type == MU_MSG_UPDATE && msg->status_count > 0) {
        jobs_strays_on_update(m, &msg->statuses[0]);
        jobs_attempt_on_update(m, &msg->statuses[0]);
    }
}

static void send_if_named(struct jobs_machine *m, struct mu_msg *msg)
{
    if (msg->roles.count > 0) {
        jobs_emit_send(m, msg);
    }
    mu_msg_release(msg);
}

static void settle_demand(struct jobs_machine *m)
{
    uint64_t allowed_ms =
        jobs_later(m->revived_ms,
                   jobs_earlier_of(m->declines / DECLINES_PER_MS, REVIVE_PAUSE_MAX_MS));
    struct mu_msg suppress, revive;
    mu_msg_init(&suppress, MU_MSG_SUPPRESS);
    mu_msg_init(&revive, MU_MSG_REVIVE);
    m->revive_at_ms = MU_NEVER_MS;
    mu_omap_foreach (e, &m->roles) {
        struct jobs_role *role = e->value;
        if (!jobs_role_wants_offers(m, role)) {
            if (!role->is_suppressed) {
                add_role(m, role, &suppress);
            }
        } else if (!role->has_news && !role->is_suppressed) {
            continue;
        } else if (allowed_ms > m->now.mono_ms) {
            m->revive_at_ms = allowed_ms;
        } else {
            role->has_news = false;
            role->is_suppressed = false;
            mu_strings_add(&revive.roles, role->name);
        }
    }
    if (revive.roles.count > 0) {
        m->revives++;
        m->revived_ms = m->now.mono_ms;
        m->declines = 0;
    }
    send_if_named(m, &suppress);
    send_if_named(m, &revive);
}

/* Ask for all tasks, to find those that belong to no run. Their agents may register at
 * any time after a failover, so the question is repeated with growing pauses. */
static void sweep(struct jobs_machine *m)
{
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_RECONCILE);
    jobs_emit_send(m, &msg);
    bool is_last = m->sweep_pause_ms >= SWEEP_PAUSE_MAX_MS && m->entries.count == 0;
    m->sweep_at_ms =
        is_last ? MU_NEVER_MS : jobs_later(m->now.mono_ms, m->sweep_pause_ms);
    m->sweep_pause_ms = jobs_earlier_of(jobs_later(m->sweep_pause_ms, m->sweep_pause_ms),
                                        SWEEP_PAUSE_MAX_MS);
}

void jobs_link_settle(struct jobs_machine *m)
{
    if (m->link == JOBS_LINK_UP &&
        (m->entries.count > 0 || !MU_ID_EMPTY(m->framework_id))) {
        send_framework(m, MU_MSG_SUBSCRIBE);
        m->link = JOBS_SUBSCRIBING;
    }
    if (m->link != JOBS_SUBSCRIBED) {
        return;
    }
    if (m->has_new_roles) {
        send_framework(m, MU_MSG_UPDATE_FRAMEWORK);
    }
    settle_demand(m);
    if (m->question.status_count > 0) {
        m->question.type = MU_MSG_RECONCILE;
        jobs_emit_send(m, &m->question);
    }
    if (m->sweep_at_ms <= m->now.mono_ms) {
        sweep(m);
    }
}

uint64_t jobs_link_deadline_ms(const struct jobs_machine *m)
{
    return m->link == JOBS_SUBSCRIBED ? jobs_earlier_of(m->sweep_at_ms, m->revive_at_ms)
                                      : MU_NEVER_MS;
}
