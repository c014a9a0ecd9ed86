/* The address and the identity of a master. peers/member.h copies such a struct. */
#ifndef MU_ELECTION_DRIVER_MEMBER_H
#define MU_ELECTION_DRIVER_MEMBER_H

#include <muster/kind/election.h>

/* The address to connect to: "10.0.0.1:5050", "[::1]:5050". */
#define MEMBER_ADDRESS_MAX 320
void member_address(const struct mu_member *m, char out[MEMBER_ADDRESS_MAX]);
/* True if both are the same master at the same address. The znode does not matter. A
 * zeroed struct means "no master". */
bool member_is_same(const struct mu_member *a, const struct mu_member *b);

#endif
