/* The decisions of a keeper: when keepalived runs, and when the provider's program does.
 * The keeper passes what it sees, and carries the effects out in the order of their bits.
 * A zeroed machine is ready. It is pure. */
#ifndef FLO_MACHINE_H
#define FLO_MACHINE_H

#include "address.h"

enum flo_phase { FLO_OFF, FLO_ON, FLO_PAUSING, FLO_STOPPING, FLO_PHASES };
enum flo_outcome { FLO_NO_NEWS, FLO_SUCCEEDED, FLO_FAILED };

struct flo_facts {
    uint64_t now_ms;
    enum flo_wish wish;
    bool is_provided, is_on_link;
    bool is_fit;    /* the gateway serves, and the link works */
    bool can_start; /* the programs are there, and the holder knows this host */
    bool runs;      /* keepalived */
    bool holds;
    bool may_have_rival;
    /* News since the last step: */
    bool had_rival;           /* another host has held the address too */
    enum flo_outcome outcome; /* of the provider's program */
};

enum flo_effect {
    FLO_FX_CANCEL_CALL = 1 << 0, /* kill the provider's program; no outcome follows */
    FLO_FX_ACCEPT = 1 << 1,      /* `accepts` has changed */
    FLO_FX_PAUSE_CLIENTS = 1 << 2,
    FLO_FX_STOP = 1 << 3,
    FLO_FX_KILL = 1 << 4,
    FLO_FX_CLEAN = 1 << 5, /* take the address off the host, and end the pause */
    FLO_FX_START = 1 << 6,
    FLO_FX_CALL = 1 << 7,
    FLO_FX_EXIT = 1 << 8,
};

struct flo_machine {
    enum flo_phase phase;
    uint64_t since_ms, start_at_ms;
    uint32_t crashes; /* in a row */

    /* The host takes packets for the address although another may hold it. */
    bool accepts;
    uint64_t linger_until_ms;

    /* The provider's program, since this host has become the holder. */
    bool is_calling, may_have_rival;
    uint32_t successes, failures; /* failures: in a row */
    uint64_t call_at_ms;
};

/* Returns a set of enum flo_effect. */
uint32_t flo_machine_step(struct flo_machine *m, const struct flo_facts *f);
/* VRRP's priority of the host with this source. */
uint32_t
flo_priority(const struct flo_ips *peers, const struct flo_ip *source, bool has_majority);

#endif
