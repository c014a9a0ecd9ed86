/* The leader's view of hosts that it refuses because they have the id of another agent
 * (core/master/machine/agents/clones.h). It is no part of the stable ABI. */
#ifndef PLUG_CLONE_VIEW_H
#define PLUG_CLONE_VIEW_H

#include <stdbool.h>

enum { PLUG_Q_CLONES = 39 };

/* The strings are never NULL. */
struct plug_clone_row {
    const char *agent_id;
    const char *hostname, *ip; /* of the refused host */
    const char *original_hostname, *original_ip;
    bool is_original_connected;
};

#endif
