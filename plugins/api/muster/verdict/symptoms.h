/* Decides from recent crashes and requests whether an app that looks fine does not work.
 * docs/reference/muster-api.md has the rules. Pure functions, with wall-clock times. */
#ifndef MST_SYMPTOMS_H
#define MST_SYMPTOMS_H

#include <muster/buf.h>

enum { MST_PERIODS = 10, MST_CRASHES_MS = 30 * 60 * 1000 };
/* The first one that applies is shown. */
enum mst_symptom { MST_OUT_OF_MEMORY, MST_CRASHING, MST_FAILING_REQUESTS, MST_SYMPTOMS };
extern const char *const mst_symptom_names[MST_SYMPTOMS];

struct mst_window {
    int64_t last_ms;
    uint32_t counts[MST_PERIODS]; /* the period of last_ms comes first */
};
/* What the instances of one definition have done. It begins zeroed. */
struct mst_tally {
    struct mst_window crashes, kills, good, bad;
    int64_t gap_ms;  /* the longest of the recent times between two crashes */
    uint64_t streak; /* bad requests since the last good one */
    int64_t streak_began_ms;
};
struct mst_symptoms {
    uint64_t counts[MST_SYMPTOMS]; /* 0: the app does not have this symptom */
    uint64_t requests;
    uint64_t streak; /* not 0: the app fails all requests, and so many in a row */
};

void mst_tally_crash(struct mst_tally *t, int64_t at_ms, bool lacked_memory);
void mst_tally_requests(struct mst_tally *t, int64_t at_ms, uint64_t all, uint64_t bad);
/* `refused` has the requests that found no instance. Both tallies may be NULL. */
struct mst_symptoms mst_symptoms_of(const struct mst_tally *t,
                                    const struct mst_tally *refused,
                                    uint32_t instances,
                                    int64_t now_ms);
/* Return the tally's streak if it is long and goes on, or else 0. t may be NULL. */
uint64_t mst_streak_of(const struct mst_tally *t, int64_t now_ms);
/* The same for the old definition of a release, unless the new one serves requests. */
uint64_t mst_streak_of_both(const struct mst_tally *oldest,
                            const struct mst_tally *newest,
                            int64_t now_ms);
/* The name of the first symptom, or NULL. */
const char *mst_symptom(const struct mst_symptoms *s);
/* Append the evidence, each part behind "; " unless `out` is empty. */
void mst_put_symptoms(const struct mst_symptoms *s, struct mu_buf *out);

#endif
