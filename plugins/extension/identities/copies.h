/* Keeps the book in a file of each master, and in the store of plugins.
 *
 * The file lets a master judge hosts from its start, and outlasts a restore. The store
 * puts the book on a quorum, and into backups. Loop thread. */
#ifndef IDENTITIES_COPIES_H
#define IDENTITIES_COPIES_H

#include "identities.h"

int idn_copies_open(struct identities *s, struct mu_error *err);
void idn_copies_step(struct identities *s);
void idn_copies_close(struct identities *s);

#endif
