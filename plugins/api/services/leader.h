/* Joins the core's events, the catalog, the feed and the withdrawal.
 *
 * The leader is awake only while somebody needs the table: a host that routes traffic, or
 * a client that has asked lately. While it sleeps, it watches no tasks and keeps nothing.
 * Loop thread only. */
#ifndef SVL_LEADER_H
#define SVL_LEADER_H

#include "catalog.h"
#include "feed.h"
#include "primaries.h"
#include "private/obstacles.h"
#include "requests.h"
#include "roles.h"
#include "traefik/provider.h"

/* With at most this many tasks, a request makes the whole table before it is answered. */
enum { SVL_ASKED_TASKS_MAX = 10000 };

struct svl_leader {
    /* The owner sets these three members of a zeroed struct. */
    const struct mu_host *host;
    const struct mu_core *core;
    uint64_t drain_ms; /* --drain_connections_timeout */

    struct prl_network network; /* the owner sets its flags */
    struct prl_askers askers;
    struct svl_roles roles;         /* the owner sets its callback */
    struct svl_listener *listeners; /* the owner keeps the list */
    struct svl_listener *tcp_listeners, *attempt_listeners;
    struct svl_primaries primaries;
    struct mu_task_watcher watcher;
    struct mu_watch *watch; /* of the app scheduler */
    struct mu_timer *step, *due, *tick, *sweep;
    struct svl_retired *retired; /* tables that `sweep` frees in slices */
    uint64_t due_ms;
    uint64_t tables;   /* how many it has begun */
    bool knows_labels; /* this leadership has looked for Traefik's labels */

    /* The rest is zero while it sleeps. */
    struct svl_feed *feed;
    struct svl_catalog catalog;
    struct mu_report_place place; /* of report_tasks() */
    struct mu_reader *reader;     /* of the search for strangers */
    size_t views_read;            /* by that search */
    struct svcw *withdrawal;
    struct traefik_provider traefik;
    struct mu_map expected; /* the ids of agents that should have a feed, and have none */
    struct mu_map awaited; /* the ids of agents that have not returned after a failover */
    struct mu_map strangers; /* those of them that only the app scheduler knows */
    struct mu_map told;      /* those of them that only hosts know (kept.h) */
    struct mu_map doomed;    /* id -> struct svl_task, held since the last step */
    struct mu_map held;      /* id -> struct svl_task whose kill waits */
    bool is_watching;        /* the app scheduler */
    bool is_replaying;       /* the core reports old tasks, and holds no kill for that */
    bool is_open;            /* the table is complete, except for the awaited agents */
    bool knows_hosts;        /* this cluster has hosts that route traffic */
    bool must_restart;
    bool has_read_sites, knows_maintenance;
    uint64_t needed_ms;
};

/* Begin to watch. Returns MU_E_UNSUPPORTED if this process is no master. */
int svl_leader_attach(struct svl_leader *l);
void svl_leader_stop(struct svl_leader *l);
/* The interface "https" has other names. Takes the struct svl_leader. */
void svl_leader_sites_changed(void *arg);
/* The same for the interface "maintenance". */
void svl_leader_maintenance_changed(void *arg);
/* Make the table, or keep it for a while longer. This master must lead. Returns false if
 * the table is not complete yet. */
bool svl_leader_wake(struct svl_leader *l);
/* Return false if no host needs the table, and the cluster is too large to make or keep
 * one only because somebody looks at an app. */
bool svl_leader_is_worth_waking(const struct svl_leader *l);
/* As `obstacle` of <muster/network.h>. */
bool svl_leader_obstacle(struct svl_leader *l,
                         const char *agent_id,
                         bool is_for_engine,
                         struct mu_buf *text);
/* Answer a request for the feed. This master must lead. Returns NULL, or a sentence with
 * which the caller refuses the request. */
const char *svl_leader_feed(struct svl_leader *l, struct mu_http_exchange *x);

#endif
