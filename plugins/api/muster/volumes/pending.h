/* A request about volumes that waits for the core. */
#ifndef MST_VOLUMES_PENDING_H
#define MST_VOLUMES_PENDING_H

#include "requests/answers.h"

/* Submit the command. If it succeeds, answer with `answer`. Takes over `answer`. */
void mst_submit(struct mst *m,
                struct mu_http_exchange *x,
                struct mu_command_request *cmd,
                struct mst_object *answer);

#endif
