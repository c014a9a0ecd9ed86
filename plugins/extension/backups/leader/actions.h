/* Does the actions of an operation's machine, and gives it their answers. Loop thread. */
#ifndef BACKUPS_LEADER_ACTIONS_H
#define BACKUPS_LEADER_ACTIONS_H

#include "leader/records.h"
#include "leader/start.h"
#include "machine/operation.h"

struct bk_operation {
    struct mu_list link;
    struct bk_env *env;
    void (*wake)(struct bk_env *env); /* the machine has got an answer */
    struct bk_machine machine;
    json_t *record;
    /* After BK_END: the record with the result. Clients see it only when it is stored,
     * because the next leader would repeat a restore that they have seen fail. */
    json_t *end;
    bool is_end_stored;
    /* The facts of this attempt, which are not stored: the app's `policy`, its `home`,
     * the `volumes` of the steps, a move's `ticket`, and the steps' results. */
    json_t *facts;
    json_t *ledger; /* NULL: the app has no backups */
    struct bk_start start;
    /* The action that is under way has one of these. */
    struct plug_channel *channel;
    struct bk_trial *trial;
    struct bk_operation **awaited; /* the argument of a call that cannot be cancelled */
};

/* Lend the operation's home from the result of bk_homes(), or return NULL. */
json_t *bk_home_of(const struct bk_operation *o, const json_t *homes);
void bk_action_do(struct bk_operation *o, enum bk_action action, const json_t *homes);
void bk_action_store_end(struct bk_operation *o);
/* Abandon the action that is under way. */
void bk_action_drop(struct bk_operation *o);

#endif
