/* The routes for people: /muster/secrets. No answer has a value. A standby passes the
 * requests on, so only the leader's key seals values. Loop thread only. */
#ifndef SEC_ROUTES_H
#define SEC_ROUTES_H

#include "keys.h"
#include "kit/jobs.h"

struct sec_routes {
    const struct mu_host *host;
    const struct mu_core *core;
    struct sec_keys *keys;
    struct plug_jobs changes; /* that the app scheduler has not answered */
};

void sec_routes_init(struct sec_routes *r, struct sec_keys *keys);
void sec_routes_stop(struct sec_routes *r, mu_cb cb, void *arg);

void sec_on_list(void *routes,
                 struct mu_http_exchange *x,
                 const struct mu_http_request *req);
void sec_on_set(void *routes,
                struct mu_http_exchange *x,
                const struct mu_http_request *req);
void sec_on_delete(void *routes,
                   struct mu_http_exchange *x,
                   const struct mu_http_request *req);

#endif
