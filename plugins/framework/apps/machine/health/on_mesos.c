/* See on_mesos.h. */
#include "machine/health/on_mesos.h"

#include <stdlib.h>
#include <string.h>

#include "apps/check_left_out.h"
#include "base/alloc.h"
#include "domain/mesos_checks.h"

/* ---- who runs a check ---- */

/* Return the port mapping through which a check with is_inside can be made from outside a
 * bridge network, or mapping_count if there is none. */
static size_t published_port(const struct mu_app *app, const struct mu_check *c)
{
    for (size_t i = 0; i < app->mapping_count; i++) {
        const struct mu_app_port_mapping *m = &app->mappings[i];
        bool is_meant = c->has_port ? m->container_port == c->port : i == c->port_index;
        if (is_meant && m->has_host_port) {
            return i;
        }
    }
    return app->mapping_count;
}

static bool is_reachable(const struct mu_app *app, const struct mu_check *c)
{
    if (c->protocol == MU_CHECK_COMMAND || (c->is_inside && c->is_ipv6)) {
        return false;
    }
    if (c->is_inside && app->network_mode == MU_APP_NET_BRIDGE) {
        return published_port(app, c) < app->mapping_count;
    }
    return !c->is_inside || app->network_mode != MU_APP_NET_NONE;
}

enum check_runner on_mesos_runner(const struct mu_app *app, size_t check)
{
    if (check == mesos_checks_health(&app->checks)) {
        return RUNNER_MESOS_HEALTH;
    }
    if (check == mesos_checks_general(&app->checks)) {
        return RUNNER_MESOS_CHECK;
    }
    return is_reachable(app, &app->checks.v[check]) ? RUNNER_PROCESS : RUNNER_NOBODY;
}

static const char *why_not_mesos(const struct mu_check *c)
{
    return c->purpose == MU_CHECK_HEALTH
               ? "Mesos runs only the first COMMAND or MESOS_* health check of a task"
               : "Mesos runs no 'check' with HTTPS";
}

int on_mesos_refuse(const struct mu_app *app, const char **out_path, struct mu_error *err)
{
    if (app->files.count > 0) {
        *out_path = "/files";
        return mu_fail(
            err, MU_E_INVALID,
            "Mesos' agents cannot provide 'files'. Download them with 'fetch', "
            "or put them into the image.");
    }
    for (size_t i = 0; i < app->checks.count; i++) {
        const struct mu_check *c = &app->checks.v[i];
        if (on_mesos_runner(app, i) != RUNNER_NOBODY) {
            continue;
        }
        *out_path = c->purpose == MU_CHECK_HEALTH ? "/healthChecks" : "/check";
        return mu_fail(
            err, MU_E_INVALID, "%s. %s", why_not_mesos(c),
            c->protocol == MU_CHECK_COMMAND
                ? "Keep one COMMAND check, and put it first. The scheduler then makes "
                  "the other checks over the network."
                : "The scheduler can make this check only over IPv4 and at a port that "
                  "the task publishes. Give the port a hostPort, or remove the check.");
    }
    return 0;
}

/* ---- results ---- */

static void replace_result(struct mu_check_result *r, const struct mu_check_result *with)
{
    struct mu_check_result old = *r;
    *r = *with;
    r->cause = mu_xstrdup(with->cause);
    r->content_type = mu_xstrdup(with->content_type);
    r->body = mu_xstrdup(with->body);
    free(old.cause);
    free(old.content_type);
    free(old.body);
}

/* `attempt` is the cause of a failed attempt from outside, or NULL. */
static void
leave_out(struct mu_check_result *r, const struct mu_check *c, const char *attempt)
{
    mu_auto_free char *cause =
        mu_xasprintf("not run: %s%s%s", why_not_mesos(c),
                     attempt != NULL ? ", and the scheduler cannot reach the task: " : "",
                     attempt != NULL ? attempt : "");
    replace_result(
        r, &(struct mu_check_result){.status = PLUG_CHECK_LEFT_OUT, .cause = cause});
}

/* Older versions have stored the result of Mesos' health check for the other checks
 * inside the task too. */
static bool is_copy(const struct mu_check_result *r, const struct mu_check_result *of)
{
    return r->is_known && r->status == 0 && r->is_good == of->is_good &&
           r->last_success_ms == of->last_success_ms &&
           r->last_failure_ms == of->last_failure_ms;
}

/* Mesos' executor sends an update for each failure, and for the first success after a
 * failure. Other statuses only repeat the last health, with a time of their own: the
 * master's answers to RECONCILE, and the updates about the general check. */
static bool is_attempt(const struct mu_task_status *s)
{
    return s->source != MU_SOURCE_MASTER &&
           (s->reason[0] == '\0' ||
            strcmp(s->reason, "REASON_TASK_HEALTH_CHECK_STATUS_UPDATED") == 0);
}

static void take_health(struct mu_check_result *r, const struct mu_task_status *s)
{
    /* An update keeps its time when it is sent again. If the agent's clock was set back,
     * new updates look old. The next answer to RECONCILE then corrects the health. */
    bool is_old =
        s->healthy ? s->wall_ms < r->last_failure_ms : s->wall_ms <= r->last_failure_ms;
    if (is_old && s->source != MU_SOURCE_MASTER && s->wall_ms > 0) {
        return;
    }
    if (s->healthy && (!r->is_good || is_attempt(s))) {
        r->failures = 0;
        r->last_success_ms = s->wall_ms;
        r->first_success_ms = r->first_success_ms == 0 ? s->wall_ms : r->first_success_ms;
    } else if (!s->healthy && is_attempt(s)) {
        r->failures += r->failures < UINT32_MAX;
        r->last_failure_ms = s->wall_ms;
        mu_text_set(&r->cause, s->message[0] != '\0' ? s->message : "failed");
    } else if (!s->healthy && r->cause == NULL) {
        /* The update of this failure may still come, and is counted then. */
        r->cause = mu_xstrdup("failed");
    }
    r->is_known = true;
    r->is_good = s->healthy;
}

void on_mesos_take_status(const struct mu_app *app,
                          const struct mu_task_status *status,
                          struct mu_check_results *results)
{
    while (results->count < app->checks.count) {
        (void)mu_check_results_add(results);
    }
    size_t health = mesos_checks_health(&app->checks);
    bool has_health = health < app->checks.count;
    for (size_t i = 0; i < app->checks.count; i++) {
        const struct mu_check *c = &app->checks.v[i];
        struct mu_check_result *r = &results->v[i];
        enum check_runner runner = on_mesos_runner(app, i);
        bool is_false = has_health && i != health &&
                        (c->is_inside || c->protocol == MU_CHECK_COMMAND) &&
                        is_copy(r, &results->v[health]);
        /* A health check without a result would make a healthy task unknown. */
        if (runner == RUNNER_NOBODY || (is_false && c->purpose == MU_CHECK_HEALTH)) {
            leave_out(r, c, NULL);
        } else if (is_false) {
            replace_result(r, &(struct mu_check_result){0});
        }
    }
    if (has_health && status->has_healthy) {
        take_health(&results->v[health], status);
    }
}

/* A check with is_inside is meant for 127.0.0.1, and the task may listen only there. So
 * the check counts against the task only after the process has reached the task once. */
static void take_from_outside(struct mu_check_result *r,
                              const struct mu_check *c,
                              const struct mu_check_result *now)
{
    bool is_unreached = !r->is_known && now->status == 0 && now->first_success_ms == 0;
    if (!is_unreached || (!now->is_known && !plug_check_is_left_out(r))) {
        replace_result(r, now);
    } else if (now->cause != NULL) {
        leave_out(r, c, now->cause);
    }
}

void on_mesos_take_report(const struct mu_app *app,
                          enum check_runner runner,
                          const struct mu_check_results *report,
                          struct mu_check_results *results)
{
    size_t used = 0;
    for (size_t i = 0; i < results->count && used < report->count; i++) {
        const struct mu_check *c = &app->checks.v[i];
        if (on_mesos_runner(app, i) != runner) {
            continue;
        }
        if (c->is_inside && c->purpose == MU_CHECK_HEALTH) {
            take_from_outside(&results->v[i], c, &report->v[used++]);
        } else {
            replace_result(&results->v[i], &report->v[used++]);
        }
    }
}

/* ---- the checks of the process ---- */

void on_mesos_keep_own(const struct mu_app *app,
                       const uint16_t *host_ports,
                       struct mu_msg *msg)
{
    struct mu_checks all = msg->checks;
    struct mu_check_results known = msg->results;
    msg->checks = (struct mu_checks){0};
    msg->results = (struct mu_check_results){0};
    for (size_t i = 0; i < all.count; i++) {
        if (on_mesos_runner(app, i) != RUNNER_PROCESS) {
            continue;
        }
        struct mu_check *c = mu_checks_add(&msg->checks);
        *c = all.v[i];
        all.v[i] = (struct mu_check){0}; /* c owns the strings */
        if (c->is_inside && app->network_mode == MU_APP_NET_BRIDGE) {
            c->port = host_ports[published_port(app, &app->checks.v[i])];
        }
        struct mu_check_result *r = mu_check_results_add(&msg->results);
        if (i < known.count && !plug_check_is_left_out(&known.v[i])) {
            replace_result(r, &known.v[i]);
        }
    }
    mu_checks_release(&all);
    mu_check_results_release(&known);
}
