/* The targets in the store. Leader only.
 *
 * The entry target/NAME is {url, origin, hostKey, sealed}. `origin` is the time at which
 * this cluster has added the target. An *open* record has `login` and `password` instead
 * of `sealed`. The caller owns each JSON result. */
#ifndef BACKUPS_TARGETS_RECORDS_H
#define BACKUPS_TARGETS_RECORDS_H

#include "kit/master_calls.h"
#include "parts.h"

#define BK_TARGET_KEY "target/"
#define BK_SAVED_KEY "~target/" /* {saved}: the time of the last save */

struct bk_targets {
    struct plug_calls calls;
    struct bk_probe *probes; /* that this master runs for the leader */
    size_t commits;          /* without an answer */
    bool is_reading;         /* a save reads the state, which only one can do at a time */
    /* For each target: name -> {due, rest, opened (monotonic times), saved, since (times
     * of the wall clock), failure, pruning (phrases), awaited (1: a person waits, so
     * `rest` does not count)} */
    json_t *states;
    struct bk_errand *errands;
    struct mu_timer *timer;
};

json_t *bk_record_get(const struct bk_env *env, const char *prefix, const char *name);
json_t *bk_record_open(struct bk_env *env, const char *name, struct mu_error *err);
json_t *bk_record_seal(struct bk_env *env,
                       const char *name,
                       const json_t *open,
                       struct mu_error *err);
/* A record of NULL deletes the entry. cb may be NULL, and may run inside this call. */
void bk_record_put(struct bk_env *env,
                   const char *prefix,
                   const char *name,
                   const json_t *record,
                   mu_registry_done_cb cb,
                   void *arg);
/* Like bk_target_repository(), for an open record. */
json_t *bk_record_repository(const json_t *open, const char *name, struct mu_error *err);

#endif
