/* See remote_checks.h. */
#include "remote_checks.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/alloc.h"
#include "base/host_calls.h"
#include "base/map.h"
#include "checks/checks.h"
#include "probe/prober.h"

#define TIMEOUT_MS 20000u /* for checks without a timeout */

struct remote_checks {
    struct remote_checks_config cfg;
    const struct mu_host *host;
    struct prober *prober;
    struct check_plan plan;
    struct mu_map tasks; /* struct remote_task by task id */
    /* The same tasks by number. A probe identifies its task by a field that is meant for
     * a container id. That field is too short for some task ids, so it holds the task's
     * number. */
    struct mu_map numbers;
    uint64_t last_number;
    struct mu_timer *timer;
};

struct remote_task {
    char number[24];
    struct mu_task_id id;
    char *address;
    struct task_checks own;
};

/* ---- tasks ---- */

static void forget_probe(void *arg, uint64_t token)
{
    struct remote_checks *r = arg;
    prober_cancel(r->prober, token);
}

static void task_free(struct remote_checks *r, struct remote_task *t)
{
    checks_stop(&t->own, forget_probe, r);
    checks_release(&t->own);
    free(t->address);
    free(t);
}

/* ---- attempts ---- */

static void arm(struct remote_checks *r);

static void probe(struct remote_checks *r, const struct check *x)
{
    const struct remote_task *t = x->of->owner;
    const struct mu_check *c = &x->of->list.v[checks_index(x)];
    struct mu_probe p = {
        .token = x->token,
        .check = checks_index(x),
        .protocol = c->protocol,
        .port = c->port,
        .target = mu_xstrdup(c->path),
        .keep_response = c->keep_response,
        .timeout_ms = c->timeout_ms == 0 ? TIMEOUT_MS : c->timeout_ms,
    };
    (void)snprintf(p.container_id.s, sizeof(p.container_id.s), "%s", t->number);
    (void)snprintf(p.address, sizeof(p.address), "%s", t->address);
    prober_start(r->prober, &p, NULL);
}

static void on_due(void *arg)
{
    struct remote_checks *r = arg;
    r->timer = NULL;
    uint64_t now_ms = r->host->now_ms(r->host);
    for (struct check *x = checks_take_due(&r->plan, now_ms); x != NULL;
         x = checks_take_due(&r->plan, now_ms)) {
        probe(r, x);
    }
    arm(r);
}

static void arm(struct remote_checks *r)
{
    host_timer_at(r->host, &r->timer, checks_deadline_ms(&r->plan), on_due, r);
}

static void
on_probed(void *arg, const struct mu_probe *what, const struct mu_probe_outcome *outcome)
{
    struct remote_checks *r = arg;
    struct remote_task *t = mu_map_get(&r->numbers, what->container_id.s);
    if (t == NULL) {
        return; /* the task has ended in the meantime */
    }
    const struct mu_now now = {r->host->now_ms(r->host), r->host->wall_ms(r->host)};
    if (checks_probed(&t->own, what, outcome, now) != CHECK_NOTHING_NEW) {
        const struct mu_msg m = {
            .type = MU_MSG_SET_CHECKS, .task_id = t->id, .results = t->own.results};
        r->cfg.report(r->cfg.arg, &m);
    }
    arm(r);
}

/* ---- messages ---- */

static void add_task(struct remote_checks *r, const struct mu_msg *msg)
{
    struct remote_task *t = MU_NEW(struct remote_task);
    (void)snprintf(t->number, sizeof(t->number), "%" PRIu64, ++r->last_number);
    t->id = msg->task_id;
    t->address = mu_xstrdup(msg->text != NULL ? msg->text : "");
    t->own.owner = t;
    checks_set(&t->own, &msg->checks);
    checks_restore(&t->own, &msg->results);
    (void)mu_map_put(&r->tasks, msg->task_id.s, t);
    (void)mu_map_put(&r->numbers, t->number, t);
    /* The clock of this host may be behind the clock that recorded the task's start, so
     * the age can be negative. */
    int64_t start_ms = msg->status_count > 0 ? msg->statuses[0].wall_ms : 0;
    int64_t age_ms = start_ms > 0 ? r->host->wall_ms(r->host) - start_ms : 0;
    checks_start(&t->own, &r->plan, r->host->now_ms(r->host),
                 age_ms > 0 ? (uint64_t)age_ms : 0);
}

void remote_checks_set(struct remote_checks *r, const struct mu_msg *msg)
{
    struct remote_task *t = mu_map_remove(&r->tasks, msg->task_id.s);
    if (t != NULL) {
        (void)mu_map_remove(&r->numbers, t->number);
        task_free(r, t);
    }
    if (msg->checks.count > 0) {
        add_task(r, msg);
    }
    arm(r);
}

/* ---- life ---- */

struct remote_checks *remote_checks_create(const struct remote_checks_config *cfg)
{
    struct remote_checks *r = MU_NEW(struct remote_checks);
    *r = (struct remote_checks){.cfg = *cfg, .host = cfg->host};
    const struct prober_config prober = {.host = cfg->host, .done = on_probed, .arg = r};
    r->prober = prober_create(&prober);
    checks_plan_init(&r->plan, cfg->host->random(cfg->host));
    return r;
}

void remote_checks_clear(struct remote_checks *r)
{
    mu_map_foreach (e, &r->tasks) {
        task_free(r, e->value);
    }
    mu_map_release(&r->tasks);
    mu_map_release(&r->numbers);
    arm(r);
}

void remote_checks_stop(struct remote_checks *r, mu_cb cb, void *arg)
{
    remote_checks_clear(r);
    prober_stop(r->prober, cb, arg);
}

void remote_checks_destroy(struct remote_checks *r)
{
    if (r == NULL) {
        return;
    }
    checks_plan_release(&r->plan);
    prober_destroy(r->prober);
    free(r);
}
