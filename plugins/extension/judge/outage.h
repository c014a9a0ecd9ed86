/* Decides whether a release has caused an outage: nearly all requests fail, although they
 * succeeded before. README.md explains the rule.
 *
 * The functions are pure, and the time comes from the caller. Nothing is allocated. */
#ifndef JDG_OUTAGE_H
#define JDG_OUTAGE_H

#include "rule.h"

/* How a service has answered before the release. Zeroed: nothing is known. */
struct jdg_baseline {
    struct jdg_counts counts;
    uint64_t latest_bad;        /* failures since the last report that was mostly good */
    uint64_t first_ms, last_ms; /* of the reports; 0: not known */
    bool is_doubtful;           /* it was stored, and its failures may be the latest */
};
void jdg_baseline_add(struct jdg_baseline *b,
                      const struct jdg_counts *c,
                      uint64_t now_ms);
void jdg_baseline_append(struct jdg_baseline *b, const struct jdg_baseline *later);
/* The baseline that an earlier leader or an earlier release has stored. */
struct jdg_baseline jdg_baseline_restore(const struct mu_evidence *e);
bool jdg_baseline_is_good(const struct jdg_baseline *b);

/* The latest reports, as long as most of their requests are errors. An error is a bad
 * request that is known to be no 503. Zeroed: the requests succeed. */
struct jdg_streak {
    bool is_open;
    bool still_fails; /* in the last report */
    uint64_t requests, errors;
    uint64_t first_ms, last_ms;
};
void jdg_streak_add(struct jdg_streak *s,
                    uint64_t requests,
                    uint64_t errors,
                    uint64_t now_ms);
/* The errors so far have another cause. The streak stays open until requests succeed. */
void jdg_streak_excuse(struct jdg_streak *s);

/* The worst state of the services that a service may need. */
enum jdg_needs {
    JDG_NEEDS_UP,
    JDG_NEEDS_STARTING, /* one is down because of a deployment */
    JDG_NEEDS_DOWN
};

struct jdg_outage_facts {
    struct jdg_baseline baseline;
    struct jdg_streak streak;
    enum jdg_needs needs;
    uint64_t min_requests;
    bool is_indirect; /* the requests go to a service in front of the changed one */
};
enum jdg_outage {
    JDG_NO_OUTAGE,
    JDG_OUTAGE_SUSPECTED, /* the watch should go on */
    JDG_OUTAGE_PROVED
};
enum jdg_outage jdg_outage_judge(const struct jdg_outage_facts *f);

#endif
