/* The operator API of the leading master. A standby redirects HTTP clients to the leader.
 * Loop thread only. */
#ifndef MU_OPERATOR_MASTER_MASTER_API_H
#define MU_OPERATOR_MASTER_MASTER_API_H

#include "operator/operator_api.h"

struct master_api;
struct master_driver;

/* The driver must outlive the API. common belongs to the process. */
struct master_api *master_api_create(const struct mu_host *host,
                                     struct master_driver *driver,
                                     size_t max_subscribers,
                                     struct operator_common *common);
int master_api_start(struct master_api *m, struct mu_error *err);
/* See operator_api_call(). */
void master_api_call(struct master_api *m,
                     const char *principal,
                     const char *json,
                     size_t len,
                     mu_operator_cb cb,
                     void *arg);
/* Call this before the API plugins stop. NULL is accepted. */
void master_api_stop(struct master_api *m);
/* The number of clients that follow the events of the cluster. */
size_t master_api_subscribers(const struct master_api *m);
/* Call this after the driver has stopped, and before the driver is destroyed. NULL is
 * accepted. */
void master_api_destroy(struct master_api *m);

#endif
