/* The agents in the answers of masters. Mesos called them slaves up to version 1.0, and
 * its JSON still has the old names. */
#ifndef MSO_SLAVES_H
#define MSO_SLAVES_H

#include "instance.h"

#include <muster/json_writer.h>

/* Writes the lists "slaves" and "recovered_slaves", a little at a time. */
struct mso_slaves {
    const struct plug_viewer *v; /* NULL: the lists are not wanted */
    struct mu_jw *w;
    bool is_full; /* also write each reservation and volume */
    /* The ids of the registered agents, and the ids of the recovered agents. A recovered
     * agent is in the registry, but has not registered again since the failover. */
    struct mu_strings ids[2];
    int list; /* the index in ids, or 2 when all is written */
    size_t at;
};

/* id selects one agent, and NULL selects all. s borrows v and w. */
void mso_slaves_begin(struct mso_slaves *s,
                      const struct plug_viewer *v,
                      struct mu_jw *w,
                      const char *id,
                      bool is_full);
/* Write the next piece. Returns 1 if more follows, or 0 at the end. */
int mso_slaves_write(struct mso_slaves *s);
void mso_slaves_release(struct mso_slaves *s);
/* Write the members of one agent. Do not call this for recovered agents, which the master
 * knows only from the registry. */
void mso_write_slave_members(struct mu_jw *w, const struct mu_agent_row *a);
/* Write the settings with which an operator drains the agent. `a` may also be the row
 * that an agent has about itself (MU_Q_LOCAL_AGENT). */
void mso_write_drain_config(struct mu_jw *w, const struct mu_agent_row *a);
bool mso_is_recovered(const struct mu_agent_row *a);

#endif
