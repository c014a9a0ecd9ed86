/* Finds out what happens to the data of an app's persistent volumes if the app is
 * deleted. Loop thread only. */
#ifndef PLUG_RETENTION_H
#define PLUG_RETENTION_H

#include <muster/kind/api.h>

struct plug_retention {
    bool is_known; /* false: the agent is not connected */
    uint64_t ms;   /* how long the data would be kept */
    /* If nothing would be kept: the reason, as a sentence. Otherwise "". */
    char why_not[512];
};

void plug_retention_of(const struct mu_core *core,
                       const char *agent_id,
                       const char *host,
                       struct plug_retention *out);

#endif
