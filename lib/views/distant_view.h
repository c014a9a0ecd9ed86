/* The leader's view of the agents that it refuses because of their version
 * (core/master/machine/agents/distant.h). It is no part of the stable ABI. */
#ifndef PLUG_DISTANT_VIEW_H
#define PLUG_DISTANT_VIEW_H

enum { PLUG_Q_DISTANT_AGENTS = 33 };

/* The strings are never NULL. */
struct plug_distant_row {
    const char *hostname, *reason;
};

#endif
