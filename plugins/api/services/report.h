/* Answers GET /muster/services: the services that the person may see, with their
 * addresses, instances and problems, and the hosts. docs/reference/muster-api.md has the
 * members. Loop thread only. */
#ifndef SVL_REPORT_H
#define SVL_REPORT_H

#include <muster/problems.h>

#include "kit/pieces.h"
#include "leader.h"

/* The leader must be awake. A long answer stays in *answers until it has been sent. */
void svl_report(struct svl_leader *l,
                struct plug_pieces **answers,
                struct mu_http_exchange *x,
                const struct mu_http_request *req);
/* Tell the problems of ?view=problems to the status. The leader's table must be open. */
void svl_report_problems(struct svl_leader *l, const struct mu_problem_reader *reader);
/* Answer with {"message": text}. */
void svl_refuse(const struct mu_host *host,
                struct mu_http_exchange *x,
                int status,
                const char *text);
/* Answer ?view=behind: the hosts that kills have not waited for. The leader may sleep. */
void svl_report_behind(const struct svl_leader *l, struct mu_http_exchange *x);

#endif
