/* Describes how a command ended. Does no I/O. */
#ifndef NAT_CONTAINER_EXIT_STATUS_H
#define NAT_CONTAINER_EXIT_STATUS_H

#include <stddef.h>

#include "helper/state_dir.h"

/* Write a text for users, such as "exited with status 1". */
void nat_exit_text(const struct nat_status *s, char *out, size_t size);

#endif
