/* A snapshot of the whole cluster, for a request that needs more than one view of the
 * core.
 *
 * Each view is read once and sorted by id. So an answer about all apps costs one walk
 * over the apps, tasks and agents, and not one walk for each app.
 *
 * A cluster can have a million tasks, so their views are read in steps. The caller plans
 * what it needs, and then calls mst_cluster_step() until nothing is left. survey.h does
 * that for a request. */
#ifndef MST_CLUSTER_H
#define MST_CLUSTER_H

#include "rights/viewer.h"
#include "verdict/app_verdict.h"

/* An array whose elements begin with a pointer to their id, sorted by that id. */
struct mst_index {
    void *v;
    size_t count, cap, size;
};
/* NULL: there is no element with this id. */
const void *mst_index_find(const struct mst_index *x, const char *id);

struct mst_node {
    const char *id;
    const char *host;
    uint32_t tasks; /* live tasks of all frameworks */
    /* The measured usage, summed up over the agent's tasks. */
    bool is_measured;
    int64_t used_cpus_milli;
    uint64_t used_mem_bytes;
    /* An app that keeps the agent's drain waiting, and what its task waits for. Set by
     * mst_cluster_plan_drains(). NULL: none. */
    bool is_draining;
    const char *staying_app, *staying_why;
};

/* An agent that waits for something, or takes no tasks. */
struct mst_node_trouble {
    const char *host, *text;
    /* While the agent is away or draining, the text names what has to happen. Otherwise
     * it describes what is wrong with the agent. */
    bool waits;
    bool is_lost;
};

/* An agent that is silent, disconnected or unreachable. */
struct mst_lost_node {
    const char *id, *host, *ip;
    int64_t unreachable_ms, cpus_milli, mem_milli; /* 0: not known */
    enum mst_absence absence;
};

struct mst_cluster {
    struct plug_viewer viewer;   /* decides which objects are included */
    struct mst_tallies *tallies; /* the caller sets it; NULL: no symptoms */
    int64_t now_ms;
    /* Owns the strings that the other members point to. */
    struct mu_strings texts;
    struct mst_room room;
    struct mst_index nodes;       /* struct mst_node */
    struct mst_index troubles;    /* struct mst_node_trouble, in the order of the core */
    struct mst_index lost;        /* struct mst_lost_node */
    struct mst_index frameworks;  /* their visible tasks; see mst_cluster_plan_counts() */
    struct mst_index queued;      /* struct mst_queued */
    struct mst_index crowds;      /* struct mst_crowd */
    struct mst_index deployments; /* struct mst_deployment */
    struct mst_index passes;      /* the planned views, in their order */
    size_t next_pass, next_node;  /* next_node: whose usage is read next */
    bool has_drains;
    bool has_shutdowns; /* a host is shutting down in order, or has done so */
    /* The nodes that are in `lost`, and those of them that the master counts as active.
     */
    uint32_t away_count, silent_count;
    struct plug_reader *reader; /* of that pass; NULL: not begun */
    int status;                 /* the first error of the app scheduler's views */
};

/* Return the row's waiting_for, or a like text for a silent agent whose link is open. */
const char *mst_node_waiting_for(const struct mu_agent_row *a);

/* c must not move afterwards. The caller releases it. */
void mst_cluster_init(struct mst_cluster *c, const struct plug_viewer *v);
/* Plan to read the agents. The plans below that concern nodes must come later. */
void mst_cluster_plan_nodes(struct mst_cluster *c);
/* Plan to add the unreachable agents to `lost`. This must come before the nodes. */
void mst_cluster_plan_unreachable(struct mst_cluster *c);
/* Plan to pass the rows of a view to cb. The arguments are those of plug_view(). */
void mst_cluster_plan(
    struct mst_cluster *c, uint32_t type, const char *key, mu_row_cb cb, void *arg);
/* Plan to sum up the tasks of one app, or of each app if app_id is NULL. */
void mst_cluster_plan_crowds(struct mst_cluster *c, const char *app_id);
/* Plan to pass the app scheduler's tasks and pod instances to cb, if the master may lack
 * some of them. app_id may be NULL. */
void mst_cluster_plan_unreported(struct mst_cluster *c,
                                 const char *app_id,
                                 mu_row_cb cb,
                                 void *arg);
/* Plan to add the measured usage to the nodes, and to the crowds that are planned. */
void mst_cluster_plan_usage(struct mst_cluster *c);
/* Plan to count the visible tasks of the nodes and frameworks. framework_id selects the
 * tasks of one framework, and NULL selects all. */
void mst_cluster_plan_counts(struct mst_cluster *c, const char *framework_id);
/* Plan to set staying_app and staying_why of each draining node. */
void mst_cluster_plan_drains(struct mst_cluster *c);
/* Read a few rows. Returns false if all that was planned had been read. */
bool mst_cluster_step(struct mst_cluster *c);
/* After the crowds, read the rest of what decides the status of apps
 * (verdict/app_verdict.h). Returns 0 or the code of the query that failed. */
int mst_cluster_complete(struct mst_cluster *c);
/* After mst_cluster_plan_counts(): the visible tasks of f that are not completed. */
size_t mst_cluster_tasks_of(const struct mst_cluster *c,
                            const struct mu_framework_row *f);
void mst_cluster_release(struct mst_cluster *c);
/* Return the name of the agent's host, or NULL if the agent is not known. */
const char *mst_cluster_host(const struct mst_cluster *c, const char *agent_id);
/* After the nodes: does the leader lack news from this agent? */
bool mst_cluster_is_away(const struct mst_cluster *c, const char *agent_id);
/* Collect what is known about one app. */
void mst_cluster_facts(struct mst_cluster *c,
                       const struct mu_app_row *row,
                       struct mst_app_facts *out);

#endif
