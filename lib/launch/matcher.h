/* Decides whether an offer has enough resources for one more instance of an app, and
 * meets the app's constraints. Pure.
 *
 * The checks run in the order in which Marathon reports refusals. The first check that
 * fails gives the reason for the refusal. The instance takes resources that are reserved
 * for an accepted role first, and then unreserved ones. Amounts are integers that count
 * thousandths, so they are exact. */
#ifndef MU_LAUNCH_MATCHER_H
#define MU_LAUNCH_MATCHER_H

#include <muster/buf.h>

#include "domain/message.h"
#include "launch/constraints.h"
#include "launch/network.h"
#include "launch/ports.h"

enum { MATCH_TEXT_MAX = 400 };

/* Why an offer was refused. The queue's summary lists the reasons in this order. */
enum match_reason {
    MATCH_ROLE,
    MATCH_CONSTRAINT,
    MATCH_RESERVATION,
    MATCH_MAINTENANCE,
    MATCH_CPUS,
    MATCH_MEMORY,
    MATCH_DISK,
    MATCH_GPUS,
    MATCH_PORTS,
    MATCH_SCARCE,
    MATCH_REASON_COUNT
};
const char *match_reason_name(enum match_reason r); /* "InsufficientCpus" */

struct match_request {
    const struct mu_app *app;
    const char *role; /* of the framework */
    const struct constraint_place *placed;
    size_t placed_count;
    const struct mu_resources *free; /* what is left of the offer */
    struct constraint_place place;   /* the agent that the offer is about */
    uint32_t abilities;              /* of that agent, enum mu_ability */
    const char *version;             /* of that agent; NULL: not known */
    /* Only for an app of the private network. */
    const char *agent_id;
    const struct launch_network *network;
    /* The next members are for runtime.h. */
    uint32_t runtimes; /* of that agent, enum mu_runtimes */
    bool is_tied;      /* the task's volumes are on that agent */
    /* As in struct mu_framework_core. NULL: the other hosts are not known. */
    int (*query_master)(
        void *arg, uint32_t type, const char *key, mu_row_cb cb, void *cb_arg);
    void *query_arg;
};
/* Return a request with all that `agent` says about its host, and nothing else. */
struct match_request match_request_for(const struct mu_app *app,
                                       const struct mu_offer *agent);

struct match_result {
    bool matched;
    enum match_reason reason; /* if not matched */
    /* If not matched: what the app wants and what the offer has. */
    char text[MATCH_TEXT_MAX];
    uint16_t missed_port; /* if not matched: a fixed port that the offer lacks; 0: none */
    uint32_t missed_ability; /* if not matched: enum mu_ability; 0: none */
    /* If not matched: a native host cannot honour a setting, or leaves the task to a host
     * with an engine. */
    bool needs_engine, yields;
    struct mu_resources resources; /* if matched: what the instance takes */
    struct ports_pick ports;
};
void match_offer(const struct match_request *in,
                 struct mu_prng *prng,
                 struct match_result *out);
/* Does the agent have the roles, containerizers and abilities that the app needs? This
 * looks neither at constraints nor at amounts. */
bool match_host(const struct match_request *in);
/* Can and may the containerizers of the agent start the app? If not, this sets
 * out->reason and out->text. It is one of the checks of match_offer(). */
bool match_kind(const struct match_request *in, struct match_result *out);
/* How much a refusal tells users about why the app waits. Of the refusals of several
 * hosts, they see one with the highest value. */
enum match_relevance {
    MATCH_WRONG_HOST,  /* it does not meet the constraints, which users know */
    MATCH_SECOND_BEST, /* it is a native host, and the task is for those with an engine */
    MATCH_OBSTACLE,
};
enum match_relevance match_relevance(const struct match_request *in,
                                     const struct match_result *refusal);
/* Can the agent put the app's tasks into their network now? Otherwise like match_kind().
 * match_host() leaves this out, because the answer may change at any time. */
bool match_network(const struct match_request *in, struct match_result *out);
/* Can the agent give the app the volumes that it borrows? Otherwise like match_kind(). */
bool match_borrowing(const struct match_request *in, struct match_result *out);
/* Append a key that describes what app needs from an offer. Apps with equal keys match
 * the same offers, and are refused with the same text. An app with constraints has a key
 * of its own. */
void match_put_key(const struct mu_app *app, struct mu_buf *out);
void match_result_release(struct match_result *r);

#endif
