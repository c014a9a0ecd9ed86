/* Chooses which frameworks get the free resources of one agent.
 *
 * One framework gets all resources of the agent that its role may use. The exception is a
 * quota, which can cut an offer down. What remains goes to the next framework. */
#ifndef MU_MASTER_MACHINE_OFFERS_ALLOCATOR_CHOOSE_H
#define MU_MASTER_MACHINE_OFFERS_ALLOCATOR_CHOOSE_H

#include "master/machine/offers/allocator/allocator.h"

enum choose_rest {
    REST_NONE,     /* too little is left for an offer */
    REST_UNWANTED, /* no framework may get the rest */
    REST_WAITS,    /* it is the turn of a busy framework */
    REST_ALL_WAIT  /* the same, and no other framework takes offers */
};

/* Offer the free resources of agent a to as many frameworks as needed. If is_owed is set,
 * make offers only to roles whose quota guarantee is not met yet. The result describes
 * the resources that are left. */
enum choose_rest choose_for(struct allocator *al,
                            struct alloc_agent *a,
                            const struct allocator_calls *calls,
                            void *arg,
                            bool is_owed);

/* Return whether any framework would be offered r, or a part of it, if r were free on
 * agent a. Seats that are marked as blocked are ignored. */
bool choose_would(struct allocator *al,
                  struct alloc_agent *a,
                  const struct mu_resources *r,
                  const struct allocator_calls *calls,
                  void *arg);

#endif
