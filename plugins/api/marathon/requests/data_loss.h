/* Finds the data that a change would destroy for good, because it deletes apps whose
 * agents keep nothing (common/retention.h). The answer to such a change has a warning. */
#ifndef MRT_DATA_LOSS_H
#define MRT_DATA_LOSS_H

#include "common/viewer.h"

/* Append a few sentences to out. Call this before the command is submitted. */
void mrt_data_loss(const struct plug_viewer *v,
                   const struct mu_command_request *cmd,
                   struct mu_strings *out);

#endif
