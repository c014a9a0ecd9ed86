/* A daemon without passwords serves only its own machine (flags/passwords.h). If such a
 * daemon belongs to a cluster of several machines, it would cut the others off in
 * silence. So it refuses to run when its flags or its stored state name another machine.
 */
#ifndef MU_PROCESS_OWN_MACHINE_H
#define MU_PROCESS_OWN_MACHINE_H

#include "flags/flags.h"
#include "flags/options.h"

struct runtime;

/* The end of each refusal. */
#define OWN_MACHINE_WAYS                                                                 \
    "To serve other machines, secure the cluster with 'muster init'. Or, if you trust "  \
    "everybody on the network, start each daemon with --open_cluster "                   \
    "(MUSTER_OPEN_CLUSTER=true)"

/* Append a line to errors for each flag that names another machine. This may look up host
 * names. It also adds loopback to o->master, where a master listens by default. */
MU_NODISCARD int own_machine_check_flags(const struct flags *all,
                                         struct options *o,
                                         struct mu_buf *errors);
/* Returns whether the process can work with this member of its cluster. If not, the
 * process stops. `role` is a phrase such as "the leading master". Loop thread. */
bool own_machine_accepts(struct runtime *rt,
                         const char *role,
                         const char *hostname,
                         const char *ip);

#endif
