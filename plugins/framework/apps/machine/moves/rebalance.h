/* Carries out MU_CMD_REBALANCE: asks balance.h for a plan, and makes its moves.
 *
 * A move marks one task as leaving, so moves.h replaces it as in a drain, and it ties the
 * app's next launch to the planned host. An app has one move at a time. A move that is
 * given up takes the mark back.
 *
 * A plan also begins without a command, a while after a host has returned. It only gives
 * a second host to the apps that this leader has launched since that host left. So a
 * failover or an upgrade, which launches nothing, moves nothing. Each such app gets one
 * try, as soon as it is steady.
 *
 * The registry stores nothing of this. After a failover the remaining moves are dropped,
 * and a successor that has started makes its app one too large, which is corrected as
 * always. */
#ifndef MU_APPS_MACHINE_MOVES_REBALANCE_H
#define MU_APPS_MACHINE_MOVES_REBALANCE_H

#include <muster/error.h>
#include <muster/kind/api.h>

#include "machine/timers.h"

struct sched_app;
struct scheduler;

struct planned_move {
    struct mu_move_row row; /* owns its strings */
    struct mu_agent_id to;
    struct mu_task_id successor; /* set by launch/placement.c; empty: none yet */
    uint64_t began_ms;           /* monotonic */
};

struct rebalance {
    struct planned_move *moves; /* of the last plan */
    size_t count;
    size_t open; /* moves that are planned or running */
    struct sched_timer timer;
    /* Monotonic; 0: none. When to look at the apps that await their spread, and the
     * earliest time at which one of the returned hosts had left. */
    uint64_t spread_ms, absent_ms;
};

/* Plan moves, and begin them unless this is a dry run. The rows in *out are valid until
 * the next step. Returns 1 if a further plan may have more moves, 0, or an error. */
int rebalance_begin(struct scheduler *s,
                    bool is_dry_run,
                    const struct mu_move_row **out,
                    size_t *out_count,
                    struct mu_error *err);
/* A host takes tasks again, which has taken none since absent_ms. */
void rebalance_on_return(struct scheduler *s, uint64_t absent_ms);
/* End the moves that are over, and begin the next ones. This marks apps as dirty. */
void rebalance_settle(struct scheduler *s);
/* No launch entry may refer to a move. */
void rebalance_clear(struct scheduler *s);
/* Are exactly the wanted instances there, all up and all of the current version? */
bool rebalance_is_steady(const struct sched_app *a);

#endif
