/* Decides how many instances one app gets. The machine is pure: a reading goes in about
 * every ASC_ROUND_MS, and a decision comes out.
 *
 * Missing data can only hide load. So a part of the data may prove that the app is too
 * small, but only complete data proves that it is too large. Either must hold without a
 * break for the policy's time. A zeroed machine has seen nothing, so a new leader needs
 * no stored state: it only acts later. */
#ifndef ASC_MACHINE_H
#define ASC_MACHINE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { ASC_ROUND_MS = 5000, ASC_MARKS = 7 };

struct asc_policy {
    uint32_t min, max;
    /* The targets for one instance, in thousandths of a core and of a request a second.
     * 0: none. */
    uint64_t cpu_milli, rate_milli;
    uint64_t grow_after_ms, shrink_after_ms;
};

struct asc_reading {
    uint64_t now_ms;
    int64_t version_ms; /* of the definition */
    uint32_t instances;
    uint32_t running, measured; /* on hosts that answer; those with a sample of CPU */
    uint32_t unwell;            /* unhealthy, or on a silent host */
    bool is_deploying;          /* apart from this plugin's own scaling */
    bool is_scaling;            /* the last step is not complete */
    uint64_t cpu_milli;         /* of the measured instances together */
    int64_t oldest_sample_ms;   /* by the clock of its agent */
    uint64_t requests;          /* since the machine was zeroed */
    bool hears_all_proxies;
};

enum asc_state {
    ASC_BEGINNING,
    ASC_STOPPED,
    ASC_DEPLOYING,
    ASC_OUT_OF_RANGE,
    ASC_LACKS_INSTANCES,
    ASC_LACKS_CPU,
    ASC_LACKS_FIRST_REQUEST,
    ASC_LACKS_COUNTS,
    ASC_STEADY,
    ASC_AT_MAX,
    ASC_HIGH,
    ASC_LOW,
};

struct asc_machine {
    enum asc_state state;
    uint64_t since_ms; /* of the state */
    struct asc_reading last;
    /* Only the load starts and ends an overload, so it outlasts the crashes it causes. */
    bool is_overloaded;
    uint64_t overloaded_ms; /* since when */
    bool has_lost_instance; /* since the definition has changed */
    uint32_t peak;          /* ASC_LOW: the most instances that were needed */
    uint64_t sampled_ms;    /* when oldest_sample_ms has changed */
    bool has_cpu, has_rate;
    uint64_t rate_milli;
    struct asc_mark {
        uint64_t at_ms, requests;
    } marks[ASC_MARKS]; /* the oldest first */
    size_t mark_count;
};

/* Return the number of instances that the app should have now. The machine repeats its
 * wish as long as the reason holds and the definition stays. */
uint32_t
asc_step(struct asc_machine *m, const struct asc_policy *p, const struct asc_reading *r);

#endif
