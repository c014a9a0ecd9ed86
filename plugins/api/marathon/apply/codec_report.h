/* Writes the answers of POST /muster/apply. docs/reference/muster-api.md has their form.
 */
#ifndef MRT_CODEC_REPORT_H
#define MRT_CODEC_REPORT_H

#include "apply/plan.h"

/* Do a little of the slow work for the answer, after mrt_plan_settle(). Returns true if
 * more follows. At the end, the items have their final fates. */
bool mrt_report_prepare(struct mrt_plan *p, const struct plug_viewer *v);
/* r is the result of the change, or NULL if nothing was stored. */
void mrt_report_write(const struct mrt_plan *p,
                      const struct plug_viewer *v,
                      const struct mu_command_result *r,
                      struct mu_buf *out);
/* Keep the hazards of the dry run for the report. */
void mrt_report_keep_hazards(struct mrt_plan *p,
                             const struct plug_viewer *v,
                             const struct mu_command_result *r);

#endif
