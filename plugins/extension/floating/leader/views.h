/* What the leader knows of the floating addresses, as members of answers and as problems.
 * docs/reference/muster-api.md describes both. Loop thread only. */
#ifndef FLO_VIEWS_H
#define FLO_VIEWS_H

#include <muster/json_writer.h>
#include <muster/problems.h>

#include "leader/driver.h"

/* The addresses of the plan, and then those that only hosts have. */
void flo_views_list(const struct flo_leader *l, struct flo_ips *out);
/* The member "addresses". */
void flo_views_write(const struct flo_leader *l, struct mu_jw *w);
/* As write_wait of interfaces/floating.h. */
void flo_views_write_wait(const struct flo_leader *l,
                          const char *agent_id,
                          struct mu_jw *w);
void flo_views_problems(const struct flo_leader *l,
                        const struct mu_problem_reader *reader);

#endif
