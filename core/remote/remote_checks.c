/* See remote_checks.h.
 *
 * A task has a list of all its checks, in the order of its app. task_checks contains only
 * the checks that this process runs. `places` maps the index of such a check to its index
 * in the whole list. */
#include "remote/remote_checks.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "agent/driver/probe/prober.h"
#include "agent/machine/checks.h"
#include "base/alloc.h"
#include "base/host_calls.h"
#include "base/map.h"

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
    struct mu_task_status status; /* the template for this task's reports */
    char *address;
    struct mu_checks all;
    size_t *places;
    struct task_checks own;
    struct mu_check_result of_mesos;
};

/* Mesos runs these checks as a part of the task. */
static bool is_for_mesos(const struct mu_check *c)
{
    return c->is_inside || c->protocol == MU_CHECK_COMMAND;
}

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
    mu_checks_release(&t->all);
    free(t->of_mesos.cause);
    free(t->places);
    free(t->address);
    free(t);
}

static void remove_task(struct remote_checks *r, const char *id)
{
    struct remote_task *t = mu_map_remove(&r->tasks, id);
    if (t != NULL) {
        (void)mu_map_remove(&r->numbers, t->number);
        task_free(r, t);
    }
}

/* Choose the checks that run here, and take over their results from an earlier leader. */
static void take_checks(struct remote_task *t, const struct mu_msg *msg)
{
    struct mu_checks own = {0};
    struct mu_check_results known = {0};
    bool is_known = msg->results.count == msg->checks.count;
    t->places = mu_xcalloc(msg->checks.count, sizeof(*t->places));
    own.v = mu_xcalloc(msg->checks.count, sizeof(*own.v));
    known.v = mu_xcalloc(msg->checks.count, sizeof(*known.v));
    for (size_t i = 0; i < msg->checks.count; i++) {
        if (!is_for_mesos(&msg->checks.v[i])) {
            t->places[own.count] = i;
            own.v[own.count++] = msg->checks.v[i];
            known.v[known.count++] =
                is_known ? msg->results.v[i] : (struct mu_check_result){0};
        }
    }
    mu_checks_copy(&t->all, &msg->checks);
    checks_set(&t->own, &own);
    checks_restore(&t->own, &known);
    free(own.v); /* the strings belong to the message */
    free(known.v);
}

/* ---- results ---- */

/* Write the results of all checks of t to out, which must be initialized. */
static void collect(const struct remote_task *t, struct mu_check_results *out)
{
    struct mu_check_results all = {.count = t->all.count};
    all.v = mu_xcalloc(t->all.count, sizeof(*all.v));
    for (size_t i = 0; i < t->all.count; i++) {
        if (is_for_mesos(&t->all.v[i])) {
            all.v[i] = t->of_mesos;
        }
    }
    for (size_t i = 0; i < t->own.results.count; i++) {
        all.v[t->places[i]] = t->own.results.v[i];
    }
    mu_check_results_copy(out, &all);
    free(all.v); /* the strings belong to t */
}

static void
report(struct remote_checks *r, const struct remote_task *t, const char *cause)
{
    struct mu_task_status status = t->status;
    status.wall_ms = r->host->wall_ms(r->host);
    (void)snprintf(status.message, sizeof(status.message), "%s",
                   cause != NULL ? cause : "");
    struct mu_msg m;
    mu_msg_init(&m, MU_MSG_UPDATE);
    mu_msg_add_status(&m, &status);
    collect(t, &m.results);
    r->cfg.report(r->cfg.arg, &m);
    mu_msg_release(&m);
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
    enum check_news news = checks_probed(&t->own, what, outcome, now);
    const struct mu_check_result *result = &t->own.results.v[what->check];
    if (news != CHECK_NOTHING_NEW) {
        report(r, t, result->is_good ? NULL : result->cause);
    }
    arm(r);
}

/* ---- messages ---- */

void remote_checks_set(struct remote_checks *r, const struct mu_msg *msg)
{
    remove_task(r, msg->task_id.s);
    struct remote_task *t = MU_NEW(struct remote_task);
    (void)snprintf(t->number, sizeof(t->number), "%" PRIu64, ++r->last_number);
    t->status = (struct mu_task_status){.task_id = msg->task_id,
                                        .agent_id = msg->agent_id,
                                        .framework_id = msg->framework_id,
                                        .state = MU_TASK_RUNNING,
                                        .source = MU_SOURCE_AGENT};
    (void)snprintf(t->status.reason, sizeof(t->status.reason),
                   "REASON_TASK_HEALTH_CHECK_STATUS_UPDATED");
    t->address = mu_xstrdup(msg->text != NULL ? msg->text : "");
    t->own.owner = t;
    take_checks(t, msg);
    (void)mu_map_put(&r->tasks, msg->task_id.s, t);
    (void)mu_map_put(&r->numbers, t->number, t);
    /* The clock of this host may be behind the clock that recorded the task's start, so
     * the age can be negative. */
    int64_t start_ms = msg->status_count > 0 ? msg->statuses[0].wall_ms : 0;
    int64_t age_ms = start_ms > 0 ? r->host->wall_ms(r->host) - start_ms : 0;
    checks_start(&t->own, &r->plan, r->host->now_ms(r->host),
                 age_ms > 0 ? (uint64_t)age_ms : 0);
    /* The scheduler sent SET_CHECKS because of an update that arrived before this module
     * had a record of the task. Take the health from that update, and report that the
     * checks run. */
    if (msg->status_count > 0 && msg->statuses[0].has_healthy) {
        t->of_mesos.is_known = true;
        t->of_mesos.is_good = msg->statuses[0].healthy;
    }
    report(r, t, NULL);
    arm(r);
}

/* Mesos reports each failure of its check, and the first success after a failure. */
static void take_health(struct remote_task *t, const struct mu_task_status *s)
{
    struct mu_check_result *m = &t->of_mesos;
    if (!s->has_healthy) {
        return;
    }
    m->is_known = true;
    m->is_good = s->healthy;
    if (s->healthy) {
        m->failures = 0;
        m->last_success_ms = s->wall_ms;
        m->first_success_ms = m->first_success_ms == 0 ? s->wall_ms : m->first_success_ms;
    } else {
        m->failures += m->last_failure_ms != s->wall_ms;
        m->last_failure_ms = s->wall_ms;
        mu_text_set(&m->cause, s->message[0] != '\0' ? s->message : "failed");
    }
}

void remote_checks_on_update(struct remote_checks *r, struct mu_msg *msg)
{
    const struct mu_task_status *s = &msg->statuses[0];
    struct remote_task *t = mu_map_get(&r->tasks, s->task_id.s);
    if (t == NULL) {
        return;
    }
    /* If the update contains results, the task's agent has begun to run the checks
     * itself. */
    bool is_checked = msg->results.count > 0;
    if (is_checked || mu_task_state_is_terminal((enum mu_task_state)s->state)) {
        remove_task(r, s->task_id.s);
        arm(r);
        return;
    }
    take_health(t, s);
    memcpy(t->status.ip, s->ip, sizeof(t->status.ip));
    collect(t, &msg->results);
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
