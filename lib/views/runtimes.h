/* How to read an agent's `runtimes`, and the leader's view of the hosts that have a
 * Docker engine. The view is no part of the stable ABI. The functions are pure. */
#ifndef PLUG_VIEWS_RUNTIMES_H
#define PLUG_VIEWS_RUNTIMES_H

#include <muster/kind/api.h>

/* An agent before 0.6 reports the same for an engine that is down and for no engine. So
 * it counts as a host with an engine. */
static inline bool plug_has_engine(uint32_t runtimes)
{
    return runtimes == 0 || (runtimes & MU_RUNTIME_ENGINE) != 0;
}

/* Does the host run the type DOCKER natively, but only for want of an engine? */
static inline bool plug_is_fallback(uint32_t runtimes)
{
    return (runtimes & (MU_RUNTIME_NATIVE | MU_RUNTIME_EQUAL)) == MU_RUNTIME_NATIVE;
}

/* A row for each known agent for which plug_has_engine() is true, present or away. */
enum { PLUG_Q_ENGINE_HOSTS = 34 };

struct plug_engine_host_row {
    const char *hostname;
    const struct mu_pairs *attributes;
    const struct mu_resources *resources; /* all, with their details */
    uint32_t abilities;                   /* enum mu_ability */
    uint32_t runtimes;
    bool is_connected;
};

#endif
