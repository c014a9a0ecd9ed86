/* This host's copy of the table of services, and all that follows it.
 *
 * Lines come from the disk at the start, and then from the feed. Each change goes on to
 * the disk, the name server, HAProxy and the rules, as far as the owner has set them.
 * What these report goes up the feed. Loop thread only. */
#ifndef TRF_LOCAL_TABLE_H
#define TRF_LOCAL_TABLE_H

#include "addresses.h"
#include "feed.h"
#include "haproxy/haproxy.h"
#include "interfaces/gateway.h"
#include "name_server.h"
#include "network.h"
#include "services/copy.h"
#include "store.h"

/* The private network hears of the changes after the load, and of the feed. */
struct trf_table_follower {
    struct svc_table_events changes;
    void (*opened)(void *arg, const char *peer_id);       /* the hello is sent */
    void (*line)(void *arg, const struct svc_line *line); /* it is applied */
    void (*ports)(void *arg);                             /* public_ports has changed */
};

struct trf_table {
    /* The owner sets, opens and closes these. Each pointer may be NULL. */
    const struct mu_host *host;
    struct trf_addresses addresses;
    struct trf_store *store;
    struct trf_network *network;
    struct trf_names *names;
    struct hap *hap;
    struct trf_feed *feed;
    const struct trf_table_follower *follower;
    void *follower_arg;
    struct svc_line hello; /* without the id */

    struct svc_copy copy;
    struct trf_range private_range;
    char *peer_id, *absence; /* see trf_table_report_absence() */
    /* The programs run, and may know more than the stored table. They are left alone
     * until the leader's table has come. */
    bool is_behind;
    bool did_programs_run, awaits_tunnel;
    bool is_loading, has_hap_begun, has_snapshot_ended;
    struct mu_buf changes;   /* the lines since the feed last paused */
    struct mu_map problems;  /* id -> struct trf_problem */
    struct mu_map busy;      /* the leaving instances whose last count was not 0 */
    struct mu_map kept;      /* the ids of the nodes of the kind SVC_KEPT */
    struct mu_map bad_paths; /* the ids of the agents that the tunnel serves badly */
    struct mu_map
        public_ports; /* the set of those that the gateway has got, in decimal */
    /* HAProxy's marks grow from feed to feed, while each leader counts anew. */
    uint64_t mark_base, last_mark;
    uint64_t applied_mark, confirmed_mark, mark_limit;
};

/* All three take the struct trf_table as their argument. */
extern const struct trf_names_events trf_table_names_events;
extern const struct trf_feed_events trf_table_feed_events;
extern const struct hap_events trf_table_hap_events;

/* Set `host` and the range first. Opens and reads the store, unless dir is NULL. */
void trf_table_load(struct trf_table *t, const char *dir, bool do_programs_run);
/* Pass the table on to the network, or to HAProxy, after setting that member. */
void trf_table_tell_network(struct trf_table *t);
void trf_table_tell_hap(struct trf_table *t);
/* HAProxy gets the endpoints of the private network only in this range, whose packets
 * cannot leave the host in plain text. At first there is none. */
void trf_table_set_private_range(struct trf_table *t, struct trf_range range);
/* While this is set, a host that has booted starts no HAProxy. A visitor who is refused
 * tries another gateway, but one who comes before the tunnel would get an error. */
void trf_table_await_tunnel(struct trf_table *t, bool awaits);
/* Tell this leader and each later one that the host has left the private network, so that
 * its peers drop it. `why` is a phrase. */
void trf_table_report_absence(struct trf_table *t, const char *why);
/* Confirm no later mark than this one to the leader. UINT64_MAX: there is no limit. */
void trf_table_limit_marks(struct trf_table *t, uint64_t limit);
/* Report the connections of a leaving instance that no proxy carries. */
void trf_table_direct_connections(struct trf_table *t,
                                  const char *instance_id,
                                  uint32_t count);
/* Takes the event quality() of private/paths.h. */
void trf_table_set_path(struct trf_table *t,
                        const char *agent_id,
                        bool is_mute,
                        bool is_poor);
/* See hosts() in interfaces/gateway.h. */
void trf_table_list_hosts(const struct trf_table *t, plug_cluster_host_cb cb, void *arg);
/* See depends_on_others() in interfaces/gateway.h. */
bool trf_table_depends_on_others(const struct trf_table *t, const char *agent_id);
/* Takes the content of `ports`. */
void trf_table_set_public_ports(struct trf_table *t, struct mu_map *ports);
/* Return for whom the leader keeps this port of this host, or NULL. */
const char *trf_table_keeper(const struct trf_table *t, uint16_t port);
/* Log a problem, and report it to this leader and each later one. service_id NULL: it is
 * the host's. text NULL: it is over. */
void trf_table_problem(struct trf_table *t,
                       const char *id,
                       const char *service_id,
                       const char *text);
void trf_table_release(struct trf_table *t);

#endif
