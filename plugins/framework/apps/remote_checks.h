/* Runs checks of tasks over the network, as Marathon does for the agents of Mesos.
 *
 * No call of Mesos' API can carry SET_CHECKS. So with a remote master, the driver gives
 * that message to this module. It makes the
 * attempts by the rules of checks/checks.h, until a SET_CHECKS without checks
 * arrives. Use this module only on the event loop's thread. */
#ifndef MU_APPS_REMOTE_CHECKS_H
#define MU_APPS_REMOTE_CHECKS_H

#include <muster/host.h>

#include "domain/message.h"

struct remote_checks;

struct remote_checks_config {
    const struct mu_host *host;
    /* A result has changed. msg is a SET_CHECKS with the task's id and one result for
     * each of its checks. The receiver copies it. Called from the loop. */
    void (*report)(void *arg, const struct mu_msg *msg);
    void *arg;
};

struct remote_checks *remote_checks_create(const struct remote_checks_config *cfg);
/* msg is a SET_CHECKS of the app scheduler. */
void remote_checks_set(struct remote_checks *r, const struct mu_msg *msg);
/* Forget all tasks, because this process does not lead any more. */
void remote_checks_clear(struct remote_checks *r);
void remote_checks_stop(struct remote_checks *r, mu_cb cb, void *arg);
/* r may be NULL. */
void remote_checks_destroy(struct remote_checks *r);

#endif
