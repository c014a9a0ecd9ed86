/* The handlers of /muster/jobs. routes.c has their URLs. */
#ifndef JAP_OWN_H
#define JAP_OWN_H

#include "request.h"

void jap_own_list(struct jap_request *rq);
void jap_own_get(struct jap_request *rq);
void jap_own_put(struct jap_request *rq);
void jap_own_delete(struct jap_request *rq);
void jap_own_runs(struct jap_request *rq);
void jap_own_run(struct jap_request *rq);
void jap_own_start(struct jap_request *rq);
void jap_own_stop(struct jap_request *rq);

#endif
