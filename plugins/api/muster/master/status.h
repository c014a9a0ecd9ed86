/* GET /muster/status: the whole cluster on one page. Its problems are also the
 * findings of <muster/findings.h>. */
#ifndef MST_STATUS_H
#define MST_STATUS_H

#include <muster/findings.h>

#include "instance.h"

void mst_on_status(void *arg,
                   struct mu_http_exchange *x,
                   const struct mu_http_request *req);
int mst_survey_findings(void *instance,
                        mu_finding_cb cb,
                        void (*done)(void *arg, int status),
                        void *arg);

#endif
