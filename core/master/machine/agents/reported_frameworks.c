/* See reported_frameworks.h. */
#include "master/machine/agents/reported_frameworks.h"

#include <string.h>

#include "master/machine/frameworks/frameworks.h"
#include "master/machine/structs.h"

const struct mu_framework_info *master_info_in(const struct mu_msg *msg,
                                               const struct mu_framework_id *id)
{
    for (size_t i = 0; i < msg->framework_count; i++) {
        if (strcmp(msg->frameworks[i].id.s, id->s) == 0) {
            return &msg->frameworks[i];
        }
    }
    return NULL;
}

struct master_framework *master_reported_framework(struct master *m,
                                                   const struct mu_msg *msg,
                                                   const struct mu_framework_id *id)
{
    struct master_framework *f = master_framework_find(m, id);
    if (f == NULL) {
        f = master_framework_reopen(m, id);
    }
    const struct mu_framework_info *info = master_info_in(msg, id);
    return f == NULL && info != NULL ? master_framework_recover(m, info) : f;
}
