/* The instances of apps must leave an agent that is drained. health.c and
 * scheduler_check() check that enough instances stay healthy. This file checks that no
 * instance stays on the agent without a reason. */
#include "sim.h"

#include <string.h>

struct left {
    const struct sim *s;
    const char *host;
    char why[300]; /* why a task stays although it could move; empty if no task stays */
};

/* A task may stay if no other agent has space for it, if the app's upgrade strategy
 * forbids the move, or if the app's instances fail. The scheduler reports each of these
 * reasons to the operator. */
static bool may_stay(const struct sim *s, const struct mu_app_task_row *row)
{
    static const char *const reasons[] = {"upgradeStrategy", "minimumHealthCapacity",
                                          "delayed after a failure", "not healthy",
                                          "the other tasks of its host"};
    bool may = sim_lacks_room(s, row->app_id);
    for (size_t i = 0; i < MU_COUNT_OF(reasons); i++) {
        may = may ||
              (row->waiting_for != NULL && strstr(row->waiting_for, reasons[i]) != NULL);
    }
    return may;
}

static void take_left(void *arg, const void *data)
{
    struct left *left = arg;
    const struct mu_app_task_row *row = data;
    if (strcmp(row->host, left->host) == 0 && !may_stay(left->s, row)) {
        (void)snprintf(left->why, sizeof(left->why), "%.60s waits for %.200s", row->id,
                       row->waiting_for != NULL ? row->waiting_for : "nothing");
    }
}

void sim_check_moves(struct sim *s, size_t k, const char *host)
{
    struct left left = {.s = s, .host = host};
    (void)scheduler_query(s->masters[k].scheduler, &s->now, MU_Q_APP_TASKS, NULL,
                          take_left, &left);
    if (left.why[0] != '\0') {
        sim_fail(s, "%s is not drained, although its task fits on another agent: %s",
                 host, left.why);
    }
}
