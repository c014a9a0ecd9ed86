/* Decides whether a host should draw visitors: the wish for each keeper, and the answer
 * of the health address. A zeroed stance is ready. It is pure. */
#ifndef FLO_STANCE_H
#define FLO_STANCE_H

#include "address.h"

struct flo_situation {
    uint64_t age_ms; /* since the agent's start */
    bool is_registered, is_draining, is_shutting_down;
    bool is_gateway, is_ready;
    bool is_ending; /* the agent ends, and no other will follow soon */
};

struct flo_stance {
    struct flo_situation now;
    uint64_t drained_until_ms;
    bool was_asked;
};

void flo_stance_look(struct flo_stance *s, const struct flo_situation *now);
/* The leader has asked for a report. */
void flo_stance_note_question(struct flo_stance *s, uint64_t age_ms, bool is_drained);

enum flo_wish flo_stance_wish(const struct flo_stance *s, const struct flo_address *a);
/* False: leave the health as an earlier agent has set it. */
bool flo_stance_knows_health(const struct flo_stance *s);
bool flo_stance_is_healthy(const struct flo_stance *s);

#endif
