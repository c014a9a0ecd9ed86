/* Plans moves that even out the load of hosts. Pure.
 *
 * The load of a host is the share of its CPUs or of its memory that tasks have reserved,
 * whichever is larger. The planner relieves the fullest host first, with the move that
 * helps most. Each move lowers the higher load of its two hosts, so the planning ends. It
 * ends where no move is worth making, so a second plan is empty.
 *
 * Before that, an app whose instances share one host gets a second host. No later move
 * gathers them again. */
#ifndef MU_APPS_MACHINE_MOVES_BALANCE_H
#define MU_APPS_MACHINE_MOVES_BALANCE_H

#include <muster/app.h>
#include <muster/kind/api.h>

#include "domain/message.h"
#include "launch/network.h"

/* The most moves in one plan. */
#define BALANCE_MOVES_MAX 500u

struct balance_host {
    const struct mu_offer *all; /* the agent with all its resources */
    bool is_open;               /* instances may move from and to it */
    struct mu_resources free;   /* owned; the planner changes it */
    double before, after;       /* results: its load, from 0 to 1 */
};

/* The caller lists all instances of each app that may move, one app after the other. */
struct balance_instance {
    const struct mu_app *def; /* the same pointer for all instances of an app */
    const char *id;
    size_t from; /* index of its host */
    size_t to;   /* result: equal to `from` if it stays */
};

struct balance {
    const char *role; /* of the framework */
    const struct launch_network *network;
    /* As in struct match_request. */
    int (*query_master)(
        void *arg, uint32_t type, const char *key, mu_row_cb cb, void *cb_arg);
    void *query_arg;
    struct balance_host *hosts;
    size_t host_count;
    struct balance_instance *instances;
    size_t instance_count;
    bool only_spreads; /* give apps a second host, and leave the loads alone */
    /* Results: the indexes of the instances that move, in the order of the moves. */
    size_t moves[BALANCE_MOVES_MAX], move_count;
    bool is_partial; /* the planner has stopped at a limit */
};

/* May the instances of def change their hosts, as far as the definition says? */
bool balance_may_move(const struct mu_app *def);
/* May they also move without a command? A replacement must then start first. */
bool balance_may_spread(const struct mu_app *def);
void balance_plan(struct balance *b);

#endif
