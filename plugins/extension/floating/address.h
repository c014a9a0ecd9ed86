/* A floating address, and what the leader, an agent and a keeper tell each other about
 * it. The structs own no memory, so they are copied by assignment. No I/O. */
#ifndef FLO_ADDRESS_H
#define FLO_ADDRESS_H

#include <stdio.h>

#include "interfaces/gateway.h"

#define FLO_AGENT_PATH "/muster/floating/agent"
#define FLO_KEEPER "muster-address"
#define FLO_SOCKET "keeper.sock" /* in the keeper's directory */

enum {
    FLO_ADDRESSES_MAX = PLUG_FLOATING_MAX,
    FLO_PEERS_MAX = 32,
    FLO_PHRASE_BYTES = 320,
    FLO_MESSAGE_BYTES = 32 * 1024,
};

/* Print into an array. A long text is cut. */
#define FLO_PRINT(array, ...) flo_print(array, sizeof(array), __VA_ARGS__)
__attribute__((format(printf, 3, 4))) void
flo_print(char *out, size_t size, const char *fmt, ...);

/* In the spelling of inet_ntop(). "": none. */
struct flo_ip {
    char s[INET6_ADDRSTRLEN];
};
/* False unless one host can have this address, and others can reach it there. */
bool flo_ip_parse(const char *text, struct flo_ip *out);
bool flo_ip_is_v6(const struct flo_ip *ip);
bool flo_ip_equals(const struct flo_ip *a, const struct flo_ip *b);

/* Oldest first. */
struct flo_ips {
    struct flo_ip v[FLO_PEERS_MAX];
    size_t count;
};
/* The index, or `count` if the list lacks it. */
size_t flo_ips_find(const struct flo_ips *list, const struct flo_ip *ip);
bool flo_ips_has(const struct flo_ips *list, const struct flo_ip *ip);
/* Both return whether the list has changed. A full list drops its oldest. */
bool flo_ips_add(struct flo_ips *list, const struct flo_ip *ip);
bool flo_ips_remove(struct flo_ips *list, const struct flo_ip *ip);
uint32_t flo_ips_hash(const struct flo_ips *list);

struct flo_address {
    struct flo_ip ip;
    uint32_t router_id;   /* of VRRP, from 1 to 255 */
    bool is_provided;     /* the operator's program moves it */
    struct flo_ips peers; /* the addresses from which the gateways speak VRRP */
    /* It comes from a backup, and no gateway has it. The cluster may be a copy whose
     * original still uses it, so no host is told of it. */
    bool is_suspended;
    /* The leader sets these for each host. */
    bool may_join;       /* the holder sends its advertisements to this host */
    bool must_stay;      /* no other gateway could take the address */
    bool may_have_rival; /* the leader does not hear another gateway */
};

/* A host keeps an address until a plan names it as removed. So masters that have lost
 * their state take no site down. */
struct flo_plan {
    struct flo_address v[FLO_ADDRESSES_MAX];
    size_t count;
    struct flo_ips removed;
};
/* The index, or `count` if the plan lacks it. */
size_t flo_plan_find(const struct flo_plan *plan, const struct flo_ip *ip);
/* The plan has room, and lacks the address. */
struct flo_address *flo_plan_add(struct flo_plan *plan, const struct flo_ip *ip);
void flo_plan_remove(struct flo_plan *plan, const struct flo_ip *ip);

enum flo_state {
    FLO_UNKNOWN,
    FLO_ELSEWHERE, /* the address fits no link of this host */
    FLO_UNFIT,
    FLO_STARTING,
    FLO_STANDBY, /* it hears a holder */
    FLO_HOLDING,
    FLO_LEAVING, /* for planned work */
    FLO_STATES
};
extern const char *const flo_state_names[FLO_STATES];

/* One address on one host. */
struct flo_status {
    struct flo_ip ip, source;
    enum flo_state state;
    uint32_t peers_hash;           /* of the list that keepalived has */
    bool awaits_provider;          /* the holder's program has not succeeded yet */
    char why[FLO_PHRASE_BYTES];    /* of the state; for a holder, its program's failure */
    char output[FLO_PHRASE_BYTES]; /* the last line of that program */
};

/* The question whether a host could hold an address. It changes nothing. */
struct flo_trial {
    int64_t number; /* 0: there is none */
    struct flo_ip ip;
    bool is_provided;
    /* The answer: */
    struct flo_ip source;
    char obstacle[FLO_PHRASE_BYTES];
    bool is_own;      /* the host has the address for itself */
    bool is_answered; /* by another machine on the link */
};

/* The leader's message to an agent. An empty plan changes nothing. */
struct flo_question {
    struct flo_plan plan;
    struct flo_trial trial;
    bool is_drained; /* the agent itself knows of a drain only while tasks are left */
};

/* An agent's answer to the leader. */
struct flo_report {
    bool is_gateway;
    struct flo_status v[FLO_ADDRESSES_MAX];
    size_t count;
    struct flo_trial trial;
};

enum flo_wish {
    FLO_CARRY_ON, /* as before, but do not start keepalived */
    FLO_TAKE_PART,
    FLO_YIELD,
    FLO_END,  /* yield, and end when visitors have found the successor */
    FLO_DROP, /* end at once, because the address is removed */
    FLO_WISHES
};

/* An agent's order to a keeper. It borrows the texts. */
struct flo_order {
    struct flo_address address;
    enum flo_wish wish;
    bool has_majority;
    const char *gateway_dir, *program, *hostname, *own_ip;
};

#endif
