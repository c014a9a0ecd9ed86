/* Judges a task by the results of all its checks, with Marathon's rules. Pure. */
#ifndef MU_DOMAIN_APP_VERDICT_H
#define MU_DOMAIN_APP_VERDICT_H

#include <muster/traffic.h>

enum health { HEALTH_UNKNOWN, HEALTH_GOOD, HEALTH_BAD };

struct verdict {
    bool is_checked; /* the task has health checks, and its agent runs them */
    uint8_t health;  /* enum health */
    bool was_good;   /* every health check has succeeded at some time */
    bool is_ready;   /* every readiness check has succeeded */
    /* A health check has failed more than max_failures times in a row, so the task must
     * be replaced. `failed` is the index of that check. */
    bool is_failing;
    uint16_t failed;
};

/* Empty results mean that the agent runs no checks. In that case the task is judged like
 * a task that has no checks. */
struct verdict verdict_of(const struct mu_checks *checks,
                          const struct mu_check_results *results);
/* May a running task get traffic? said_healthy is `healthy` of its last status, or NULL.
 * It counts if the results do not tell the health, as with the checks that a custom
 * executor runs. */
enum mu_fitness verdict_fitness(const struct mu_checks *checks,
                                const struct mu_check_results *results,
                                const bool *said_healthy);

#endif
