/* Converts the changes that the master's state machine reports (struct master_news) to
 * events for the clients of SUBSCRIBE. Loop thread only. */
#ifndef MU_OPERATOR_MASTER_CHANGES_H
#define MU_OPERATOR_MASTER_CHANGES_H

#include <muster/locked/api.h>
#include <muster/locked/master.h>

#include "common/viewer.h"
#include "mesos/master.pb-c.h"

/* One change, with the data that is needed to check who may see it. */
struct change {
    const struct master_news *news;  /* borrowed */
    Mesos__V1__Master__Event *event; /* see change_event() */
    char *framework_user;            /* NULL: unknown, or the change is about an agent */
};

Mesos__V1__Master__Event *event_create(Mesos__V1__Master__Event__Type type);
void change_init(struct change *c,
                 const struct mu_master *master,
                 const struct master_news *news);
void change_release(struct change *c);
/* Return the event for this viewer, without the parts that the viewer may not see. The
 * event is valid until the next call. Returns NULL if the viewer may not see the change,
 * or if the agent or framework no longer exists. */
const Mesos__V1__Master__Event *change_event(struct change *c,
                                             const struct plug_viewer *v);
/* True if all viewers who may see the change get the same event. */
bool change_is_shared(const struct change *c);

#endif
