/* The allocator decides which framework is offered the free resources of an agent.
 *
 * The allocator knows all agents, the frameworks and their roles, and how much each
 * framework holds in tasks and offers in each role. It also keeps filters: resources of
 * an agent that a framework has refused for a while. It does not track individual offers.
 * allocator_run() chooses a framework for an agent, and the master then makes the offer
 * and charges the framework for it.
 *
 * The master embeds these structs in its own, and the allocator links them into its
 * lists. The same calls in the same order always give the same decisions. A run checks
 * only agents that have changed. When a framework starts or resumes accepting offers, a
 * run checks all agents that have free resources.
 *
 * A framework is busy if it has so many unanswered offers that it gets no more for now. A
 * busy framework keeps its place in the order. If an agent would go to a busy framework,
 * the agent waits in a queue. It waits until the framework is not busy any more, stops
 * accepting offers, or has been busy for too long (stalled).
 *
 * While no framework can take an offer, agents stay unchecked in the queue. So a
 * framework that needs only a few offers causes only a few checks. With quotas, a run
 * checks all changed agents, because the free resources of one decide about the others.
 */
#ifndef MU_MASTER_MACHINE_OFFERS_ALLOCATOR_ALLOCATOR_H
#define MU_MASTER_MACHINE_OFFERS_ALLOCATOR_ALLOCATOR_H

#include "base/heap.h"
#include "base/list.h"
#include "domain/quantities.h"
#include "master/machine/offers/allocator/quota.h"

struct alloc_role;
struct alloc_seat; /* a framework in one of its roles: seats.h */
struct alloc_filter;
struct alloc_refusal;

struct alloc_agent {
    struct mu_list all; /* in allocator.agents */
    /* In allocator.touched, .waiting or .open. An agent that is inactive, or has too few
     * free resources for an offer, is in none of them. */
    struct mu_list turn;
    struct { /* filters.h */
        struct alloc_refused {
            struct alloc_seat *seat;
            struct alloc_filter *filter;
            struct alloc_refusal *refusal;
        } * v;
        size_t count, cap;
    } filters;
    struct quantities total;
    struct quantities free;       /* its part of allocator.quotas.free */
    struct mu_resources reserved; /* its reserved scalars */
    uint64_t version;             /* grows when the free resources change */
    bool is_active, is_touched;
};

struct alloc_framework {
    const char *id; /* borrowed; breaks ties in the ranking */
    struct {        /* sorted by role */
        struct alloc_seat **v;
        size_t count, cap;
    } seats;
    bool is_active;
    bool is_choosy;    /* ask suits() whether an agent may be offered to it */
    bool takes_shared; /* its offers may have shared volumes */
    /* The framework has enough offers for the moment. The master sets this, also during a
     * run. */
    bool is_busy;
    bool is_stalled; /* see allocator_set_stalled() */
};

struct allocator {
    struct mu_list agents;
    struct mu_list touched;       /* agents that the next run checks */
    struct mu_list waiting;       /* agents kept for a busy framework */
    struct mu_list open;          /* agents with free but unwanted resources */
    struct quantity_names *names; /* borrowed */
    /* `total` is the sum of the resources of all agents. `basis` is a recent copy of
     * `total`, from which the shares are computed. */
    struct quantities total, basis;
    struct mu_heap filters; /* by expiry */
    struct alloc_role *root;
    struct mu_list roles; /* struct alloc_role.all, parents before their children */
    struct alloc_quotas quotas;
    struct mu_list vacated; /* struct alloc_seat.vacated: maybe no longer needed */
    size_t ranked;          /* seats that take offers */
    uint64_t interval_ms, mark, runs, offers;
    /* Without quotas, a run checks at most this many agents. The owner may set it. */
    size_t checks_per_run;
    size_t checks_left; /* of the last run; 0: the next run is due at once */
    bool has_news;      /* an agent was queued since the last run */
    struct quantities delta, unreserved; /* used during one charge */
    /* Used as scratch space while a run checks one agent. */
    struct mu_resources common, plain, usable, cut, exclusive;
    bool all_are_choosy; /* ask suits() for each framework. The master sets this */
};

/* interval_ms: how often the allocator tries again to offer resources that a quota has
 * held back. */
void allocator_init(struct allocator *al,
                    struct quantity_names *names,
                    uint64_t interval_ms);
/* The caller must have removed all agents and frameworks. */
void allocator_release(struct allocator *al);

/* ---- agents ---- */

void allocator_add_agent(struct allocator *al,
                         struct alloc_agent *a,
                         const struct mu_resources *total);
void allocator_remove_agent(struct allocator *al, struct alloc_agent *a);
/* Also drops the agent's filters, because they refer to the resources that the agent had
 * before. */
void allocator_set_total(struct allocator *al,
                         struct alloc_agent *a,
                         const struct mu_resources *total);
/* The reservations of the agent have changed. The filters stay. */
void allocator_set_reservations(struct allocator *al,
                                struct alloc_agent *a,
                                const struct mu_resources *total);
void allocator_activate_agent(struct allocator *al, struct alloc_agent *a, bool active);
/* The free resources of the agent have changed, so the next run checks the agent. */
void allocator_touch(struct allocator *al, struct alloc_agent *a);

/* ---- frameworks ---- */

/* The framework is inactive at first. */
void allocator_add_framework(struct allocator *al,
                             struct alloc_framework *f,
                             const char *id,
                             const char *const *roles,
                             size_t role_count);
/* Everything that the framework still holds counts as free. */
void allocator_remove_framework(struct allocator *al, struct alloc_framework *f);
/* From now on, f gets offers for these roles only. What it holds in other roles stays
 * there. The master must end the offers of the roles that f has left. */
void allocator_set_roles(struct allocator *al,
                         struct alloc_framework *f,
                         const char *const *roles,
                         size_t role_count);
/* An inactive framework gets no offers. Each call also drops the framework's filters and
 * ends its suppression in all roles. */
void allocator_activate_framework(struct allocator *al,
                                  struct alloc_framework *f,
                                  bool active);
/* Set is_choosy. Also call this when suits() may return different results for f. */
void allocator_set_choosy(struct allocator *al, struct alloc_framework *f, bool choosy);
/* A stalled framework has been busy for too long. It gets no offers, and no agent waits
 * for it. Its filters and its suppression stay as they are. */
void allocator_set_stalled(struct allocator *al, struct alloc_framework *f, bool stalled);
/* Make no offers to f for this role until allocator_revive() or allocator_unsuppress() is
 * called. If role is NULL, this applies to all roles of f. */
void allocator_suppress(struct allocator *al,
                        struct alloc_framework *f,
                        const char *role);
/* Undo allocator_suppress(). The filters stay. */
void allocator_unsuppress(struct allocator *al,
                          struct alloc_framework *f,
                          const char *role);
/* Undo allocator_suppress() and drop the filters of f for this role. If role is NULL,
 * this applies to all roles of f. */
void allocator_revive(struct allocator *al, struct alloc_framework *f, const char *role);

/* Return the seat of f in this role. If role is NULL, use the only role of f. The seat is
 * created if f has left the role, or was never in it. The pointer is valid at least until
 * the next allocator_run(). After that, it stays valid as long as something is charged to
 * the seat. */
struct alloc_seat *
allocator_seat(struct allocator *al, struct alloc_framework *f, const char *role);
const char *allocator_seat_role(const struct alloc_seat *s);
struct alloc_framework *allocator_seat_framework(const struct alloc_seat *s);
/* Add r to (sign 1) or subtract r from (sign -1) the resources that the seat holds. r
 * belongs to a task, an executor or an offer. */
void allocator_charge(struct allocator *al,
                      struct alloc_seat *s,
                      const struct mu_resources *r,
                      int sign);
/* Add a filter that expires at until_ms. The filter blocks an offer of agent a to this
 * seat if r contains all resources of the offer. */
void allocator_refuse(struct allocator *al,
                      struct alloc_seat *s,
                      struct alloc_agent *a,
                      const struct mu_resources *r,
                      uint64_t until_ms);

/* ---- roles ---- */

/* A role with twice the weight gets twice the share of its siblings. In thousandths; must
 * not be 0. */
void allocator_set_weight(struct allocator *al, const char *role, uint64_t weight_milli);
/* Set the quota of a top-level role: see quota.h. A count of 0 removes the quota. Offers
 * that exist stay as they are. */
void allocator_set_quota(struct allocator *al,
                         const char *role,
                         const struct alloc_quota_item *items,
                         size_t count);

/* ---- runs ---- */

struct allocator_calls {
    /* Return all free resources of agent a. */
    const struct mu_resources *(*free_of)(void *arg, struct alloc_agent *a);
    /* Return whether agent a may be offered to this seat. Called only for frameworks with
     * is_choosy, or with all_are_choosy. */
    bool (*suits)(void *arg, const struct alloc_seat *s, const struct alloc_agent *a);
    /* Offer r, a part of what free_of() returned. This must call allocator_charge(), and
     * free_of() must leave r out from then on. */
    void (*give)(void *arg,
                 struct alloc_seat *to,
                 struct alloc_agent *a,
                 const struct mu_resources *r);
};
/* Drop the expired filters, then make offers for the agents that have changed. */
void allocator_run(struct allocator *al,
                   uint64_t now_ms,
                   const struct allocator_calls *calls,
                   void *arg);
/* Return whether a framework other than f would be offered r, or a part of it, if r were
 * free on this agent. */
bool allocator_others_want(struct allocator *al,
                           const struct alloc_framework *f,
                           struct alloc_agent *a,
                           const struct mu_resources *r,
                           const struct allocator_calls *calls,
                           void *arg);
/* When the allocator wants the next run at the latest; MU_NEVER_MS: never. */
uint64_t allocator_deadline_ms(const struct allocator *al);

#endif
