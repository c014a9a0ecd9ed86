/* Connects the app scheduler's state machine (machine/) to a timer and to the core, which
 * has its store, its link to the master, and the api plugins.
 *
 * Commands and messages wait in a queue and are handled one after another from the loop,
 * so that no step runs inside another. Use this module only on the event loop's
 * thread. */
#ifndef MU_APPS_SCHEDULER_DRIVER_H
#define MU_APPS_SCHEDULER_DRIVER_H

#include <muster/locked/framework.h>
#include <muster/problems.h>

#include "machine/scheduler.h"

struct scheduler_driver;

/* The driver is the plugin's instance, so it keeps the flags until attach. */
struct scheduler_driver *scheduler_driver_create(const struct mu_flags *flags);
const struct mu_flags *scheduler_driver_flags(const struct scheduler_driver *r);
void scheduler_driver_attach(struct scheduler_driver *r,
                             const struct mu_framework_core *core,
                             const struct scheduler_config *machine);

/* The methods of struct mu_framework_ops and struct mu_plugin. */
void scheduler_driver_lead(void *instance, uint64_t epoch);
void scheduler_driver_follow(void *instance);
void scheduler_driver_connected(void *instance, bool connected);
void scheduler_driver_receive(void *instance, struct mu_msg *msg);
void scheduler_driver_entry(void *instance,
                            const char *key,
                            const void *value,
                            size_t len);
void scheduler_driver_recovered(void *instance, int status, const char *text);
void scheduler_driver_committed(void *instance,
                                uint64_t token,
                                int status,
                                const char *text);
void scheduler_driver_fenced(void *instance);
void scheduler_driver_metrics(void *instance, mu_metric_cb cb, void *arg);
void scheduler_driver_advise(void *instance, const struct mu_problem_reader *reader);
void scheduler_driver_stop(void *instance, mu_cb cb, void *arg);
void scheduler_driver_destroy(void *instance);
extern const struct mu_app_calls scheduler_driver_calls;

#endif
