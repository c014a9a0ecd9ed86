/* Decides whether the new instances of a release answer requests clearly worse than the
 * old ones. plugins/extension/judge/README.md explains the rule.
 *
 * The functions are pure, and the time comes from the caller. Nothing is allocated. */
#ifndef JDG_RULE_H
#define JDG_RULE_H

#include <muster/kind/api.h>

/* Only the last periods are tested, so that good hours do not hide a late fault. */
#define JDG_PERIODS 60u
/* A verdict needs so many requests, unless the app has `minRequests`. */
#define JDG_MIN_REQUESTS 20u

enum jdg_fault { JDG_BAD, JDG_SLOW, JDG_FAULTS };
struct jdg_counts {
    uint64_t requests, faults[JDG_FAULTS];
};
struct jdg_period {
    struct jdg_counts young, old;
};

struct jdg_score {
    uint64_t watch_ms, min_requests;
    bool has_own_minimum, judges_speed;
    uint32_t instances, canaries; /* of the definition */
    /* Compare with `all.old`, and not only with the requests of the same seconds. */
    bool is_pooled;
    struct jdg_period all;     /* also from before the release, and from the warm-up */
    struct jdg_period counted; /* the sum of all periods */
    struct jdg_period ring[JDG_PERIODS];
    uint64_t periods, period_begin_ms; /* the last period is still open */
    uint64_t old_ms;   /* the last request to an old instance, or the first period */
    uint64_t fault_ms; /* the last fault of new instances that look worse; 0: none */
    uint64_t doubt_ms; /* the watch should last until then */
};

void jdg_counts_add(struct jdg_counts *sum, const struct jdg_counts *c);
/* `earlier` is what another leader has stored, or NULL. */
void jdg_score_init(struct jdg_score *s,
                    const struct mu_app *app,
                    const struct mu_evidence *earlier);
void jdg_score_add_old(struct jdg_score *s, const struct jdg_counts *c, uint64_t now_ms);
/* first_ms: when the first count of this instance has arrived. */
void jdg_score_add_new(struct jdg_score *s,
                       const struct jdg_counts *c,
                       uint64_t first_ms,
                       uint64_t now_ms);
struct mu_evidence jdg_score_judge(const struct jdg_score *s);

#endif
