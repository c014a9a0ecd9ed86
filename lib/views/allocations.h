/* Adds up the rows of MU_Q_ALLOCATIONS for the views of Mesos: what is used and offered,
 * by role on one agent, and by framework or role in the whole cluster.
 *
 * The rows of frameworks and roles have only scalars, because the master keeps only those
 * sums. The sums of this module have ports too, and leave out what --acls hides. Loop
 * thread only. */
#ifndef PLUG_ALLOCATIONS_H
#define PLUG_ALLOCATIONS_H

#include "rights/viewer.h"

enum plug_summing {
    /* A sum for each role. Use this for one agent only, because equal volumes or ports of
     * different agents would become one. */
    PLUG_SUM_ROLES,
    /* A sum for each framework and role. Dynamic reservations and volumes are not added
     * up, so a framework and role can have several sums. */
    PLUG_SUM_FRAMEWORKS,
    /* A sum for each framework: the union of ranges and sets, without roles. */
    PLUG_SUM_PORTS,
    /* A sum for each role: the sizes of ranges and sets, as scalars. */
    PLUG_SUM_SIZES,
};

struct plug_sum {
    char *framework_id, *role; /* NULL: hidden, or not what the sums are divided by */
    bool is_offered;           /* false: used */
    struct mu_resources resources;
};

struct plug_sums {
    struct plug_sum *v; /* valid when all is read */
    size_t count, cap;
    /* The other members are private. */
    const struct plug_viewer *viewer;
    enum plug_summing summing;
    struct plug_sum *apart; /* sums that nothing is added to */
    size_t apart_count, apart_cap;
    struct mu_strings agents;
    size_t at; /* the next agent to read */
};

/* Read the sums of one agent, or of all agents if agent_id is NULL. */
void plug_sums_read(struct plug_sums *out,
                    const struct plug_viewer *v,
                    enum plug_summing summing,
                    const char *agent_id);
/* Read the sums of all agents in parts, for an answer that is written in pieces. Call
 * plug_sums_next() until it returns false. It returns false from then on. */
void plug_sums_begin(struct plug_sums *out,
                     const struct plug_viewer *v,
                     enum plug_summing summing);
bool plug_sums_next(struct plug_sums *s);
void plug_sums_release(struct plug_sums *s);

/* Call cb for each struct mu_role_row that the person may see. As in Mesos, the sums of
 * these rows count ports too: 1,000 ports are the scalar 1000. */
void plug_view_roles(const struct plug_viewer *v, mu_row_cb cb, void *arg);

#endif
