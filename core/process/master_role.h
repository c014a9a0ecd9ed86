/* Creates the master of this process from the flags, or its stand-in in `muster
 * scheduler`. Loop thread. */
#ifndef MU_PROCESS_MASTER_ROLE_H
#define MU_PROCESS_MASTER_ROLE_H

#include "process/role_set.h"

void master_role_create(struct roles *r);
/* Add the transports of the api plugins. Call this after the frameworks of this process
 * have got their links, so that their messages need no search. */
void master_role_add_transports(struct roles *r);
void master_role_create_remote(struct roles *r);

#endif
