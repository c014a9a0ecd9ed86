/* Takes outliers (outlier.h) and servers behind a poor network path out of their pools,
 * at most half of each pool. plugins/api/services/README.md gives the reasons.
 *
 * requests.c delivers the counts, and commands.c carries the result out. The work is in
 * proportion to the watched pools: those with recent failures or an ejection. No I/O. */
#ifndef HAP_EJECTIONS_H
#define HAP_EJECTIONS_H

#include "model.h"

/* Judge the `unread` counts of the pool's servers. `unserved` requests have found none.
 */
void hap_ejections_read(struct hap_model *m, struct hap_pool *p, uint64_t unserved);
/* Repeat this while the path is poor, so that new servers behind it are found. */
void hap_ejections_set_path(struct hap_model *m, const char *agent_id, bool is_poor);
/* Update is_ejected of the servers, and report the changes through `counted`. */
void hap_ejections_settle(struct hap_model *m);
/* Repeat the reports for a new leader. */
void hap_ejections_report_again(const struct hap_model *m);

#endif
