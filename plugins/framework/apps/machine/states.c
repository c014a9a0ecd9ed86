/* See states.h. */
#include "machine/states.h"

#include "base/sm.h"

#define TO(state) MU_SM_TO(state)

static const struct mu_sm_state sched_states[SCHED_STATE_COUNT] = {
    [SCHED_STOPPED] = {"stopped", MU_SM_INITIAL, TO(SCHED_LOADING)},
    [SCHED_LOADING] = {"loading", 0, TO(SCHED_READY) | TO(SCHED_STOPPED)},
    [SCHED_READY] = {"ready", 0, TO(SCHED_STOPPED)},
};
const struct mu_sm sched_sm = {"scheduler", sched_states, SCHED_STATE_COUNT};

static const struct mu_sm_state link_states[LINK_STATE_COUNT] = {
    [LINK_DOWN] = {"down", MU_SM_INITIAL, TO(LINK_UP)},
    [LINK_UP] = {"up", 0, TO(LINK_SUBSCRIBING) | TO(LINK_DOWN)},
    /* The move back to LINK_UP means that the master has refused the scheduler. */
    [LINK_SUBSCRIBING] = {"subscribing", 0,
                          TO(LINK_SUBSCRIBED) | TO(LINK_UP) | TO(LINK_DOWN)},
    [LINK_SUBSCRIBED] = {"subscribed", 0, TO(LINK_UP) | TO(LINK_DOWN)},
};
const struct mu_sm link_sm = {"scheduler link", link_states, LINK_STATE_COUNT};

static const struct mu_sm_state task_phases[TASK_PHASE_COUNT] = {
    [TASK_PREPARING] = {"preparing", MU_SM_INITIAL, TO(TASK_LAUNCHED) | TO(TASK_ENDED)},
    /* Tasks that are loaded from the registry begin in this state. */
    [TASK_LAUNCHED] = {"launched", MU_SM_INITIAL, TO(TASK_ENDED)},
    [TASK_ENDED] = {"ended", MU_SM_FINAL, 0},
};
const struct mu_sm task_phase_sm = {"app task", task_phases, TASK_PHASE_COUNT};

static const struct mu_sm_state kill_states[KILL_STATE_COUNT] = {
    /* A user's kill command skips KILL_DECIDED, because the command's own commit stores
     * the decision. */
    [KILL_NONE] = {"none", MU_SM_INITIAL, TO(KILL_DECIDED) | TO(KILL_STORED)},
    [KILL_DECIDED] = {"decided", 0, TO(KILL_STORED)},
    /* A task whose record says that it is being killed begins in this state. */
    [KILL_STORED] = {"stored", MU_SM_INITIAL | MU_SM_FINAL, 0},
};
const struct mu_sm kill_sm = {"kill of an app task", kill_states, KILL_STATE_COUNT};

static const struct mu_sm_state deployment_states[DEPLOYMENT_STATE_COUNT] = {
    [DEPLOYMENT_RUNNING] = {"running", MU_SM_INITIAL, TO(DEPLOYMENT_ENDING)},
    [DEPLOYMENT_ENDING] = {"ending", MU_SM_FINAL, 0},
};
const struct mu_sm deployment_sm = {"deployment", deployment_states,
                                    DEPLOYMENT_STATE_COUNT};

static const struct mu_sm_state home_states[HOME_STATE_COUNT] = {
    /* A home that is not stored in time, or not wanted any more, is given up. */
    [HOME_PLANNED] = {"planned", MU_SM_INITIAL, TO(HOME_ASKED) | TO(HOME_GIVEN_UP)},
    /* The record does not show whether the master was asked to create the volumes. So a
     * home that is loaded from the registry begins in this state, unless the record has
     * has_data or is_given_up set. A home that is being restored also waits in this state
     * for room, and is planned then (homes/restore.h). */
    [HOME_ASKED] = {"asked", MU_SM_INITIAL,
                    TO(HOME_PLANNED) | TO(HOME_MADE) | TO(HOME_GIVEN_UP)},
    /* If the first task never reached the agent, the request to create the home's volumes
     * may have been lost too. The home then returns to HOME_ASKED. */
    [HOME_MADE] = {"made", MU_SM_INITIAL, TO(HOME_ASKED) | TO(HOME_GIVEN_UP)},
    [HOME_GIVEN_UP] = {"given up", MU_SM_INITIAL | MU_SM_FINAL, 0},
};
const struct mu_sm home_sm = {"home of an instance", home_states, HOME_STATE_COUNT};
