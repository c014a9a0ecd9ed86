/* The settings of the cluster that operators change: weights, quotas and the maintenance
 * schedule. The registry keeps one record for each. One write is under way at a time, so
 * that each order starts from the result of the previous order: orders.h. */
#ifndef MU_MASTER_MACHINE_ORDERS_SETTINGS_H
#define MU_MASTER_MACHINE_ORDERS_SETTINGS_H

#include "master/machine/structs.h"

/* Store one member of `wanted`, which `record` selects. When the registry has stored it,
 * the new settings take effect. Then the master answers the operator's request, whose
 * token is `order`. */
void master_settings_store(struct master *m,
                           uint64_t order,
                           enum master_record_kind record,
                           const struct master_settings *wanted);
/* Apply a record that the registry has delivered during the recovery. */
void master_settings_on_entry(struct master *m, const struct master_record *r);
/* The registry has answered. status is 0 or negative. */
void master_settings_on_committed(struct master *m,
                                  const struct master_commit *c,
                                  int status,
                                  const char *text);

/* ---- weights ---- */

/* The weights of roles. The weights from the flag --weights apply until an operator sets
 * weights through the API. */

/* The leadership begins with the weights of the flag. */
void master_weights_begin(struct master *m);
/* These weights replace all others. */
void master_weights_take(struct master *m, const struct role_weights *weights);
/* MU_ORDER_SET_WEIGHTS. Return 0 and fill in the settings to store, or a negative code
 * with a text. */
MU_NODISCARD int master_weights_order(const struct master *m,
                                      const struct mu_order *o,
                                      struct role_weights *out,
                                      struct mu_error *err);

#endif
