/* LIST_FILES and READ_FILE, for masters and agents. core/files finds and reads the
 * files. */
#ifndef MU_OPERATOR_FILE_CALLS_H
#define MU_OPERATOR_FILE_CALLS_H

#include "operator/operator_call.h"

void operator_list_files(const struct mu_core *core, struct operator_call *c);
void operator_read_file(const struct mu_core *core, struct operator_call *c);

#endif
