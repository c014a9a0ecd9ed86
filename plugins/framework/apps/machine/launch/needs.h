/* Groups the waiting apps by what an instance of them needs from an offer.
 *
 * Thousands of apps may wait for the same reason. If one app does not fit into an offer,
 * no other app with the same needs fits. So the scheduler compares and counts the offer
 * once for the whole group, which is called a need. An app with constraints has a need of
 * its own, because the answer also depends on where its other instances are. */
#ifndef MU_APPS_MACHINE_LAUNCH_NEEDS_H
#define MU_APPS_MACHINE_LAUNCH_NEEDS_H

#include "base/list.h"
#include "launch/matcher.h"

struct scheduler;
struct launch_entry;

struct offer_counts {
    uint64_t processed, unused;
    int64_t last_unused_ms; /* wall; 0: never */
    /* Indexed by match_reason. `declined` counts the offers that failed that check, and
     * `checked` counts the offers that reached that check. */
    uint64_t declined[MATCH_REASON_COUNT], checked[MATCH_REASON_COUNT];
};

struct need {
    struct mu_list apps; /* struct launch_entry; the first one is served next */
    size_t count;
    /* The number of needs_hold() calls without a matching needs_release(). A need that is
     * held is not freed, even if it has no apps. */
    uint32_t holders;
    bool has_replacement;         /* only during a round: launch/vacancies.h */
    struct offer_counts counts;   /* offers that were refused for this need */
    char refusal[MATCH_TEXT_MAX]; /* text of the latest refusal */
    /* The fixed port that the latest refusal has missed (0: none), and on which agent. */
    uint16_t missed_port;
    struct mu_agent_id refused_agent;
    enum match_relevance relevance; /* of that refusal */
    char *role;                     /* its name in sched_roles.needs */
    char key[];                     /* match_put_key() */
};

/* An app's entry in the launch queue joins a need when the app becomes ready to launch,
 * and leaves the need when the app stops being ready. The entry keeps its offer
 * counts. */
void needs_join(struct scheduler *s, struct launch_entry *e);
void needs_leave(struct scheduler *s, struct launch_entry *e);
/* How many offers were examined, refused and used for this entry. */
void needs_counts(const struct launch_entry *e, struct offer_counts *out);
const char *needs_refusal(const struct launch_entry *e); /* "": none yet */
/* Reset the counts. The entry must have left its need. */
void needs_forget_offers(struct launch_entry *e);

/* Count an offer that was refused for the apps of the need. */
void needs_refuse(struct need *n, enum match_reason reason, int64_t wall_ms);
/* Count an offer that the app has used. `refused` is true if the rest of the offer was
 * then refused for another instance. In that case needs_refuse() counts the same offer
 * too. */
void needs_count_use(struct launch_entry *e, const struct need *n, bool refused);
void needs_hold(struct need *n);
void needs_release(struct scheduler *s, struct need *n);

#endif
