/* The leader's part in the private network. It joins the hosts' reports, the store and
 * the machine of blocks.h, and keeps the nodes SVC_RANGE and SVC_PEER in the table.
 *
 * It is open while the leader has a table (../leader.h). Without a usable store it peers
 * the hosts that have blocks, and gives out none. Loop thread only. */
#ifndef PRL_NETWORK_H
#define PRL_NETWORK_H

#include <muster/store.h>

#include "../feed.h"
#include "../structs.h"
#include "blocks.h"
#include "exemptions.h"

/* What a host has found on the way to a peer. */
struct prl_path {
    uint32_t state; /* enum svc_path */
    uint16_t mtu;
    uint64_t round_trip_us, probe;
    uint32_t silent_task; /* the address of one that has not answered the probe, or 0 */
    uint64_t loss_percent;
};
/* A host with a feed. */
struct prl_host {
    const char *id; /* of the agent */
    uint64_t joined_ms;
    struct svc_node *report; /* NULL: none yet */
    /* A peer's agent -> struct prl_path. Good ones are there only for a check. */
    struct mu_map paths;
    size_t answers;       /* to the latest probe */
    uint64_t calls_probe; /* of its latest SVC_LINE_ALL_CALLS */
};

/* See callers.h. */
struct prl_callers {
    struct prl_exemptions exemptions;
    bool is_known; /* they are read or made */
    bool must_store;
    bool has_failed;        /* a commit has, since the last tick */
    struct mu_map refusals; /* "CALLER SERVICE" -> uint64_t: when; the oldest first */
    uint64_t probe;         /* the number of the latest SVC_LINE_ALL_CALLS */
};

/* A check lists the good paths only with at most so many peers. */
enum { PRL_LISTED_PEERS_MAX = 100 };

struct prl_network {
    /* The owner sets these members of a zeroed struct. */
    const struct mu_host *host;
    struct svl_catalog *catalog;
    /* The agents that should have a feed and have none, and those that are awaited. */
    const struct mu_map *expected, *awaited;
    void (*has_work)(void *arg); /* call prl_network_settle() in the next turn */
    void *arg;
    bool is_enabled;
    /* Without the flag in either form, the stored choice replaces isolates_groups. */
    bool isolates_groups, has_isolation_flag;
    struct prl_range flag_range;

    const struct mu_store_calls *store; /* NULL: --no-store */
    struct mu_store *part;
    bool is_loaded, is_restored, is_committing, is_storing_isolation;

    /* The rest is zero while the network is closed. */
    struct svl_feed *feed;
    uint64_t opened_ms;
    struct prl_blocks blocks;
    struct prl_callers callers;
    struct mu_map hosts;   /* an agent's id -> struct prl_host */
    struct mu_map peers;   /* the agents that have a node in the table */
    struct mu_map touched; /* the agents whose obstacles may have changed */
    bool has_read;         /* `blocks` began with the store's entries */
    bool is_in_use;        /* a host or an app has asked for the network */
    bool has_range;        /* the store has the range of `blocks` */
    bool is_unsure;        /* the store may lack blocks that hosts have */
    bool is_own_commit;    /* the commit that is under way belongs to `blocks` */
    char *store_error;     /* of the last commit */
    uint64_t retry_ms;     /* no commit before this time */
    uint64_t probe;        /* the number of the latest */
};

/* Open and close the store. Without a store, the start succeeds too. */
int prl_network_start(struct prl_network *n, struct mu_error *err);
void prl_network_stop(struct prl_network *n);
/* Open it before the catalog reads anything. */
void prl_network_open(struct prl_network *n, struct svl_feed *feed);
/* Changes nothing in the table. */
void prl_network_close(struct prl_network *n);
/* Whether snapshots may begin: the store is read, or waiting for it is of no use. */
bool prl_network_is_known(const struct prl_network *n);
/* Whether the cluster has ever used the network. This works while it is closed. */
bool prl_network_is_stored(const struct prl_network *n);

void prl_network_joined(struct prl_network *n, const char *agent_id);
void prl_network_left(struct prl_network *n, const char *agent_id);
/* A line from this host about itself, a path or calls. */
void prl_network_heard(struct prl_network *n,
                       const struct svl_peer *from,
                       const struct svc_line *line);
/* A host has this peer, and its snapshot lacked it. Returns the id of the peer's agent if
 * hosts should keep the peer although the registry lacks the agent, or else NULL. */
const char *prl_network_told(struct prl_network *n, const struct svc_node *peer);
/* The agent's row has changed. Call this before the hosts learn that it is settled. */
void prl_network_agent(struct prl_network *n, const char *agent_id);
void prl_network_settle(struct prl_network *n);
/* Call it once a second. */
void prl_network_tick(struct prl_network *n);

/* For `place` of struct svl_catalog. */
enum svl_place
prl_network_place(const struct prl_network *n, const struct svl_agent *a, const char *ip);
/* The agent's node in the table, or NULL. */
const struct svc_node *prl_network_peer(const struct prl_network *n,
                                        const char *agent_id);
/* The host's name, or else the id. */
const char *prl_network_name(const struct prl_network *n, const char *agent_id);

#endif
