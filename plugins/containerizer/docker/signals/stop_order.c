#include "stop_order.h"

#include <signal.h>

#include "container/driver.h"
#include "container/hook_runs.h"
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
    if (!dkr_machine_can_be_signalled(&c->machine)) {
        return; /* a hook has ended the container */
    }
    if (hook_failure != NULL) {
        h->log(h, MU_WARN, "docker container stops although its hook has failed",
               "task=%s reason=%s", c->task->id.s, hook_failure);
    }
    if (c->conduct->signals_only_first_process) {
        dkr_container_signal(c, dkr_container_stop_signal(c));
    } else {
        dkr_stop_begin(c->in, &c->id, dkr_container_stop_signal(c));
    }
    if (c->kill_timer == NULL && c->conduct->kill_after_ms.is_given) {
        uint64_t after_ms = (uint64_t)c->conduct->kill_after_ms.value;
        c->kill_timer = h->timer_start(h, after_ms, on_kill_due, c);
    }
}

/* A hook that hangs must leave the program its time. */
static uint64_t stop_hooks_limit_ms(const struct dkr_container *c)
{
    const struct mu_task_info *t = c->task;
    uint64_t after_ms = (uint64_t)c->conduct->kill_after_ms.value;
    if (!t->has_kill_grace || !c->conduct->kill_after_ms.is_given) {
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
    bool has_hooks = !c->has_begun_stop && !c->machine.owes_launched &&
                     dkr_container_hook(c, MU_PRE_STOP, 1) != NULL;
    c->has_begun_stop = true;
    if (has_hooks) {
        dkr_hooks_run(c, MU_PRE_STOP, stop_hooks_limit_ms(c), send_stop_signal);
    } else {
        send_stop_signal(c, NULL);
    }
}
