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
    /* The shortest time between two WANT_USAGE requests to all agents. An agent that
     * registers in between gets the next request. */
    REPEAT_MS = 15000,
    /* A report of this age is dropped. Its agent has missed two reports, so the agent is
     * busy or hangs. */
    OLD_MS = 45000,
};

struct report {
    uint64_t link, at_ms;
    struct mu_msg msg;
};

struct usage_reports {
    struct usage_reports_config cfg;
    struct mu_map reports;  /* agent id -> struct report */
    uint64_t wanted_ms;     /* until when reports are wanted */
    uint64_t repeat_ms;     /* when to ask the agents again */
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
    /* The next query must send WANT_USAGE to the agents at once. */
    u->repeat_ms = 0;
    mu_map_foreach_safe (e, &u->reports) {
        forget(u, e->key);
    }
    mu_map_release(&u->reports);
}

void usage_reports_take(struct usage_reports *u, uint64_t link, const struct mu_msg *msg)
{
    uint32_t can = 0;
    const char *id = msg->agent_id.s;
    /* An agent may report only about itself. */
    if (u->timer == NULL || link_of(u, id, &can) != link) {
        return;
    }
    forget(u, id);
    struct report *report = MU_NEW(struct report);
    report->link = link;
    report->at_ms = u->cfg.host->now_ms(u->cfg.host);
    mu_msg_copy(&report->msg, msg);
    (void)mu_map_put(&u->reports, id, report);
}

/* ---- queries ---- */

static void ask_agent(void *arg, const void *data)
{
    struct usage_reports *u = arg;
    const struct mu_agent_row *agent = data;
    uint32_t can = 0;
    uint64_t link = link_of(u, agent->id, &can);
    /* An older agent would close its link when it reads WANT_USAGE. */
    if (link == 0 || (can & MU_CAN_USAGE) == 0) {
        return;
    }
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_WANT_USAGE);
    /* The agent stops by itself after this time, also if this master dies. */
    msg.heartbeat_ms = WANTED_MS;
    link_server_send(u->cfg.links, link, &msg);
    mu_msg_release(&msg);
}

static void on_timer(void *arg)
{
    struct usage_reports *u = arg;
    const struct mu_host *host = u->cfg.host;
    uint64_t now_ms = host->now_ms(host);
    u->timer = NULL;
    if (now_ms >= u->wanted_ms) {
        usage_reports_clear(u);
    } else {
        /* Another query has arrived since this timer was started. */
        u->timer = host->timer_start(host, u->wanted_ms - now_ms, on_timer, u);
    }
}

static void want(struct usage_reports *u, uint64_t now_ms)
{
    const struct mu_host *host = u->cfg.host;
    u->wanted_ms = now_ms + WANTED_MS;
    if (u->timer == NULL) {
        u->timer = host->timer_start(host, WANTED_MS, on_timer, u);
    }
    /* Send WANT_USAGE at most once per REPEAT_MS, regardless of the number of queries. */
    if (now_ms >= u->repeat_ms) {
        u->repeat_ms = now_ms + REPEAT_MS;
        (void)master_query(u->cfg.machine, MU_Q_AGENTS, NULL, ask_agent, u);
    }
}

static int
show(const char *agent_id, const struct report *report, mu_row_cb cb, void *arg)
{
    for (size_t i = 0; i < report->msg.usage_count; i++) {
        const struct mu_task_usage *usage = &report->msg.usages[i];
        const struct mu_usage_row row = {
            .task_id = usage->task_id,
            .framework_id = usage->framework_id,
            .agent_id = agent_id,
            .samples = &usage->sample,
            .sample_count = 1,
        };
        cb(arg, &row);
    }
    return (int)report->msg.usage_count;
}

int usage_reports_query(struct usage_reports *u,
                        const char *agent_id,
                        mu_row_cb cb,
                        void *arg)
{
    uint64_t now_ms = u->cfg.host->now_ms(u->cfg.host);
    int count = 0;
    /* The first query finds no reports, but it makes the agents begin to report. */
    want(u, now_ms);
    if (agent_id != NULL && mu_map_get(&u->reports, agent_id) == NULL) {
        return 0;
    }
    mu_map_foreach_safe (e, &u->reports) {
        const struct report *report = e->value;
        uint32_t can = 0;
        if (link_of(u, e->key, &can) != report->link || now_ms - report->at_ms > OLD_MS) {
            forget(u, e->key); /* the agent is lost, or its tasks may have changed */
        } else if (agent_id == NULL || strcmp(agent_id, e->key) == 0) {
            count += show(e->key, report, cb, arg);
        }
    }
    return count;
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
