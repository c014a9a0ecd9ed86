/* Decides the next step in the move of one app from a source cluster to a target cluster.
 * The function does no I/O.
 *
 * The move first scales the target to the full number of instances, even if the target
 * has no resources for all of them yet. Then it removes one instance from the source for
 * each instance that is up in the target. So the higher of the two clusters' numbers is
 * always the app's full size, and the move needs no state outside the clusters. After an
 * interruption at any moment, the same command continues the move, and the command for
 * the other direction reverses it. */
#ifndef MU_CLI_MOVE_STEP_H
#define MU_CLI_MOVE_STEP_H

#include <stdbool.h>
#include <stdint.h>

/* An app in one cluster. */
struct cli_move_side {
    int64_t instances; /* as its definition says */
    int64_t active;    /* instances that start, run or are being killed */
    int64_t up;        /* instances that serve users */
    int64_t not_up;    /* instances that start or run, but do not serve users */
    bool is_locked;    /* a deployment runs that the move must not cancel */
};

enum cli_move_action {
    CLI_MOVE_DONE,
    CLI_MOVE_GROW_TARGET,
    CLI_MOVE_SHRINK_SOURCE,
    CLI_MOVE_WAIT_UP,  /* for instances of the target */
    CLI_MOVE_WAIT_END, /* until surplus instances have ended */
    CLI_MOVE_WAIT_UNLOCK
};

struct cli_move_step {
    enum cli_move_action action;
    int64_t instances; /* the new number, for the two actions that change it */
};

struct cli_move_step cli_move_step(const struct cli_move_side *source,
                                   const struct cli_move_side *target);

#endif
