/* See invariants.h. */
#include "lib/invariants.h"

#include "agent/machine/structs.h"

static int check_updates(const struct task *t, struct mu_error *err)
{
    bool volatile_seen = false;
    for (size_t i = 0; i < t->updates.count; i++) {
        const struct update *u = &t->updates.v[i];
        /* The journal writes its records in order. */
        if (u->durable && volatile_seen) {
            return mu_fail(err, MU_E_CORRUPT,
                           "task '%s': update %zu is durable before an earlier one",
                           t->info->id.s, i);
        }
        volatile_seen = volatile_seen || !u->durable;
        bool terminal = mu_task_state_is_terminal((enum mu_task_state)u->status.state);
        if (terminal && i + 1 != t->updates.count) {
            return mu_fail(err, MU_E_CORRUPT,
                           "task '%s': an update follows the terminal one",
                           t->info->id.s);
        }
    }
    if (t->at_ms[TIMER_RETRY] != MU_NEVER_MS &&
        (t->updates.count == 0 || !t->updates.v[0].durable)) {
        return mu_fail(err, MU_E_CORRUPT,
                       "task '%s': an update was sent before it was durable",
                       t->info->id.s);
    }
    return 0;
}

static int check_task(const struct agent *a, const struct task *t, struct mu_error *err)
{
    if (t->kind == KIND_GUEST ? t->executor == NULL
                              : mu_omap_get(&a->containers, t->container_id.s) != t) {
        return mu_fail(err, MU_E_CORRUPT, "task '%s': its container is not indexed",
                       t->info->id.s);
    }
    if (t->terminal != mu_task_state_is_terminal((enum mu_task_state)t->state)) {
        return mu_fail(err, MU_E_CORRUPT,
                       "task '%s': the flag `terminal` does not fit its state",
                       t->info->id.s);
    }
    if (a->state == AGENT_RUNNING && t->phase == PHASE_GONE && !t->terminal) {
        return mu_fail(err, MU_E_CORRUPT,
                       "task '%s': its container is gone, but it has no terminal update",
                       t->info->id.s);
    }
    /* In the earlier phases, the container may still run. */
    if (t->terminal && a->state == AGENT_RUNNING && t->phase < PHASE_DESTROYING) {
        return mu_fail(
            err, MU_E_CORRUPT,
            "task '%s': it has ended, but its container is not being destroyed",
            t->info->id.s);
    }
    if (t->kill_asked && t->phase == PHASE_RUNNING && t->kind != KIND_GUEST &&
        t->at_ms[TIMER_KILL] == MU_NEVER_MS && a->state == AGENT_RUNNING &&
        !(t->is_signal_delayed && a->shutdown.phase == SHUTDOWN_WARNING)) {
        return mu_fail(err, MU_E_CORRUPT,
                       "task '%s': it is being killed, but has no timer for that",
                       t->info->id.s);
    }
    return check_updates(t, err);
}

static int
check_executor(const struct agent *a, const struct executor *e, struct mu_error *err)
{
    if (a->state != AGENT_RUNNING || e->state == EXECUTOR_TERMINATED) {
        return 0;
    }
    if (e->info->type == MU_EXECUTOR_CUSTOM && e->container == NULL) {
        return mu_fail(err, MU_E_CORRUPT, "executor '%s': it has no container",
                       e->info->id.s);
    }
    if (e->state == EXECUTOR_REGISTERING && e->container->phase == PHASE_RUNNING &&
        e->container->at_ms[TIMER_SUBSCRIBE] == MU_NEVER_MS) {
        return mu_fail(err, MU_E_CORRUPT, "executor '%s': it may be silent forever",
                       e->info->id.s);
    }
    return 0;
}

static bool is_wanted(const struct agent *a, const struct attachment *x)
{
    for (size_t i = 0; i < x->users.count; i++) {
        const struct task *t = mu_omap_get(&a->containers, x->users.v[i].id.s);
        if (t != NULL && t->phase != PHASE_GONE) {
            return true;
        }
    }
    return false;
}

static int check_attachments(const struct agent *a, struct mu_error *err)
{
    for (size_t i = 0; i < a->attachments.list.count; i++) {
        const struct attachment *x = a->attachments.list.v[i];
        if (a->state == AGENT_RUNNING && x->state == ATTACHMENT_ATTACHED &&
            !is_wanted(a, x)) {
            return mu_fail(err, MU_E_CORRUPT,
                           "volume '%s': it is attached, but no task wants it",
                           x->volume.v[0].name);
        }
        bool has_timer = x->state == ATTACHMENT_BUSY || x->state == ATTACHMENT_STUCK;
        if (has_timer != (x->at_ms != MU_NEVER_MS)) {
            return mu_fail(err, MU_E_CORRUPT,
                           "volume '%s': its retry timer does not fit its state",
                           x->volume.v[0].name);
        }
        for (size_t k = 0; k < x->users.count; k++) {
            const struct task *t = mu_omap_get(&a->containers, x->users.v[k].id.s);
            if (t != NULL && t->terminal_acknowledged) {
                return mu_fail(err, MU_E_CORRUPT,
                               "task '%s': its end was told before volume '%s' was "
                               "detached",
                               t->info->id.s, x->volume.v[0].name);
            }
        }
    }
    return 0;
}

int agent_check(const struct agent *a, struct mu_error *err)
{
    size_t guests = 0;
    mu_omap_foreach (e, &a->tasks) {
        const struct task *t = e->value;
        guests += t->kind == KIND_GUEST;
    }
    if (a->tasks.count != a->containers.count + guests) {
        return mu_fail(err, MU_E_CORRUPT, "%zu tasks, %zu of them guests, %zu containers",
                       a->tasks.count, guests, a->containers.count);
    }
    mu_omap_foreach (e, &a->executors) {
        int rc = check_executor(a, e->value, err);
        if (rc < 0) {
            return rc;
        }
    }
    if (a->is_used_known) {
        int64_t cpus = 0;
        mu_omap_foreach (e, &a->tasks) {
            const struct task *t = e->value;
            cpus += t->terminal || t->kind == KIND_NESTED
                        ? 0
                        : mu_resources_scalar(&t->info->resources, "cpus");
        }
        if (cpus != mu_resources_scalar(&a->used, "cpus")) {
            return mu_fail(err, MU_E_CORRUPT, "the sum of the tasks' resources is wrong");
        }
    }
    if (a->master.is_registered && (a->master.id == 0 || MU_ID_EMPTY(a->info.id))) {
        return mu_fail(err, MU_E_CORRUPT, "registered without a link or an id");
    }
    mu_omap_foreach (e, &a->tasks) {
        int rc = check_task(a, e->value, err);
        if (rc < 0) {
            return rc;
        }
    }
    return check_attachments(a, err);
}
