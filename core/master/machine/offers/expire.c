/* See expire.h. */
#include "master/machine/offers/expire.h"

#include "master/machine/offers/decline.h"
#include "master/machine/offers/make_offers.h"
#include "master/machine/offers/offers.h"

void master_offer_expire(struct master *m, struct master_offer *o)
{
    struct master_agent *a = o->agent;
    struct alloc_seat *seat = o->seat;
    bool others_want = master_others_want(m, o);
    uint64_t ms = master_offer_set_timer(m, o);
    if (!others_want) {
        /* Without --offer_timeout, the framework keeps the offer for another period. */
        if (m->cfg.offer_timeout_ms > 0) {
            master_offer_rescind(m, o);
        }
        return;
    }
    /* Rescind all offers that the framework has for this agent in this role. Then the
     * other frameworks get the free resources in one offer, not in pieces. */
    mu_list_foreach_safe (node, &a->offers) {
        struct master_offer *each = mu_list_entry(node, struct master_offer, on_agent);
        if (each->seat == seat) {
            master_offer_rescind(m, each);
        }
    }
    /* A framework that never answers has no tasks, so its share is the smallest. Without
     * this refusal it would get the same resources again, and no other framework would
     * ever get them. */
    master_refuse(m, seat, a, &a->info.resources, ms);
}
