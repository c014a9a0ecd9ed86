/* The weights of roles. The weights from the flag --weights apply until an operator sets
 * weights through the API. */
#ifndef MU_MASTER_MACHINE_ORDERS_WEIGHTS_H
#define MU_MASTER_MACHINE_ORDERS_WEIGHTS_H

#include "master/machine/structs.h"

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
