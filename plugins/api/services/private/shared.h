/* The body of GET /muster/network/shared: the shared network that a name in a Compose
 * file stands for, and whether the asker may join it. Loop thread only. */
#ifndef PRL_SHARED_H
#define PRL_SHARED_H

#include <muster/json_writer.h>

#include "../structs.h"
#include "rights/viewer.h"

/* As prl_write_why(). */
int prl_write_shared(const struct svl_catalog *c,
                     const struct plug_viewer *viewer,
                     const char *query,
                     struct mu_jw *w);

#endif
