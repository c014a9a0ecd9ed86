/* What the table asks of HAProxy, beside what the running worker has.
 *
 * A port of a service is a pool, which HAProxy knows as a backend. An address of its
 * instances is a server. A door is an entry of HAProxy's one map, and leads to a pool.
 * A change of the table only puts the touched objects on lists; commands.h works the
 * lists off. All keys and names here consist of checked characters. No I/O. */
#ifndef HAP_MODEL_H
#define HAP_MODEL_H

#include "base/list.h"
#include "outlier.h"
#include "services/codec.h"

#define HAP_MAP "table.map"

enum hap_kind {
    HAP_NO_KIND = 0,
    HAP_TCP,
    HAP_HTTP,
    HAP_STICKY,
    HAP_HTTP2,
    HAP_PROXIED,
    HAP_KINDS
};
extern const char *const hap_kind_names[HAP_KINDS];

static inline bool hap_is_tcp(uint32_t kind)
{
    return kind == HAP_TCP || kind == HAP_PROXIED;
}

/* What the servers of such a backend need beside the usual options. */
static inline const char *hap_kind_options(uint32_t kind)
{
    return kind == HAP_HTTP2 ? " proto h2" : kind == HAP_PROXIED ? " send-proxy-v2" : "";
}

struct hap_totals {
    uint64_t requests, errors, connections;
};

/* These two belong to requests.c. */
struct hap_pool_tally {
    uint64_t sessions, unconnected; /* the worker's counters at the last look */
    uint64_t refused, stalled;      /* not yet set off against other counters */
    uint64_t prompt, uploads;       /* answers that were not slow; open uploads */
    uint64_t connections;           /* the sessions of a TCP pool that are reported */
    uint32_t habit;                 /* of the server that has answered last */
    /* Errors and refused responses at the last look, and the errors that the servers'
     * counters have explained since. */
    uint64_t errors, denied, explained;
    bool was_open, is_due;
};
struct hap_server_tally {
    uint64_t answers, errors, broken, retried, moved, refused; /* at the last look */
    uint64_t ended;                                    /* sessions, at the last look */
    uint64_t slow, upgrades, unsupported, unavailable; /* noted, and not yet reported */
    /* Open requests: from before the last answer, counted as bad, and the rest. */
    uint64_t older, hung, waiting;
    uint64_t silent_ms, prompt; /* the time and the pool's count when the wait began */
    uint32_t arrivals;          /* looks during the wait that have found more requests */
    uint32_t habit;             /* rises with prompt answers, and falls with slow ones */
    /* What the next report has: requests with an outcome, and repeated attempts. */
    struct hap_outcomes {
        uint64_t requests, bad, slow, not_503, repeats;
    } unreported;
    uint64_t excuses;         /* answers, less the repeats that they have excused */
    uint64_t unsettled;       /* repeats that may yet end with an error of the proxy */
    struct hap_sample unread; /* for ejections.c */
    bool is_mixed; /* another instance has had the address since the last look */
};

struct hap_pool {
    const char *key;             /* the service's id and the port's, escaped */
    struct hap_service *service; /* NULL: no door of this host leads here */
    uint32_t kind;
    uint32_t number, live_kind; /* the worker has it as the backend "bNUMBER"; 0: not */
    bool is_fed; /* it has a service and a backend, so servers are wanted */
    struct mu_map servers;
    struct mu_list changed;
    struct hap_totals counted; /* the worker's counters at the last look */
    struct hap_pool_tally tally;
    uint32_t live_slow_ms;        /* in the worker's map; 0: no entry */
    struct mu_map live_pins;      /* likewise, as hap_pins_list() gives them */
    struct mu_pairs site_entries; /* see site_value.h */
    uint32_t last_server_number;
    /* Both are NULL without a role check. The path is a part of the key, so no backend
     * ever changes its check. */
    char *role_path, *port_id;
    struct mu_list with_role;
    struct mu_list watched; /* see ejections.h */
    uint64_t watched_until_ms;
    uint64_t needs_poor_paths_until_ms;
};

#define HAP_ROLE_MARK '_' /* in the name of a server */

/* With a role check, HAP_OFF is the weight 0, and the check goes on. */
enum hap_presence { HAP_ABSENT = 0, HAP_OFF, HAP_ON };
struct hap_server {
    /* "IP:PORT". With a role check "IP:PORT_CHECKPORT_HASH", where the hash stands for
     * the instance and the pool. So no result of a check passes to another instance. */
    const char *name;
    struct hap_pool *pool;
    uint32_t up_count, leaving_count; /* of the instances that have this address */
    uint32_t presence;                /* in the current worker */
    uint32_t used, used_in_old;       /* connections; kept only for leaving instances */
    uint32_t sweeps_left;             /* until its health check is enabled */
    struct mu_list changed, swept;
    struct mu_list mute;          /* linked while it answers no packet */
    uint32_t number;              /* its id in the worker's backend */
    char *instance_id, *agent_id; /* of the last instance here; NULL: not known */
    uint64_t version;             /* of that instance; 0: not known */
    struct hap_server_tally tally;
    struct hap_outlier outlier;
    bool is_ejected;
};

struct hap_claim {
    struct hap_door *door;
    struct hap_pool *pool;
    struct hap_service *service;
    bool wants_https, prefers_https, has_groups, is_loopback;
    char *site; /* see site_value.h; NULL: none */
    struct mu_list link;
};
struct hap_door {
    const char *key; /* "inner:IP:PORT", "public:PORT", "route:HOST/PATH/" */
    uint16_t public_port;
    struct mu_list claims;                  /* the first one wins */
    char *live_value;                       /* NULL: the worker lacks the key */
    uint64_t first_taken_ms, last_taken_ms; /* by another program; 0: never */
    char *refusal;                          /* why the public port is not open */
    struct mu_list changed;
};
struct hap_service {
    const char *id;
    struct hap_claim *claims;
    size_t claim_count;
    uint32_t slow_ms;
    uint64_t version;
    bool is_gone, has_release;
    char *fault;    /* a value that cannot be used */
    char *reported; /* the problem that the owner knows */
    struct mu_list changed;
};

struct hap_leaver {
    const char *id;
    struct hap_server **servers;
    size_t server_count;
    bool is_withdrawn, is_reported;
    uint32_t reported;
    struct mu_list link; /* in `draining` until it has no connections */
};

struct hap_model {
    bool has_inner, is_gateway, has_http, has_https;
    char *groups;
    struct mu_map services, pools, doors, leavers;
    struct mu_map backends;          /* "b7" to its pool */
    struct mu_map spares[HAP_KINDS]; /* the names of the worker's unused backends */
    struct mu_list changed_services, changed_pools, changed_doors, changed_servers;
    struct mu_list swept; /* servers that are off, or wait for their health check */
    struct mu_list draining;
    struct mu_list mute_servers;
    struct mu_list role_pools;
    size_t route_count;
    bool are_ports_changed;
    bool lacks_backends; /* only a reload can give a pool the backend that it needs */

    /* For requests.c. The owner sets all but `notes`. */
    void (*counted)(void *arg, const struct svc_line *line);
    void *counted_arg;
    uint64_t now_ms;
    bool drops_counts;   /* the growth may be old, or reported by an earlier agent */
    struct mu_map notes; /* a key of the stick table -> uint64_t: its last value */

    /* For ejections.c. */
    struct mu_list watched_pools;
    struct mu_map poor_paths;         /* a set of agents' ids */
    struct mu_map reported_ejections; /* a set of instances' ids */
};

void hap_model_init(struct hap_model *m, uint64_t seed);
void hap_model_release(struct hap_model *m);
/* s: NULL if the service is gone. */
void hap_model_set_service(struct hap_model *m,
                           const char *id,
                           const struct svc_service *s,
                           const char *address);
void hap_model_change_instance(struct hap_model *m,
                               const struct svc_instance *before,
                               const struct svc_instance *after);
/* Say whether HTTP and HTTPS are served, and why a public port is not (NULL: it is). */
void hap_model_set_web(struct hap_model *m, bool has_http, bool has_https);
void hap_door_set_refusal(struct hap_model *m, struct hap_door *d, const char *text);

/* Report the problems that have changed. text is NULL if a service has none left. */
void hap_model_review(struct hap_model *m,
                      void (*cb)(void *arg, const char *service_id, const char *text),
                      void *arg);

/* These find or make the object, and put it on its list of changed ones. */
struct hap_pool *hap_touch_pool(struct hap_model *m, const char *key);
struct hap_door *hap_touch_door(struct hap_model *m, const char *key);
struct hap_server *
hap_touch_server(struct hap_model *m, struct hap_pool *p, const char *name);
/* Each frees the object if neither the table nor the worker has a use for it. */
void hap_drop_unused_door(struct hap_model *m, struct hap_door *d);
void hap_drop_unused_server(struct hap_model *m, struct hap_server *s);
void hap_drop_pool(struct hap_model *m, struct hap_pool *p);

void hap_drop_notes(struct hap_model *m);
void hap_drop_pins(struct mu_map *pins);

bool hap_server_is_wanted(const struct hap_server *s);
/* The claim that the door serves, or NULL. */
const struct hap_claim *hap_door_winner(const struct hap_door *d);

struct hap_word {
    char text[32];
};
struct hap_word hap_backend_name(uint32_t number);
/* The map's value for a door: its `site`, the backend, and perhaps ":tcp", ":redirect" or
 * ":secure". The caller frees it. */
char *hap_door_value(const struct hap_claim *c, uint32_t number, uint32_t kind);

bool hap_model_has_server(const struct hap_model *m, const char *address);
/* A mute server is not wanted while its pool has another that is up and not mute. */
void hap_model_set_mute(struct hap_model *m, const char *address, bool is_mute);

#endif
