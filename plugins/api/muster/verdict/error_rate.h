/* Decides from the hosts' latest reports whether so many requests fail that an app has an
 * outage. docs/reference/failures.md has the rule. The window is as short as the traffic
 * allows: one report of each host for a busy app, and up to two minutes for a quiet one.
 * The order of the reports does not matter. Pure functions, with wall-clock times. */
#ifndef MST_ERROR_RATE_H
#define MST_ERROR_RATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { MST_SAMPLES = 40 };

/* The last seconds that had a report, with the newest first. A zeroed list is empty. */
struct mst_samples {
    struct mst_sample {
        int64_t at_ms;
        uint32_t all, bad;
    } v[MST_SAMPLES];
};

/* Lists that are judged together. Unused entries are NULL. */
struct mst_traffic {
    const struct mst_samples *parts[3];
    bool lacks_server; /* no instance can serve now */
};

struct mst_error_rate {
    uint64_t all, bad;
    int64_t window_ms;
};

void mst_samples_add(struct mst_samples *s, int64_t at_ms, uint64_t all, uint64_t bad);
/* Return the shortest window that ends with the last report and has `least` requests. If
 * there is none, the result is zeroed. */
struct mst_error_rate mst_latest_rate(const struct mst_traffic *t, uint64_t least);
/* Return the evidence of an outage. If there is no outage, the result is zeroed. */
struct mst_error_rate mst_outage_rate(const struct mst_traffic *t, int64_t now_ms);

#endif
