/* Runs the attempts of health and readiness checks (domain/probe.h).
 *
 * At most PROBES_MAX attempts run at the same time. Further attempts wait in order, and
 * their timeout begins only when they start. The prober does not fork, and no attempt has
 * a thread of its own. Use this module only on the event loop's thread. */
#ifndef MU_PROBE_PROBER_H
#define MU_PROBE_PROBER_H

#include <muster/host.h>
#include <muster/kind/containerizer.h>

#include "domain/probe.h"

#define PROBES_MAX 256u

struct prober;

/* The containerizer that runs the commands of checks. The members are borrowed. */
struct probe_runner {
    const char *name;
    const struct mu_containerizer_ops *ops;
    void *instance;
};

struct prober_config {
    const struct mu_host *host;
    /* Called from the loop, once for each attempt that was not cancelled. */
    void (*done)(void *arg,
                 const struct mu_probe *what,
                 const struct mu_probe_outcome *outcome);
    void *arg;
};

struct prober *prober_create(const struct prober_config *cfg);
/* Start an attempt. This takes over the memory that `what` owns. `by` is the task's
 * containerizer, which COMMAND checks need. It is NULL if that containerizer is not among
 * --containerizers. */
void prober_start(struct prober *p, struct mu_probe *what, const struct probe_runner *by);
void prober_cancel(struct prober *p, uint64_t token);
size_t prober_waiting(const struct prober *p);
/* Cancel all attempts. cfg.done is not called any more. */
void prober_stop(struct prober *p, mu_cb cb, void *arg);
/* Call this after prober_stop() has finished and the containerizers have stopped. Until
 * they have stopped, they may still report the end of a check's program to the prober. */
void prober_destroy(struct prober *p);

#endif
