/* The state of the extension. Each group of members belongs to the file that its comment
 * names. Loop thread only. */
#ifndef HST_INSTANCE_H
#define HST_INSTANCE_H

#include <muster/request_counts.h>
#include <muster/traffic.h>

#include "kit/master_calls.h"
#include "worker.h"

struct hst {
    /* plugin.c */
    const struct mu_host *host;
    const struct mu_core *core;
    struct hst_worker worker;
    uint64_t max_bytes;
    struct mu_task_watcher watcher;
    struct mu_watch *watch;
    struct plug_routes routes;
    bool is_started, is_elected, is_leading; /* is_leading: both others are true */
    /* events.c */
    json_t *hosts; /* agent id -> {name, state, routes} */
    int64_t proxy_count;
    /* versions.c */
    json_t *marks; /* as from hst_db_marks(); NULL: not loaded */
    /* App id -> true after an event, false after an election, {at, user} if deleted. */
    json_t *changed;
    struct mu_timer *versions_timer;
    bool has_listed;
    /* series.c */
    json_t *counts, *usage; /* as `samples` of hst_db_measure() */
    uint64_t counted_ms;    /* monotonic: the beginning of `counts` */
    int64_t counted_wall_ms;
    struct mu_timer *counts_timer, *usage_timer;
    struct mu_reader *agents;
    size_t task_count, measured_count, rounds;
    bool is_waking;
    /* copies.c */
    struct plug_calls calls;
    struct hst_peer *peers;
    struct mu_timer *copy_timer;
    bool members_sign_in;
};

/* NULL: this leader does not know the agent. */
static inline const char *hst_host_of(const struct hst *h, const char *agent_id)
{
    return json_string_value(
        json_object_get(json_object_get(h->hosts, agent_id), "name"));
}

#endif
