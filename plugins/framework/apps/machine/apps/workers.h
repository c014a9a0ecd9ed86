/* Tells the workers and scripts among the Compose services from the servers. A worker
 * whose file has no `restart` stays down after a failure.
 *
 * A service is a server if it has had a published port or a domain, or if one of its
 * instances has ever been seen listening or healthy. That fact is the stored mark
 * `was_server` of a version, and each later version inherits it. Pure. */
#ifndef MU_APPS_MACHINE_APPS_WORKERS_H
#define MU_APPS_MACHINE_APPS_WORKERS_H

struct mu_app;
struct sched_app;

bool workers_was_seen_serving(const struct sched_app *a);
/* Is the app a worker while it has the definition `def`? */
bool workers_include(const struct sched_app *a, const struct mu_app *def);

#endif
