/* Turns HAProxy's statistics of backends into the agent's metrics of each service. */
#ifndef HAP_METRICS_H
#define HAP_METRICS_H

#include <muster/host.h>

#include "model.h"

#define HAP_FRONTENDS_COMMAND "show stat -1 1 -1"
#define HAP_BACKENDS_COMMAND "show stat -1 2 -1"

/* A zeroed struct is ready. It has the open connections of the services that have or
 * just had some. */
struct hap_metrics {
    struct mu_map open;
};

/* Pass on the answer of each worker to HAP_BACKENDS_COMMAND, and then publish. Of an old
 * worker only the open connections count: it passes new requests on. Returns whether the
 * worker has a connection to a TCP port. */
bool hap_metrics_take(struct hap_metrics *x,
                      const struct mu_host *host,
                      struct hap_model *m,
                      bool of_old_worker,
                      char *answer);
void hap_metrics_publish(struct hap_metrics *x,
                         void (*gauge)(void *arg, const char *name, uint64_t value),
                         void *arg);
/* Forget what was taken since the last publishing. */
void hap_metrics_rewind(struct hap_metrics *x);
/* A new worker's counters begin at zero. */
void hap_metrics_forget_worker(struct hap_model *model);
void hap_metrics_release(struct hap_metrics *x);

#endif
