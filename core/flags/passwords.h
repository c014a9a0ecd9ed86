/* Decides whom a daemon serves, from its passwords and --open_cluster.
 *
 *     passwords  --open_cluster  serves
 *     no         no              the trusted users of its own machine
 * (process/local_gate.h) yes        no              everybody who signs in any        yes
 * everybody, except where a flag --authenticate_... is on
 *
 * A written flag --authenticate_... wins over each default. Main thread, at the start. */
#ifndef MU_FLAGS_PASSWORDS_H
#define MU_FLAGS_PASSWORDS_H

#include <muster/flag.h>

struct flags;

/* command is an enum options_command. */
bool passwords_are_given(uint32_t command, const struct mu_flags *core);
/* Whether --open_cluster is in force. It never is on a host of a secure cluster. */
bool passwords_are_optional(const struct mu_flags *core);
/* Give each flag --authenticate_... that is not written its value. All other code then
 * reads only these flags. */
void passwords_set_checks(struct flags *all,
                          uint32_t command,
                          const struct mu_flags *core);

#endif
