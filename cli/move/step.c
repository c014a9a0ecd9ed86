/* See step.h. */
#include "cli/move/step.h"

struct cli_move_step cli_move_step(const struct cli_move_side *source,
                                   const struct cli_move_side *target)
{
    if (source->instances == 0) {
        return (struct cli_move_step){.action = source->active == 0 ? CLI_MOVE_DONE
                                                                    : CLI_MOVE_WAIT_END};
    }
    if (source->is_locked || target->is_locked) {
        return (struct cli_move_step){.action = CLI_MOVE_WAIT_UNLOCK};
    }
    /* Marathon shows an instance as running and healthy until its kill has succeeded. So
     * the numbers cannot be trusted while a cluster has more instances than it wants. */
    if (target->active > target->instances) {
        return (struct cli_move_step){.action = CLI_MOVE_WAIT_END};
    }
    if (target->instances < source->instances) {
        return (struct cli_move_step){CLI_MOVE_GROW_TARGET, source->instances};
    }
    if (target->up >= target->instances) {
        return (struct cli_move_step){CLI_MOVE_SHRINK_SOURCE, 0};
    }
    if (source->active > source->instances) {
        return (struct cli_move_step){.action = CLI_MOVE_WAIT_END};
    }
    /* The source must keep one instance for each instance that is not up yet in the
     * target. Marathon ignores health when it chooses the instances to kill. So assume
     * that it kills only instances that are up, and keep `not_up` more. */
    int64_t kept = target->instances - target->up + source->not_up;
    return kept < source->instances ? (struct cli_move_step){CLI_MOVE_SHRINK_SOURCE, kept}
                                    : (struct cli_move_step){.action = CLI_MOVE_WAIT_UP};
}
