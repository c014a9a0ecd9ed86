#include "jobs.h"

#include <assert.h>
#include <stdlib.h>

#include "alloc.h"

struct job {
    struct plug_jobs *jobs;
    mu_cb work, done;
    void *arg;
};

static void on_over(void *arg)
{
    struct plug_jobs *jobs = arg;
    jobs->timer = NULL;
    /* A callback may have begun a new job since the timer was set. The end of that job
     * sets the timer again. */
    if (jobs->count == 0) {
        mu_cb cb = jobs->over_cb;
        jobs->over_cb = NULL;
        cb(jobs->over_arg);
    }
}

/* Call over_cb from a timer, and not directly. over_cb may free memory that the owner of
 * the last job still uses. Also, a plugin must not report its end from inside stop(). */
static void report_if_over(struct plug_jobs *jobs)
{
    if (jobs->count == 0 && jobs->over_cb != NULL && jobs->timer == NULL) {
        jobs->timer = jobs->host->timer_start(jobs->host, 0, on_over, jobs);
    }
}

void plug_jobs_begin(struct plug_jobs *jobs)
{
    jobs->count++;
}

void plug_jobs_end(struct plug_jobs *jobs)
{
    assert(jobs->count > 0);
    jobs->count--;
    report_if_over(jobs);
}

static void on_work(void *arg)
{
    const struct job *job = arg;
    job->work(job->arg);
}

static void on_done(void *arg)
{
    struct job *job = arg;
    struct plug_jobs *jobs = job->jobs;
    /* The job stays in the count until its callback has returned, so the plugin cannot
     * finish stopping during the callback. */
    job->done(job->arg);
    free(job);
    plug_jobs_end(jobs);
}

static struct job *begin(struct plug_jobs *jobs, mu_cb work, mu_cb done, void *arg)
{
    struct job *job = PLUG_NEW(struct job);
    *job = (struct job){.jobs = jobs, .work = work, .done = done, .arg = arg};
    plug_jobs_begin(jobs);
    return job;
}

void plug_jobs_work(struct plug_jobs *jobs, mu_cb work, mu_cb done, void *arg)
{
    struct job *job = begin(jobs, work, done, arg);
    if (jobs->host->work(jobs->host, on_work, on_done, job) < 0) {
        /* The host cannot start a thread. A loop that blocks for a moment is better than
         * lost work. */
        work(arg);
        (void)jobs->host->timer_start(jobs->host, 0, on_done, job);
    }
}

void plug_jobs_later(struct plug_jobs *jobs, mu_cb cb, void *arg)
{
    struct job *job = begin(jobs, NULL, cb, arg);
    (void)jobs->host->timer_start(jobs->host, 0, on_done, job);
}

void plug_jobs_wait(struct plug_jobs *jobs, mu_cb over_cb, void *arg)
{
    jobs->over_cb = over_cb;
    jobs->over_arg = arg;
    report_if_over(jobs);
}
