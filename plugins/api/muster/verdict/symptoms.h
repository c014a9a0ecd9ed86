/* Decides from recent crashes and requests whether an app that looks fine does not work.
 * docs/reference/muster-api.md has the rules. Pure functions, with wall-clock times. */
#ifndef MST_SYMPTOMS_H
#define MST_SYMPTOMS_H

#include <muster/buf.h>

#include "verdict/error_rate.h"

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
    int64_t gap_ms; /* the longest of the recent times between two crashes */
    struct mst_samples latest;
};
struct mst_symptoms {
    uint64_t counts[MST_SYMPTOMS]; /* 0: the app does not have this symptom */
    uint64_t requests;
    struct mst_error_rate outage; /* zeroed: none */
    bool is_tcp;                  /* `outage` counts connections */
};

void mst_tally_crash(struct mst_tally *t, int64_t at_ms, bool lacked_memory);
void mst_tally_requests(struct mst_tally *t, int64_t at_ms, uint64_t all, uint64_t bad);
/* `refused` has the requests that found no instance. Both tallies may be NULL. */
struct mst_symptoms mst_symptoms_of(const struct mst_tally *t,
                                    const struct mst_tally *refused,
                                    uint32_t instances,
                                    int64_t now_ms);
/* Judge the requests of a whole app. `oldest` and `newest` differ during a release. All
 * tallies may be NULL. */
struct mst_error_rate mst_outage_of_tallies(const struct mst_tally *oldest,
                                            const struct mst_tally *newest,
                                            const struct mst_tally *refused,
                                            bool lacks_server,
                                            int64_t now_ms);
/* Append the numbers of s->outage. */
void mst_put_error_rate(const struct mst_symptoms *s, struct mu_buf *out);
/* The name of the first symptom, or NULL. */
const char *mst_symptom(const struct mst_symptoms *s);
/* Append the evidence, each part behind "; " unless `out` is empty. */
void mst_put_symptoms(const struct mst_symptoms *s, struct mu_buf *out);

#endif
