/* The interface "job_tasks" of the job scheduler. It tells other plugins how to recognize
 * the tasks and sandboxes of a job's runs. Loop thread only. */
#ifndef PLUG_JOB_TASKS_H
#define PLUG_JOB_TASKS_H

#include <muster/app.h>

#define PLUG_JOB_TASKS_INTERFACE "job_tasks"

struct plug_job_tasks {
    char path[MU_APP_ID_MAX];            /* as mu_app_of_task() returns it */
    struct mu_framework_id framework_id; /* empty: the job has no run */
};

struct plug_job_tasks_calls {
    uint32_t struct_size;
    /* Errors: MU_E_NOT_FOUND, and those of <muster/jobs.h>. */
    int (*find)(void *instance, const char *job_id, struct plug_job_tasks *out);
};

#endif
