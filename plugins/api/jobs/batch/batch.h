/* The handler of POST /muster/jobs. */
#ifndef JAP_BATCH_H
#define JAP_BATCH_H

#include "request.h"

void jap_batch_handle(struct jap_request *rq);

#endif
