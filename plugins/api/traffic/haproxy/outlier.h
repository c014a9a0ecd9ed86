/* Decides whether one server fails its requests while the others of its pool succeed,
 * and for how long it then stays out. The model is Envoy's outlier detection.
 *
 * A sample begins with the server's first failure, and has the requests of both sides
 * from then on. So a cause that all servers share makes none of them an outlier. A zeroed
 * struct is a trusted server. It is pure. ejections.h applies the result. */
#ifndef HAP_OUTLIER_H
#define HAP_OUTLIER_H

#include <stdbool.h>
#include <stdint.h>

enum hap_standing { HAP_IN_SERVICE = 0, HAP_FAILING, HAP_ON_PROBATION, HAP_STANDINGS };

struct hap_sample {
    uint64_t good, bad;
    uint64_t slow; /* responses, good or bad */
};

/* The requests since the last reading of HAProxy's counters. */
struct hap_reading {
    uint64_t now_ms;
    bool is_sticky; /* a cookie chooses the server */
    struct hap_sample own, others;
    uint64_t
        waiting; /* open requests that have arrived since the server's last response */
};

struct hap_outlier {
    enum hap_standing standing;
    uint64_t since_ms; /* of the standing, or of a trusted server's sample */
    struct hap_sample own, others;
    uint32_t strikes; /* ejections that have followed each other closely */
    uint64_t ejected_ms;
};

void hap_outlier_read(struct hap_outlier *o, const struct hap_reading *r);
/* Ends the back-off and the probation when they are due. */
void hap_outlier_tick(struct hap_outlier *o, uint64_t now_ms);

void hap_sample_add(struct hap_sample *sum, const struct hap_sample *more);

#endif
