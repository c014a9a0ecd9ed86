/* The interface "request_counts", since 0.10: how the instances of apps and pods answer
 * the HTTP requests that pass the proxies of the hosts.
 *
 * The plugin `services` offers it on masters. Only the leader gets counts, and each
 * leader begins at zero. A count may be lost, but never arrives twice. Loop thread. */
#ifndef MU_REQUEST_COUNTS_H
#define MU_REQUEST_COUNTS_H

#include <muster/host.h>

MU_EXTERN_C_BEGIN

#define MU_REQUEST_COUNTS_INTERFACE "request_counts"
/* An answer is slow after this time, unless the app has traffic_slow_ms. */
#define MU_SLOW_MS 1000u

/* What one host has seen of one instance since its last report. Hosts report every five
 * seconds, and every second while an app has instances of several versions. */
struct mu_request_count {
    const char *app_id;
    /* Of the instance, which may have ended. Both are NULL for the requests that the
     * proxy itself answered with 503, because the app had no instance up. Those are all
     * bad. */
    const char *task_id, *agent_id;
    /* `bad` and `slow` are parts of `requests`. Bad: a status of 500 or more, or no valid
     * answer. */
    uint64_t requests, bad, slow;
};
typedef void (*mu_request_count_cb)(void *arg, const struct mu_request_count *count);

struct mu_request_count_calls {
    uint32_t struct_size;
    /* Call cb for each count that has requests, from now on. `arg` names the listener.
     * End with a cb of NULL, at the latest in `stop`, and never inside cb. */
    void (*listen)(void *instance, mu_request_count_cb cb, void *arg);
    /* Since 0.13. Call it only inside cb, with cb's count. Returns the part of `bad` for
     * which the host knows that the instance has not answered with 503, as a maintenance
     * page does. */
    uint64_t (*not_503)(const struct mu_request_count *count);
};

MU_EXTERN_C_END
#endif
