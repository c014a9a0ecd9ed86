/* Runs the health and readiness checks of tasks whose agents do not run them, as Marathon
 * does for the agents of Mesos.
 *
 * The app scheduler sends SET_CHECKS for each task whose agent does not run the task's
 * checks. This module connects to the task over the network, by the rules of
 * agent/machine/checks.h. It reports the results as updates that look as if an agent had
 * sent them. It also adds the results to the updates from the master, which contain no
 * results.
 *
 * Mesos itself runs one check of a task (mesos/task_write.h), and reports only whether
 * the task is healthy. This module uses that health flag as the result of the check that
 * Mesos runs. Use this module only on the event loop's thread. */
#ifndef MU_REMOTE_REMOTE_CHECKS_H
#define MU_REMOTE_REMOTE_CHECKS_H

#include <muster/host.h>

#include "domain/message.h"

struct remote_checks;

struct remote_checks_config {
    const struct mu_host *host;
    /* A result has changed. The receiver copies the UPDATE. Called from the loop. */
    void (*report)(void *arg, const struct mu_msg *update);
    void *arg;
};

struct remote_checks *remote_checks_create(const struct remote_checks_config *cfg);
/* msg is a SET_CHECKS of the app scheduler. */
void remote_checks_set(struct remote_checks *r, const struct mu_msg *msg);
/* msg is an UPDATE of the master. The results of the task's checks are added to it. */
void remote_checks_on_update(struct remote_checks *r, struct mu_msg *msg);
/* Forget all tasks, because this process does not lead any more. */
void remote_checks_clear(struct remote_checks *r);
void remote_checks_stop(struct remote_checks *r, mu_cb cb, void *arg);
/* r may be NULL. */
void remote_checks_destroy(struct remote_checks *r);

#endif
