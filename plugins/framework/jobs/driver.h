/* Connects the job scheduler's state machine (machine/) to a timer, to its store, to the
 * master, and to the plugins that use jobs (jobs/calls.h and <muster/jobs.h>).
 *
 * Messages of the master wait for the next loop iteration, because the master is in a
 * step when it sends them. A command gets its step at once, and its effects wait instead.
 * Use this module only on the event loop's thread. */
#ifndef MU_JOBS_DRIVER_H
#define MU_JOBS_DRIVER_H

#include <muster/jobs.h>
#include <muster/locked/framework.h>

#include "interfaces/active_runs.h"
#include "interfaces/job_tasks.h"
#include "machine/machine.h"

struct jobs_driver;

/* The driver is the plugin's instance, so it keeps the flags until the start. */
struct jobs_driver *jobs_driver_create(const struct mu_flags *flags);
const struct mu_flags *jobs_driver_flags(const struct jobs_driver *d);
const struct mu_framework_core *jobs_driver_core(const struct jobs_driver *d);
/* Create the machine. The driver adds the lookups to cfg. */
void jobs_driver_start(struct jobs_driver *d, struct jobs_config *cfg);

/* The methods of struct mu_framework_ops and struct mu_plugin. */
void jobs_driver_attach(void *instance, const struct mu_framework_core *core);
void jobs_driver_lead(void *instance, uint64_t epoch);
void jobs_driver_follow(void *instance);
void jobs_driver_connected(void *instance, bool is_connected);
void jobs_driver_receive(void *instance, struct mu_msg *msg);
void jobs_driver_entry(void *instance, const char *key, const void *value, size_t len);
void jobs_driver_recovered(void *instance, int status, const char *text);
void jobs_driver_committed(void *instance, uint64_t token, int status, const char *text);
void jobs_driver_metrics(void *instance, mu_metric_cb cb, void *arg);
void jobs_driver_stop(void *instance, mu_cb cb, void *arg);
void jobs_driver_destroy(void *instance);
extern const struct job_calls jobs_driver_calls;
extern const struct mu_jobs_interface jobs_driver_interface;
extern const struct plug_runs_calls jobs_driver_runs;
extern const struct plug_job_tasks_calls jobs_driver_tasks;

#endif
