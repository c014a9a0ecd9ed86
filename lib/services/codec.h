/* The lines in which the table of services travels and is stored: one JSON object each.
 *
 * The same lines go down the feed, to a host's disk and to the name server. A decoder
 * skips members and types of lines that it does not know, so later versions may add both.
 * It checks every value, and drops a bad entry alone. copy.h applies lines to a table.
 * No I/O. */
#ifndef MU_SERVICES_CODEC_H
#define MU_SERVICES_CODEC_H

#include <muster/buf.h>
#include <muster/error.h>

#include "services/table.h"

#define SVC_FEED_PATH "/muster/services/feed"
#define SVC_FEED_PROTOCOL "muster-services" /* the value of the header Upgrade */
#define SVC_OWN_FILE "file" /* in place of a version: one of --gateway_certificates */
/* The id of the problem of a host that says `filters_ports`, but fails to do so. */
#define SVC_PORTS_PROBLEM "port filter"

enum svc_limits {
    SVC_WORD_MAX = 128,
    SVC_LINE_MAX = 1024 * 1024,
    SVC_REQUESTS_MAX = 100 * 1000 * 1000, /* in one line */
    SVC_TEXT_MAX = 1024, /* an id, a path or a text; the encoder cuts longer free texts */
    SVC_LIST_MAX = 4096, /* the encoder cuts longer lists */
    SVC_PING_MS = 5000,  /* each side of the feed sends a line at least this often */
    SVC_SILENCE_MS = 20000 /* and hangs up after this time without a line */
};

/* The comments name the members of struct svc_line that a type uses. */
enum svc_line_type {
    SVC_LINE_SKIPPED = 0, /* of a later version, or bad */
    SVC_LINE_PING,        /* in both directions; it gets no answer */

    /* From the leader. A snapshot is BEGIN, entries and AWAITED in any order, and END. It
     * may come in parts, with changes between them. A copy applies each line at once. */
    SVC_LINE_BEGIN,
    SVC_LINE_AWAITED, /* id: an agent that has not returned to this leader yet */
    SVC_LINE_END,     /* removes all that the snapshot lacks, except on awaited agents */
    /* id: an awaited agent that has returned or is given up. Removes those of its
     * instances that no line has named since BEGIN. */
    SVC_LINE_SETTLED,
    SVC_LINE_SERVICE,       /* service */
    SVC_LINE_INSTANCE,      /* instance */
    SVC_LINE_NODE,          /* node */
    SVC_LINE_SERVICE_GONE,  /* id */
    SVC_LINE_INSTANCE_GONE, /* id */
    SVC_LINE_NODE_GONE,     /* id */

    /* From a host to the leader. A new connection starts without problems. */
    SVC_LINE_HELLO, /* id: the agent; has_names, is_gateway, text: see below */
    /* number: all lines up to this one are in effect. The host has reported the
     * connections of each instance that these lines made SVC_LEAVING before it. */
    SVC_LINE_APPLIED,
    SVC_LINE_CONNECTIONS, /* id: a leaving instance; open (0: it is drained) */
    /* id: names the problem on this host; service_id (NULL: it concerns the host); text:
     * a sentence (NULL: the problem is over) */
    SVC_LINE_PROBLEM,

    /* From the leader to a host that `remembers`, just before END. The host answers with
     * entries that the snapshot lacks (svc_copy_tell()), and then with TOLD. */
    SVC_LINE_ASK, /* wants_all */
    SVC_LINE_TOLD,

    /* The private network. A host reports about itself with an SVC_LINE_NODE of the kind
     * SVC_PEER, after its hello and after each change. */
    SVC_LINE_PROBE, /* from the leader; probe: try all peers, and answer with this */
    /* From a host; id: the peer's agent; path, mtu, round_trip_us, loss_percent; text
     * (the address of a task there that has not answered the probe); probe (0: the host
     * has noticed a change by itself). A new connection starts with all paths unknown. */
    SVC_LINE_PATH,

    /* From a host: requests, bad, slow, not_503 and repeated since its last such line.
     * Either id: an instance, and its agent_id. Or service_id: the requests found no
     * instance. */
    SVC_LINE_REQUESTS,

    /* From a host; id: an instance; service_id, port_id; is_gateway: which of its proxies
     * has made the role check; passes, or else text: why not. With neither, the proxy has
     * no result any more. A new connection starts with none. */
    SVC_LINE_ROLE,

    /* From a gateway; id: a site's name; the thumbprint and the version that it serves;
       text: a phrase that says what is in the way. A new connection starts with none. */
    SVC_LINE_SITE,

    /* From a host; id: an instance that fails its requests; is_gateway: which of its
     * proxies has ejected it; passes: that is over. A new connection starts with none. */
    SVC_LINE_EJECTION,

    /* From a host; service_id; requests: new connections to its TCP ports; bad: those
     * that have reached no instance. */
    SVC_LINE_TCP_COUNTS,

    /* From a host; id: an app, a job or SVC_BRIDGES; service_id: a service of another
     * project. passes: a connection has needed an exemption (reach.h). Otherwise it was
     * refused. */
    SVC_LINE_CALL,
    /* From the leader; probe: report the calls up to now. The host repeats this line when
     * it has done so. */
    SVC_LINE_ALL_CALLS
};

enum svc_path {
    SVC_PATH_UNKNOWN = 0,
    SVC_PATH_GOOD,
    SVC_PATH_NO_HANDSHAKE,
    SVC_PATH_NO_ANSWER,  /* to a small packet, in spite of a handshake */
    SVC_PATH_TOO_NARROW, /* only packets of up to `mtu` bytes get an answer */
    SVC_PATH_LOSSY
};

struct svc_line {
    uint32_t type;
    uint64_t number; /* any line from the leader may have one; 0: none */
    const char *id, *service_id, *agent_id;
    /* SVC_LINE_HELLO: the host's --gateway_groups, with commas; NULL: none */
    const char *text;
    bool has_names, is_gateway;
    const char *thumbprint, *version;
    bool takes_sites; /* SVC_LINE_HELLO: the host knows SVC_SITE */
    bool remembers;   /* SVC_LINE_HELLO: the host has a table, and answers SVC_LINE_ASK */
    bool wants_all;   /* SVC_LINE_ASK: also all instances on awaited agents */
    /* SVC_LINE_AWAITED, which may then also follow END: the copy sets this member of the
     * agent's instances, which the leader does not know. */
    bool seems_dead;
    /* SVC_LINE_HELLO of a gateway. NULL or 0: all addresses, no such port. */
    const char *gateway_ip;
    uint16_t http_port, https_port;
    bool spares_ipv6;      /* SVC_LINE_HELLO: an upgraded gateway that could serve IPv6 */
    bool checks_roles;     /* SVC_LINE_HELLO: the host knows role_path */
    bool checks_passwords; /* SVC_LINE_HELLO: the host knows credentials */
    bool filters_ports;    /* SVC_LINE_HELLO: see apps/compose/host_ports.h */
    /* SVC_LINE_HELLO: the host knows maintenance, requests_per_minute and headers. */
    bool defends_sites;
    bool has_own_tls; /* SVC_LINE_HELLO: it has trusted proxies or certificate files */
    bool passes;
    const char *port_id;
    uint64_t open;
    uint64_t requests, bad, slow;
    uint64_t not_503;  /* see <muster/request_counts.h> */
    uint64_t repeated; /* the part of not_503 that a proxy has sent again */
    uint64_t probe, round_trip_us, loss_percent;
    uint32_t path; /* enum svc_path */
    uint16_t mtu;
    /* Only the decoder fills these. Set one to NULL if you take its entry. */
    struct svc_service *service;
    struct svc_instance *instance;
    struct svc_node *node;
    void *parsed; /* private: it owns the strings */
};

/* Each encoder appends one line with its newline. */
void svc_encode_service(struct mu_buf *out, const struct svc_service *s, uint64_t number);
void svc_encode_instance(struct mu_buf *out,
                         const struct svc_instance *i,
                         uint64_t number);
void svc_encode_node(struct mu_buf *out, const struct svc_node *n, uint64_t number);
/* For all other types. */
void svc_encode_line(struct mu_buf *out, const struct svc_line *line);

/* Decode a line, with or without its newline. `out` is filled in EVERY case, and needs
 * svc_line_release(). After MU_E_INVALID it has the line's number, if that was readable.
 * Its type is then SVC_LINE_SKIPPED, or for a bad entry with a good id the matching
 * SVC_LINE_*_GONE, so that no outdated entry stays. */
int svc_decode_line(const char *text,
                    size_t len,
                    struct svc_line *out,
                    struct mu_error *err);
void svc_line_release(struct svc_line *line);

/* The decoder's rules. The leader applies them first, and tells the user. */
bool svc_is_id(const char *text);   /* not empty, and without control characters */
bool svc_is_name(const char *text); /* a DNS name of a-z, 0-9, '-' and '_'; no last dot */
bool svc_is_host(const char *text); /* of a route: such a name, or "*." and a name */
bool svc_is_path(const char *text); /* '/', then letters, digits and -._~/%+,=:@!*()& */
bool svc_is_key(const char *text);  /* of WireGuard: 32 bytes in Base64 */
bool svc_is_word(const char *text); /* letters, digits, '-' and '_' */
bool svc_is_ip(const char *text);   /* numeric IPv4 or IPv6 */
/* IPv4, and neither in 0/8, 127/8 or 169.254/16, nor multicast or above. */
bool svc_is_virtual_ip(const char *text);

/* Cuts a stream of bytes into lines. A zeroed struct is ready. */
struct svc_splitter {
    struct mu_buf rest;
    bool is_skipping;
};
/* `line` has no newline. It is NULL for a line of more than SVC_LINE_MAX bytes. Return
 * false to stop: svc_split() then does not touch the splitter again, so the callback may
 * have released it. */
typedef bool (*svc_line_cb)(void *arg, const char *line, size_t len);
/* Returns false if the callback has stopped it. */
bool svc_split(
    struct svc_splitter *s, const char *data, size_t len, svc_line_cb cb, void *arg);
/* The splitter is ready for another stream afterwards. */
void svc_splitter_release(struct svc_splitter *s);

#endif
