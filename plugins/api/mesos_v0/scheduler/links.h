/* The links between the master and the drivers of schedulers. A driver is Mesos' library
 * libmesos inside a scheduler. A link is one session between a scheduler and the master,
 * and is identified by a number.
 *
 * The master's state machine (core/master/machine) treats a driver's link like any other
 * link: the driver sends SUBSCRIBE and receives events until the link closes. This file
 * knows only which address belongs to which link. The machine knows everything about the
 * framework.
 *
 * A link begins when the master has connected to the driver. So an unreachable driver has
 * no effect on its framework. Drivers do not notice the end of a link, so the master
 * resumes the link itself. After a restart, a new leadership or a broken connection, the
 * master connects again and repeats the SUBSCRIBE on the driver's behalf. If the master
 * cannot repeat the SUBSCRIBE, it sends the driver an error.
 *
 * Loop thread only. v0_links_subscribe() and v0_links_call() run a step of the master's
 * machine, so never call them inside such a step. */
#ifndef MU_MESOS_V0_SCHEDULER_LINKS_H
#define MU_MESOS_V0_SCHEDULER_LINKS_H

#include <muster/locked/master.h>

#include "scheduler/calls.h"
#include "wire/inbox.h"

struct v0_dial_rules;
struct v0_links;
struct v0_outbox;

/* Everything is borrowed, and must outlive the struct v0_links. */
struct v0_links_config {
    const struct mu_host *host;
    const struct mu_member *self;
    bool must_sign_in;
    /* A driver without a link gets an error unless it registers again within this
     * time. */
    uint64_t reregister_ms;
    struct v0_outbox *outbox;
    struct v0_dial_rules *rules;
    const struct mu_master *master;
};

struct v0_links *v0_links_create(const struct v0_links_config *cfg);
/* Read the address book (address_book.h), which lists the drivers of the master's
 * previous run. */
void v0_links_start(struct v0_links *l);
/* Call this after v0_links_stand_by(). cb runs from the loop. */
void v0_links_stop(struct v0_links *l, mu_cb cb, void *arg);
/* Call this before the outbox is destroyed. */
void v0_links_destroy(struct v0_links *l);

/* ---- from drivers ---- */

/* What is known about the driver at an address. The strings are borrowed until the next
 * call. */
struct v0_contact {
    bool is_linked;
    bool is_expected;      /* its link begins soon, or as soon as this master is open */
    const char *principal; /* NULL: the driver has not signed in */
    const char *source;    /* the source IP of its last SUBSCRIBE */
};
struct v0_contact v0_links_contact(const struct v0_links *l, const struct v0_address *a);

/* The next two functions handle a driver's call, and may change call->msg. The caller
 * must have checked that the sender can be trusted. The master must be open: it leads,
 * and has loaded the registry. If one of these functions returns an error, err explains
 * why the call has no effect. principal must outlive l. */
MU_NODISCARD int v0_links_subscribe(struct v0_links *l,
                                    const struct v0_message *m,
                                    const char *principal,
                                    struct v0_call *call,
                                    struct mu_error *err);
MU_NODISCARD int v0_links_call(struct v0_links *l,
                               const struct v0_message *m,
                               struct v0_call *call,
                               struct mu_error *err);
/* Send an error, which makes the sender of m stop. No error is sent if a driver with this
 * address has a link or is about to get one, because another program may have forged the
 * sender address. */
MU_NODISCARD int v0_links_refuse(struct v0_links *l,
                                 const struct v0_message *m,
                                 const char *text,
                                 struct mu_error *err);

/* End the links of drivers whose password is gone. These drivers get an error. */
void v0_links_revoke(struct v0_links *l);

/* ---- from the master ---- */

/* Send an event of the master to the link's driver. Returns false if the link does not
 * belong to a driver. */
bool v0_links_send(struct v0_links *l, uint64_t link, const struct mu_msg *msg);
/* Does nothing if the link is unknown. */
void v0_links_close(struct v0_links *l, uint64_t link);
/* Call this when the master has become open (see is_open). This function resumes the
 * links that existed when the master last led. */
void v0_links_resume(struct v0_links *l);
/* Call this when the master no longer leads. It ends all links without notifying the
 * drivers, and remembers the drivers for v0_links_resume(). */
void v0_links_stand_by(struct v0_links *l);
/* Call this when another master leads. The drivers find that master through ZooKeeper, so
 * this function forgets the drivers that v0_links_stand_by() has remembered. */
void v0_links_forget(struct v0_links *l);

#endif
