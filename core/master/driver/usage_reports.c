/* See usage_reports.h. */
#include "master/driver/usage_reports.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/host_calls.h"
#include "base/map.h"
#include "link/link_server.h"
#include "master/machine/master.h"

enum {
    WANTED_MS = 60000,
    /* The shortest time between two WANT_USAGE requests to an agent. */
    REPEAT_MS = 15000,
    /* A report of this age is dropped. Its agent has missed two reports, so the agent is
     * busy or hangs. */
    OLD_MS = 45000,
};

/* An agent that has been asked. */
struct report {
    uint64_t link, at_ms;
    uint64_t repeat_ms; /* when to ask again */
    struct mu_msg msg;  /* empty until the agent reports */
};

struct usage_reports {
    struct usage_reports_config cfg;
    struct mu_map reports;  /* agent id -> struct report */
    struct mu_timer *timer; /* NULL: no reports are wanted */
};

static uint64_t link_of(const struct usage_reports *u, const char *id, uint32_t *out_can)
{
    return master_agent_link(u->cfg.machine, id, out_can);
}

static void forget(struct usage_reports *u, const char *agent_id)
{
    struct report *report = mu_map_remove(&u->reports, agent_id);
    if (report != NULL) {
        mu_msg_release(&report->msg);
        free(report);
    }
}

void usage_reports_clear(struct usage_reports *u)
{
    host_timer_stop(u->cfg.host, &u->timer);
    mu_map_foreach_safe (e, &u->reports) {
        forget(u, e->key);
    }
    mu_map_release(&u->reports);
}

void usage_reports_take(struct usage_reports *u, uint64_t link, const struct mu_msg *msg)
{
    uint32_t can = 0;
    const char *id = msg->agent_id.s;
    struct report *report = mu_map_get(&u->reports, id);
    /* An agent may report only about itself. */
    if (report == NULL || report->link != link || link_of(u, id, &can) != link) {
        return;
    }
    report->at_ms = u->cfg.host->now_ms(u->cfg.host);
    mu_msg_release(&report->msg);
    mu_msg_copy(&report->msg, msg);
}

/* ---- queries ---- */

static void on_timer(void *arg)
{
    struct usage_reports *u = arg;
    const struct mu_host *host = u->cfg.host;
    uint64_t now_ms = host->now_ms(host);
    u->timer = NULL;
    /* Forget the agents that no query has asked for, such as agents that are gone. */
    mu_map_foreach_safe (e, &u->reports) {
        const struct report *report = e->value;
        if (now_ms >= report->repeat_ms + WANTED_MS) {
            forget(u, e->key);
        }
    }
    if (u->reports.count > 0) {
        u->timer = host->timer_start(host, REPEAT_MS, on_timer, u);
    }
}

/* Make the agent report, or go on reporting. Returns NULL if it cannot. */
static const struct report *want(struct usage_reports *u, const char *id, uint64_t now_ms)
{
    uint32_t can = 0;
    uint64_t link = link_of(u, id, &can);
    struct report *report = mu_map_get(&u->reports, id);
    if (report != NULL && report->link != link) {
        forget(u, id); /* the agent is lost, or its tasks may have changed */
        report = NULL;
    }
    /* An agent without the extension `usage` lacks the ability. */
    if (link == 0 || (can & MU_CAN_USAGE) == 0) {
        return NULL;
    }
    if (report == NULL) {
        report = MU_NEW(struct report);
        report->link = link;
        mu_msg_init(&report->msg, MU_MSG_USAGE);
        (void)mu_map_put(&u->reports, id, report);
    }
    if (u->timer == NULL) {
        u->timer = u->cfg.host->timer_start(u->cfg.host, WANTED_MS, on_timer, u);
    }
    if (now_ms >= report->repeat_ms) {
        struct mu_msg msg;
        report->repeat_ms = now_ms + REPEAT_MS;
        mu_msg_init(&msg, MU_MSG_WANT_USAGE);
        /* The agent stops by itself after this time, also if this master dies. */
        msg.heartbeat_ms = WANTED_MS;
        link_server_send(u->cfg.links, link, &msg);
        mu_msg_release(&msg);
    }
    return report;
}

struct query {
    struct usage_reports *u;
    uint64_t now_ms;
    mu_row_cb cb;
    void *arg;
    int count;
};

static void show(struct query *q, const char *agent_id)
{
    /* The first query finds no report, but it makes the agent begin to report. */
    const struct report *report = want(q->u, agent_id, q->now_ms);
    bool is_fresh = report != NULL && q->now_ms - report->at_ms <= OLD_MS;
    for (size_t i = 0; is_fresh && i < report->msg.usage_count; i++) {
        const struct mu_task_usage *usage = &report->msg.usages[i];
        const struct mu_usage_row row = {
            .task_id = usage->task_id,
            .framework_id = usage->framework_id,
            .agent_id = agent_id,
            .samples = &usage->sample,
            .sample_count = 1,
        };
        q->cb(q->arg, &row);
        q->count++;
    }
}

static void on_agent(void *arg, const void *row)
{
    show(arg, ((const struct mu_agent_row *)row)->id);
}

int usage_reports_query(struct usage_reports *u,
                        const char *agent_id,
                        mu_row_cb cb,
                        void *arg)
{
    struct query q = {u, u->cfg.host->now_ms(u->cfg.host), cb, arg, 0};
    if (agent_id != NULL) {
        show(&q, agent_id);
    } else {
        (void)master_query(u->cfg.machine, MU_Q_AGENTS, NULL, on_agent, &q);
    }
    return q.count;
}

/* ---- life ---- */

struct usage_reports *usage_reports_create(const struct usage_reports_config *cfg)
{
    struct usage_reports *u = MU_NEW(struct usage_reports);
    u->cfg = *cfg;
    return u;
}

void usage_reports_destroy(struct usage_reports *u)
{
    free(u);
}
