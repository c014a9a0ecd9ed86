/* Answers GET /muster/traefik from the catalog, and holds the kills of the instances that
 * a Traefik may still send requests to.
 *
 * Such a hold runs beside the hosts' withdrawal (withdrawal.h), with the same limit. The
 * kill goes when both are over. Loop thread only. */
#ifndef MU_TRAEFIK_PROVIDER_H
#define MU_TRAEFIK_PROVIDER_H

#include "../structs.h"
#include "pollers.h"

struct traefik_provider {
    /* The owner sets these two members of a zeroed struct. */
    struct svl_catalog *catalog;
    const struct mu_map *awaited; /* the ids of agents that have not returned yet */
    bool is_open; /* the owner sets it when the catalog and `awaited` are complete */

    struct traefik_pollers pollers;
    uint64_t answer; /* the number of the last one */
    uint64_t settle_ms;
    struct mu_map holds; /* an instance's id -> struct traefik_hold */
};

/* Return true if the app scheduler has an app or a pod with labels for Traefik. Sets
 * *out_is_known to false while the apps are not loaded. */
bool traefik_is_asked_for(const struct mu_core *core, bool *out_is_known);
/* The configuration for the sender of a request is made in steps, one for each app. The
 * request must stay valid meanwhile. traefik_answer_step() returns true if more follow.
 */
struct traefik_answer;
struct traefik_answer *traefik_answer_begin(struct traefik_provider *p,
                                            const struct mu_http_request *req);
bool traefik_answer_step(struct traefik_answer *a);
/* Append the configuration, and free `a`. Returns NULL, or a sentence with which the
 * caller refuses the request. With out NULL, this only frees `a`. Nothing else is allowed
 * after traefik_release(). */
const char *traefik_answer_end(struct traefik_answer *a, struct mu_buf *out);

/* The catalog has just learnt of this task. */
void traefik_meet(const struct traefik_provider *p, struct svl_task *t);
/* Return true if a Traefik may have this task among its servers. */
bool traefik_may_use(const struct traefik_provider *p, const struct svl_task *t);
/* The task is doomed. Begins a hold if one is needed. */
void traefik_leave(struct traefik_provider *p,
                   const struct svl_task *t,
                   uint64_t limit_ms);
/* Nothing else holds the task's kill. Returns true if this module does, and then
 * traefik_settle() reports the rest. */
bool traefik_keeps(struct traefik_provider *p, const char *instance);
void traefik_ended(struct traefik_provider *p, const char *instance);
/* `tell` gets the phrase for hold_kill(), or NULL to let the kill go. Returns the time at
 * which to call this again, or UINT64_MAX. */
uint64_t traefik_settle(struct traefik_provider *p,
                        void (*tell)(void *arg, const char *instance, const char *phrase),
                        void *arg);
void traefik_release(struct traefik_provider *p);

#endif
