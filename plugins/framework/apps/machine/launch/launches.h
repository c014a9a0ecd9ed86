/* A launch: the tasks that are launched with one offer. The scheduler holds the offer
 * while the registry stores the records of these tasks, and then sends one ACCEPT. */
#ifndef MU_APPS_MACHINE_LAUNCH_LAUNCHES_H
#define MU_APPS_MACHINE_LAUNCH_LAUNCHES_H

#include "domain/message.h"
#include "machine/homes/fit.h"

struct scheduler;

/* One instance of an app or pod. */
struct launch_item {
    struct mu_task_id id;
    /* LAUNCH with one task, or LAUNCH_GROUP with a task for each container of a pod. */
    struct mu_operation operation;
};
struct launch {
    struct mu_offer_id offer_id;
    uint64_t revives; /* demand.revives when the offer was matched */
    bool void_offer;  /* the master rescinded the offer, or the link broke */
    struct {
        struct launch_item *v;
        size_t count, cap;
    } items;
    /* Keys of the homes (reserved resources and volumes, see homes/homes.h) that the
     * ACCEPT creates. */
    struct mu_strings homes;
    struct home_operations changes; /* of homes that exist (homes/resize.h) */
};

struct launches {
    size_t in_flight; /* launches that the registry is storing */
    /* Monotonic time before which nothing is launched, because the registry could not
     * store a launch. */
    uint64_t paused_until_ms;
    /* The wall time in the newest task id. This value never decreases. */
    int64_t last_task_ms;
    uint32_t task_seq; /* number of task ids with that time */
};

/* Store the records of the tasks. l now belongs to the commit. */
void launch_begin(struct scheduler *s, struct launch *l);
/* The registry has stored the records, or has failed to. Frees l. */
void launch_committed(struct scheduler *s,
                      struct launch *l,
                      int status,
                      const char *text);
/* The master has rescinded the offers in m. */
void launch_on_rescind(struct scheduler *s, const struct mu_msg *m);
/* The link to the master has broken, so all offers are invalid. */
void launch_on_disconnect(struct scheduler *s);
void launch_free(struct launch *l); /* accepts NULL */
void launch_decline(struct scheduler *s, const struct mu_offer_id *id);

#endif
