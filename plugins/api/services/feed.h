/* Sends the table to the hosts, and reads their answers (services/codec.h).
 *
 * Each entry is encoded once. Its line is stored for snapshots, and appended to one log
 * of changes, in which every host has its own position. Changes and the pieces of a
 * snapshot alternate on a link, so each line is newer than the lines before it. A host
 * that falls further behind than a snapshot is long is cut, and dials again. The end of a
 * snapshot makes a host drop entries, so the feed first asks the host for them (kept.h).
 *
 * The feed has no timers. Its owner calls svl_feed_send() and svl_feed_tick(). Loop
 * thread only. */
#ifndef SVL_FEED_H
#define SVL_FEED_H

#include <muster/host.h>

#include "services/codec.h"

struct svl_host_problem {
    char *service; /* NULL: it concerns the host */
    char *text;
};

struct svl_peer_site {
    char *thumbprint, *version, *obstacle; /* as in SVC_LINE_SITE */
};

/* A host that has said hello. */
struct svl_peer {
    char *agent_id;
    char ip[64]; /* from which it has connected */
    bool has_names, is_gateway, spares_ipv6, has_own_tls, filters_ports, defends_sites;
    char *groups, *gateway_ip; /* as in SVC_LINE_HELLO */
    uint16_t http_port, https_port;
    struct mu_map problems; /* id -> struct svl_host_problem */
    struct mu_map sites;    /* a name -> struct svl_peer_site */
    /* The ids of the instances that its inner proxy and its gateway have ejected. */
    struct mu_map ejected[2];
    /* When it last advanced, or was last up to date. 0: it has applied all changes. */
    uint64_t behind_since_ms;
};

/* Callbacks may put and remove entries, and call nothing else of the feed. */
struct svl_feed_events {
    void (*has_work)(void *arg); /* call svl_feed_send() in the next turn of the loop */
    void (*joined)(void *arg, const struct svl_peer *p);
    void (*left)(void *arg, const struct svl_peer *p);
    void (*applied)(void *arg, const struct svl_peer *p, uint64_t change);
    void (*connections)(void *arg,
                        const struct svl_peer *p,
                        const char *instance,
                        uint64_t open);
    /* A host has entries that its snapshot lacks. These callbacks may also call
     * svl_feed_await(). The host gets their changes before its snapshot ends. */
    void (*told_instance)(void *arg, const struct svc_instance *i);
    void (*told_service)(void *arg, const struct svc_service *s);
    void (*told_node)(void *arg, const struct svc_node *n);
    /* A line about the private network: a host's own node, or a path. */
    void (*network)(void *arg, const struct svl_peer *p, const struct svc_line *line);
    void (*requests)(void *arg, const struct svc_line *line);
    void (*role)(void *arg, const struct svl_peer *p, const struct svc_line *line);
};

struct svl_feed;
struct svl_feed *svl_feed_create(const struct mu_host *host,
                                 const struct svl_feed_events *events,
                                 void *arg);
/* Closes all links, without events. */
void svl_feed_close(struct svl_feed *f);
/* Free a part of a closed feed. Returns true when f itself has been freed. */
bool svl_feed_destroy_some(struct svl_feed *f);

/* Pass these events to the table, with the feed as their argument. */
extern const struct svc_table_events svl_feed_table_events;
/* The agent has not returned to this leader yet, or the wait for it is over. */
void svl_feed_await(struct svl_feed *f, const char *agent_id, bool is_awaited);
/* The host of this awaited agent seems dead. */
void svl_feed_await_dead(struct svl_feed *f, const char *agent_id);
/* Send a line to the hosts that get changes at the moment. */
void svl_feed_announce(struct svl_feed *f, const struct svc_line *line);
/* The table may replace what the hosts have. Until then they get only pings. */
void svl_feed_open(struct svl_feed *f);
/* The number that a host confirms when it has applied all changes so far. */
uint64_t svl_feed_change(const struct svl_feed *f);
/* Whether the host has applied all changes, including those that are not sent yet. */
bool svl_feed_is_applied_by(const struct svl_feed *f, const struct svl_peer *p);

/* Take over the request's connection. */
void svl_feed_accept(struct svl_feed *f, struct mu_http_exchange *x);
/* End the link of this agent, if it has one. A living host dials again. */
void svl_feed_cut(struct svl_feed *f, const char *agent_id, const char *why);
/* Write a limited amount. has_work follows if more is left. */
void svl_feed_send(struct svl_feed *f);
/* Call it once a second. It pings, and cuts dead links and those above links_max. */
void svl_feed_tick(struct svl_feed *f, size_t links_max);

size_t svl_feed_link_count(const struct svl_feed *f);
/* The hosts that have a table, and have not told yet what it has. */
size_t svl_feed_untold_count(const struct svl_feed *f);
/* An agent's id -> struct svl_peer. */
const struct mu_map *svl_feed_peers(const struct svl_feed *f);

#endif
