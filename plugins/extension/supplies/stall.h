/* Decides whether a disk hangs, and whether its master should give up leadership.
 *
 * A master yields only to masters whose disks have not hung for a long time. So slow
 * disks cannot pass the leadership around. Pure functions, with monotonic times. */
#ifndef SUP_STALL_H
#define SUP_STALL_H

#include <stdbool.h>
#include <stdint.h>

struct sup_stall {
    uint64_t timeout_ms; /* the owner sets it in a zeroed struct */
    bool is_writing;
    uint64_t began_ms, distrusted_until_ms;
};

/* The other masters: all that are known, those whose disk works now, and those
 * whose disk is also reliable. */
struct sup_successors {
    uint32_t known, writing, reliable;
    bool needs_quorum; /* the registry is on the masters' disks */
};

void sup_stall_begin_write(struct sup_stall *s, uint64_t now_ms);
void sup_stall_end_write(struct sup_stall *s, uint64_t now_ms);
/* Has the present write taken so long that it may turn out to hang? */
bool sup_stall_is_suspect(const struct sup_stall *s, uint64_t now_ms);
/* Return the age of the present write if it has passed the timeout, and otherwise 0. */
uint64_t sup_stall_hung_ms(const struct sup_stall *s, uint64_t now_ms);
bool sup_stall_is_reliable(const struct sup_stall *s, uint64_t now_ms);
bool sup_stall_should_yield(const struct sup_stall *s,
                            const struct sup_successors *others,
                            uint64_t now_ms);

#endif
