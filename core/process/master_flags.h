/* Copies the values of the master's flags into the configuration of the master's state
 * machine. */
#ifndef MU_PROCESS_MASTER_FLAGS_H
#define MU_PROCESS_MASTER_FLAGS_H

#include "master/driver/master_driver.h"

struct mu_flags;

/* Fill in the members that come from flags. The strings belong to f. */
void master_flags_read(const struct mu_flags *f, struct master_config *m);

#endif
