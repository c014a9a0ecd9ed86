/* Decides whether the person who sent a request may make the change that a command
 * describes. */
#ifndef MRT_PERMISSION_H
#define MRT_PERMISSION_H

#include "rights/viewer.h"

/* Return 0 if the person may change everything that the command changes. Otherwise write
 * a sentence to out_text and return the HTTP status of the answer: 403, 404 for things
 * that the person may not even see, or 503 if a job cannot be checked yet. */
int mrt_refusal(const struct plug_viewer *v,
                const struct mu_command_request *cmd,
                struct mu_buf *out_text);

#endif
