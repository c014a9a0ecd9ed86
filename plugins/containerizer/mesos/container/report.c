#include "report.h"

#include <errno.h>
#include <stdlib.h>

#include "images/images.h"
#include "network/networks.h"

static struct mu_container_status status_of(const struct nat_container *c)
{
    return (struct mu_container_status){
        .struct_size = sizeof(struct mu_container_status),
        .ip = c->network != NULL ? nat_network_address(c->network) : "",
        .pid = c->supervisor,
        .detail = ""};
}

void nat_report_launched(struct nat_container *c, int code, const char *text)
{
    const struct mu_container_status status = status_of(c);
    mu_launched_cb cb = c->launched_cb;
    c->launched_cb = NULL;
    /* nat_report_stopped() calls this function for all containers, and most of them have
     * no launch in progress. */
    if (cb != NULL) {
        cb(c->launched_arg, code, text, code == 0 ? &status : NULL);
    }
}

void nat_report_exited(const struct nat_container *c, const struct mu_container_exit *how)
{
    c->n->events->exited(c->n->events_arg, &c->id, how);
}

void nat_report_destroyed(struct nat_container *c, int code, const char *text)
{
    struct nat_waiter *w = c->waiters;
    /* A callback may ask for another destroy, which adds to the list. So take the list
     * first. */
    c->waiters = NULL;
    if (code < 0 && w != NULL) {
        c->n->host->counter_add(c->n->host,
                                "containerizer/mesos/container_destroy_errors", 1);
    }
    while (w != NULL) {
        struct nat_waiter *next = w->next;
        w->cb(w->arg, code, text);
        free(w);
        w = next;
    }
}

void nat_report_stopped(struct nat_container *c)
{
    static const char text[] = "the agent is stopping";
    nat_report_launched(c, -ECANCELED, text);
    nat_report_destroyed(c, -ECANCELED, text);
}

void nat_report_recovery_step(struct nat_instance *n)
{
    struct nat_recovery *r = n->recovery;
    r->pending--;
    if (r->pending > 0) {
        return;
    }
    /* The recovery is over before its callback runs. */
    n->recovery = NULL;
    if (r->code < 0) {
        struct mu_error err;
        (void)mu_fail(&err, r->code, "read '%s': %s", n->root, mu_strerror(r->code));
        r->cb(r->arg, r->code, err.text);
    } else {
        nat_images_recovered(n->images);
        nat_networks_sweep(n->networks);
        r->cb(r->arg, 0, "");
    }
    free(r);
}

void nat_report_recovered(const struct nat_container *c,
                          bool is_running,
                          const struct mu_container_exit *how)
{
    const struct mu_container_status status = status_of(c);
    struct nat_recovery *r = c->n->recovery;
    r->on_each(r->arg, &c->id, is_running, is_running ? &status : NULL, how);
    nat_report_recovery_step(c->n);
}

void nat_report_recovery_stopped(struct nat_instance *n)
{
    if (n->recovery != NULL) {
        /* Do not wait for the other containers. */
        n->recovery->code = -ECANCELED;
        n->recovery->pending = 1;
        nat_report_recovery_step(n);
    }
}
