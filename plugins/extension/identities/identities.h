/* The state of the plugin. Its parts only change this struct and call idn_wake(). The
 * step function in plugin.c then settles the consequences, in a fixed order. Loop thread
 * only. */
#ifndef IDENTITIES_IDENTITIES_H
#define IDENTITIES_IDENTITIES_H

#include <muster/traffic.h>

#include "kit/codec_routes.h"
#include "kit/master_calls.h"
#include "kit/records.h"
#include "kit/route_table.h"
#include "rule.h"
#include "secret.h"

#define IDN_PATH "/muster/credentials"

/* So many records go into one commit, or into one message to a master. */
enum { IDN_BATCH = 100 };

/* A place to which the book is written. */
struct idn_copy {
    uint64_t serial; /* it has all changes up to this one */
    uint64_t writing_serial;
    bool is_writing;
    uint64_t due_ms;
    struct mu_error trouble; /* code 0: none */
};

struct identities {
    const struct mu_host *host;
    const struct mu_core *core;
    uint32_t roles;
    struct plug_jobs jobs;
    struct plug_routes routes;
    struct plug_calls calls;
    bool is_storing_own; /* agent.c */

    const char *dir; /* NULL: this is no master of a secure cluster */
    struct idn_key key;
    struct idn_book book;
    struct plug_agent_finder agents;
    struct mu_task_watcher watcher;
    bool is_watching, leads, is_stopping;
    uint64_t leads_since_ms;
    uint64_t settled_serial, settled_revocations;
    struct mu_timer *tick, *wake;
    mu_cb step;

    /* copies.c */
    struct idn_copy file, stored;
    struct plug_records records;

    struct mu_map peers;      /* peers.c: by the id of the master's process */
    struct mu_error obstacle; /* why not all masters are known to be able; code 0: none */
    bool has_doubtful_peer;   /* one that stands by has not shown that it is able */
    bool has_followed;        /* as in struct idn_world */

    struct mu_map seats;     /* seats.c: an agent's id -> struct idn_seat */
    struct mu_map unsettled; /* the seats that handout.c must look at */
    MU_VEC(struct idn_handout *) handouts;

    MU_VEC(struct idn_waiter *) waiters; /* routes.c */
};

static inline uint64_t idn_now(const struct identities *s)
{
    return s->host->now_ms(s->host);
}

static inline struct idn_world idn_world_of(struct identities *s)
{
    /* A damaged store never loads. */
    enum { STORE_WAIT_MS = 3000 };
    bool awaits_store = s->records.calls != NULL && !s->records.is_loaded &&
                        idn_now(s) - s->leads_since_ms < STORE_WAIT_MS;
    return (struct idn_world){&s->book, s->agents, s->host->wall_ms(s->host),
                              awaits_store, s->has_followed};
}

static inline void idn_wake(struct identities *s)
{
    if (s->wake == NULL && s->dir != NULL && !s->is_stopping) {
        s->wake = s->host->timer_start(s->host, 0, s->step, s);
    }
}

#endif
