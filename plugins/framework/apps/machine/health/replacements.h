/* Replaces instances that fail their health checks.
 *
 * If a service that all instances need is down, all instances fail their checks at once.
 * Restarting all instances would not help, and the app would have no running instances
 * when the service is back. So the scheduler replaces at most a tenth of an app's
 * instances at a time, but at least one.
 *
 * A replacement is under way until the new instance is healthy. If the new instance fails
 * its checks too, another unhealthy instance may be replaced. If the new instance cannot
 * be launched, or ends, the next instance that is launched becomes the replacement, and
 * no other instance is killed. */
#ifndef MU_APPS_MACHINE_HEALTH_REPLACEMENTS_H
#define MU_APPS_MACHINE_HEALTH_REPLACEMENTS_H

struct goal;
struct mu_buf;
struct mu_task_status;
struct sched_app;
struct sched_task;
struct scheduler;

/* A health check of t has failed again. The scheduler replaces an instance only after
 * such a new failure, because older results may be outdated. Right after a fault is
 * repaired, the last known result of most instances is still a failure, although these
 * instances have recovered. */
void replacements_failed(struct scheduler *s, struct sched_task *t);

/* t has ended with this status. Mesos' executor kills an unhealthy task itself, before
 * the scheduler would. Record that as the app's last failure, too. */
void replacements_take_end(struct scheduler *s,
                           struct sched_task *t,
                           const struct mu_task_status *status);

/* Kill the app's instances that failed a check in this step, as far as the limit
 * allows. */
void replacements_settle(struct scheduler *s, struct sched_app *a, const struct goal *g);

/* Work out after a failover which replacements are under way, because the registry does
 * not store that. Instances that are missing or were never healthy are assumed to be
 * replacements. */
void replacements_restore_task(struct sched_task *t);
void replacements_restore(struct sched_app *a);

/* Append ", 7 unhealthy to be replaced later, at most 2 at a time", or nothing. */
void replacements_waiting_for(const struct sched_app *a, struct mu_buf *out);

#endif
