/* The table of services: what the leading master tells the hosts about names and traffic.
 *
 * The plugin api/services builds the table and decides everything. The plugin api/traffic
 * and the name server keep a copy, and only carry it out. codec.h has the lines in which
 * the table travels and is stored. An entry never changes: a change replaces it. The
 * entries own their strings, and absent strings are NULL. Addresses are numeric. No I/O.
 */
#ifndef MU_SERVICES_TABLE_H
#define MU_SERVICES_TABLE_H

#include <muster/task.h>

#include "base/map.h"
#include "services/codec_maintenance.h"

#define SVC_DOMAIN "muster"
#define SVC_VIP_PREFIX "vip:" /* of the ids of services from VIP labels */

#define SVC_PEER_PREFIX "peer:" /* before the agent's id, in the id of an SVC_PEER */
#define SVC_SITE_PREFIX "site:" /* before the name, in the id of an SVC_SITE */
#define SVC_RANGE_ID "range"
/* Of the ids of UDP ports. So no TCP port has their endpoints. */
#define SVC_UDP_PREFIX "udp/"

enum {
    SVC_MEMBER_MAX = 4096, /* the length of a member: see reach.h */
    SVC_BLOCK_BITS = 24,
    SVC_BLOCKS_MAX = 64 /* of one host */
};

/* One way in which clients reach a port of a service. */
enum svc_door_kind {
    SVC_INNER = 1, /* `port` at the service's address, on every host with names */
    SVC_PUBLIC,    /* `port` on the own addresses of the gateways */
    SVC_ROUTE,     /* HTTP requests to the gateways for `host` and `path` */
    SVC_LOOPBACK   /* `port` on the gateways' loopback */
};
struct svc_door {
    uint32_t kind;
    uint16_t port;
    char *host, *path; /* host in lower case; path: a prefix of whole segments */
    bool wants_https;  /* SVC_ROUTE: plain requests are redirected */
    /* Only for doors from marathon-lb's labels. A gateway serves such a door if its
     * --gateway_groups has one of these groups, or "*". */
    struct mu_strings groups;
    /* The rest comes from `expose`. */
    bool prefers_https; /* as wants_https, once the name has a certificate */
    bool strips_path;
    char *redirect_to;            /* the host name to which all requests are sent on */
    uint32_t timeout_s;           /* 0: the usual one */
    struct mu_strings allowed;    /* networks of clients; none: all */
    char *credentials;            /* see traffic/basic_auth.h; NULL: no password */
    uint32_t requests_per_minute; /* of one client; 0: no limit */
    char *headers;                /* of responses: see traffic/headers.h; NULL: none */
};
static inline bool svc_door_is_guarded(const struct svc_door *d)
{
    return d->allowed.count > 0 || d->credentials != NULL;
}
struct svc_door svc_door_copy(const struct svc_door *d);
void svc_door_release(struct svc_door *d);

struct svc_port {
    char *id;                /* unique in the service: the port's name, or its index */
    bool is_http, is_sticky; /* is_http: each request is balanced, not each connection */
    /* The port is HTTP only for the gateways. Its inner doors pass on any bytes. */
    bool is_tcp_inside;
    bool is_http2, sends_proxy; /* the instances expect HTTP/2, or the PROXY protocol */
    struct svc_door *doors;
    size_t door_count;
    /* Only instances that pass GET role_path at their port role_port_id get the traffic.
     * NULL: the port has no role check. */
    char *role_path, *role_port_id;
};
/* Whether one of the port's routes admits only some clients. The other routes must then
 * pass no request that the instance could take for that one. */
bool svc_has_guarded_route(const struct svc_port *p);
static inline bool svc_is_http_inside(const struct svc_port *p)
{
    return p->is_http && !p->is_tcp_inside;
}
struct svc_udp_port {
    char *id;             /* begins with SVC_UDP_PREFIX */
    uint16_t port;        /* at the service's address */
    uint16_t public_port; /* on the gateways; 0: none */
    bool is_loopback;     /* only their loopback has it */
};
/* An app, a pod, or all ports that have the same VIP label. It exists without instances
 * too. Each host gives a service with a name an address of its own choice. */
struct svc_service {
    char *id;   /* "/shop/db", or "vip:" and the name or the address */
    char *name; /* "db.shop.muster", "db.marathon.l4lb.thisdcos.directory" */
    /* Without a name: the IPv4 address of a VIP label. With a name: NULL on the feed, and
     * in a host's copy the address that this host has chosen. */
    char *address;
    struct svc_port *ports;
    size_t port_count;
    struct svc_udp_port *udp_ports;
    size_t udp_port_count;
    /* Further names, in lower case, for the tasks of the service's own group. */
    struct mu_strings aliases;
    /* Only in the private network. reach.h says what these mean. */
    char *member;
    bool is_closed;
    struct mu_strings reachable_from;
    bool is_of_project;
    struct mu_strings exempt_callers;
    uint32_t slow_ms; /* a later answer counts as slow; 0: MU_SLOW_MS */
    uint64_t version; /* of the instances that fit its definition; 0: not known */
    bool has_release; /* hosts report its requests each second */
    /* The kernel leads plain TCP to the instances: that of the tasks which may reach all
     * ports, and that of the public ports. */
    bool direct_peers, direct_clients;
    bool prefers_own_host; /* a gateway gives direct clients to its own instances */
    struct svc_maintenance maintenance; /* of its project */
};
bool svc_has_role_check(const struct svc_service *s);
/* Whether the same callers reach both. */
bool svc_same_policy(const struct svc_service *a, const struct svc_service *b);

enum svc_state {
    /* The leader cannot tell. A copy of the table keeps the state that it has for this
     * instance, and takes SVC_DOWN if it has none. So copies never hold this state. */
    SVC_UNKNOWN = 0,
    SVC_UP,     /* it gets traffic, and has names */
    SVC_DOWN,   /* no new traffic and no names; its connections go on */
    SVC_LEAVING /* the same, and hosts report its connections until none is left */
};
/* The place where an instance receives the traffic of one port of a service. */
struct svc_endpoint {
    char *service, *port_id;
    char *ip;
    uint16_t port;
    uint16_t container_port; /* behind a host's UDP port; 0: it is the same as `port` */
    /* The port's role check, at `ip`. It decides in the place of SVC_UP and SVC_DOWN. An
     * endpoint gets traffic only while it has the same role_path as its port. */
    uint16_t role_port;
    char *role_path;
};
/* A port of a task's DiscoveryInfo, for the SRV records of Mesos-DNS. */
struct svc_listed_port {
    char *name, *protocol;
    uint16_t port;
};
/* A task of any framework. A pod has one instance for each of its containers. */
struct svc_instance {
    char *id; /* the framework's id, a slash, and the task's id */
    char *agent_id, *agent_ip;
    uint32_t state;
    struct svc_endpoint *endpoints;
    size_t endpoint_count;
    char *service; /* the id of its app or pod, for the records below "tasks." */
    /* Mesos-DNS' names are made from the remaining members. */
    char *task_id, *task_name, *discovery_name, *framework_name;
    /* Another app has the name in which hyphens replace the dots of the task's name. */
    bool lacks_label;
    char *container_ip;
    struct svc_listed_port *listed;
    size_t listed_count;
    uint16_t *host_ports;
    size_t host_port_count;
    /* Set if container_ip is an address of the private network. The endpoints are then
     * there too, and a host without that network must not use them. */
    char *member;
    bool is_running; /* healthy or not, on an agent that answers, and not to be ended */
    /* It runs, and is down only because it has not opened its ports. Peers may use it. */
    bool awaits_ports;
    bool seems_dead;     /* its host does. A name lists it only for want of others */
    bool has_role_check; /* its service has */
    bool has_number;     /* of an instance with volumes */
    uint32_t number;
    uint64_t version; /* the same for instances that run the same; 0: not known */
};

/* Addresses of the private network that belong to one host. */
struct svc_block {
    uint32_t first;   /* in host byte order */
    int64_t since_ms; /* the leader's wall-clock time when the host got it */
};

/* A master, an agent or a scheduler, for Mesos-DNS' names. SVC_KEPT is a port that a
 * gateway on the host with this address must leave alone, and `name` says for whom.
 * SVC_RANGE is the private network's range, in `ip` and prefix_bits. SVC_PEER is a host
 * in that network: its host name, and the address and port of its tunnel.
 * SVC_SITE is a host name whose certificate the cluster looks after. SVC_ALL_SITES says
 * that the leader has told all of these. SVC_SOURCE is the address from which an agent
 * connects to the leader, if it advertises another one. */
enum svc_node_kind {
    SVC_LEADER = 1,
    SVC_MASTER,
    SVC_AGENT,
    SVC_FRAMEWORK,
    SVC_KEPT,
    SVC_RANGE,
    SVC_PEER,
    SVC_SITE,
    SVC_ALL_SITES,
    SVC_SOURCE
};
struct svc_node {
    char *id; /* unique among all kinds */
    uint32_t kind;
    char *name; /* of a framework */
    char *ip;
    uint16_t port;
    uint16_t prefix_bits;
    /* For SVC_SITE, as in interfaces/https.h. A console has the leader's `ip` and
     * `port`, if that takes visitors, and their pass in `key`. */
    char *thumbprint, *version;
    bool is_console;
    bool is_everywhere; /* all gateways have once served the name, so redirects begin */
    /* The rest is for SVC_PEER. */
    char *key; /* public, in Base64; NULL: the host has no tunnel */
    uint16_t mtu;
    struct svc_block *blocks;
    size_t block_count;
    /* Only in a host's report about itself. obstacle is a phrase that says why no task
     * can join the network there, and tunnel_obstacle why the host has no tunnel.
     * engine_obstacle concerns only the tasks of its Docker engine. */
    char *obstacle, *tunnel_obstacle, *engine_obstacle;
    uint16_t wanted_blocks; /* in all */
    bool lacks_module;      /* it runs wireguard-go */
};

/* Each callback tells of one change. `before` is NULL for a new entry, and `after` for a
 * removed one. The table has changed already, and `before` is freed afterwards. An entry
 * that equals the stored one is no change. Callbacks may be NULL, and must not change the
 * table. An instance may name a service or a port that the table lacks. */
struct svc_table_events {
    void (*service)(void *arg,
                    const struct svc_service *before,
                    const struct svc_service *after);
    void (*instance)(void *arg,
                     const struct svc_instance *before,
                     const struct svc_instance *after);
    void (*node)(void *arg, const struct svc_node *before, const struct svc_node *after);
};

/* Zero it, and set `events` and `arg`. The maps go from an entry's id to the entry. */
struct svc_table {
    struct mu_map services, instances, nodes;
    const struct svc_table_events *events;
    void *arg;
    bool is_copy; /* see SVC_UNKNOWN */
};

/* The table takes the entry, which is on the heap like all that it points to. */
void svc_table_put_service(struct svc_table *t, struct svc_service *s);
void svc_table_put_instance(struct svc_table *t, struct svc_instance *i);
void svc_table_put_node(struct svc_table *t, struct svc_node *n);
/* An unknown id is ignored. */
void svc_table_remove_service(struct svc_table *t, const char *id);
void svc_table_remove_instance(struct svc_table *t, const char *id);
void svc_table_remove_node(struct svc_table *t, const char *id);
const struct svc_node *svc_table_get_site(const struct svc_table *t, const char *name);
/* Free all entries, without events. */
void svc_table_release(struct svc_table *t);

enum { SVC_LABEL_MAX = 63 };
/* Make one part of a DNS name from a text, as Mesos-DNS does. It may be empty. */
void svc_make_label(char out[SVC_LABEL_MAX + 1], const char *text, size_t len);

struct svc_service *svc_service_clone(const struct svc_service *s);
struct svc_node *svc_node_clone(const struct svc_node *n);
size_t svc_node_common_blocks(const struct svc_node *a, const struct svc_node *b);
void svc_service_destroy(struct svc_service *s);
void svc_instance_destroy(struct svc_instance *i);
void svc_node_destroy(struct svc_node *n);

#endif
