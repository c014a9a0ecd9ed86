/* Runs the hooks of one moment in a container, one after the other,
 * until one fails. Their output appears only in the text of a failure, because the
 * sandbox's files must stay exact copies of the engine's log. Loop thread. */
#ifndef DKR_CONTAINER_HOOK_RUNS_H
#define DKR_CONTAINER_HOOK_RUNS_H

#include "container.h"

/* `failure` is NULL if all hooks have ended with status 0. */
typedef void (*dkr_hooks_cb)(struct dkr_container *c, const char *failure);

/* limit_ms is for all hooks together, and 0 means none. A container has one run at a
 * time. */
void dkr_hooks_run(struct dkr_container *c,
                   enum mu_hook_moment moment,
                   uint64_t limit_ms,
                   dkr_hooks_cb cb);
/* Kill the hook that runs, if there is one. The callback does not follow. */
void dkr_hooks_cancel(struct dkr_container *c);
/* See progress() in struct mu_containerizer_ops. */
int dkr_hooks_progress(const struct dkr_hook_run *r,
                       uint64_t *out_mark,
                       struct mu_buf *text);

#endif
