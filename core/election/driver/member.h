/* Functions for a copy of a struct mu_member that owns its strings. */
#ifndef MU_ELECTION_DRIVER_MEMBER_H
#define MU_ELECTION_DRIVER_MEMBER_H

#include <muster/kind/election.h>

/* The old content of dst is not freed. */
void member_copy(struct mu_member *dst, const struct mu_member *src);
/* Frees the strings and zeroes the struct. */
void member_release(struct mu_member *m);

/* The address to connect to: "10.0.0.1:5050", "[::1]:5050". */
#define MEMBER_ADDRESS_MAX 320
void member_address(const struct mu_member *m, char out[MEMBER_ADDRESS_MAX]);
/* True if both are the same master at the same address. The znode does not matter. A
 * zeroed struct means "no master". */
bool member_is_same(const struct mu_member *a, const struct mu_member *b);

#endif
