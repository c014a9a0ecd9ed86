/* Runs an app's own check on the files of a trial restore. Leader only. */
#ifndef BACKUPS_LEADER_TRIAL_H
#define BACKUPS_LEADER_TRIAL_H

#include "parts.h"

struct bk_trial;

/* failure is a phrase, or NULL if the check has ended with 0. The trial is freed. */
typedef void (*bk_trial_cb)(void *arg, const char *failure);

struct bk_trial_order {
    const struct mu_app *app;
    const char *agent_id, *host;
    const json_t *directories; /* a volume's container path -> its copy on that host */
    const char *cmd;
    uint64_t limit_ms; /* includes the wait for room */
};

/* cb runs once, later, unless the result is NULL or the trial is cancelled. */
struct bk_trial *bk_trial_begin(struct bk_env *env,
                                const struct bk_trial_order *order,
                                bk_trial_cb cb,
                                void *arg,
                                struct mu_error *err);
/* Stop the check if this master still leads, and free the trial. t may be NULL. */
void bk_trial_cancel(struct bk_trial *t);

#endif
