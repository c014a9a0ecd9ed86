/* Waits for child processes that have ended, so that they do not stay zombies. Call these
 * functions on the loop thread only. */
#ifndef NAT_REAP_H
#define NAT_REAP_H

#include "instance.h"

/* pid has ended or will end soon. If it is our child, reap it now, or when SIGCHLD
 * reports its end. */
void nat_reap(struct nat_instance *n, pid_t pid);
/* Call this function after SIGCHLD. The signal does not identify every child that has
 * ended, so try to reap each pid that nat_reap() has saved. */
void nat_reap_all(struct nat_instance *n);

#endif
