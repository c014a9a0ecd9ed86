#include "stop_order.h"

#include <signal.h>

#include "container/driver.h"
#include "container/hook_runs.h"
#include "containers/compose_labels.h"
#include "settings/hooks.h"
#include "stop.h"

static void on_kill_due(void *arg)
{
    struct dkr_container *c = arg;
    c->kill_timer = NULL;
    if (dkr_machine_can_be_signalled(&c->machine)) {
        dkr_container_signal(c, SIGKILL);
    }
}

static void send_stop_signal(struct dkr_container *c, const char *hook_failure)
{
    const struct mu_host *h = c->in->host;
    uint64_t after_ms;
    if (!dkr_machine_can_be_signalled(&c->machine)) {
        return; /* a hook has ended the container */
    }
    if (hook_failure != NULL) {
        h->log(h, MU_WARN, "docker container stops although its hook has failed",
               "task=%s reason=%s", c->task->id.s, hook_failure);
    }
    if (mu_pairs_get(&c->task->labels, PLUG_LABEL_DOCKER_STOP) != NULL) {
        dkr_container_signal(c, dkr_container_stop_signal(c));
    } else {
        dkr_stop_begin(c->in, &c->id, dkr_container_stop_signal(c));
    }
    if (c->kill_timer == NULL &&
        dkr_hooks_kill_after(&c->task->container.parameters, &after_ms)) {
        c->kill_timer = h->timer_start(h, after_ms, on_kill_due, c);
    }
}

/* A hook that hangs must leave the program its time. */
static uint64_t stop_hooks_limit_ms(const struct mu_task_info *t)
{
    uint64_t after_ms;
    if (!t->has_kill_grace ||
        !dkr_hooks_kill_after(&t->container.parameters, &after_ms)) {
        return 0;
    }
    return t->kill_grace_ms > after_ms ? t->kill_grace_ms - after_ms
                                       : t->kill_grace_ms / 2;
}

void dkr_stop_in_order(struct dkr_container *c)
{
    if (c->hook_run != NULL) {
        return;
    }
    /* A container whose launch is under way may still get its post-start hooks. */
    bool has_hooks =
        !c->has_begun_stop && !c->machine.owes_launched &&
        dkr_hook_find(&c->task->container.parameters, DKR_PRE_STOP, 1, NULL) != NULL;
    c->has_begun_stop = true;
    if (has_hooks) {
        dkr_hooks_run(c, DKR_PRE_STOP, stop_hooks_limit_ms(c->task), send_stop_signal);
    } else {
        send_stop_signal(c, NULL);
    }
}
