/* Keeps one instance of an app with `everyHost` in each of its slots (slots.h).
 *
 * - An outdated instance ends before its successor starts on the same host. As for an app
 *   with volumes, minimumHealthCapacity sets the pace, but one host may always be down.
 * - A host that is lost, not connected or closed for new tasks keeps its instance, and no
 *   deployment waits for it. It catches up when it is back, without a deployment.
 * - On a host that must be left, the instance ends after all other tasks. */
#ifndef MU_APPS_MACHINE_HOSTS_EVERY_HOST_H
#define MU_APPS_MACHINE_HOSTS_EVERY_HOST_H

#include <stdbool.h>

struct goal;
struct sched_app;
struct scheduler;

/* Kill and launch instances, and correct g->count. Returns false, and does neither, if
 * the goal is not one instance on each host. */
bool every_host_settle(struct scheduler *s, struct sched_app *a, struct goal *g);
/* Must the app wait for agents that may still return after a failover? */
bool every_host_awaits_agents(const struct scheduler *s, const struct sched_app *a);

#endif
