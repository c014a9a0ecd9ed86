/* The limits of --rate_limits: how many requests a principal may send per second.
 *
 *   {"limits": [{"principal": "ci", "qps": 10, "capacity": 100}, {"principal": "ops"}],
 *    "aggregate_default_qps": 50, "aggregate_default_capacity": 500}
 *
 * The form is that of Mesos. A principal without qps has no limit. All principals that
 * are not listed, and everybody who has not signed in, share the default. If there is no
 * default, these senders have no limit.
 *
 * Each limit has a bucket that holds up to `capacity` requests and leaks `qps` per
 * second. If the bucket is full, the sender must repeat the request later. All buckets
 * are created when the limits are parsed, so requests never add a bucket. No I/O: the
 * time comes from the caller. Loop thread only. */
#ifndef MU_ACCESS_RATE_LIMITS_H
#define MU_ACCESS_RATE_LIMITS_H

#include <muster/error.h>

struct rate_limits;

/* The caller destroys *out. MU_E_INVALID: the text is malformed, has an unknown key, or a
 * number that cannot be a limit. */
MU_NODISCARD int
rate_limits_parse(const char *text, struct rate_limits **out, struct mu_error *err);
void rate_limits_destroy(struct rate_limits *r); /* NULL is accepted */

struct rate_answer {
    uint64_t wait_ms; /* 0: the request may go on, and was counted */
    double qps;       /* the limit that applies to the request */
    bool is_shared;   /* the limit is the shared default */
    bool is_news;     /* log this refusal; true at most once a minute per limit */
};

/* Count a request. principal is NULL if the sender has not signed in. */
struct rate_answer
rate_limits_take(struct rate_limits *r, const char *principal, uint64_t now_ms);

#endif
