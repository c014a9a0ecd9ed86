/* Calls the agent's callbacks: the answers to launch, recover and destroy, and the
 * notification that a container has ended. Call these functions on the loop thread
 * only. */
#ifndef NAT_CONTAINER_REPORT_H
#define NAT_CONTAINER_REPORT_H

#include "container.h"

void nat_report_launched(struct nat_container *c, int code, const char *text);
void nat_report_exited(const struct nat_container *c,
                       const struct mu_container_exit *how);
void nat_report_destroyed(struct nat_container *c, int code, const char *text);
/* Answer everything that the agent still waits for, because the agent stops. */
void nat_report_stopped(struct nat_container *c);

/* ---- recovery ---- */

/* A recovery ends when all its containers have been reported. */
struct nat_recovery {
    mu_recovered_cb on_each;
    mu_status_cb cb;
    void *arg;
    /* The number of containers that have not been reported yet. It is 1 higher until the
     * recovery of every container has begun. */
    size_t pending;
    int code; /* of the search for state directories */
};

/* Decrement n->recovery->pending. When it reaches 0, answer the agent and free
 * n->recovery. */
void nat_report_recovery_step(struct nat_instance *n);
/* Report the state of one container from the agent's journal. `how` is NULL if the
 * container runs or has never started. */
void nat_report_recovered(const struct nat_container *c,
                          bool is_running,
                          const struct mu_container_exit *how);
/* Answer the recovery, if there is one, because the agent stops. */
void nat_report_recovery_stopped(struct nat_instance *n);

#endif
