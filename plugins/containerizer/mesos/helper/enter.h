/* Finds a running container by its state directory, and joins it. This works for the
 * containers of every Muster version, because it needs only the supervisor's file
 * "record" (state_dir.h) and the supervisor's entry in /proc. */
#ifndef NAT_HELPER_ENTER_H
#define NAT_HELPER_ENTER_H

#include "spec.h"

/* Read the record of a running container. *buf holds the record's strings. The caller
 * frees *buf and releases *out_record, even after a failure. Returns -ESRCH if the
 * container does not run. */
int nat_enter_find(const char *state_dir,
                   const char *name, /* "record" or NAT_FIRST_NAME */
                   char **buf,
                   struct nat_spec *out_record,
                   struct nat_fault *fault);
/* Return true if nat_enter_join() can find a PID namespace that is nested in the
 * supervisor's. Kernels before 4.12 do not show it. */
bool nat_enter_finds_nested(void);
/* Join the namespaces of the container's first process. If *out_must_fork is true, the
 * container has its own PID namespace. A process cannot change its own PID namespace, so
 * only the future children of the caller are in that namespace. */
int nat_enter_join(const struct nat_spec *record,
                   bool *out_must_fork,
                   struct nat_fault *fault);

#endif
