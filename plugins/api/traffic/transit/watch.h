/* Calls trf_guard_keep() on a worker while the guard is up, because other programs delete
 * rules. It also works on a host without the private network. Loop thread. */
#ifndef TRF_WATCH_H
#define TRF_WATCH_H

#include "kit/jobs.h"

struct trf_watch {
    struct plug_jobs jobs; /* the owner sets its host */
    struct mu_timer *timer;
    bool is_running, is_working, was_up, has_warned;
    int status; /* this and `error` are the worker's while it runs */
    struct mu_error error;
};

void trf_watch_start(struct trf_watch *w);
/* The guard may have changed. */
void trf_watch_wake(struct trf_watch *w);
/* The guard stays. The watch need not have been started. */
void trf_watch_stop(struct trf_watch *w, mu_cb stopped_cb, void *arg);

#endif
