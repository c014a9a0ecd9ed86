/* Finds the stored apps and jobs that the rule run_tasks would refuse if they were new
 * (rights/user_rights.h), for /muster/status.
 *
 * A definition does not record its author. So it counts if the rule would refuse it to
 * any principal who may change it. That takes a check for each pair of a definition and
 * a principal, so the search runs in steps. */
#ifndef MST_EXEMPT_H
#define MST_EXEMPT_H

#include <muster/json_writer.h>

#include "rights/viewer.h"

struct mst_exempt;

/* The search borrows the reader, and finds only what the reader may see. */
struct mst_exempt *mst_exempt_create(const struct plug_viewer *reader);
void mst_exempt_destroy(struct mst_exempt *e); /* NULL is accepted */
/* Do a little of the work. Returns false if nothing was left. */
bool mst_exempt_step(struct mst_exempt *e);
/* Append a sentence, unless nothing was found. */
void mst_exempt_put_problem(const struct mst_exempt *e, struct mu_buf *text);
/* Write the member `exemptFromRunTasks`, unless nothing was found. */
void mst_exempt_write(const struct mst_exempt *e, struct mu_jw *w);

#endif
