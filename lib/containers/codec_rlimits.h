/* Reads the agent's flag --rlimits, which the containerizers `docker` and `mesos` share.
 */
#ifndef PLUG_CODEC_RLIMITS_H
#define PLUG_CODEC_RLIMITS_H

#include <muster/error.h>
#include <muster/flag.h>

#include "containers/rlimits.h"

/* The flag holds Mesos' RLimitInfo as JSON. Without the flag, no limit is given. */
MU_NODISCARD int plug_rlimits_of_flag(const struct mu_flags *values,
                                      struct plug_rlimits *out,
                                      struct mu_error *err);

#endif
