/* Decides which standby masters may depose the leader when the leader's host is lost
 * (core/election/README.md). To depose the leader means to delete its entry in
 * the election. This file is the leader's side, and permits.h is the standby's side. The
 * code does no I/O and reads no clock.
 *
 * The leader gives each standby a permit: "depose me if you receive nothing from me for
 * wait_ms". The standby asks for a new permit several times per second, and confirms the
 * last permit that it received. So the leader knows the earliest time at which each
 * standby may depose it. The leader stops leading before the earliest of these times.
 *
 * A standby may die or be cut off while it has a permit. It confirms no more permits, so
 * the leader would soon have to stop leading. To prevent that, the leader invalidates all
 * permits. Each permit carries a number, the mark. The election stores the same mark with
 * the leader's entry (in ZooKeeper, the mark is the znode's version). A standby can
 * depose the leader only if the two marks are equal. So the leader invalidates all
 * permits by changing the mark in the election.
 *
 * A leader without standbys gives out no permits, so this module does not limit how long
 * it leads. */
#ifndef MU_ELECTION_MACHINE_PERMITS_H
#define MU_ELECTION_MACHINE_PERMITS_H

#include <stdbool.h>
#include <stdint.h>

/* How often a standby asks, and how often the leader calls permits_tick(). */
#define PERMIT_EVERY_MS 250u

struct permit {
    uint64_t number;  /* grows with each answer of the leader */
    uint64_t mark;    /* 0: the standby may not depose the leader */
    uint64_t wait_ms; /* how long the standby must wait */
};

struct permits;

struct permits *permits_create(void);
void permits_destroy(struct permits *p);

/* Call this when this master starts or stops leading. A new leader must call it before
 * the other functions. */
void permits_reset(struct permits *p, bool leads, uint64_t now_ms);
/* Answer the request of the standby `id` for a permit. `heard` is the number of the last
 * answer that the standby received, or 0. Once a standby has sent its next request, it
 * must ignore late answers to earlier requests. */
struct permit
permits_ask(struct permits *p, const char *id, uint64_t heard, uint64_t now_ms);
/* Return true if the leader needs a new mark. The caller then asks the election to change
 * the mark, and passes the result to permits_marked(). */
bool permits_tick(struct permits *p, uint64_t now_ms);
/* Report that the election has stored this mark. A mark of 0 means that the outcome is
 * unknown. */
void permits_marked(struct permits *p, uint64_t mark);
/* No standby deposes the leader before this time. Returns MU_NEVER_MS if no standby has a
 * permit. */
uint64_t permits_lease_ms(const struct permits *p);

/* ---- the standby's side ---- */

/* Decides when this standby master may depose a leader that has stopped answering. Each
 * answer of the leader contains a permit, which says how long the standby must wait.
 * permits.h describes the protocol. The code does no I/O and reads no clock. */

/* A zeroed struct is a standby without a permit. */
struct silence {
    struct permit permit;
    uint64_t end_ms; /* when the wait is over */
    bool is_over;
};

/* The leader has answered. */
void silence_heard(struct silence *s, const struct permit *answer, uint64_t now_ms);
/* Return true if this standby may depose the leader now, with the mark of the permit.
 * Call this every PERMIT_EVERY_MS. */
bool silence_is_over(struct silence *s, uint64_t now_ms);

#endif
