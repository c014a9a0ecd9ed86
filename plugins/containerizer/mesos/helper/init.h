/* The first process of a container with NAT_INIT, in place of Docker's docker-init. It
 * passes signals on to the command, reaps orphans, and exits as the command does. */
#ifndef NAT_HELPER_INIT_H
#define NAT_HELPER_INIT_H

#include "spec.h"

/* Fork, and return 0 in the child. The parent closes fault_fd and never returns. Call
 * this function in a confined process, because the container can inspect the parent. */
int nat_init_fork(const struct nat_spec *spec, int fault_fd, struct nat_fault *fault);

#endif
