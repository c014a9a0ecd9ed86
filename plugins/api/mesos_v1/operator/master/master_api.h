/* The master's side of this plugin: the operator API, and the server for frameworks. A
 * standby redirects HTTP clients to the leader. Loop thread only. */
#ifndef MU_OPERATOR_MASTER_MASTER_API_H
#define MU_OPERATOR_MASTER_MASTER_API_H

#include <muster/locked/api.h>
#include <muster/locked/master.h>

#include "operator/operator_api.h"

struct master_api;

/* common belongs to the process. */
struct master_api *master_api_create(const struct mu_master *master,
                                     struct operator_common *common);
/* See operator_api_call(). */
void master_api_call(struct master_api *m,
                     const char *principal,
                     const char *json,
                     size_t len,
                     mu_operator_cb cb,
                     void *arg);
/* Call this before the API plugins stop. NULL is accepted. */
void master_api_stop(struct master_api *m);

/* The members of struct mu_framework_transport. arg is the struct master_api. */
int master_api_start(void *arg, struct mu_error *err);
bool master_api_send(void *arg, uint64_t link, struct mu_msg *msg);
void master_api_close(void *arg, uint64_t link);
void master_api_changed(void *arg, enum mu_master_change change);
void master_api_news(void *arg, const struct master_news *news);
void master_api_metrics(void *arg, mu_metric_cb cb, void *cb_arg);
void master_api_destroy(void *arg);

#endif
