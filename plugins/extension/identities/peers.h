/* The leader exchanges the changes of the book with each standby: at once after a change,
 * and otherwise each second. The answers also tell whether all masters can check the
 * credentials of hosts. A version would not tell of --no-identities. Loop thread. */
#ifndef IDENTITIES_PEERS_H
#define IDENTITIES_PEERS_H

#include "identities.h"

int idn_peers_serve(struct identities *s, struct mu_error *err);
/* Unless this master leads, the step ends all exchanges. */
void idn_peers_step(struct identities *s);
/* Has each standby that answers got the changes up to this serial? */
bool idn_peers_have(const struct identities *s, uint64_t serial);

#endif
