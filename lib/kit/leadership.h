/* Detects that the leadership has changed while a long answer is being written.
 *
 * A master that does not lead shows no agents, frameworks and tasks. Its queries still
 * succeed. So if an answer continued after the loss of the leadership, it would lack
 * these rows but look complete. To prevent this, the owner of a struct plug_pieces
 * (pieces.h) records the leadership before the first piece, and checks it before each
 * write. Call these functions on the loop thread only. */
#ifndef PLUG_LEADERSHIP_H
#define PLUG_LEADERSHIP_H

#include <muster/kind/api.h>

struct plug_leadership {
    bool leads;
    int64_t elected_ms;
};

void plug_leadership_note(struct plug_leadership *l, const struct mu_core *core);
/* Returns 0 if nothing has changed since plug_leadership_note(): the master still leads
 * in the same term, or it still does not lead. Otherwise returns MU_E_NOT_LEADER, even if
 * the master has been elected again in the meantime. */
int plug_leadership_check(const struct plug_leadership *l, const struct mu_core *core);

#endif
