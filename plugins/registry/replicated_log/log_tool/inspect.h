/* Implements `muster log`, which shows the log files of a stopped master. Only
 * rlog_salvage() changes them. survey.h and dump.h do the work that needs no I/O. */
#ifndef RLOG_INSPECT_H
#define RLOG_INSPECT_H

#include <muster/kind/registry.h>

/* See struct mu_registry_ops. */
int rlog_inspect(const struct mu_registry_inspection *what, struct mu_error *err);
int rlog_salvage(const struct mu_registry_inspection *what, struct mu_error *err);

/* Lists the keys of a log in the work_dir, for a master that uses another registry. See
 * search() in <muster/kind/registry.h>. */

int rlog_search(const struct mu_registry_search *what,
                void **out_search,
                struct mu_error *err);

#endif
