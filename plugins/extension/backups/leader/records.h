/* What the leader knows and stores.
 *
 * A *ledger* describes the backups of one instance at one target. The repository is the
 * truth, and the ledger only serves the schedule and the lists.
 * Beside the members of the API, it has `since` (due times count from there), `failures`
 * in a row, and the backup that was last `proven`. sizes.h has three more. `sources` has
 * the names in the Compose file of all volumes that the project had at the last backup.
 *
 * An operation's record adds the agents `source` and `target`, the `work` of its scratch,
 * its `attempts`, why it was `cancelled`, and the homes that are `earlier` than its
 * switch. It also has the backup that a person has `named`, and whether the instance of a
 * restore was `lost` at the request. It is `ending` while its result is being stored.
 * `acceptSize`, `emptyRest` and `parts` are those of the request.
 * A move has the `stamp` of the data that its target has adopted.
 * Loop thread. */
#ifndef BACKUPS_LEADER_RECORDS_H
#define BACKUPS_LEADER_RECORDS_H

#include "base/list.h"
#include "kit/relay.h"
#include "leader/cluster.h"

#define BK_LEDGERS "ledger/"
/* A restored cluster must not repeat a restore or a move, so no backup has these. */
#define BK_OPERATIONS "~operation/"
enum { BK_RECORD_FORMAT = 1 };

struct bk_leader {
    json_t *ledgers;           /* "TARGET REPOSITORY" -> ledger */
    struct mu_list operations; /* struct bk_operation, oldest first */
    size_t operation_count;
    json_t *ended; /* records of operations, oldest first */
    /* App id -> the `id` of its last restore or move, and when the wait for its
     * services `began`. It is not stored. */
    json_t *watched;
    struct mu_timer *step_timer, *schedule_timer;
    struct cron_zones *zones;
    struct bk_download *downloads;
    struct plug_relays relays; /* of the downloads */
};

/* Write the record under the prefix and its `id`. Without cb, a failure is only logged.
 * cb may run inside this call. */
void bk_record_store(struct bk_env *env,
                     const char *prefix,
                     json_t *record,
                     mu_registry_done_cb cb,
                     void *arg);
void bk_record_remove(struct bk_env *env, const char *prefix, const json_t *record);
/* The caller owns the array. NULL: a record is damaged, which has been reported. */
json_t *bk_records_load(struct bk_env *env, const char *prefix);

/* Lend the ledger of the instance whose `app` and `number` are in `of`, or a new one. */
json_t *bk_ledger(struct bk_env *env, const char *target, const json_t *of);
/* Lend the ledger of an instance of an app with this policy, or return NULL. */
const json_t *bk_ledger_find(const struct bk_env *env,
                             const json_t *policy,
                             const char *app_id,
                             uint32_t number);
void bk_ledger_store(struct bk_env *env, json_t *ledger);

#endif
