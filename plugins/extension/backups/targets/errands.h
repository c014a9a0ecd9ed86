/* An errand runs one step of muster-volume on the leader: check, save or recover. It
 * also moves the cluster's state and the keys to and from the step's scratch directory,
 * <work_dir>/backup_targets/STEP.NAME. Loop thread. */
#ifndef BACKUPS_TARGETS_ERRANDS_H
#define BACKUPS_TARGETS_ERRANDS_H

#include "targets/records.h"

struct bk_errand {
    /* The caller sets these. The errand owns `open` and `order`. */
    struct bk_env *env;
    char name[64];
    json_t *open;  /* the target's record */
    json_t *order; /* `step`, and that step's own members */
    struct mu_http_exchange *x;
    void (*done)(struct bk_errand *e); /* runs once, later; then the errand is freed */
    /* Results: */
    struct mu_error error; /* -ECANCELED: the leadership has ended */
    json_t *result;
    struct mu_buf state, keys;
    /* Private: */
    struct bk_errand *next;
    struct bk_run *run;
    char *dir;
    bool is_cancelled;
};

/* No errand with the same step and name may be under way. */
void bk_errand_begin(const struct bk_errand *what);
bool bk_errand_exists(const struct bk_env *env, const char *step, const char *name);
void bk_errands_cancel(struct bk_env *env);

#endif
