/* See rows.h. */
#include "machine/rows.h"

#include "domain/app/verdict.h"
#include "machine/apps/apps.h"
#include "machine/apps/wanted.h"
#include "machine/deployments/deployments.h"
#include "machine/health/docker_health.h"
#include "machine/states.h"
#include "machine/tasks/tasks.h"

const char *row_condition(const struct sched_task *t)
{
    /* These are Marathon's names. Marathon uses "Gone" for three different states of
     * Mesos. */
    static const char *const names[MU_TASK_STATE_COUNT] = {
        [MU_TASK_STAGING] = "Staging",
        [MU_TASK_STARTING] = "Starting",
        [MU_TASK_RUNNING] = "Running",
        [MU_TASK_KILLING] = "Killing",
        [MU_TASK_UNREACHABLE] = "Unreachable",
        [MU_TASK_FINISHED] = "Finished",
        [MU_TASK_FAILED] = "Failed",
        [MU_TASK_KILLED] = "Killed",
        [MU_TASK_ERROR] = "Error",
        [MU_TASK_DROPPED] = "Dropped",
        [MU_TASK_LOST] = "Gone",
        [MU_TASK_GONE] = "Gone",
        [MU_TASK_GONE_BY_OPERATOR] = "Gone",
        [MU_TASK_UNKNOWN] = "Unknown",
    };
    return t->state == MU_TASK_UNREACHABLE && t->inactive ? "UnreachableInactive"
                                                          : names[t->state];
}

static const char *health_waiting_for(const struct sched_task *t)
{
    if (t->is_unchecked && t->results.count == 0) {
        return "an upgrade of its agent, which is too old to run checks";
    }
    /* replacements.c limits how many instances are replaced at a time. */
    if (t->is_failing) {
        return "its replacement, because it is unhealthy: at most a tenth of the app's "
               "instances is replaced at a time";
    }
    if (t->verdict.is_checked && t->verdict.health == HEALTH_UNKNOWN) {
        return "the first results of its health checks";
    }
    if (task_rare(t)->listeners.state != LISTENERS_READY) {
        return "its port to open";
    }
    return t->verdict.is_ready ? NULL : "its readiness check to succeed";
}

static bool is_storing(const struct sched_task *t)
{
    bool yes = t->storing != 0;
    for (size_t i = 0; i < t->containers.count; i++) {
        yes = yes || t->containers.v[i].storing != 0;
    }
    return yes;
}

static const char *task_waiting_for(const struct sched_task *t)
{
    /* Name only the first obstacle. Later obstacles do not matter yet. */
    if (task_rare(t)->held_for != NULL) {
        return task_rare(t)->held_for;
    }
    if (t->kill == KILL_DECIDED) {
        return "the registry to store the decision to kill it";
    }
    if (t->kill != KILL_NONE) {
        return "its agent to confirm that it has stopped";
    }
    if (absence_is_silent(t->absence) && t->state != MU_TASK_UNREACHABLE) {
        return "its host, which is unresponsive";
    }
    if (task_rare(t)->unknown_ms != 0 && t->app->is_never_twice) {
        return "its host, which the master does not know. If that host is down for good, "
               "remove neverTwice until the instance is replaced";
    }
    if (!t->confirmed) {
        return "its agent to report its state after the failover";
    }
    if (is_storing(t)) {
        return "the registry to store its last update";
    }
    if (t->state == MU_TASK_UNREACHABLE) {
        return "its agent to come back";
    }
    if (t->state == MU_TASK_STAGING || t->state == MU_TASK_STARTING) {
        return task_rare(t)->doing != NULL ? task_rare(t)->doing
                                           : "its agent to start it";
    }
    return t->state == MU_TASK_RUNNING ? health_waiting_for(t) : NULL;
}

void row_of_task(const struct sched_task *t, struct mu_app_task_row *out)
{
    /* No agent checks a task that does not run, so the last check results of such a task
     * are outdated. */
    bool runs = t->state == MU_TASK_RUNNING;
    const struct scheduler_change *release = release_of(t->app);
    const char *why = task_waiting_for(t);
    const struct task_listeners *l = &task_rare(t)->listeners;
    uint16_t closed_port = l->closed_port != 0 ? l->closed_port : l->refusing_port;
    *out = (struct mu_app_task_row){
        .is_canary = release != NULL && release_canaries(release) > 0 && !t->is_old,
        .is_unknown = tally_is_unknown(t),
        .is_replaced = t->inactive,
        .is_stopping = t->kill != KILL_NONE,
        .id = t->id,
        .app_id = t->app->id,
        .agent_id = t->agent->id.s,
        .host = t->host->name,
        .ip = task_ip(t),
        .state = t->state,
        .staged_ms = t->staged_ms,
        .started_ms = t->started_ms,
        .version_ms = wanted_version(t),
        .ports = task_ports(t),
        .port_count = t->port_count,
        .app = t->def,
        .has_healthy = runs && docker_health_shown(t) != HEALTH_UNKNOWN,
        .healthy = runs && docker_health_shown(t) == HEALTH_GOOD,
        .waiting_for = why,
        .wait =
            why != NULL && why == task_rare(t)->doing ? MU_WAIT_ACTIVITY : MU_WAIT_OTHER,
        .checks = runs ? t->results.v : NULL,
        .check_count = runs ? t->results.count : 0,
        .closed_port = runs && t->kill == KILL_NONE && !l->is_in_grace ? closed_port : 0,
        .awaits_ports = listeners_hold_traffic(l),
    };
}

void row_of_deployment(const struct deployment *d, struct mu_deployment_row *out)
{
    /* The row borrows everything from d. */
    *out = (struct mu_deployment_row){
        .id = d->id.s,
        .version_ms = d->version_ms,
        .affected = d->plan.affected,
        .affected_count = d->plan.affected_count,
        .steps = d->plan.steps,
        .step_count = d->plan.step_count,
        .current_step = d->current,
        .pods = d->plan.pods,
        .pod_count = d->plan.pod_count,
        .phase = release_phase(d),
        .undoes = MU_ID_EMPTY(d->release.undoes) ? NULL : d->release.undoes.s,
        .author = d->author,
    };
}
