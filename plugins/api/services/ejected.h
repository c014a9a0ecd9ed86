/* Names the instances that the hosts' proxies have ejected in the status: one problem for
 * each app, however many proxies agree. No I/O. */
#ifndef SVL_EJECTED_H
#define SVL_EJECTED_H

#include <muster/problems.h>

#include "structs.h"

/* `peers` has the hosts, as struct svl_peer. `sees` says whether the reader may know of
 * an app. */
void svl_ejected_tell(const struct svl_catalog *c,
                      const struct mu_map *peers,
                      bool (*sees)(const void *arg, const struct svl_app *a),
                      const void *arg,
                      const struct mu_problem_reader *reader);

#endif
