/* See threads.h. */
#include "cli/volumes/scanning/threads.h"

#include <pthread.h>
#include <stdatomic.h>
#include <unistd.h>

/* More threads mostly wait for the locks of the file system. */
enum { THREADS_MAX = 8 };

struct shared_jobs {
    cli_thread_job_cb job;
    void *arg;
    size_t count;
    atomic_size_t next;
};

static void *take_jobs(void *arg)
{
    struct shared_jobs *jobs = arg;
    for (size_t i; (i = atomic_fetch_add(&jobs->next, 1)) < jobs->count;) {
        jobs->job(jobs->arg, i);
    }
    return NULL;
}

void cli_threads_run(size_t count, cli_thread_job_cb job, void *arg)
{
    struct shared_jobs jobs = {.job = job, .arg = arg, .count = count};
    pthread_t others[THREADS_MAX - 1];
    long cpus = count > 1 ? sysconf(_SC_NPROCESSORS_ONLN) : 1;
    size_t started = 0;
    /* This thread takes jobs too, so it does not matter if no other thread starts. */
    while (started + 1 < THREADS_MAX && started + 1 < count && (long)started + 1 < cpus &&
           pthread_create(&others[started], NULL, take_jobs, &jobs) == 0) {
        started++;
    }
    (void)take_jobs(&jobs);
    while (started > 0) {
        (void)pthread_join(others[--started], NULL); /* it fails only for a wrong ID */
    }
}
