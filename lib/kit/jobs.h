/* Counts the jobs of a plugin that are under way, so that the plugin can wait for them
 * when it stops.
 *
 * A job is work on a worker thread, a deferred callback, or anything else between
 * plug_jobs_begin() and plug_jobs_end(). Call these functions on the loop thread only. */
#ifndef PLUG_JOBS_H
#define PLUG_JOBS_H

#include <stddef.h>

#include <muster/host.h>

struct plug_jobs {
    const struct mu_host *host; /* the owner sets it */
    size_t count;
    mu_cb over_cb; /* NULL: the plugin is not stopping */
    void *over_arg;
    struct mu_timer *timer; /* calls over_cb */
};

void plug_jobs_begin(struct plug_jobs *jobs);
void plug_jobs_end(struct plug_jobs *jobs);
/* Run work(arg) on a worker thread, and then done(arg) on the loop. If the host
 * cannot start a thread, both run on the loop, which blocks until work() returns. */
void plug_jobs_work(struct plug_jobs *jobs, mu_cb work, mu_cb done, void *arg);
/* Run cb(arg) in the next loop iteration. */
void plug_jobs_later(struct plug_jobs *jobs, mu_cb cb, void *arg);
/* Call over_cb as soon as no job is under way. It runs once, and never inside this
 * call. */
void plug_jobs_wait(struct plug_jobs *jobs, mu_cb over_cb, void *arg);

#endif
