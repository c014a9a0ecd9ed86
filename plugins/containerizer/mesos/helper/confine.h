/* Restricts a child process just before it executes its program. This module drops
 * capabilities, sets no_new_privs, and installs a filter of system calls. The plugin
 * decides which restrictions apply (../confine). */
#ifndef NAT_HELPER_CONFINE_H
#define NAT_HELPER_CONFINE_H

#include "spec.h"

/* Keep the capabilities across the switch to the task's user, because
 * nat_confine_finish() needs them. Call this function before the switch. The kept
 * capabilities are not effective until nat_confine_finish() runs. */
int nat_confine_begin(const struct nat_spec *spec, struct nat_fault *fault);
/* Confine the child. After this, it can only execute its program, or report a fault. */
int nat_confine_finish(const struct nat_spec *spec, struct nat_fault *fault);

#endif
