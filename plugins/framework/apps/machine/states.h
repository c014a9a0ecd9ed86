/* The states of the scheduler, of its link to the master, of its tasks and of its
 * deployments. states.c lists the allowed transitions. */
#ifndef MU_APPS_MACHINE_STATES_H
#define MU_APPS_MACHINE_STATES_H

#include "base/sm.h"

enum sched_state { SCHED_STOPPED, SCHED_LOADING, SCHED_READY, SCHED_STATE_COUNT };
enum link_state {
    LINK_DOWN,
    /* Connected, but SUBSCRIBE was not sent: the apps are not loaded yet, or the master
     * has refused this scheduler. */
    LINK_UP,
    LINK_SUBSCRIBING,
    LINK_SUBSCRIBED,
    LINK_STATE_COUNT
};
enum task_phase {
    /* The registry is storing the task's record. The master does not know the task
     * yet. */
    TASK_PREPARING,
    TASK_LAUNCHED, /* ACCEPT was sent to the master */
    /* The task is over. The registry is removing its record. */
    TASK_ENDED,
    TASK_PHASE_COUNT
};
enum kill_state {
    KILL_NONE,
    KILL_DECIDED, /* the registry is storing the decision */
    /* The decision is durable. KILL may be sent, because after a failover the next leader
     * would continue the kill. */
    KILL_STORED,
    KILL_STATE_COUNT
};
enum deployment_state {
    DEPLOYMENT_RUNNING,
    /* All steps are done. The registry is removing the deployment's record. */
    DEPLOYMENT_ENDING,
    DEPLOYMENT_STATE_COUNT
};
/* The state of a home, which is the reserved resources and persistent volumes of one
 * instance. See homes/homes.h. */
enum home_state {
    /* The registry is storing the home's record. The master does not know the home
     * yet. */
    HOME_PLANNED,
    /* The master was asked to reserve the resources and to create the volumes. No offer
     * has contained the volumes yet. */
    HOME_ASKED,
    HOME_MADE,
    /* A user or the scheduler has given up the home. Its volumes must be destroyed. */
    HOME_GIVEN_UP,
    HOME_STATE_COUNT
};

extern const struct mu_sm sched_sm, link_sm, task_phase_sm, kill_sm, deployment_sm,
    home_sm;

#endif
