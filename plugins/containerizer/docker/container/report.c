#include "report.h"

#include <assert.h>
#include <stdlib.h>

/* The status borrows its strings from the container, so it is valid until the container
 * is freed. */
static struct mu_container_status status_of(const struct dkr_container *c)
{
    return (struct mu_container_status){.struct_size = sizeof(struct mu_container_status),
                                        .ip = c->machine.ip,
                                        .pid = c->machine.pid,
                                        .detail = c->machine.id};
}

void dkr_report_launched(struct dkr_container *c, int status, const char *text)
{
    struct mu_container_status container = status_of(c);
    /* The agent may destroy the container inside the callback, so read everything
     * first. */
    mu_launched_cb cb = c->launched_cb;
    const struct mu_host *host = c->in->host;

    c->launched_cb = NULL;
    if (status == 0) {
        host->log(host, MU_INFO, "docker container started",
                  "container=%s task=%s engine_id=%.12s", c->id.s, c->task->id.s,
                  c->machine.id);
    } else {
        host->log(host, MU_WARN, "docker container not started",
                  "container=%s task=%s reason=%s", c->id.s, c->task->id.s, text);
    }
    cb(c->launched_arg, status, text, status == 0 ? &container : NULL);
}

void dkr_report_recovery_over(struct dkr_instance *in, int status, const char *text)
{
    if (in->is_recovering) {
        in->is_recovering = false;
        in->recovered_cb(in->recover_arg, status, text);
    }
}

void dkr_report_recovered(struct dkr_container *c,
                          bool is_running,
                          const struct mu_container_exit *how)
{
    struct dkr_instance *in = c->in;
    struct mu_container_status container = status_of(c);

    in->host->log(in->host, MU_INFO,
                  is_running ? "docker container taken over"
                             : "docker container ended while the agent was away",
                  "container=%s engine_id=%.12s how=%s", c->id.s, c->machine.id,
                  is_running    ? "it runs"
                  : how == NULL ? "it never started"
                                : how->message);
    in->on_recovered(in->recover_arg, &c->id, is_running, is_running ? &container : NULL,
                     how);
    assert(in->recover_left > 0);
    /* The recovery as a whole ends with the answer for the last container. */
    in->recover_left--;
    if (in->recover_left == 0) {
        dkr_report_recovery_over(in, 0, "");
    }
}

void dkr_report_exited(struct dkr_container *c, const struct mu_container_exit *how)
{
    struct dkr_instance *in = c->in;
    in->host->log(in->host, MU_INFO, "docker container ended",
                  "container=%s task=%s how=%s", c->id.s, c->task->id.s, how->message);
    if (in->events != NULL) {
        in->events->exited(in->events_arg, &c->id, how);
    }
}

void dkr_report_destroyed(struct dkr_container *c, int status, const char *text)
{
    struct dkr_destroy_wait *waits = c->destroys;
    /* A callback may ask for another destroy, which adds to the list. So take the list
     * first. */
    c->destroys = NULL;
    while (waits != NULL) {
        struct dkr_destroy_wait *wait = waits;
        waits = wait->next;
        wait->cb(wait->arg, status, text);
        free(wait);
    }
}
