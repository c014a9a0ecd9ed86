/* See driver_address.h. */
#include "master/machine/frameworks/driver_address.h"

#include <string.h>

#include "master/machine/effects.h"
#include "master/machine/frameworks/frameworks.h"

static void
tell(struct master *m, const struct master_agent *a, const struct master_framework *f)
{
    if (a->state != AGENT_ACTIVE || (a->info.abilities & MU_CAN_V0) == 0) {
        return;
    }
    struct mu_msg msg;
    mu_msg_init(&msg, MU_MSG_UPDATE_FRAMEWORK);
    (void)mu_msg_set_framework(&msg, &f->info);
    master_send(m, a->peer.link, &msg);
}

void master_driver_address_changed(struct master *m, const struct master_framework *f)
{
    /* An agent with several executors gets the message several times, which is harmless.
     */
    mu_list_foreach (node, &f->executors) {
        tell(m, mu_list_entry(node, struct master_executor, of_framework)->agent, f);
    }
}

static const char *address_of(const struct mu_framework_info *info)
{
    return info->driver != NULL ? info->driver : "";
}

void master_driver_addresses_compare(struct master *m,
                                     const struct master_agent *a,
                                     const struct mu_msg *msg)
{
    for (size_t i = 0; i < msg->framework_count; i++) {
        const struct mu_framework_info *reported = &msg->frameworks[i];
        const struct master_framework *f = master_framework_find(m, &reported->id);
        if (f != NULL && strcmp(address_of(reported), address_of(&f->info)) != 0) {
            tell(m, a, f);
        }
    }
}
