/* Lists the keys of a log in the work_dir, for a master that uses another registry. See
 * search() in <muster/kind/registry.h>. */
#ifndef RLOG_SEARCH_H
#define RLOG_SEARCH_H

#include <muster/kind/registry.h>

int rlog_search(const struct mu_registry_search *what,
                void **out_search,
                struct mu_error *err);

#endif
